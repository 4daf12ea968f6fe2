package store

import (
	"reflect"
	"testing"
	"unsafe"
)

func TestOwnWritesAreCachedWithoutDecoding(t *testing.T) {
	s := open(t, embedded(t))
	for name, decoded := range map[string]bool{"plain": false, "invalid \xff": true} {
		written := &account{ID: "a", Name: name, Tags: []string{"first"}}
		must(t, s, func(tx *Tx) error { return accounts.Put(tx, written) })
		written.Tags[0] = "changed after the commit"

		other, _ := replica(t, s)
		got, err1 := accounts.Get(s, "a")
		want, err2 := accounts.Get(other, "a")
		if err1 != nil || err2 != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("got %+v, %v; want %+v, %v, as another replica has it", got, err1, want, err2)
		}
		if shared := unsafe.StringData(got.Name) == unsafe.StringData(name); shared == decoded {
			t.Errorf("name %q: got decoded = %v, want %v", name, !shared, decoded)
		}
	}
	for key := range s.reflector.own.byKey.Range {
		t.Errorf("got %s among the writes in progress, want none", key)
	}
}
