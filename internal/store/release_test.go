package store_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	_ "github.com/pleiad/pleiad/internal/docker" // it and the controller have collections of their own
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/backup"
)

// release is the newest version in testdata/releases: the next version to be released or, if the
// stored format has not changed since, the last one. The files of published releases never change.
const release = "v0.7.0"

var update = flag.Bool("update", false, "rewrite testdata/releases for version "+release)

// fixture contains the expected objects of a release's backup, and the key to decrypt it.
type fixture struct {
	Key string `json:"key"`
	// Objects by collection and id, as that release wrote them. If an Upgrade of a later version
	// changes their format, change them here.
	Objects map[string]map[string]json.RawMessage `json:"objects"`
}

func releaseFile(version, suffix string) string {
	return filepath.Join("testdata", "releases", version+suffix)
}

// TestReleaseIsStored checks that the fixture of the next release contains an object of each
// collection, with all its fields.
func TestReleaseIsStored(t *testing.T) {
	if *update {
		writeRelease(t)
	}
	f := readFixture(t, release)
	for _, name := range store.Registered() {
		v, id := sample(t, name)
		want, err := json.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(string(f.Objects[name][id]), string(want)); diff != "" {
			t.Errorf("the stored format of %s differs from the fixture of %s (-fixture +now). If %s has been released, set release to the next version. "+
				"Then run \"go test ./internal/store -run Release -update\"\n%s", name, release, release, diff)
		}
	}
}

// TestStoresOfReleases opens the store of each release with this program, and checks every field
// of every object.
func TestStoresOfReleases(t *testing.T) {
	files, err := filepath.Glob(releaseFile("v*", ".backup"))
	if err != nil || len(files) == 0 {
		t.Fatalf("got no releases, error %v", err)
	}
	for _, file := range files {
		version := strings.TrimSuffix(filepath.Base(file), ".backup")
		t.Run(version, func(t *testing.T) {
			s := openAt(t, releaseOptions(t, version))
			for name, objects := range readFixture(t, version).Objects {
				stored := store.Stored(s, name)
				for id, want := range objects {
					got, err := json.Marshal(stored[id])
					if err != nil {
						t.Fatal(err)
					}
					for _, d := range missing(decoded(t, want), decoded(t, got), name) {
						t.Error(d)
					}
				}
			}
		})
	}
}

// TestUpgradeOfRelease increases the schema version of each collection in turn. Objects of the
// release must be upgraded when they are read and written in the new format. A program with the
// old schema must then refuse to open the store.
func TestUpgradeOfRelease(t *testing.T) {
	for _, name := range store.Registered() {
		t.Run(name, func(t *testing.T) {
			f, o := readFixture(t, release), releaseOptions(t, release)
			t.Run("newer", func(t *testing.T) {
				upgraded := 0
				store.Bump(t, name, func(version int, raw []byte) ([]byte, error) {
					upgraded++
					if version < 1 || !json.Valid(raw) {
						return nil, fmt.Errorf("version %d: %s", version, raw)
					}
					return raw, nil
				})
				s := openAt(t, o)
				if all := len(store.Stored(s, name)); all == 0 || upgraded != all {
					t.Errorf("got %d of %d objects upgraded, want all", upgraded, all)
				}
				for id, want := range f.Objects[name] {
					got, err := json.Marshal(store.Stored(s, name)[id])
					if err != nil {
						t.Fatal(err)
					}
					for _, d := range missing(decoded(t, want), decoded(t, got), name) {
						t.Error(d)
					}
					if version := store.Rewrite(t, s, name, id); version < 2 {
						t.Errorf("got schema version %d after rewriting, want 2 or higher", version)
					}
				}
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
			})
			if _, err := store.Open(t.Context(), o); err == nil || !strings.Contains(err.Error(), "newer version") {
				t.Errorf("open with the old schema: got error %v, want one about a newer version", err)
			}
		})
	}
}

// TestMissing checks that missing finds differences.
func TestMissing(t *testing.T) {
	want := decoded(t, json.RawMessage(`{"a":{"b":[1,{"c":"x"}]}}`))
	if l := missing(want, decoded(t, json.RawMessage(`{"new":1,"a":{"b":[1,{"c":"x","d":0}],"e":null}}`)), "x"); len(l) != 0 {
		t.Errorf("got differences %v for additional fields, want none", l)
	}
	for _, got := range []string{`{}`, `{"a":{"b":[1]}}`, `{"a":{"b":[1,{"c":"y"}]}}`, `{"a":{"b":{}}}`, `null`} {
		if l := missing(want, decoded(t, json.RawMessage(got)), "x"); len(l) == 0 {
			t.Errorf("got no differences for %s, want some", got)
		}
	}
}

// missing lists the parts of want that got does not contain. got may have additional fields.
func missing(want, got any, path string) []string {
	switch want := want.(type) {
	case map[string]any:
		fields, ok := got.(map[string]any)
		if !ok {
			break
		}
		var out []string
		for name, v := range want {
			out = append(out, missing(v, fields[name], path+"."+name)...)
		}
		return out
	case []any:
		items, ok := got.([]any)
		if !ok || len(items) != len(want) {
			break
		}
		var out []string
		for i, v := range want {
			out = append(out, missing(v, items[i], fmt.Sprintf("%s[%d]", path, i))...)
		}
		return out
	}
	if reflect.DeepEqual(want, got) {
		return nil
	}
	return []string{fmt.Sprintf("%s: got %v, want %v", path, got, want)}
}

func decoded(t *testing.T, raw json.RawMessage) (v any) {
	t.Helper()
	if err := json.Unmarshal(raw, &v); err != nil {
		t.Fatal(err)
	}
	return v
}

func readFixture(t *testing.T, version string) (f fixture) {
	t.Helper()
	text, err := os.ReadFile(releaseFile(version, ".json"))
	if err == nil {
		err = json.Unmarshal(text, &f)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, objects := range f.Objects { // the file is indented
		for id, raw := range objects {
			var flat bytes.Buffer
			if err := json.Compact(&flat, raw); err != nil {
				t.Fatal(err)
			}
			objects[id] = flat.Bytes()
		}
	}
	return f
}

// releaseOptions restores the backup of a release, and returns the options to open it.
func releaseOptions(t *testing.T, version string) store.Options {
	t.Helper()
	dir := t.TempDir()
	key := filepath.Join(dir, "key")
	if err := os.WriteFile(key, []byte(readFixture(t, version).Key+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	sealer, err := store.NewFileSealer(key)
	if err != nil {
		t.Fatal(err)
	}
	o := store.Options{DataDir: filepath.Join(dir, "store"), Sealer: sealer, UnsafeNoFsync: true, MinFree: 1}
	if _, err := backup.RestoreFile(t.Context(), o, releaseFile(version, ".backup"), time.Unix(0, 0)); err != nil {
		t.Fatal(err)
	}
	return o
}

func openAt(t *testing.T, o store.Options) *store.Store {
	t.Helper()
	s, err := store.Open(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// writeRelease writes the fixture of the next release.
func writeRelease(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	key := filepath.Join(dir, "key")
	sealer, err := store.NewFileSealer(key)
	if err == nil {
		err = sealer.Init()
	}
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(key)
	if err != nil {
		t.Fatal(err)
	}
	f := fixture{Key: strings.TrimSpace(string(text)), Objects: map[string]map[string]json.RawMessage{}}
	check, err := store.CheckValue(sealer)
	if err != nil {
		t.Fatal(err)
	}
	pairs := []store.Pair{check}
	for _, name := range store.Registered() {
		v, id := sample(t, name)
		raw, err := json.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		f.Objects[name] = map[string]json.RawMessage{id: raw}
		own, err := store.Pairs(sealer, name, id, v)
		if err != nil {
			t.Fatal(err)
		}
		pairs = append(pairs, own...)
	}
	o := store.Options{DataDir: filepath.Join(dir, "store"), Sealer: sealer, UnsafeNoFsync: true, MinFree: 1}
	err = store.Restore(t.Context(), o, func(write func(store.Pair) error) error {
		for _, p := range pairs {
			if err := write(p); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	s := openAt(t, o)
	var content bytes.Buffer
	err = backup.Write(t.Context(), &content, s, backup.Header{Installation: "fixture", Version: release, Time: time.Unix(1_800_000_000, 0).UTC()})
	if err != nil {
		t.Fatal(err)
	}
	expected, err := json.MarshalIndent(f, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.MkdirAll(filepath.Dir(releaseFile(release, "")), 0o755),
		os.WriteFile(releaseFile(release, ".backup"), content.Bytes(), 0o644),
		os.WriteFile(releaseFile(release, ".json"), append(expected, '\n'), 0o644)); err != nil {
		t.Fatal(err)
	}
}

// sample returns an object of a collection with a value in every field, and its id.
func sample(t *testing.T, name string) (v any, id string) {
	t.Helper()
	v = store.Blank(name)
	n := int64(0)
	fill(t, reflect.ValueOf(v).Elem(), name, &n)
	if k, ok := v.(interface{ Key() string }); ok {
		return v, k.Key()
	}
	raw, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	fields := decoded(t, raw).(map[string]any)
	own := map[string]string{"docker-containers": "machineId", "docker-volumes": "diskId"}[name]
	for _, field := range []string{own, "id", "nodeId", "hostId", "clusterId"} {
		if id, ok := fields[field].(string); ok {
			return v, id
		}
	}
	t.Fatalf("this test does not know the id field of %s: %s", name, raw)
	return nil, ""
}

// fill sets a value and everything in it to distinct non-zero values.
func fill(t *testing.T, v reflect.Value, path string, n *int64) {
	t.Helper()
	*n++
	switch v.Kind() {
	case reflect.String:
		v.SetString(fmt.Sprintf("%s %d", path[strings.LastIndexByte(path, '.')+1:], *n))
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Int, reflect.Int32, reflect.Int64:
		v.SetInt(*n)
	case reflect.Uint8, reflect.Uint32, reflect.Uint64:
		v.SetUint(uint64(*n % 256))
	case reflect.Float64:
		v.SetFloat(float64(*n) + .5)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(t, v.Elem(), path, n)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(t, v.Index(0), path, n)
	case reflect.Map:
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		fill(t, key, path+".key", n)
		fill(t, value, path+".value", n)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, value)
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[time.Time]() {
			v.Set(reflect.ValueOf(time.Unix(1_800_000_000+*n, 0).UTC()))
			return
		}
		if strings.Count(path, ".") > 20 {
			t.Fatalf("%s contains itself", path)
		}
		for i := range v.NumField() {
			f := v.Type().Field(i)
			if f.IsExported() && f.Tag.Get("json") != "-" {
				fill(t, v.Field(i), path+"."+f.Name, n)
			}
		}
	case reflect.Interface:
		if v.NumMethod() == 0 {
			v.Set(reflect.ValueOf(fmt.Sprint(path, " ", *n)))
			return
		}
		t.Fatalf("cannot fill %s of type %s", path, v.Type())
	default:
		t.Fatalf("cannot fill %s of type %s", path, v.Type())
	}
}
