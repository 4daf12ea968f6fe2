package imagefile

import (
	"archive/tar"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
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
func checkOVA(r io.Reader, node bool) error {
	entries := tar.NewReader(r)
	if h, err := entries.Next(); err != nil || path.Ext(h.Name) != ".ovf" {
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
			WithAction("install the package from 'pleiad image build --format deb' in the VM, add the vApp property %s, and export it again; see docs/hosts/images.md", agentProperty)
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
		name := path.Clean(h.Name)
		if path.Ext(name) == ".vmdk" && slices.Contains(missing, ovfFile{Name: name}) {
			if err := checkVMDK(entries); err != nil {
				return err
			}
		}
		missing = slices.DeleteFunc(missing, func(f ovfFile) bool { return f.Name == name })
	}
}

func invalidOVA(format string, args ...any) error {
	return unsupported("the OVA is invalid: %s", fmt.Sprintf(format, args...)).WithAction("export the VM again, for example with ovftool")
}
