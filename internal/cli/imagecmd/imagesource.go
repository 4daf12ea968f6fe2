package imagecmd

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/store/imagefile"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// payloadName is the path of an operator's own image in its archive.
const payloadName = "image"

// imageSource is a file or a template, and the node software that the operator says it has.
type imageSource struct {
	file, template       string
	clusterType, version string
}

func (src imageSource) validate() error {
	switch {
	case (src.file == "") == (src.template == ""):
		return kit.Usagef("give either a file or --template")
	case (src.clusterType == "") != (src.version == ""):
		return kit.Usagef("--cluster-type and --version must be used together")
	}
	return nil
}

// upload sends a file that needs no description as it is, and anything else in an archive.
func (src imageSource) upload(ctx context.Context, s *kit.Session, send func(io.Reader) (*types.Task, error)) (*types.Task, error) {
	if src.file != "" && src.clusterType == "" {
		return s.Upload(src.file, send)
	}
	m, err := src.manifest()
	if err != nil {
		return nil, kit.Usagef("%w", err)
	}
	var p archive.Payload
	sendWrapped := func(content io.Reader) (*types.Task, error) {
		body, err := archive.Wrap(m, p, content)
		if err != nil {
			return nil, err
		}
		return send(body)
	}
	if src.template != "" {
		if p, err = archive.DescribeReader(strings.NewReader(src.template), payloadName, archive.Template); err != nil {
			return nil, err
		}
		return sendWrapped(strings.NewReader(src.template))
	}
	scratch, err := os.MkdirTemp("", "pleiad-image-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(scratch) }() // the result of the upload matters more
	file, format, err := unpackImage(ctx, s, src.file, scratch)
	if err != nil {
		return nil, err
	}
	if p, err = describeNodePayload(file, format); err != nil {
		return nil, err
	}
	return s.Upload(file, sendWrapped)
}

// manifest has no time, so that repeating an upload restores an image whose file was lost.
func (src imageSource) manifest() (archive.Manifest, error) {
	if src.clusterType == "" {
		return archive.PlainManifest(), nil
	}
	return nodeManifest(src.clusterType, src.version)
}

// unpackImage returns the file itself if hosts take it as it is, or else a new one in scratch.
func unpackImage(ctx context.Context, s *kit.Session, file, scratch string) (string, archive.Format, error) {
	f, err := os.Open(file)
	if err != nil {
		return "", "", err
	}
	defer f.Close()
	if format := imagefile.AsItIs(f); format != "" {
		return file, format, nil
	}
	info, err := f.Stat()
	if err != nil {
		return "", "", err
	}
	content, done := s.Progress.NewMeter(f, "Unpacking "+filepath.Base(file), info.Size())
	defer done()
	unpacked, format, err := imagefile.Unpack(ctx, content, scratch)
	switch {
	case errors.Is(err, imagefile.ErrNotBare):
		err = kit.Usagef("%s is not a qcow2 disk, an OVA or an LXD image; an archive from 'pleiad image build KIND' needs no --cluster-type", file)
	case errors.Is(err, syscall.ENOSPC):
		err = kit.WithAction(err, "set TMPDIR to a directory with room for the unpacked image")
	}
	return unpacked, format, err
}

// describeNodePayload refuses a disk without the agent. The server checks the other formats.
func describeNodePayload(file string, format archive.Format) (archive.Payload, error) {
	f, err := os.Open(file)
	if err != nil {
		return archive.Payload{}, err
	}
	defer f.Close()
	p, err := archive.DescribeReader(f, payloadName, format)
	if err == nil && format == archive.QCOW2 {
		err = imagefile.CheckAgent(f, p.Size)
	}
	return p, err
}
