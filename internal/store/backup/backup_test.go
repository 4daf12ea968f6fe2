package backup_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/backup"
	"github.com/pleiad/pleiad/internal/store/storetest"
)

var now = time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)

// filled returns a store with some tenants and a secret, and its options.
func filled(t *testing.T) (*store.Store, store.Options) {
	t.Helper()
	o := storetest.Options(t)
	s, err := store.Open(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	_, err = s.Update(t.Context(), "", func(tx *store.Tx) error {
		for i := range 20 {
			id := fmt.Sprintf("t%02d", i)
			if err := store.Tenants.Create(tx, &model.Tenant{Meta: model.Meta{ID: id, Name: id}}); err != nil {
				return err
			}
		}
		return store.Secrets.Create(tx, &model.Secret{ID: "s", Values: map[string][]byte{"password": []byte("swordfish")}})
	})
	if err != nil {
		t.Fatal(err)
	}
	return s, o
}

func written(t *testing.T, s *store.Store) []byte {
	t.Helper()
	var out bytes.Buffer
	if err := backup.Write(t.Context(), &out, s, backup.Header{Installation: "inst", Version: "v0", Time: now}); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// target returns options for an empty restore destination, with the keys of o.
func target(t *testing.T, o store.Options) store.Options {
	o.DataDir = filepath.Join(t.TempDir(), "store")
	return o
}

func TestRestore(t *testing.T) {
	s, o := filled(t)
	content := written(t, s)
	if bytes.Contains(content, []byte("swordfish")) || bytes.Contains(content, []byte("c3dvcmRmaXNo")) {
		t.Error("the backup contains a secret without encryption")
	}
	to := target(t, o)
	summary, err := backup.Restore(t.Context(), to, bytes.NewReader(content), now.Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	if summary.Installation != "inst" || summary.Version != "v0" || !summary.Time.Equal(now) || summary.Revision != s.Revision() ||
		len(summary.Keys) != 1 || summary.Objects["tenants"] != 20 || summary.Bytes != int64(len(content)) {
		t.Errorf("got summary %+v", summary)
	}
	r, err := store.Open(t.Context(), to)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close() })
	if n, err := store.Tenants.Count(r, store.Query{}); n != 20 || err != nil {
		t.Errorf("got %d tenants, error %v; want 20", n, err)
	}
	if v, err := store.Secrets.Get(r, "s"); err != nil || string(v.Values["password"]) != "swordfish" {
		t.Errorf("got secret %v, error %v; want password swordfish", v, err)
	}
	restores, _, err := store.Restores.List(r, store.Query{})
	if err != nil || len(restores) != 1 || restores[0].Time != now.Add(time.Hour).UnixMilli() || restores[0].BackupTime != now.UnixMilli() ||
		restores[0].BackupRevision != int64(s.Revision()) || restores[0].BackupVersion != "v0" {
		t.Errorf("got records of restores %+v, error %v", restores, err)
	}
	if _, err := backup.Restore(t.Context(), to, bytes.NewReader(content), now); err == nil {
		t.Error("restored over a store in use, want an error")
	}
}

// TestDamaged checks that a modified or truncated backup is refused as a whole, and that nothing is
// written.
func TestDamaged(t *testing.T) {
	s, o := filled(t)
	content := written(t, s)
	to := target(t, o)
	refused := func(what string, content []byte, want error) {
		t.Helper()
		if _, err := backup.Restore(t.Context(), to, bytes.NewReader(content), now); !errors.Is(err, want) {
			t.Errorf("%s: got error %v, want %v", what, err, want)
		}
		if entries, err := os.ReadDir(filepath.Dir(to.DataDir)); err != nil || len(entries) > 0 {
			t.Fatalf("%s: got files %v, error %v; want none", what, entries, err)
		}
	}
	for cut := 0; cut < len(content); cut += 37 {
		refused(fmt.Sprintf("cut to %d bytes", cut), content[:cut], backup.ErrDamaged)
	}
	refused("without its last byte", content[:len(content)-1], backup.ErrDamaged)
	for at := 0; at < len(content); at += 101 {
		bad := bytes.Clone(content)
		bad[at] ^= 1
		if _, err := backup.Check(bytes.NewReader(bad), o.Sealer); err == nil {
			t.Errorf("byte %d changed: got no error", at)
		}
	}
	lines := bytes.SplitAfter(content, []byte("\n"))
	refused("one line removed", bytes.Join(append(append([][]byte{}, lines[:3]...), lines[4:]...), nil), backup.ErrDamaged)
	refused("trailing data", append(bytes.Clone(content), '\n'), backup.ErrDamaged)
	refused("another file", []byte("<html>\n"), backup.ErrDamaged)
	refused("empty file", nil, backup.ErrDamaged)
	refused("endless line", bytes.Repeat([]byte("x"), 65<<20), backup.ErrDamaged)
	refused("newer format", bytes.Replace(content, []byte(`{"pleiadBackup":1,`), []byte(`{"pleiadBackup":2,`), 1), backup.ErrNewer)

	// Restore without a key, and with another one.
	other, err := store.NewFileSealer(filepath.Join(t.TempDir(), "key"))
	if err != nil {
		t.Fatal(err)
	}
	to.Sealer = other
	refused("no key file", content, store.ErrKeyMissing)
	if err := other.Init(); err != nil {
		t.Fatal(err)
	}
	refused("another key", content, store.ErrKeyMissing)
	if _, err := os.Stat(filepath.Join(filepath.Dir(to.DataDir), "key")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("key file: got error %v, want that none was created", err)
	}
}

// TestFileChanges checks that a backup is not restored if the file changes after the check.
func TestFileChanges(t *testing.T) {
	s, o := filled(t)
	first := written(t, s)
	if _, err := s.Update(t.Context(), "", func(tx *store.Tx) error { return store.Tenants.Delete(tx, "t00") }); err != nil {
		t.Fatal(err)
	}
	to := target(t, o)
	_, err := backup.Restore(t.Context(), to, &changing{Reader: bytes.NewReader(first), next: bytes.NewReader(written(t, s))}, now)
	if !errors.Is(err, backup.ErrDamaged) {
		t.Errorf("changed file: got error %v, want ErrDamaged", err)
	}
	if _, err := os.Stat(to.DataDir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("data directory: got error %v, want that none was created", err)
	}
}

// changing is a file whose content changes on the second read.
type changing struct {
	io.Reader
	next io.Reader
}

func (c *changing) Seek(int64, int) (int64, error) {
	c.Reader = c.next
	return 0, nil
}

// TestWriteFails checks that Write returns the error of a full disk.
func TestWriteFails(t *testing.T) {
	s, _ := filled(t)
	r, w := io.Pipe()
	r.CloseWithError(errors.New("disk full"))
	if err := backup.Write(t.Context(), w, s, backup.Header{}); err == nil || !strings.Contains(err.Error(), "disk full") {
		t.Errorf("got error %v, want disk full", err)
	}
}

// FuzzRead checks that arbitrary input never causes a panic, and is not accepted without the right
// checksum.
func FuzzRead(f *testing.F) {
	head, _ := json.Marshal(backup.Header{Format: 1, Keys: []string{}})
	f.Add(string(head) + "\n" + `{"k":"g/x","v":"eA=="}` + "\n" + `{"end":{"pairs":1,"sha256":"00"}}` + "\n")
	f.Add(string(head) + "\n" + `{"end":{}}` + "\n")
	f.Add("{}\n")
	f.Fuzz(func(t *testing.T, text string) {
		pairs := 0
		s, err := backup.Read(strings.NewReader(text), func(store.Pair) error { pairs++; return nil })
		if err == nil && (s.Pairs != pairs || s.Bytes != int64(len(text)) || len(s.SHA256) != 64) {
			t.Errorf("accepted %q as %+v", text, s)
		}
	})
}
