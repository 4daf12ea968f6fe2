package imagefile

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"unicode"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

const (
	vmdkMagic = "KDMV"
	// maxTemplate is the maximum length of a template's inventory path, in bytes.
	maxTemplate = 1024
)

// checkPayloads checks the payloads below dir.
func checkPayloads(dir string, m *archive.Manifest) error {
	for _, p := range m.Payloads {
		f, err := os.Open(filepath.Join(dir, filepath.FromSlash(p.Path)))
		if err != nil {
			return err
		}
		if err := errors.Join(check(f, p.Format, m.Kind != archive.Plain), f.Close()); err != nil {
			return err
		}
	}
	return nil
}

// check refuses a payload that no host can use, or that would make a host read its own files.
func check(r io.Reader, format archive.Format, node bool) error {
	switch format {
	case archive.LXDUnified:
		return checkLXD(r)
	case archive.QCOW2:
		return checkQCOW2(r)
	case archive.OVA:
		return checkOVA(r, node)
	case archive.VMDK:
		if node {
			return unsupported("a VMDK cannot declare that it has the Pleiad agent").
				WithAction("use an OVA or a template with the property %s; see docs/hosts/images.md", agentProperty)
		}
		return checkVMDK(r)
	case archive.Template:
		return checkTemplate(r)
	}
	return nil
}

func unsupported(format string, args ...any) *model.Error {
	return model.Errorf(model.CodeUnsupportedImageFileType, format, args...)
}

func checkQCOW2(r io.Reader) error {
	header, err := io.ReadAll(io.LimitReader(r, QCOW2HeaderSize))
	if err != nil {
		return err
	}
	if _, err := QCOW2Size(header); err != nil {
		return unusableQCOW2(err)
	}
	return nil
}

func unusableQCOW2(err error) error {
	return unsupported("cannot use the qcow2 disk: %v", err).WithAction("convert it with 'qemu-img convert -O qcow2 FILE NEW.qcow2'")
}

var streamOptimized = regexp.MustCompile(`(?m)^createType\s*=\s*"streamOptimized"`)

// checkVMDK accepts the only kind of VMDK that vSphere imports as a stream.
func checkVMDK(r io.Reader) error {
	const (
		sector     = 512
		compressed = 1 << 16
	)
	head, err := io.ReadAll(io.LimitReader(r, 21*sector)) // the header and the descriptor
	var problem string
	switch {
	case err != nil:
		problem = "is incomplete"
	case len(head) < sector || !bytes.HasPrefix(head, []byte(vmdkMagic)) ||
		binary.LittleEndian.Uint32(head[8:])&compressed == 0 || !streamOptimized.Match(head[sector:]):
		problem = "is not stream-optimized"
	case bytes.Contains(head, []byte("parentFileNameHint")):
		problem = "has a parent disk"
	default:
		return nil
	}
	return unsupported("the VMDK %s", problem).
		WithAction("convert it with 'qemu-img convert -O vmdk -o subformat=streamOptimized FILE NEW.vmdk'")
}

func checkTemplate(r io.Reader) error {
	name, err := io.ReadAll(io.LimitReader(r, maxTemplate+1))
	if err != nil {
		return err
	}
	if len(name) == 0 || len(name) > maxTemplate || bytes.ContainsFunc(name, unicode.IsControl) {
		return unsupported("template %q must be one line of 1 to %d bytes", model.Clip(string(name)), maxTemplate).
			WithAction("give its name or inventory path, such as /DATACENTER/vm/NAME")
	}
	return nil
}

// checkLXD looks for the metadata of an LXD image, to reject other compressed files. It can only
// read gzip; other formats are left for the host to validate.
func checkLXD(file io.Reader) error {
	unpacked, err := gzip.NewReader(file)
	if errors.Is(err, gzip.ErrHeader) {
		return nil
	}
	if err != nil {
		return notLXD(err)
	}
	const first = 16 // metadata.yaml is one of the first entries
	entries := tar.NewReader(unpacked)
	for range first {
		h, err := entries.Next()
		if err != nil {
			return notLXD(err)
		}
		if h.Name == "metadata.yaml" {
			return nil
		}
	}
	return notLXD(errors.New("metadata.yaml not found"))
}

func notLXD(err error) error {
	return unsupported("the file is compressed with gzip, but is not an LXD image: %v", err).
		WithAction("upload a file written by 'lxc image export' or 'pleiad image build'")
}
