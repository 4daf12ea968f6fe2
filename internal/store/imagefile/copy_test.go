package imagefile

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/iotest"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// TestExportAndImport copies an image between stores. Damaged and truncated copies
// are rejected.
func TestExportAndImport(t *testing.T) {
	dir := t.TempDir()
	from, to := open(t, dir), open(t, t.TempDir())
	padded := append(upload(t), make([]byte, 1<<16)...) // other tar programs add padding
	f, err := from.Save(t.Context(), "a", bytes.NewReader(padded))
	if err != nil {
		t.Fatal(err)
	}
	export := func() []byte {
		t.Helper()
		var out bytes.Buffer
		if err := from.Export("a", &out); err != nil {
			t.Fatal(err)
		}
		return out.Bytes()
	}
	if err := to.Import(t.Context(), "a", f.Size, f.SHA256, bytes.NewReader(export())); err != nil {
		t.Fatal(err)
	}
	got, err := to.Describe("a")
	if err != nil || got.Size != f.Size || got.SHA256 != f.SHA256 {
		t.Errorf("got %+v, %v, want %+v", got, err, f)
	}
	for _, format := range []archive.Format{archive.LXDMetadata, archive.LXDSquashfs} {
		one, err1 := from.OpenPayload("a", format)
		other, err2 := to.OpenPayload("a", format)
		if err := errors.Join(err1, err2); err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(compare(one, other), one.Close(), other.Close()); err != nil {
			t.Errorf("%s: %v", format, err)
		}
	}

	whole := export()
	err = to.Import(t.Context(), "cut", f.Size, f.SHA256, iotest.TimeoutReader(bytes.NewReader(whole[:len(whole)/2])))
	if _, derr := to.Describe("cut"); err == nil || !errors.Is(derr, fs.ErrNotExist) {
		t.Errorf("truncated image: got errors %v from Import and %v from Describe", err, derr)
	}
	p, _ := f.Manifest.Payload(archive.LXDSquashfs)
	if err := os.WriteFile(filepath.Join(dir, "a", filepath.FromSlash(p.Path)), make([]byte, p.Size), 0o600); err != nil {
		t.Fatal(err)
	}
	err = to.Import(t.Context(), "damaged", f.Size, f.SHA256, bytes.NewReader(export()))
	if _, derr := to.Describe("damaged"); !errors.Is(err, model.ErrorOf(model.CodeImageUploadError)) || !errors.Is(derr, fs.ErrNotExist) {
		t.Errorf("damaged image: got errors %v from Import and %v from Describe", err, derr)
	}
	if err := from.Export("none", &bytes.Buffer{}); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("missing image: got error %v, want fs.ErrNotExist", err)
	}
}

// compare returns an error if the contents of the files differ.
func compare(a, b *os.File) error {
	var x, y bytes.Buffer
	_, err1 := x.ReadFrom(a)
	_, err2 := y.ReadFrom(b)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if !bytes.Equal(x.Bytes(), y.Bytes()) {
		return errors.New("the contents differ")
	}
	return nil
}
