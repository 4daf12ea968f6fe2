package imagefile

import (
	"archive/tar"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	// agentProperty is the OVF property or advanced setting that says that a VM has the agent.
	agentProperty = "pleiad.agent"
	// maxDescriptor is the maximum size of an OVF descriptor in bytes.
	maxDescriptor = 4 << 20
)

// ovaExtensions identify a tar as an OVA, even if its files are in the wrong order.
var ovaExtensions = []string{".ovf", ".mf", ".vmdk"}

// envelope is the part of an OVF descriptor that an upload is checked against.
type envelope struct {
	Files  []ovfFile `xml:"References>File"`
	System *struct {
		Properties []ovfKey `xml:"ProductSection>Property"`
		Settings   []ovfKey `xml:"VirtualHardwareSection>ExtraConfig"`
	} `xml:"VirtualSystem"`
}

type ovfFile struct {
	Name        string `xml:"href,attr"`
	Compression string `xml:"compression,attr"`
}

type ovfKey struct {
	Key string `xml:"key,attr"`
}

// checkOVA checks that an OVA has one VM with all its files, and that a node declares the agent.
func checkOVA(ctx context.Context, file *io.SectionReader, node bool) error {
	entries := tar.NewReader(file)
	if h, err := NextInOVA(entries); err != nil || extension(h.Name) != ".ovf" {
		return invalidOVA("its first file is not the OVF descriptor")
	}
	var e envelope
	if err := xml.NewDecoder(io.LimitReader(entries, maxDescriptor)).Decode(&e); err != nil {
		return invalidOVA("its descriptor is malformed: %s", model.Clip(err.Error()))
	}
	if e.System == nil {
		return invalidOVA("it does not describe a single VM")
	}
	if node && !slices.Contains(slices.Concat(e.System.Properties, e.System.Settings), ovfKey{agentProperty}) {
		return unsupported("the OVA does not declare the Pleiad agent, which cluster nodes need").
			WithAction("install the package from 'pleiad image build KIND --format deb' in the VM, add the vApp property %s, and export it again; see /manual/hosts/images on the server", agentProperty)
	}
	for missing := e.Files; ; {
		h, err := entries.Next()
		switch {
		case errors.Is(err, io.EOF) && len(missing) == 0:
			return nil
		case errors.Is(err, io.EOF):
			return invalidOVA("it does not contain %q", model.Clip(missing[0].Name))
		case err != nil:
			return invalidOVA("%v", err)
		}
		at := slices.IndexFunc(missing, func(f ovfFile) bool { return IsOVAFile(h.Name, f.Name) })
		if at < 0 {
			continue
		}
		offset, _ := file.Seek(0, io.SeekCurrent) // cannot fail
		if !hasPart(file, uint64(offset), uint64(h.Size)) {
			return incomplete("the OVA is incomplete: it ends in %q", model.Clip(h.Name))
		}
		if err := checkOVAFile(ctx, missing[at], io.NewSectionReader(file, offset, h.Size)); err != nil {
			return err
		}
		missing = slices.DeleteFunc(missing, func(f ovfFile) bool { return IsOVAFile(h.Name, f.Name) })
	}
}

func checkOVAFile(ctx context.Context, f ovfFile, content *io.SectionReader) error {
	switch {
	case f.Compression == "gzip": // its checksum shows that it is complete
		unpacked, err := Decompress(ctx, content)
		if err == nil {
			_, err = io.Copy(io.Discard, unpacked)
		}
		return err
	case extension(f.Name) == ".vmdk":
		return checkVMDK(content)
	}
	return nil
}

// NextInOVA returns the next file of an OVA. It skips what tar adds when people pack one by hand.
func NextInOVA(entries *tar.Reader) (*tar.Header, error) {
	for {
		if h, err := entries.Next(); err != nil || isContent(h) {
			return h, err
		}
	}
}

// IsOVAFile reports whether an entry of an OVA is the file that its descriptor refers to. The
// reference is a URL, but not all programs escape it.
func IsOVAFile(entry, href string) bool {
	unescaped, err := url.PathUnescape(href)
	return path.Clean(entry) == path.Clean(href) || err == nil && path.Clean(entry) == path.Clean(unescaped)
}

func invalidOVA(format string, args ...any) error {
	return unsupported("the OVA is invalid: %s", fmt.Sprintf(format, args...)).WithAction("export the VM again, for example with ovftool")
}
