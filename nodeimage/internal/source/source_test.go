package source

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/klauspost/compress/zstd"
)

const program = "#!/bin/sh\n"

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// makeTar writes entries such as "NAME=CONTENT", "NAME -> SYMLINK" and "NAME => HARDLINK".
func makeTar(t *testing.T, entries ...string) []byte {
	t.Helper()
	var buf bytes.Buffer
	w := tar.NewWriter(&buf)
	for _, e := range entries {
		name, content, _ := strings.Cut(e, "=")
		h := &tar.Header{Name: name, Mode: 0o4600, Size: int64(len(content))}
		for arrow, kind := range map[string]byte{" -> ": tar.TypeSymlink, " => ": tar.TypeLink} {
			if name, link, ok := strings.Cut(e, arrow); ok {
				h, content = &tar.Header{Typeflag: kind, Name: name, Linkname: link}, ""
			}
		}
		check(t, w.WriteHeader(h))
		_, err := io.WriteString(w, content)
		check(t, err)
	}
	check(t, w.Close())
	return buf.Bytes()
}

func makeZip(t *testing.T, files map[string]string) []byte {
	t.Helper()
	var buf bytes.Buffer
	w := zip.NewWriter(&buf)
	for name, content := range files {
		f, err := w.Create(name)
		check(t, err)
		_, err = io.WriteString(f, content)
		check(t, err)
	}
	check(t, w.Close())
	return buf.Bytes()
}

func compress(t *testing.T, format string, data []byte) []byte {
	t.Helper()
	var buf bytes.Buffer
	var w io.WriteCloser
	switch format {
	case "gzip":
		w = gzip.NewWriter(&buf)
	case "zstd":
		var err error
		w, err = zstd.NewWriter(&buf)
		check(t, err)
	default:
		cmd := exec.CommandContext(t.Context(), format)
		cmd.Stdin, cmd.Stdout = bytes.NewReader(data), &buf
		check(t, cmd.Run())
		return buf.Bytes()
	}
	_, err := w.Write(data)
	check(t, errors.Join(err, w.Close()))
	return buf.Bytes()
}

// makeConda writes a package with the programs bin/db and bin/tool, which needs conda's prefix.
func makeConda(t *testing.T, platform string) []byte {
	return makeZip(t, map[string]string{
		"metadata.json":    "{}",
		"pkg-db-1.tar.zst": string(compress(t, "zstd", makeTar(t, "bin/db="+program, "bin/tool="+program, "bin/alias -> tool"))),
		"info-db-1.tar.zst": string(compress(t, "zstd", makeTar(t,
			`info/index.json={"version": "1.2", "license": "MPL-2.0", "subdir": "`+platform+`"}`,
			`info/paths.json={"paths": [{"_path": "bin/db"}, {"_path": "bin/tool", "prefix_placeholder": "/opt/conda"}]}`))),
	})
}

// unpack returns the mode and content of each file that was installed, and the target of each link.
func unpack(t *testing.T, data []byte, install map[string]string) (map[string]string, Info, error) {
	t.Helper()
	dir := t.TempDir()
	file, to := filepath.Join(dir, "source"), filepath.Join(dir, "tree")
	check(t, errors.Join(os.WriteFile(file, data, 0o600), os.Mkdir(to, 0o755)))
	info, failure := Unpack(t.Context(), file, install, "amd64", to)
	if left, _ := os.ReadDir(dir); len(left) != 2 {
		t.Errorf("got %v next to the tree, want only the source", left)
	}
	files, tree := map[string]string{}, os.DirFS(to)
	check(t, fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		if link, err := fs.ReadLink(tree, name); err == nil {
			files[name] = "-> " + link
			return nil
		}
		stat, err := d.Info()
		check(t, err)
		content, err := fs.ReadFile(tree, name)
		files[name] = fmt.Sprintf("%o %s", stat.Mode(), content)
		return err
	}))
	return files, info, failure
}

func TestOneRecipeSuitsEveryFormat(t *testing.T) {
	archive := makeTar(t, "./db-1.2/bin/db="+program, "./db-1.2/docs/old/bin/db=text")
	for format, data := range map[string][]byte{
		"tar": archive, "gzip": compress(t, "gzip", archive), "bzip2": compress(t, "bzip2", archive),
		"xz": compress(t, "xz", archive), "zstd": compress(t, "zstd", archive),
		"zip": makeZip(t, map[string]string{"db": program, "LICENSE": "text"}), "conda": makeConda(t, "linux-64"),
		"program": []byte(program), "compressed program": compress(t, "gzip", []byte(program)),
	} {
		got, info, err := unpack(t, data, map[string]string{"bin/db": "/usr/bin/db"})
		if want := map[string]string{"usr/bin/db": "755 " + program}; err != nil || !maps.Equal(got, want) {
			t.Errorf("%s: got %q, %v; want %q", format, got, err, want)
		}
		if want := (Info{"1.2", "MPL-2.0"}); (info == want) != (format == "conda") {
			t.Errorf("%s: got %v, want %v from conda only", format, info, want)
		}
	}
}

func TestInstall(t *testing.T) {
	archive := makeTar(t, "db/lib/a.jar=a", "db/lib/b.jar => db/lib/a.jar", "db/lib/c -> a.jar", "db/lib/notes -> ../NOTES", "db/NOTES=n")
	jar := makeZip(t, map[string]string{"Main.class": "code"})
	for _, tt := range []struct {
		data         []byte
		name, target string
		want         map[string]string
	}{
		{archive, "lib", "/opt", map[string]string{"opt/a.jar": "644 a", "opt/b.jar": "644 a", "opt/c": "-> a.jar", "opt/notes": "644 n"}},
		{archive, "lib/*.jar", "/opt/", map[string]string{"opt/a.jar": "644 a", "opt/b.jar": "644 a"}},
		{archive, "c", "/opt/x", map[string]string{"opt/x": "644 a"}},
		{jar, ".", "/opt", map[string]string{"opt/Main.class": "644 code"}},
		{jar, "", "/opt/app.jar", map[string]string{"opt/app.jar": "644 " + string(jar)}},
	} {
		if got, _, err := unpack(t, tt.data, map[string]string{tt.name: tt.target}); err != nil || !maps.Equal(got, tt.want) {
			t.Errorf("%q to %s: got %q, %v; want %q", tt.name, tt.target, got, err, tt.want)
		}
	}
}

func TestUnpackRefuses(t *testing.T) {
	whole := compress(t, "gzip", makeTar(t, "db="+program))
	for _, tt := range []struct {
		data       []byte
		name, want string
	}{
		{makeTar(t, "../db=x"), "db", `the path "../db" leads out`},
		{makeTar(t, "/db=x"), "db", `the path "/db" leads out`},
		{makeZip(t, map[string]string{"a/../../db": "x"}), "db", "leads out"},
		{makeTar(t, "db -> /absent"), "db", `the link "db" leads out`},
		{makeTar(t, "db -> ../source"), "db", `the link "db" leads out`},
		{makeTar(t, "db => ../source"), "db", "escapes"},
		{makeTar(t, "here -> .", "db -> here/../source"), "db", `the link "db" leads out`},
		{makeTar(t, "here -> .", "here/up -> ..", "up/db=x"), "db", "escapes"},
		{makeTar(t, "db/lib -> ../lib", "lib/a=a"), "db", "install a directory that contains both"},
		{makeTar(t, "a/db=x", "b/db=x"), "db", "db matches a/db, b/db"},
		{makeTar(t, "a/x=x"), "bin/db", "nothing in the archive matches bin/db; it has a, a/x"},
		{whole[:len(whole)-4], "db", "unexpected EOF"},
		{makeConda(t, "linux-64"), "bin", "bin/tool works only after conda"},
		{makeConda(t, "linux-64"), "alias", "bin/tool works only after conda"},
		{makeConda(t, "osx-64"), "db", "is for osx-64"},
	} {
		if _, _, err := unpack(t, tt.data, map[string]string{tt.name: "/opt"}); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("got error %v, want one with %q", err, tt.want)
		}
	}
	for _, install := range []map[string]string{nil, {"a": "/a", "b": "/b"}} {
		if _, _, err := unpack(t, []byte(program), install); err == nil {
			t.Errorf("a program with the targets %v: got no error", install)
		}
	}
}

// An image has absolute links, which lead to the files of the machine that builds it.
func TestMergeStaysInTheImage(t *testing.T) {
	from, image, machine := t.TempDir(), t.TempDir(), t.TempDir()
	check(t, os.WriteFile(filepath.Join(from, "java"), []byte("new"), 0o644))
	check(t, os.Symlink(filepath.Join(machine, "java"), filepath.Join(image, "java")))
	check(t, Merge(from, image))
	if got, err := os.ReadFile(filepath.Join(image, "java")); string(got) != "new" {
		t.Errorf("got %q, %v; want the link replaced", got, err)
	}
	check(t, os.MkdirAll(filepath.Join(from, "run/db"), 0o755))
	check(t, os.Symlink(machine, filepath.Join(image, "run")))
	if err := Merge(from, image); err == nil {
		t.Error("a directory behind an absolute link: got no error")
	}
	if got, _ := os.ReadDir(machine); len(got) > 0 {
		t.Errorf("got %v outside the image, want nothing", got)
	}
}

func TestDownloads(t *testing.T) {
	content := compress(t, "gzip", []byte(program))
	sum := fmt.Sprintf("%x", sha256.Sum256(content))
	var requests atomic.Int32
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1); r.URL.Path != "/db.gz" {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Encoding", "gzip")
		_, _ = w.Write(content) // the client reports a failure
	}))
	defer server.Close()
	d := Downloads{Dir: t.TempDir(), Client: server.Client()}
	get := func(path, sum string) (string, error) {
		return d.Get(t.Context(), server.URL+path, sum, func(int64) {})
	}

	if _, err := get("/other?token=secret", sum); err == nil || !strings.Contains(err.Error(), "404") || strings.Contains(err.Error(), "secret") {
		t.Errorf("got error %v, want 404 without the token", err)
	}
	_, err := get("/db.gz", strings.Repeat("0", 64))
	if wrong, ok := errors.AsType[*ChecksumError](err); !ok || wrong.Got != sum {
		t.Errorf("got error %v, want one with the file's checksum", err)
	}
	if left, _ := os.ReadDir(d.Dir); len(left) > 0 {
		t.Errorf("got %v in the cache after failures, want nothing", left)
	}
	requests.Store(0)
	for i, want := range []int32{1, 1, 2} {
		file, err := get("/db.gz", sum)
		check(t, err)
		if got, _ := os.ReadFile(file); !bytes.Equal(got, content) || requests.Load() != want {
			t.Errorf("call %d: got %q after %d requests, want the file after %d", i, got, requests.Load(), want)
		}
		if i == 1 {
			check(t, os.Truncate(file, 1))
		}
	}
}

// silentServer never answers.
type silentServer struct{}

func (silentServer) RoundTrip(r *http.Request) (*http.Response, error) {
	<-r.Context().Done()
	return nil, context.Cause(r.Context())
}

func TestDownloadHasADeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := Downloads{Dir: t.TempDir(), Client: &http.Client{Transport: silentServer{}}}
		if _, err := d.Get(t.Context(), "http://127.0.0.1/db", "0", nil); !errors.Is(err, errStalled) {
			t.Errorf("got error %v, want %v", err, errStalled)
		}
	})
}
