package imagefile

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

const lxdMetadata = "architecture: x86_64\ncreation_date: 1\n"

// lxdImage returns the uncompressed image of a container.
func lxdImage(t testing.TB) []byte {
	return tarOf(t, "metadata.yaml", lxdMetadata, "rootfs/etc/hostname", "box")
}

// TestSaveBare uploads images of hypervisors and copies them to another store.
func TestSaveBare(t *testing.T) {
	from, to := open(t, t.TempDir()), open(t, t.TempDir())
	for name, tt := range map[string]struct {
		file   []byte
		format archive.Format
	}{
		"lxd":    {filter(t, "gzip", lxdImage(t)), archive.LXDUnified},
		"lxd xz": {filter(t, "xz", lxdImage(t)), archive.LXDUnified},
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
	whole := filter(t, "gzip", lxdImage(t))
	for name, file := range map[string][]byte{
		"other tar": filter(t, "gzip", tarOf(t, "holiday.jpg", "")), "truncated": whole[:len(whole)/2], "empty": nil, "text": []byte("hello, this is not an image"),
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
