// Package bootstrap defines the document that a node gets before its first boot: its
// identity, its network settings, its controllers and how to verify them, and a one-time
// token to register.
//
// The controller renders a Bootstrap as cloud-init user data (UserData). The agent reads it
// from the user data, or from the file that cloud-init writes. The package does no I/O and
// imports no other package of Pleiad than model, because both sides use it. The token is
// secret: never log a whole document.
package bootstrap

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"

	"sigs.k8s.io/yaml"

	"github.com/pleiad/pleiad/internal/model"
)

// Path is the location of the document on a node after cloud-init has run.
const Path = "/etc/pleiad/node.json"

// MaxSize is the maximum size in bytes, of a document and of its user data.
const MaxSize = 64 << 10

// ErrNotOurs means that user data contains no Bootstrap, e.g. because it belongs to a plain VM.
var ErrNotOurs = errors.New("the user data contains no Pleiad node document")

// Bootstrap is what a node must know before it can contact a controller.
type Bootstrap struct {
	// NodeID is the id of the node's VM.
	NodeID   string `json:"nodeId"`
	Hostname string `json:"hostname"`
	// ControllerURLs are tried in order, e.g. https://100.64.10.1:9443.
	ControllerURLs []string `json:"controllerUrls"`
	// CAFingerprint is the SHA-256 of the controllers' CA certificate in DER, in hexadecimal. It
	// or CA is required. If both are set, they must match.
	CAFingerprint string `json:"caFingerprint,omitempty"`
	// CA is the controllers' CA certificate in PEM.
	CA string `json:"ca,omitempty"`
	// Token is a JWT for a single registration of this node.
	Token string `json:"token"`
	// Network contains the node's interfaces, identified by MAC address. An interface without an IP
	// address uses DHCP. If the list is empty, the image configures the network.
	Network []model.VMNetwork `json:"network,omitempty"`
}

// LogValue omits the token from logs.
func (b Bootstrap) LogValue() slog.Value {
	return slog.GroupValue(slog.String("nodeId", b.NodeID), slog.String("hostname", b.Hostname),
		slog.Any("controllers", b.ControllerURLs))
}

// cloudConfig is the part of a cloud-config document that we use.
type cloudConfig struct {
	// PreserveHostname stops cloud-init from overwriting the agent's host name with the
	// hypervisor's name for the VM.
	PreserveHostname bool        `json:"preserve_hostname"`
	WriteFiles       []writeFile `json:"write_files"`
}

type writeFile struct {
	Path        string `json:"path"`
	Owner       string `json:"owner,omitempty"`
	Permissions string `json:"permissions,omitempty"`
	Encoding    string `json:"encoding,omitempty"`
	Content     string `json:"content"`
}

var header = []byte("#cloud-config\n")

// UserData renders a Bootstrap as a cloud-config document that writes it to Path with mode 0600. It
// is JSON, which is valid YAML. The agents in older node images accept nothing else.
func UserData(b Bootstrap) ([]byte, error) {
	if err := b.Validate(); err != nil {
		return nil, err
	}
	doc, err := json.Marshal(b)
	if err != nil {
		return nil, fmt.Errorf("node document: %w", err)
	}
	body, err := json.MarshalIndent(cloudConfig{
		PreserveHostname: true,
		WriteFiles: []writeFile{{
			Path: Path, Owner: "root:root", Permissions: "0600",
			Encoding: "b64", Content: base64.StdEncoding.EncodeToString(doc),
		}},
	}, "", " ")
	if err != nil {
		return nil, fmt.Errorf("user data: %w", err)
	}
	out := append(append(bytes.Clone(header), body...), '\n')
	if len(out) > MaxSize {
		return nil, fmt.Errorf("user data has %d bytes, at most %d are allowed", len(out), MaxSize)
	}
	return out, nil
}

// ParseUserData extracts and validates the Bootstrap in user data. It returns ErrNotOurs if
// there is none. It accepts any YAML, because LXD 5.21.4 and later re-encode the document.
func ParseUserData(data []byte) (Bootstrap, error) {
	if len(data) > MaxSize {
		return Bootstrap{}, fmt.Errorf("user data is larger than %d bytes", MaxSize)
	}
	body, ok := bytes.CutPrefix(data, header)
	if !ok {
		return Bootstrap{}, ErrNotOurs
	}
	var c cloudConfig
	if err := yaml.Unmarshal(body, &c); err != nil {
		return Bootstrap{}, ErrNotOurs
	}
	for _, f := range c.WriteFiles {
		if f.Path != Path {
			continue
		}
		if f.Encoding != "b64" {
			return Bootstrap{}, fmt.Errorf("user data: %s has encoding %q, must be b64", Path, f.Encoding)
		}
		doc, err := base64.StdEncoding.DecodeString(f.Content)
		if err != nil {
			return Bootstrap{}, fmt.Errorf("user data: content of %s: %w", Path, err)
		}
		return Parse(doc)
	}
	return Bootstrap{}, ErrNotOurs
}

// Parse parses and validates the document stored at Path. It ignores unknown fields,
// because the node image may be older than the controller.
func Parse(data []byte) (Bootstrap, error) {
	if len(data) > MaxSize {
		return Bootstrap{}, fmt.Errorf("node document is larger than %d bytes", MaxSize)
	}
	var b Bootstrap
	if err := json.Unmarshal(data, &b); err != nil {
		return Bootstrap{}, fmt.Errorf("node document: %w", err)
	}
	if err := b.Validate(); err != nil {
		return Bootstrap{}, err
	}
	return b, nil
}
