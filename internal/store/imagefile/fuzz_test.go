package imagefile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/nodeimage/archive"
)

// FuzzDescribe reads arbitrary descriptions of a stored image. They must never make
// the store open a file outside the image's directory.
func FuzzDescribe(f *testing.F) {
	for _, path := range []string{"lxd/rootfs.squashfs", "../secret"} {
		f.Add([]byte(`{"size":1,"sha256":"ab","manifest":{"formatVersion":1,"kind":"KUBERNETES","version":"v1.2.3","architecture":"amd64",` +
			`"payloads":[{"path":"` + path + `","format":"lxd-squashfs","size":1,"sha256":"` + strings.Repeat("ab", 32) + `"}]}}`))
	}
	f.Add([]byte(`{"Manifest":null}`))
	f.Add([]byte(`x`))
	dir := f.TempDir()
	s, err := Open(filepath.Join(dir, "images"))
	if err != nil {
		f.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Join(dir, "images", "1"), 0o700); err != nil {
		f.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "images", "secret"), []byte("x"), 0o600); err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if err := os.WriteFile(filepath.Join(dir, "images", "1", descriptor), text, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Describe("1"); err != nil {
			if !strings.Contains(err.Error(), "image 1") {
				t.Errorf("error %q does not contain the image's id", err)
			}
			return
		}
		file, err := s.OpenPayload("1", archive.LXDSquashfs)
		if err != nil {
			return
		}
		defer file.Close()
		if !strings.HasPrefix(file.Name(), filepath.Join(dir, "images", "1")+"/") {
			t.Errorf("opened %s, which is outside the image's directory", file.Name())
		}
	})
}
