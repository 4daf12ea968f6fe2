package jsoncopy

import (
	"encoding/json"
	"math/rand"
	"reflect"
	"testing"
	"testing/quick"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// check fails unless a copy is refused or equal to the result of package json, and reports which it is.
func check(t *testing.T, v any) (copied bool) {
	t.Helper()
	raw, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	want := reflect.New(reflect.TypeOf(v).Elem()).Interface()
	if err := json.Unmarshal(raw, want); err != nil {
		t.Fatal(err)
	}
	got, ok := Of(v)
	if ok && !reflect.DeepEqual(got, want) {
		t.Fatalf("got %#v, want %#v", got, want)
	}
	return ok
}

func TestCopyEqualsRoundTrip(t *testing.T) {
	type inner struct{ Name, Other string }
	type tree struct{ Children []*tree }
	for name, c := range map[string]struct {
		value  any
		copied bool
	}{
		"empty and omitted": {&struct {
			A, Nil []int
			B      []int          `json:"b,omitempty"`
			C      map[string]int `json:",omitempty"`
			D      []byte         `json:",omitzero"`
		}{A: []int{}, B: []int{}, C: map[string]int{}, D: []byte{}}, true},
		"hidden": {&struct {
			A      string `json:"-"`
			B      string
			secret string
		}{"a", "b", "c"}, true},
		"own IsZero": {&struct {
			E model.Egress `json:",omitzero"`
		}{model.Egress{Proxy: model.Proxy{NoProxy: []string{}}}}, true},
		"embedded":  {&struct{ inner }{inner{"a", "b"}}, true},
		"recursive": {&tree{[]*tree{nil, {}}}, true},
		"shadowed": {&struct {
			inner
			Name string
		}{inner{"a", "b"}, "c"}, false},
		"embedded pointer": {&struct{ *model.Meta }{&model.Meta{}}, false},
		"invalid UTF-8":    {&inner{Name: "\xff"}, false},
		"invalid key":      {&map[string]int{"\xff": 1}, false},
		"own encoding":     {&struct{ T time.Time }{time.Now()}, false},
		"interface":        {&struct{ V any }{1}, false},
		"pointer to nil":   {&struct{ P *[]int }{new([]int)}, false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := check(t, c.value); got != c.copied {
				t.Errorf("got ok = %v, want %v", got, c.copied)
			}
		})
	}
}

// fill gives a value small random contents, with many empty and nil parts.
func fill(v reflect.Value, r *rand.Rand) {
	switch kind := v.Kind(); {
	case !v.CanSet(), r.Intn(4) == 0:
	case kind == reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i), r)
		}
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), r)
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), r.Intn(3), 3))
		for i := range v.Len() {
			fill(v.Index(i), r)
		}
	case kind == reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		for range r.Intn(3) {
			key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
			fill(key, r)
			fill(value, r)
			v.SetMapIndex(key, value)
		}
	default:
		if random, ok := quick.Value(v.Type(), r); ok {
			v.Set(random)
		}
	}
}

func TestStoredTypesAreCopied(t *testing.T) {
	r := rand.New(rand.NewSource(1))
	for _, sample := range []any{model.Cluster{}, model.VM{}, model.Host{}, model.Project{}, model.Image{}, model.Task{}, plan.Plan{}, plan.Report{}} {
		for range 200 {
			v := reflect.New(reflect.TypeOf(sample))
			fill(v.Elem(), r)
			if !check(t, v.Interface()) {
				t.Fatalf("got no copy of a %T, want one: it is written too often to decode it each time", sample)
			}
		}
	}
}

func TestCopyIsIndependent(t *testing.T) {
	p := &plan.Plan{Steps: []plan.Step{{Files: []plan.File{{Content: []byte("a")}}, Command: &plan.Command{Argv: []string{"a"}}}}}
	want := p.Hash()
	copied, _ := Of(p)
	p.Steps[0].Files[0].Content[0], p.Steps[0].Command.Argv[0], p.Steps[0].ID = 'b', "b", "b"
	if got := copied.(*plan.Plan).Hash(); got != want {
		t.Errorf("got the hash %s after a change of the original, want %s", got, want)
	}
}
