package restic

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store/blob"
	"github.com/pleiad/pleiad/internal/store/blob/s3test"
)

// programs are Debian's, and the version in Pleiad's packages.
var programs = []string{"restic", "/usr/local/lib/pleiad-test/restic-0.18.1"}

type lab struct {
	*testing.T
	gateway *Gateway
	files   blob.Store
}

func newLab(t *testing.T, program string, files blob.Store) lab {
	l := lab{t, &Gateway{Engine: Engine{Paths: []string{program}}, WorkDir: t.TempDir()}, files}
	l.must(l.open(Own).Init(t.Context()))
	return l
}

func (l lab) must(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

func (l lab) open(access Access) *Session {
	l.Helper()
	s, err := l.gateway.Open(l.Context(), Grant{Files: l.files, Folder: "data/one", Password: "password", Access: access})
	l.must(err)
	l.Cleanup(s.Close)
	return s
}

func (l lab) backUp(s *Session, id string, content []byte) (string, error) {
	var report Report
	err := s.BackUpStream(l.Context(), Label{Host: "vm", Name: "root", BackupID: id}, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	}, &report)
	return report.Snapshot, err
}

func (l lab) names(folder string) (all []string) {
	entries, err := l.files.Walk(l.Context(), path.Join("data/one", folder))
	l.must(err)
	for _, e := range entries {
		all = append(all, path.Join("data/one", folder, e.Name))
	}
	return all
}

func random(size int) []byte {
	content := make([]byte, size)
	rand.Read(content)
	return content
}

func TestBackupsAreIncrementalAndPruned(t *testing.T) {
	for _, program := range programs {
		t.Run(filepath.Base(program), func(t *testing.T) {
			t.Parallel()
			bucket, err := blob.NewBucket(s3test.Start(t).Spec)
			if err != nil {
				t.Fatal(err)
			}
			l, content := newLab(t, program, bucket), random(40<<20)

			first, err := l.backUp(l.open(Append), "first", content)
			l.must(err)

			content = append(content, "more"...)
			again := l.open(Append)
			second, err := l.backUp(again, "second", content)
			l.must(err)
			if again.Stored() > 9<<20 { // restic's largest chunk has 8 MiB
				t.Errorf("got %d new bytes, want only the last chunk", again.Stored())
			}

			owner := l.open(Own)
			l.must(owner.Try(t.Context(), second))
			l.must(owner.Prune(t.Context(), []string{first}))
			l.must(owner.Check(t.Context()))
			if left, err := owner.Snapshots(t.Context()); err != nil || len(left) != 1 || !slices.Contains(left[0].Tags, "second") {
				t.Errorf("got the snapshots %v and %v, want the second", left, err)
			}

			var restored bytes.Buffer
			l.must(l.open(Read).Dump(t.Context(), second, "root", &restored))
			if !bytes.Equal(restored.Bytes(), content) || len(l.names("locks")) > 0 {
				t.Errorf("got %d bytes and the locks %v, want the content and no lock", restored.Len(), l.names("locks"))
			}
		})
	}
}

func TestFailuresAreNamed(t *testing.T) {
	for _, program := range programs {
		t.Run(filepath.Base(program), func(t *testing.T) {
			t.Parallel()
			dir := blob.Dir(t.TempDir())
			l := newLab(t, program, dir)

			broken := errors.New("the host has gone")
			err := l.open(Append).BackUpStream(t.Context(), Label{Host: "vm", Name: "root", BackupID: "cut"}, func(w io.Writer) error {
				_, _ = w.Write(random(1 << 20))
				return broken
			}, &Report{})
			if !errors.Is(err, broken) || len(l.names("snapshots")) > 0 {
				t.Errorf("got %v and the snapshots %v after half a disk, want its error and none", err, l.names("snapshots"))
			}

			full := l.open(Append)
			full.Reserve = func(int64) error { return model.Errorf(model.CodeQuotaError, "full") }
			if _, err := l.backUp(full, "full", random(1<<20)); !errors.Is(err, model.ErrorOf(model.CodeQuotaError)) {
				t.Errorf("got %v without quota, want that refusal", err)
			}

			snapshot, err := l.backUp(l.open(Append), "whole", random(1<<20))
			l.must(err)
			size := func(name string) int64 { info, _ := os.Stat(dir.Path(name)); return info.Size() }
			pack := slices.MaxFunc(l.names("data"), func(a, b string) int { return cmp.Compare(size(a), size(b)) })

			for _, damage := range []func() error{
				func() error { return os.WriteFile(dir.Path(pack), random(int(size(pack))), 0o600) },
				func() error { return os.Remove(dir.Path(pack)) },
			} {
				l.must(damage())
				if err := l.open(Read).Dump(t.Context(), snapshot, "root", io.Discard); !errors.Is(err, model.ErrorOf(model.CodeBackupDamaged)) {
					t.Errorf("got %v from a damaged pack, want BackupDamaged", err)
				}
			}
			if err := l.open(Own).Check(t.Context()); !errors.Is(err, model.ErrorOf(model.CodeBackupDamaged)) {
				t.Errorf("got %v from the check, want BackupDamaged", err)
			}
		})
	}
}

func TestANodeCanOnlyAdd(t *testing.T) {
	l := newLab(t, programs[1], blob.Dir(t.TempDir()))
	snapshot, err := l.backUp(l.open(Append), "first", []byte("content"))
	l.must(err)
	l.must(l.files.Put(t.Context(), "data/other/config", strings.NewReader("of another cluster")))

	send := func(token, method, file, body string) int {
		r := httptest.NewRequestWithContext(t.Context(), method, "/", strings.NewReader(body))
		r.URL.Path = Path + file
		r.SetBasicAuth("job", token)

		w := httptest.NewRecorder()
		l.gateway.ServeHTTP(w, r)
		return w.Code
	}

	node, reader, ended, sealed := l.open(Append), l.open(Read), l.open(Append), l.open(Append)
	ended.Close()
	sealed.Seal()
	before, index := l.names(""), l.names("index")[0]
	old, junk := "index/"+path.Base(index), fmt.Sprintf("%x", sha256.Sum256([]byte("junk")))
	same, err := os.ReadFile(l.files.(blob.Dir).Path(index))
	l.must(err)

	for _, c := range []struct {
		token, method, file, body string
		want                      int
	}{
		{"", "GET", "config", "", 401},
		{ended.token, "GET", "config", "", 401},
		{node.token, "GET", "../other/config", "", 404},
		{node.token, "DELETE", old, "", 403},
		{node.token, "DELETE", "snapshots/" + path.Base(l.names("snapshots")[0]), "", 403},
		{node.token, "POST", old, "junk", 400},
		{node.token, "POST", "config", "junk", 403},
		{node.token, "POST", "keys/" + junk, "junk", 403},
		{reader.token, "POST", "index/" + junk, "junk", 403},
		{sealed.token, "POST", "index/" + junk, "junk", 403},
		{node.token, "POST", old, string(same), 200},
		{node.token, "POST", "index/" + junk, "junk", 200},
	} {
		if got := send(c.token, c.method, c.file, c.body); got != c.want {
			t.Errorf("%s %s: got %d, want %d", c.method, c.file, got, c.want)
		}
	}

	if l.open(Read).Try(t.Context(), snapshot) == nil {
		t.Error("got a usable repository with an unreadable index, want an error")
	}
	l.must(node.TakeBack(t.Context()))
	l.must(l.open(Read).Try(t.Context(), snapshot))
	if got := l.names(""); !slices.Equal(got, before) {
		t.Errorf("got the files %v, want %v", got, before)
	}
}

func TestAMissingProgramIsExplained(t *testing.T) {
	old := filepath.Join(t.TempDir(), "restic")
	engine := &Engine{Paths: []string{old}}
	for _, want := range []string{"does not have", "too old"} {
		if _, err := engine.Find(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		if err := os.WriteFile(old, []byte("#!/bin/sh\necho restic 0.9.6\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
}
