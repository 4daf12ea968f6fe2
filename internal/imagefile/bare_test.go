package imagefile

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

// compressedTar returns a tar with empty files of the given names, compressed with gzip.
func compressedTar(t testing.TB, names ...string) []byte {
	t.Helper()
	var out bytes.Buffer
	z := gzip.NewWriter(&out)
	entries := tar.NewWriter(z)
	for _, n := range names {
		if err := entries.WriteHeader(&tar.Header{Name: n, Mode: 0o644}); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(entries.Close(), z.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// TestSaveBare uploads images of hypervisors and copies them to another store.
func TestSaveBare(t *testing.T) {
	from, to := open(t, t.TempDir()), open(t, t.TempDir())
	for name, tt := range map[string]struct {
		file   []byte
		format archive.Format
	}{
		"lxd":    {compressedTar(t, "rootfs", "metadata.yaml"), archive.LXDUnified},
		"lxd xz": {append([]byte("\xfd7zXZ\x00"), make([]byte, 100)...), archive.LXDUnified},
		"qcow2":  {archivetest.QCOW2(), archive.QCOW2},
		"ova":    {tarOf(t, "vm.ovf", descriptorWith(""), "disk.vmdk", streamedDisk), archive.OVA},
		"vmdk":   {[]byte(streamedDisk), archive.VMDK},
	} {
		t.Run(name, func(t *testing.T) {
			f, err := from.Save(t.Context(), name, bytes.NewReader(tt.file))
			if err != nil {
				t.Fatal(err)
			}
			if f.Size != int64(len(tt.file)) || f.Manifest.Kind != archive.Plain {
				t.Errorf("got %+v, want %d bytes of kind %s", f, len(tt.file), archive.Plain)
			}
			var out bytes.Buffer
			if err := from.Export(name, &out); err != nil {
				t.Fatal(err)
			}
			if err := to.Import(t.Context(), name, f.Size, f.SHA256, &out); err != nil {
				t.Fatal(err)
			}
			file, err := to.OpenPayload(name, tt.format)
			if err != nil {
				t.Fatal(err)
			}
			defer file.Close()
			if got, err := io.ReadAll(file); err != nil || !bytes.Equal(got, tt.file) {
				t.Errorf("got %d bytes, %v, want the %d uploaded ones", len(got), err, len(tt.file))
			}
		})
	}
	whole := compressedTar(t, "rootfs", "metadata.yaml")
	for name, file := range map[string][]byte{
		"other tar": compressedTar(t, "holiday.jpg"), "truncated": whole[:len(whole)/2], "empty": nil, "text": []byte("hello, this is not an image"),
	} {
		_, err := from.Save(t.Context(), "bad", bytes.NewReader(file))
		if !errors.Is(err, model.ErrorOf(model.CodeUnsupportedImageFileType)) {
			t.Errorf("%s: got error %v, want %s", name, err, model.CodeUnsupportedImageFileType)
		}
		if _, err := from.Describe("bad"); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: the rejected file was stored (%v)", name, err)
		}
	}
}
