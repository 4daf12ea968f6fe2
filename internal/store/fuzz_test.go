package store

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// FuzzStored opens correctly encrypted values with arbitrary content, as another version might
// have written them. What can be decoded must survive encoding.
func FuzzStored(f *testing.F) {
	key := openAny{newKeyFile(f)}
	f.Add(Clusters.sch.version, []byte(`{"id":"1","name":"demo","projectId":"2","pools":[{"name":"workers","count":2,"numbers":[0,4]}]}`))
	f.Add(Clusters.sch.version, []byte(`{"id":1}`))
	f.Add(Clusters.sch.version, []byte(`null`))
	f.Add(Clusters.sch.version+1, []byte(`{}`))
	f.Add(0, []byte{})
	f.Fuzz(func(t *testing.T, version int, plain []byte) {
		if version < 0 || version > 1<<30 {
			return
		}
		sealed, err := seal(key, "o/clusters/1", version, plain)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Clusters.sch.open(key, "o/clusters/2", sealed); err == nil {
			t.Fatal("a value moved to another key was opened, want an error")
		}
		v, err := Clusters.sch.open(key, "o/clusters/1", sealed)
		if err != nil {
			return
		}
		c, ok := v.(*model.Cluster)
		if !ok || c == nil {
			t.Fatalf("got a %T, want a *model.Cluster", v)
		}
		again, err := copyOf(Clusters.sch, &state{val: c})
		if err != nil {
			t.Fatal(err)
		}
		for name, index := range map[string]func(any) []string{"unique": Clusters.sch.unique, "index": Clusters.sch.index} {
			if !reflect.DeepEqual(index(c), index(again)) {
				t.Errorf("%s keys: got %v after encoding, want %v", name, index(again), index(c))
			}
		}
	})
}

// FuzzKeyFile checks that an accepted key file can encrypt and decrypt, and that errors never
// contain a key.
func FuzzKeyFile(f *testing.F) {
	good := strings.Repeat("A", 43) + "="
	for _, s := range []string{good, good + "\n" + strings.Repeat("B", 43) + "=\n", "", "secret", good + " x", strings.Repeat("A", 44)} {
		f.Add([]byte(s))
	}
	path := filepath.Join(f.TempDir(), "key")
	f.Fuzz(func(t *testing.T, text []byte) {
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		s, err := NewFileSealer(path)
		if err != nil {
			for _, word := range strings.Fields(string(text)) {
				if len(word) > 8 && strings.Contains(err.Error(), word) {
					t.Errorf("the error contains the key: %v", err)
				}
			}
			return
		}
		sealed, err := seal(s, "k", 1, []byte("v"))
		if err != nil {
			t.Fatal(err)
		}
		if _, plain, err := unseal(s, "k", sealed); err != nil || string(plain) != "v" {
			t.Fatalf("got %q, error %v; want v", plain, err)
		}
	})
}
