package archive

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
)

// ManifestName is the name of an archive's first entry.
const ManifestName = "pleiad-image.json"

// FormatVersion is the only version of the archive format that this package reads
// and writes.
const FormatVersion = 1

// Limits for data that has not been verified yet.
const (
	// MaxManifestSize is the maximum size of a manifest in bytes.
	MaxManifestSize = 256 << 10
	// MaxPayloads is the maximum number of payloads in an archive.
	MaxPayloads = 16
	// MaxPayloadSize is the maximum size of a payload in bytes (1 TiB). Servers also
	// compare Manifest.Size with their free disk space.
	MaxPayloadSize = 1 << 40

	maxNames = 256
	maxText  = 512
)

// Errors for errors.Is. The functions of this package wrap them with details.
var (
	// ErrNotImage means that the data is not a node image archive.
	ErrNotImage = errors.New("not a Pleiad node image archive")
	// ErrUnsupported means that the archive has another format version.
	ErrUnsupported = errors.New("unsupported format version of node image archive")
	// ErrInvalid means that the manifest is invalid or does not match the archive.
	ErrInvalid = errors.New("invalid node image archive")
	// ErrTruncated means that the data ends before the end of the archive.
	ErrTruncated = errors.New("truncated node image archive")
	// ErrChecksum means that the SHA-256 of a payload is not the one in the manifest.
	ErrChecksum = errors.New("wrong checksum in node image archive")
)

// Format is the file format of a payload.
type Format string

// Formats of payloads. Readers accept unknown formats, because a host ignores
// payloads that it cannot use.
const (
	// LXDMetadata is the metadata.tar.gz of an LXD image in two files.
	LXDMetadata Format = "lxd-metadata"
	// LXDSquashfs is the root file system of an LXD image in two files.
	LXDSquashfs Format = "lxd-squashfs"
	// LXDUnified is an LXD image in one file, as written by "lxc image export".
	LXDUnified Format = "lxd-unified"
	// QCOW2 is a bootable disk for libvirt/KVM.
	QCOW2 Format = "qcow2"
	// OVA is a virtual appliance for vSphere.
	OVA Format = "ova"
	// VMDK is a bootable, stream-optimized disk for vSphere.
	VMDK Format = "vmdk"
	// Template is the name or inventory path of a template that vCenter already has.
	Template Format = "vsphere-template"
	// SBOM lists the image's software, as CycloneDX in JSON. It is not for hosts.
	SBOM Format = "cyclonedx-json"
)

// Plain is the Kind of images that are not for cluster nodes. Unknown is the value
// of their Version and Architecture.
const (
	Plain   = "PLAIN"
	Unknown = "unknown"
)

// PlainManifest returns the manifest of an image that is not for cluster nodes, without payloads.
func PlainManifest() Manifest {
	return Manifest{FormatVersion: FormatVersion, Kind: Plain, Version: Unknown, Architecture: Unknown}
}

// Manifest describes an archive and the image in it.
type Manifest struct {
	FormatVersion int `json:"formatVersion"`
	// Kind is the kind of cluster that the image is for, such as "KUBERNETES".
	Kind string `json:"kind"`
	// Version is the version of the cluster software, such as "v1.37.1".
	Version string `json:"version"`
	// Architecture is the processor architecture as Go names it, such as "amd64".
	Architecture string `json:"architecture"`
	// Created is the time of the build, in UTC.
	Created time.Time `json:"created"`
	// Components maps the name of each component to its version: "etcd": "v3.7.0".
	Components map[string]string `json:"components"`
	// Images maps the short name of each preloaded container image to its reference:
	// "coredns": "pleiad.local/coredns:v1.14.6".
	Images map[string]string `json:"images"`
	// AddOns describes the add-ons in the image.
	AddOns []model.AddOn `json:"addOns,omitzero"`
	// Definition is the kind of cluster that the image carries, as in model.NodeImage.
	Definition map[string]string `json:"definition,omitzero"`
	// Payloads lists the entries after the manifest, in order.
	Payloads []Payload `json:"payloads"`
}

// Payload is one entry after the manifest.
type Payload struct {
	// Path is the name of the entry, a valid path according to fs.ValidPath.
	Path   string `json:"path"`
	Format Format `json:"format"`
	// Size is in bytes.
	Size int64 `json:"size"`
	// SHA256 is the checksum of the content in lower-case hexadecimal.
	SHA256 string `json:"sha256"`
}

// Size returns the total size of the payloads in bytes.
func (m *Manifest) Size() int64 {
	var n int64
	for _, p := range m.Payloads {
		n += p.Size
	}
	return n
}

// Payload returns the first payload with format f, and whether there is one.
func (m *Manifest) Payload(f Format) (Payload, bool) {
	for _, p := range m.Payloads {
		if p.Format == f {
			return p, true
		}
	}
	return Payload{}, false
}

// ParseManifest parses and validates a manifest. It ignores unknown fields, so that
// older servers accept archives with fields that were added later.
func ParseManifest(data []byte) (*Manifest, error) {
	if len(data) > MaxManifestSize {
		return nil, fmt.Errorf("%w: manifest has %d bytes, limit is %d", ErrInvalid, len(data), MaxManifestSize)
	}
	// Check the version first: in another version any field may differ, and the
	// error must name the version.
	var head struct {
		FormatVersion *int `json:"formatVersion"`
	}
	if err := json.Unmarshal(data, &head); err != nil {
		return nil, fmt.Errorf("%w: %s is not JSON: %w", ErrNotImage, ManifestName, err)
	}
	if head.FormatVersion == nil {
		return nil, fmt.Errorf("%w: %s has no formatVersion", ErrNotImage, ManifestName)
	}
	if *head.FormatVersion != FormatVersion {
		return nil, fmt.Errorf("%w: got %d, want %d", ErrUnsupported, *head.FormatVersion, FormatVersion)
	}
	m := new(Manifest)
	dec := json.NewDecoder(bytes.NewReader(data))
	if err := dec.Decode(m); err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrInvalid, ManifestName, err)
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%w: %s has data after the JSON object", ErrInvalid, ManifestName)
	}
	if err := m.Validate(); err != nil {
		return nil, err
	}
	return m, nil
}

// Validate checks the fields of the manifest. It does not read any payload.
func (m *Manifest) Validate() error {
	if m.FormatVersion != FormatVersion {
		return fmt.Errorf("%w: got %d, want %d", ErrUnsupported, m.FormatVersion, FormatVersion)
	}
	for _, f := range []struct{ name, value string }{
		{"kind", m.Kind}, {"version", m.Version}, {"architecture", m.Architecture},
	} {
		if err := checkText(f.name, f.value); err != nil {
			return err
		}
	}
	for _, f := range []struct {
		name   string
		values map[string]string
	}{{"components", m.Components}, {"images", m.Images}} {
		if len(f.values) > maxNames {
			return fmt.Errorf("%w: %s has %d entries, limit is %d", ErrInvalid, f.name, len(f.values), maxNames)
		}
		for k, v := range f.values {
			if err := errors.Join(checkText(f.name+" name", k), checkText(f.name+" value", v)); err != nil {
				return err
			}
		}
	}
	if err := addon.Validate(m.AddOns); err != nil {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	if len(m.Payloads) == 0 || len(m.Payloads) > MaxPayloads {
		return fmt.Errorf("%w: got %d payloads, want 1 to %d", ErrInvalid, len(m.Payloads), MaxPayloads)
	}
	for i, p := range m.Payloads {
		if err := p.validate(); err != nil {
			return err
		}
		for _, q := range m.Payloads[:i] {
			if p.Path == q.Path || strings.HasPrefix(p.Path, q.Path+"/") || strings.HasPrefix(q.Path, p.Path+"/") {
				return fmt.Errorf("%w: payload paths %q and %q conflict", ErrInvalid, q.Path, p.Path)
			}
		}
	}
	return nil
}

func (p Payload) validate() error {
	if err := errors.Join(checkText("payload path", p.Path), checkText("payload format", string(p.Format))); err != nil {
		return err
	}
	// The server creates a file with this path below one of its directories.
	// ValidPath rejects absolute paths and "..".
	if !fs.ValidPath(p.Path) || p.Path == "." || p.Path == ManifestName || strings.ContainsRune(p.Path, '\\') {
		return fmt.Errorf("%w: invalid payload path %q", ErrInvalid, p.Path)
	}
	if p.Size < 0 || p.Size > MaxPayloadSize {
		return fmt.Errorf("%w: payload %s has the invalid size %d", ErrInvalid, p.Path, p.Size)
	}
	if sum, err := hex.DecodeString(p.SHA256); err != nil || len(sum) != 32 || strings.ToLower(p.SHA256) != p.SHA256 {
		return fmt.Errorf("%w: payload %s has the invalid SHA-256 %q", ErrInvalid, p.Path, p.SHA256)
	}
	return nil
}

// checkText rejects empty and long values and control characters, because the
// value is shown to users and logged.
func checkText(field, s string) error {
	if s == "" || len(s) > maxText {
		return fmt.Errorf("%w: %s has %d bytes, want 1 to %d", ErrInvalid, field, len(s), maxText)
	}
	for _, r := range s {
		if r < ' ' || r == 0x7f || r == '\uFFFD' {
			return fmt.Errorf("%w: %s %q contains a control character", ErrInvalid, field, s)
		}
	}
	return nil
}
