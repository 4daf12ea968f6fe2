package imagefile

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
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
func checkPayloads(ctx context.Context, dir string, m *archive.Manifest) error {
	for _, p := range m.Payloads {
		if err := checkFile(ctx, filepath.Join(dir, filepath.FromSlash(p.Path)), p.Format, m.Kind != archive.Plain); err != nil {
			return err
		}
	}
	return nil
}

func checkFile(ctx context.Context, name string, format archive.Format, node bool) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	return check(ctx, io.NewSectionReader(f, 0, info.Size()), format, node)
}

// check refuses a payload that no host can use, or that would make a host read its own files.
func check(ctx context.Context, r *io.SectionReader, format archive.Format, node bool) error {
	switch format {
	case archive.LXDUnified:
		return checkLXD(ctx, r, node)
	case archive.QCOW2:
		return checkQCOW2(r)
	case archive.OVA:
		return checkOVA(ctx, r, node)
	case archive.VMDK:
		if node {
			return unsupported("a VMDK cannot declare that it has the Pleiad agent").
				WithAction("use an OVA or a template with the property %s; see /manual/hosts/images on the server", agentProperty)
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

func checkQCOW2(file *io.SectionReader) error {
	header, err := io.ReadAll(io.NewSectionReader(file, 0, QCOW2HeaderSize))
	if err != nil {
		return err
	}
	if _, err := QCOW2Size(header); err != nil {
		return unusableQCOW2(err)
	}
	var unreadable *fs.PathError
	switch err := checkQCOW2Tables(file, header); {
	case err == nil, errors.As(err, &unreadable):
		return err
	case errors.Is(err, errBeyondEnd):
		return incomplete("the qcow2 disk is incomplete: %v", err)
	default:
		return unusableQCOW2(err)
	}
}

func unusableQCOW2(err error) error {
	return unsupported("cannot use the qcow2 disk: %v", err).WithAction(convertDisk)
}

var streamOptimized = regexp.MustCompile(`(?m)^createType\s*=\s*"streamOptimized"`)

func checkVMDK(file *io.SectionReader) error {
	if err := checkVMDKHeader(file); err != nil {
		return err
	}
	return checkVMDKEnd(file)
}

// checkVMDKHeader accepts the only kind of VMDK that vSphere imports as a stream.
func checkVMDKHeader(r io.Reader) error {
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

// checkLXD checks a payload that claims to be the image of an LXD container.
func checkLXD(ctx context.Context, file io.Reader, node bool) error {
	content, err := Decompress(ctx, file)
	if err != nil {
		return err
	}
	mislabeled := func(actual string) error {
		return unsupported("the image has the format %s, but its file contains %s", archive.LXDUnified, actual).
			WithAction("upload the original file with this release of pleiad, which unpacks it")
	}
	switch format, err := identify(content.head); {
	case err != nil:
		return err
	case format != otherTar:
		return mislabeled("a compressed " + string(format) + " image")
	}
	if err := scanTar(ctx, content, node, func(io.Reader) error { return mislabeled("the disk of a virtual machine") }); err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, content)
	return err
}
