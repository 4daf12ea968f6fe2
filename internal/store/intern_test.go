package store

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"
	"unsafe"
)

func TestInternerSharesWithoutChanging(t *testing.T) {
	type object struct {
		Name           string
		Content, Empty []byte
		Time           time.Time
		Children       []*object
	}
	decode := func() (o *object) {
		const raw = `{"Time":"2026-01-02T03:04:05+01:00","Empty":"","Children":[{"Name":"kubelet","Content":"YWJj"},null,{"Children":[]}]}`
		if err := json.Unmarshal([]byte(raw), &o); err != nil {
			t.Fatal(err)
		}
		return o
	}
	var in interner
	first, second := decode(), decode()
	in.compact(reflect.ValueOf(first))
	in.compact(reflect.ValueOf(second))

	if want := decode(); !reflect.DeepEqual(second, want) {
		t.Errorf("got %+v, want %+v", second, want)
	}
	a, b := first.Children[0], second.Children[0]
	if unsafe.StringData(a.Name) != unsafe.StringData(b.Name) || &a.Content[0] != &b.Content[0] {
		t.Error("got separate copies of equal values, want shared ones")
	}
	if got := cap(second.Children); got != 3 {
		t.Errorf("got room for %d children, want 3", got)
	}
}
