package nodeimage

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func testCache(t *testing.T) *cache {
	t.Helper()
	c, err := openCache(t.Context(), t.TempDir(), func() { t.Error("openCache waited for a lock") })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.close(); err != nil {
			t.Error(err)
		}
	})
	return c
}

// fill returns a build function that writes a file with the given content.
func fill(content string) func(string) (string, error) {
	return func(dir string) (string, error) {
		return content, os.WriteFile(filepath.Join(dir, "f"), []byte(content), 0o644)
	}
}

func TestCacheKeepsTheTwoLastUsedPerStage(t *testing.T) {
	c := testCache(t)
	for _, result := range [][2]string{{"a", "k0"}, {"a", "k1"}, {"b", "k1"}, {"a", "k2"}, {"a", "k2"}} {
		c.find("a", "k0")
		if _, err := c.make(result[0], result[1], fill(result[0]+result[1])); err != nil {
			t.Fatal(err)
		}
	}
	for _, tt := range []struct {
		stage, key, content string
	}{{"a", "k0", "ak0"}, {"a", "k1", ""}, {"a", "k2", "ak2"}, {"b", "k1", "bk1"}, {"b", "k2", ""}} {
		e, ok := c.find(tt.stage, tt.key)
		if ok != (tt.content != "") {
			t.Errorf("find(%s, %s): got %t, want %t", tt.stage, tt.key, ok, !ok)
			continue
		}
		if !ok {
			continue
		}
		if data, err := os.ReadFile(e.path("f")); err != nil || string(data) != tt.content || e.ID != tt.content || e.Size == 0 {
			t.Errorf("find(%s, %s): got %q, %+v, %v, want %q", tt.stage, tt.key, data, e, err, tt.content)
		}
	}
}

// TestCacheFailure checks that a failed stage keeps the old result and removes its own
// files.
func TestCacheFailure(t *testing.T) {
	c := testCache(t)
	if _, err := c.make("a", "k1", fill("old")); err != nil {
		t.Fatal(err)
	}
	boom := errors.New("boom")
	_, err := c.make("a", "k2", func(dir string) (string, error) {
		if _, err := fill("half")(dir); err != nil {
			t.Fatal(err)
		}
		return "", boom
	})
	if !errors.Is(err, boom) {
		t.Errorf("got error %v, want %v", err, boom)
	}
	if _, ok := c.find("a", "k1"); !ok {
		t.Error("the old result is gone")
	}
	if _, ok := c.find("a", "k2"); ok {
		t.Error("found a result of the failed stage")
	}
	left, err := os.ReadDir(filepath.Join(c.dir, "tmp"))
	if err != nil || len(left) != 0 {
		t.Errorf("temporary files not removed: %v, %v", left, err)
	}
}

func TestCacheRemovesOldTemporaryFiles(t *testing.T) {
	dir := t.TempDir()
	left := filepath.Join(dir, "tmp", "node-123", "rootfs")
	if err := os.MkdirAll(left, 0o755); err != nil {
		t.Fatal(err)
	}
	c, err := openCache(t.Context(), dir, func() {})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Dir(left)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("temporary files of a killed build: got error %v, want fs.ErrNotExist", err)
	}
	if err := c.close(); err != nil {
		t.Error(err)
	}
}

func TestCacheIsLocked(t *testing.T) {
	c := testCache(t)
	ctx, cancel := context.WithCancel(t.Context())
	other, err := openCache(ctx, c.dir, cancel)
	if !errors.Is(err, context.Canceled) {
		t.Errorf("second build: got cache %v, %v, want it to wait", other, err)
	}
}

func TestKey(t *testing.T) {
	get := func(inputs ...any) string {
		t.Helper()
		k, err := key(inputs...)
		if err != nil {
			t.Fatal(err)
		}
		return k
	}
	base := component{Name: "etcd", Version: "v3.7.0", Tags: []string{"x"}}
	changed := base
	changed.Tags = []string{"y"}
	files := map[string]string{"go.mod": "a", "go.sum": "b"}
	all := []string{
		get("component", 1, base, files), get("component", 2, base, files), get("component", 1, changed, files),
		get("component", 1, base, map[string]string{"go.mod": "a", "go.sum": "c"}), get("component", 1, base), get("ab", "c"), get("a", "bc"),
	}
	if get("component", 1, base, files) != all[0] {
		t.Error("got different keys for the same inputs")
	}
	slices.Sort(all)
	if len(slices.Compact(all)) != 7 {
		t.Error("got the same key for different inputs")
	}
}
