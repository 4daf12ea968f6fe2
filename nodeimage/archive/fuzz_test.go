package archive

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// checkExtract extracts an archive. It expects either exactly the files in the
// manifest, or one of the package's errors and no files.
func checkExtract(t *testing.T, data []byte) {
	t.Helper()
	a, err := Open(bytes.NewReader(data))
	if err == nil {
		err = a.Verify(context.Background())
	}
	known := func(err error) bool {
		for _, k := range []error{ErrNotImage, ErrUnsupported, ErrInvalid, ErrTruncated, ErrChecksum} {
			if errors.Is(err, k) {
				return true
			}
		}
		return false
	}
	if err != nil {
		if !known(err) {
			t.Fatalf("got error %v, want one of the package", err)
		}
		return
	}
	outer := t.TempDir()
	dir := filepath.Join(outer, "in", "here")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if a, err = Open(bytes.NewReader(data)); err != nil {
		t.Fatal(err)
	}
	err = a.Extract(context.Background(), dir)
	found := map[string]string{}
	if werr := filepath.WalkDir(outer, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := os.ReadFile(name)
		sum := sha256.Sum256(content)
		found[name] = hex.EncodeToString(sum[:])
		return err
	}); werr != nil {
		t.Fatal(werr)
	}
	if err != nil { // for example, a file name that is too long
		if len(found) > 0 {
			t.Fatalf("Extract failed with %v but left the files %v", err, found)
		}
		return
	}
	for _, p := range a.Manifest().Payloads {
		name := filepath.Join(dir, filepath.FromSlash(p.Path))
		if found[name] != p.SHA256 {
			t.Fatalf("payload %s: got SHA-256 %q, want %q", p.Path, found[name], p.SHA256)
		}
		delete(found, name)
	}
	if len(found) > 0 {
		t.Fatalf("extracted files that are not payloads: %v", found)
	}
}

// FuzzOpen reads arbitrary files as archives.
func FuzzOpen(f *testing.F) {
	good, _ := sample(f)
	f.Add(good)
	for _, n := range []int{0, 1, 511, 512, 1024, 1500, len(good) / 2, len(good) - 1024, len(good) - 1} {
		f.Add(good[:n])
	}
	f.Add(append(bytes.Clone(good), good...))
	f.Add(bytes.Replace(good, []byte("lxd/"), []byte("../x"), -1))
	f.Fuzz(func(t *testing.T, data []byte) {
		checkExtract(t, data)
	})
}

// FuzzExtract builds archives like an attacker would: with correct checksums, but
// arbitrary paths, sizes, types and contents.
func FuzzExtract(f *testing.F) {
	f.Add("rootfs", "rootfs", []byte("content"), byte(tar.TypeReg), 0, true)
	f.Add("../../escape", "../../escape", []byte("x"), byte(tar.TypeReg), 0, true)
	f.Add("/abs", "/abs", []byte("x"), byte(tar.TypeReg), 0, true)
	f.Add("a/../../b", "a/../../b", []byte("x"), byte(tar.TypeReg), 0, true)
	f.Add("link", "link", []byte(nil), byte(tar.TypeSymlink), 0, true)
	f.Add("a", "b", []byte("x"), byte(tar.TypeReg), 1, false)
	f.Add(ManifestName, ManifestName, []byte("x"), byte(tar.TypeReg), -1, true)
	f.Add("a\x00b", "a", []byte("x"), byte(tar.TypeLink), 0, true)
	_, m := sample(f)
	f.Fuzz(func(t *testing.T, manifestPath, path string, content []byte, typeflag byte, more int, rightSum bool) {
		manifest := *m
		sum := sha256.Sum256(content)
		if !rightSum {
			sum[0]++
		}
		manifest.Payloads = []Payload{{Path: manifestPath, Format: LXDSquashfs, Size: int64(len(content) + more), SHA256: hex.EncodeToString(sum[:])}}
		raw, err := json.Marshal(manifest)
		if err != nil {
			return
		}
		var out bytes.Buffer
		w := tar.NewWriter(&out)
		for _, e := range []struct {
			name     string
			typeflag byte
			content  []byte
		}{{ManifestName, tar.TypeReg, raw}, {path, typeflag, content}} {
			h := &tar.Header{Name: e.name, Typeflag: e.typeflag, Size: int64(len(e.content)), Mode: 0o644, Linkname: "target"}
			if w.WriteHeader(h) != nil {
				return
			}
			if _, err := w.Write(e.content); err != nil {
				break
			}
		}
		_ = w.Close() // an incomplete archive is a useful input, too
		checkExtract(t, out.Bytes())
	})
}
