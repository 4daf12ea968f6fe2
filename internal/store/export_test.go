package store

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"
)

// These functions let the release tests work with collections whose types they do not know.

// Registered returns the names of all collections except leased ones and those of this
// package's tests.
func Registered() (names []string) {
	for name := range registry {
		if !registry[name].leased && reflect.TypeOf(Blank(name)).Elem().PkgPath() != reflect.TypeFor[schema]().PkgPath() {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Blank returns a new, empty object of a collection.
func Blank(name string) any {
	v, err := registry[name].decode([]byte("{}"))
	if err != nil {
		panic(err)
	}
	return v
}

// Pairs returns the pairs that a store keeps for an object.
func Pairs(s Sealer, name, id string, v any) ([]Pair, error) {
	sch := registry[name]
	raw, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	k := objectKey{sch, id}
	value, err := seal(s, k.String(), sch.version, raw)
	pairs := []Pair{{k.String(), value}}
	for _, u := range sch.unique(v) {
		pairs = append(pairs, Pair{"u/" + name + "/" + u, []byte(id)})
	}
	return pairs, err
}

// OldestPeer is the oldest release that can run beside this one.
const OldestPeer = oldestPeer

// SchemaVersions returns the schema version of an object's pair, and the current one of its collection.
func SchemaVersions(p Pair) (stored, current int) {
	if name, ok := p.collection(); ok && registry[name] != nil {
		stored, _, _, _ = sealHeader(p.Value)
		current = registry[name].version
	}
	return stored, current
}

// CheckValue returns the pair with the check value.
func CheckValue(s Sealer) (Pair, error) {
	value, err := sealCheck(s)
	return Pair{sealKey, value}, err
}

// Stored returns the objects of a collection by id.
func Stored(s *Store, name string) map[string]any {
	out := map[string]any{}
	s.cache.mu.RLock()
	defer s.cache.mu.RUnlock()
	for id, e := range s.cache.tables[registry[name]].byID {
		out[id] = e.val
	}
	return out
}

// Rewrite writes an unchanged object with the current version of its schema, and returns the
// version.
func Rewrite(t *testing.T, s *Store, name, id string) (version int) {
	t.Helper()
	sch := registry[name]
	key := objectKey{sch, id}
	must(t, s, func(tx *Tx) error {
		st, err := tx.current(sch, id)
		if err != nil {
			return err
		}
		tx.own.writes[key] = st
		_, err = st.json()
		return err
	})
	resp, err := s.etcd.client.Get(testContext(t), s.etcd.prefix+key.String())
	if err != nil {
		t.Fatal(err)
	}
	version, _, err = unseal(s.keys.sealer, key.String(), resp.Kvs[0].Value)
	if err != nil {
		t.Fatal(err)
	}
	return version
}

// Bump increases the version of a collection's schema until the test ends.
func Bump(t *testing.T, name string, upgrade func(version int, raw []byte) ([]byte, error)) {
	sch := registry[name]
	version, before := sch.version, sch.upgrade
	sch.version, sch.upgrade = version+1, upgrade
	t.Cleanup(func() { sch.version, sch.upgrade = version, before })
}
