package main

import (
	"reflect"
	"testing"

	"github.com/pleiad/pleiad/internal/rules/manifest"
)

// A key such as ca_url would be lost on its way to the server.
func TestEveryKeyHasAnAttribute(t *testing.T) {
	var check func(reflect.Type)
	check = func(typ reflect.Type) {
		switch typ.Kind() {
		case reflect.Struct:
			for name, f := range fieldsOf(typ) {
				if got := keyOf(name); got != f.Key {
					t.Errorf("%s: got the key %s for %s, want %s", typ, got, name, f.Key)
				}
				check(f.Type)
			}
		case reflect.Pointer, reflect.Map, reflect.Slice:
			check(typ.Elem())
		default:
		}
	}
	for _, k := range manifest.Kinds {
		check(k.Type())
		n := noun{kind: k}
		for name := range n.outputs() {
			if n.fields()[name] != nil {
				t.Errorf("%s: got a field and an output named %s, want only one", k, name)
			}
		}
	}
}

func TestPatchedKeepsTheRest(t *testing.T) {
	own := tree{"Worker": tree{"count": 1, "flavor": "SMALL"}}
	current := tree{"worker": tree{"count": 2, "flavor": "small"}, "master": tree{"count": 3}}
	for _, c := range []struct {
		current any
		keys    []string
		want    tree
	}{
		{current, []string{"worker", "count"}, tree{"Worker": tree{"count": 2, "flavor": "SMALL"}}},
		{current, []string{"master", "count"}, tree{"Worker": own["Worker"], "master": tree{"count": 3}}},
		{nil, []string{"worker"}, tree{}},
	} {
		if got := patched(own, c.current, c.keys); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%v: got %v, want %v", c.keys, got, c.want)
		}
	}
}
