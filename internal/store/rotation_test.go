package store

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// ownValues are the check value and the mark, which the store seals in addition to the objects.
const ownValues = 2

// rotator returns a fenced writer to rotate with.
func rotator(t *testing.T, s *Store) *Fenced {
	t.Helper()
	owner, err := campaign(testContext(t), t, s, "rotation", "me")
	if err != nil {
		t.Fatal(err)
	}
	return s.Fenced(owner)
}

func rotation(t *testing.T, s *Store) Rotation {
	t.Helper()
	r, err := s.Rotation(testContext(t))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func rotate(t *testing.T, f *Fenced, limit int) (steps int) {
	t.Helper()
	for more := true; more; steps++ {
		var err error
		if more, err = f.Rotate(testContext(t), limit); err != nil {
			t.Fatal(err)
		}
	}
	return steps
}

// withKeyFile makes the options use a new key file, and returns its path.
func withKeyFile(t *testing.T, o *Options) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "key")
	o.Sealer = keyFile(t, path)
	if err := o.Sealer.Init(); err != nil {
		t.Fatal(err)
	}
	return path
}

// testRotation rotates the key while writers are active, interrupts the rotation and continues
// it as another owner. Then the old key is retired, and the store must open without it.
func testRotation(t *testing.T, options func(testing.TB) Options) {
	o := options(t)
	path := withKeyFile(t, &o)
	s := open(t, o)
	const n = 150
	for i := range n {
		put(t, s, fmt.Sprintf("%03d", i), i)
	}
	first := rotation(t, s)
	if first.InUse != first.Wanted || first.Sealed[first.InUse] != n+ownValues || len(first.Sealed) != 1 || len(first.Pending) != 0 {
		t.Fatalf("before the rotation: got %+v", first)
	}
	old := first.InUse
	fresh, err := AddKey(path)
	if err != nil {
		t.Fatal(err)
	}

	// These writers are active during the whole rotation.
	ctx, stop := context.WithCancel(testContext(t))
	var writers sync.WaitGroup
	for w := range 3 {
		writers.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				_, err := s.Update(testContext(t), "", func(tx *Tx) error {
					return accounts.Put(tx, &account{ID: fmt.Sprintf("%03d", (i*7+w)%n), Used: i, Owner: "writer"})
				})
				if err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	f := rotator(t, s)
	more, err := f.Rotate(testContext(t), 40)
	if err != nil || !more {
		t.Fatalf("first step: got more %t, error %v; want more", more, err)
	}
	half := rotation(t, s)
	if half.InUse != fresh || half.Sealed[fresh] < 41 {
		t.Errorf("after one step: got %+v", half)
	}
	// The owner dies; the next one starts again and re-encrypts the remaining values.
	s.keys.since = 0
	if err := f.ownership.Resign(testContext(t)); err != nil {
		t.Fatal(err)
	}
	if _, err := f.Rotate(testContext(t), 40); half.Sealed[old] > 0 && !errors.Is(err, ErrFenced) {
		t.Errorf("rotate without ownership: got error %v, want ErrFenced", err)
	}
	f = rotator(t, s)
	if steps := rotate(t, f, 40); steps > 10 {
		t.Errorf("got %d steps for the rest of %d values, want at most 10", steps, n)
	}
	stop()
	writers.Wait()
	if r := rotation(t, s); r.InUse != fresh || len(r.Sealed) != 1 || r.Sealed[fresh] != n+ownValues {
		t.Fatalf("after the rotation: got %+v", r)
	}
	if more, err := f.Rotate(testContext(t), 40); more || err != nil {
		t.Errorf("rotate again: got more %t, error %v; want no more", more, err)
	}
	want := exported(t, s)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if err := RetireKey(path, old); err != nil {
		t.Fatal(err)
	}
	o.Sealer = keyFile(t, path)
	s = open(t, o)
	if got := exported(t, s); len(got) != len(want) {
		t.Errorf("opened with the new key only: got %d pairs, want %d", len(got), len(want))
	}
	put(t, s, "000", 1)
}

// TestRotationWithTwoServers checks that a key is not used before every server has it, that a
// server without the key in use cannot start, and that a running one survives its removal.
func TestRotationWithTwoServers(t *testing.T) {
	x := startExternal(t, 1, 0)
	o := x.options(t)
	path := withKeyFile(t, &o)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	elsewhere := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(elsewhere, text, 0o600); err != nil {
		t.Fatal(err)
	}
	o2 := o
	o2.Sealer = keyFile(t, elsewhere)
	s, other := open(t, o), open(t, o2)
	put(t, s, "a", 1)
	old := rotation(t, s).InUse
	fresh, err := AddKey(path)
	if err != nil {
		t.Fatal(err)
	}
	f := rotator(t, s)
	rotate(t, f, 10)
	r := rotation(t, s)
	if r.InUse != old || r.Wanted != fresh || len(r.Pending) != 1 {
		t.Fatalf("while one server does not have the key: got %+v", r)
	}
	put(t, s, "b", 1)
	// The other server gets the key and announces it.
	if text, err = os.ReadFile(path); err == nil {
		err = replaceKeyFile(elsewhere, text)
	}
	if err != nil {
		t.Fatal(err)
	}
	other.keys.refresh()
	rotate(t, f, 10)
	if r = rotation(t, s); r.InUse != fresh || r.Sealed[old] != 0 || len(r.Pending) != 0 {
		t.Fatalf("when all servers have the key: got %+v", r)
	}
	put(t, other, "c", 1)
	if r = rotation(t, other); r.InUse != fresh || r.Sealed[fresh] != 3+ownValues {
		t.Errorf("on the other server: got %+v", r)
	}
	// A third server has another key file.
	o3 := o
	o3.Sealer = newKeyFile(t)
	if _, err := Open(testContext(t), o3); !errors.Is(err, ErrKeyMissing) || !strings.Contains(err.Error(), fresh.String()) {
		t.Errorf("open without the key in use: got error %v, want ErrKeyMissing with the key's id", err)
	}
	// The key in use is removed from a file. The running server continues; a new one cannot start.
	if err := replaceKeyFile(elsewhere, append(newKeyLine(), '\n')); err != nil {
		t.Fatal(err)
	}
	other.keys.refresh()
	put(t, other, "d", 1)
	o2.Sealer = keyFile(t, elsewhere)
	if _, err := Open(testContext(t), o2); !errors.Is(err, ErrKeyMissing) || !strings.Contains(err.Error(), "removed too early") {
		t.Errorf("open after the key was removed: got error %v, want ErrKeyMissing with the reason", err)
	}
	if r = rotation(t, s); !slices.Equal(r.Keys, []KeyID{fresh, old}) {
		t.Errorf("first server: got keys %v, want %v", r.Keys, []KeyID{fresh, old})
	}
}

// TestKeyRemovedTooEarly checks that a store cannot be opened without the key of some of its
// values, and that the error explains why.
func TestKeyRemovedTooEarly(t *testing.T) {
	o := embedded(t)
	o.DataDir = filepath.Join(o.DataDir, "store")
	path := withKeyFile(t, &o)
	s := open(t, o)
	for i := range 50 {
		put(t, s, fmt.Sprint(i), i)
	}
	old := rotation(t, s).InUse
	if err := RetireKey(path, old); err == nil || !strings.Contains(err.Error(), "add a new key first") {
		t.Errorf("retire the only key: got error %v, want the next action", err)
	}
	if _, err := AddKey(path); err != nil {
		t.Fatal(err)
	}
	if more, err := rotator(t, s).Rotate(testContext(t), 20); !more || err != nil {
		t.Fatalf("got more %t, error %v; want more", more, err)
	}
	if r := rotation(t, s); r.Sealed[old] == 0 || r.InUse == old {
		t.Fatalf("during the rotation: got %+v", r)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	kept, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := RetireKey(path, old); err != nil {
		t.Fatal(err)
	}
	o.Sealer = keyFile(t, path)
	if _, err := Open(testContext(t), o); !errors.Is(err, ErrKeyMissing) || !strings.Contains(err.Error(), old.String()) || !strings.Contains(err.Error(), "removed too early") {
		t.Fatalf("open without a key that is still needed: got error %v, want ErrKeyMissing with the reason", err)
	}
	// With the previous key file, the store opens and the rotation continues.
	if err := replaceKeyFile(path, kept); err != nil {
		t.Fatal(err)
	}
	o.Sealer = keyFile(t, path)
	s = open(t, o)
	rotate(t, rotator(t, s), 20)
	if r := rotation(t, s); r.Sealed[old] != 0 {
		t.Errorf("after the rotation: got %+v", r)
	}
}

// TestKeyFileChanges checks that changing a key file keeps its mode, and that an invalid file
// leaves the keys in memory unchanged.
func TestKeyFileChanges(t *testing.T) {
	f := newKeyFile(t)
	first := f.Keys()[0]
	fresh, err := AddKey(f.path)
	if err != nil {
		t.Fatal(err)
	}
	if err := f.Refresh(); err != nil || !slices.Equal(f.Keys(), []KeyID{fresh, first}) {
		t.Fatalf("got keys %v, error %v; want %v", f.Keys(), err, []KeyID{fresh, first})
	}
	info, err := os.Stat(f.path)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("got mode %v, error %v; want 0600", info.Mode(), err)
	}
	if err := replaceKeyFile(f.path, []byte("garbage\n")); err != nil {
		t.Fatal(err)
	}
	if err := f.Refresh(); err == nil || len(f.Keys()) != 2 {
		t.Errorf("refresh from an invalid file: got keys %v, error %v; want an error and both keys", f.Keys(), err)
	}
	if _, err := AddKey(f.path); err == nil {
		t.Error("AddKey accepted an invalid file, want an error")
	}
	if _, err := AddKey(f.path + ".absent"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("AddKey without a file: got error %v, want ErrNotExist", err)
	}
	if err := RetireKey(f.path+".absent", first); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("RetireKey without a file: got error %v, want ErrNotExist", err)
	}
	g := newKeyFile(t)
	if err := RetireKey(g.path, first); err == nil {
		t.Error("RetireKey accepted a key of another file, want an error")
	}
	if id, err := ParseKeyID(first.String()); err != nil || id != first {
		t.Errorf("ParseKeyID(%s): got %s, error %v", first, id, err)
	}
	for _, bad := range []string{"", "00", "0011223344", "zz112233"} {
		if _, err := ParseKeyID(bad); err == nil {
			t.Errorf("ParseKeyID(%q) succeeded, want an error", bad)
		}
	}
}

// FuzzParseKey checks that an accepted key is usable, and that its id depends only on its content.
func FuzzParseKey(f *testing.F) {
	f.Add(newKeyLine())
	f.Add([]byte("AAAA"))
	f.Fuzz(func(t *testing.T, line []byte) {
		key, err := parseKey(line)
		if err != nil {
			return
		}
		again, err := parseKey(line)
		if err != nil || again.id != key.id || key.aead.NonceSize() != nonceSize {
			t.Errorf("parseKey(%q): got %v, then %v, error %v; want the same key", line, key.id, again.id, err)
		}
	})
}
