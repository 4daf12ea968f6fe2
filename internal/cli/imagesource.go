package cli

import (
	"bufio"
	"io"
	"os"
	"strings"

	"github.com/pleiad/pleiad/internal/imagefile"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// imageSource is a file or a template, and the node software that the operator says it has.
type imageSource struct {
	file, template       string
	clusterType, version string
}

func (src imageSource) validate() error {
	switch {
	case (src.file == "") == (src.template == ""):
		return usagef("give either a file or --template")
	case (src.clusterType == "") != (src.version == ""):
		return usagef("--cluster-type and --version must be used together")
	}
	return nil
}

// upload sends a file that needs no description as it is, and anything else in an archive.
func (src imageSource) upload(s *session, send func(io.Reader) (*model.Task, error)) (*model.Task, error) {
	if src.file != "" && src.clusterType == "" {
		return s.upload(src.file, send)
	}
	m, err := src.manifest()
	if err != nil {
		return nil, usagef("%w", err)
	}
	p, err := src.payload()
	if err != nil {
		return nil, err
	}
	sendWrapped := func(content io.Reader) (*model.Task, error) {
		body, err := archive.Wrap(m, p, content)
		if err != nil {
			return nil, err
		}
		return send(body)
	}
	if src.template != "" {
		return sendWrapped(strings.NewReader(src.template))
	}
	return s.upload(src.file, sendWrapped)
}

// manifest has no time, so that repeating an upload restores an image whose file was lost.
func (src imageSource) manifest() (archive.Manifest, error) {
	if src.clusterType == "" {
		return archive.PlainManifest(), nil
	}
	return nodeManifest(src.clusterType, src.version)
}

func (src imageSource) payload() (archive.Payload, error) {
	const name = "image"
	if src.template != "" {
		return archive.DescribeReader(strings.NewReader(src.template), name, archive.Template)
	}
	f, err := os.Open(src.file)
	if err != nil {
		return archive.Payload{}, err
	}
	defer f.Close()
	r := bufio.NewReader(f)
	format, err := imagefile.BareFormat(r)
	if err != nil {
		return archive.Payload{}, err
	}
	if format == "" {
		return archive.Payload{}, usagef("%s is not a qcow2 disk, an OVA or an LXD image; an archive from 'pleiad image build' needs no --cluster-type", src.file)
	}
	if format == archive.QCOW2 {
		if err := imagefile.CheckAgent(f); err != nil {
			return archive.Payload{}, err
		}
	}
	return archive.DescribeReader(r, name, format)
}
