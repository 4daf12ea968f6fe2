package imagefile

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

var streamedDisk = "KDMV\x03\x00\x00\x00\x01\x00\x03\x00" + strings.Repeat("\x00", 500) + `createType="streamOptimized"` + strings.Repeat("\x00", 996)

const declaresAgent = `<ProductSection><Property ovf:key="pleiad.agent"/></ProductSection>`

func descriptorWith(sections string) string {
	return `<Envelope><References><File ovf:href="disk.vmdk"/></References><VirtualSystem>` + sections + `</VirtualSystem></Envelope>`
}

// tarOf returns a tar of pairs of name and content.
func tarOf(t testing.TB, files ...string) []byte {
	t.Helper()
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for f := range slices.Chunk(files, 2) {
		if err := w.WriteHeader(&tar.Header{Name: f[0], Size: int64(len(f[1]))}); err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write([]byte(f[1])); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestSaveChecksDisks(t *testing.T) {
	dir := t.TempDir()
	disk := func(name, options string) []byte {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "qemu-img", "create", "-f", filepath.Ext(name)[1:], "-o", options, name, "1M")
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("qemu-img: %v: %s", err, out)
		}
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	node := func(format archive.Format, content []byte) []byte {
		return archivetest.KubernetesIn(t, archivetest.Version, format, content)
	}
	streamed, sparse := disk("streamed.vmdk", "subformat=streamOptimized"), disk("sparse.vmdk", "subformat=monolithicSparse")
	qcow2, child := disk("base.qcow2", "compression_type=zstd"), disk("child.qcow2", "backing_file=base.qcow2,backing_fmt=qcow2")
	ova := func(descriptor string) []byte { return tarOf(t, "vm.ovf", descriptor, "disk.vmdk", string(streamed)) }
	plain := ova(descriptorWith(""))

	s := open(t, t.TempDir())
	for name, tt := range map[string]struct {
		file    []byte
		refusal string
	}{
		"qcow2":                      {qcow2, ""},
		"qcow2 version 2":            {disk("old.qcow2", "compat=0.10"), ""},
		"backing file":               {child, "backing file"},
		"backing file in an archive": {node(archive.QCOW2, child), "backing file"},
		"data file":                  {disk("split.qcow2", "data_file=data"), "external data file"},
		"VMDK labeled as qcow2":      {node(archive.QCOW2, sparse), "no valid header"},
		"streamed VMDK":              {streamed, ""},
		"sparse VMDK":                {sparse, "not stream-optimized"},
		"flat VMDK":                  {disk("flat.vmdk", "subformat=monolithicFlat"), "not stream-optimized"},
		"child VMDK":                 {disk("child.vmdk", "subformat=streamOptimized,backing_file=sparse.vmdk,backing_fmt=vmdk"), "parent disk"},
		"VMDK for nodes":             {node(archive.VMDK, streamed), "cannot declare"},
		"OVA":                        {plain, ""},
		"truncated OVA":              {plain[:len(plain)/2], "incomplete"},
		"OVA in the wrong order":     {tarOf(t, "disk.vmdk", string(streamed), "vm.ovf", descriptorWith("")), "first file"},
		"OVA without its disk":       {tarOf(t, "vm.ovf", descriptorWith("")), `does not contain "disk.vmdk"`},
		"OVA with a sparse disk":     {tarOf(t, "vm.ovf", descriptorWith(""), "disk.vmdk", string(sparse)), "not stream-optimized"},
		"OVA of a vApp":              {ova("<Envelope><VirtualSystemCollection/></Envelope>"), "single VM"},
		"OVA without the agent":      {node(archive.OVA, plain), "does not declare the Pleiad agent"},
		"OVA with the property":      {node(archive.OVA, ova(descriptorWith(declaresAgent))), ""},
		"OVA with the setting":       {node(archive.OVA, ova(descriptorWith(`<VirtualHardwareSection><vmw:ExtraConfig vmw:key="pleiad.agent"/></VirtualHardwareSection>`))), ""},
		"template":                   {node(archive.Template, []byte("/DC/vm/golden")), ""},
		"template without a name":    {node(archive.Template, nil), "one line"},
	} {
		_, err := s.Save(t.Context(), name, bytes.NewReader(tt.file))
		if (err == nil) != (tt.refusal == "") || err != nil && !strings.Contains(model.AsError(err).Message, tt.refusal) {
			t.Errorf("%s: got error %v, want %q", name, err, tt.refusal)
		}
		if _, err := s.Describe(name); errors.Is(err, fs.ErrNotExist) != (tt.refusal != "") {
			t.Errorf("%s: got %v when looking for the image, want it stored only if it was accepted", name, err)
		}
	}
}

// FuzzCheck checks that every refusal blames the file, that what can be a node image can also be a
// plain one, and that an unpacked file passes the checks of a stored one.
func FuzzCheck(f *testing.F) {
	f.Add(archivetest.QCOW2())
	f.Add([]byte(streamedDisk))
	f.Add(tarOf(f, "vm.ovf", descriptorWith(declaresAgent), "disk.vmdk", streamedDisk))
	f.Add(tarOf(f, "disk.raw", string(partitioned(2048))))
	f.Add(partitioned(2048))
	for _, program := range []string{"cat", "gzip", "xz", "zstd"} {
		f.Add(filter(f, program, lxdImage(f)))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		unpack := func(node bool) error {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second) // a sparse file can be huge
			defer cancel()
			u := &unpacker{dir: t.TempDir(), node: node}
			defer u.close()
			format, err := u.open(ctx, bytes.NewReader(file))
			if err == nil && format != ourArchive {
				if format, err = u.unpack(ctx, format); err == nil && checkFile(t.Context(), u.path(), format, node) != nil {
					t.Errorf("got a payload of format %s that fails its check", format)
				}
			}
			if ctx.Err() != nil {
				t.Skip("the file takes too long to unpack")
			}
			if err != nil && !errors.Is(err, model.ErrorOf(model.CodeUnsupportedImageFileType)) {
				t.Errorf("got error %v, want %s", err, model.CodeUnsupportedImageFileType)
			}
			return err
		}
		if plain, node := unpack(false), unpack(true); node == nil && plain != nil {
			t.Errorf("accepted as a node image, but not as a plain one: %v", plain)
		}
	})
}
