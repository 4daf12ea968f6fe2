package lxdapi

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// StatusCode is the state of an instance or an operation.
type StatusCode int

// States of instances and operations.
const (
	Stopped StatusCode = 102
	Running StatusCode = 103
	Frozen  StatusCode = 110
	Success StatusCode = 200
)

// Ended reports whether an operation with this state has ended, in whatever way.
func (s StatusCode) Ended() bool { return s >= Success }

// Operation is work that a daemon does in the background.
type Operation struct {
	ID         string              `json:"id"`
	Class      string              `json:"class"` // task, websocket or token
	StatusCode StatusCode          `json:"status_code"`
	Resources  map[string][]string `json:"resources"`
	Metadata   map[string]any      `json:"metadata"`
	Err        string              `json:"err"`
}

// Concerns reports whether the operation works on the object with an API path. LXD 6.7 and later
// name that object in the metadata, and may leave it out of the resources.
func (op Operation) Concerns(path string) bool {
	entity, _ := op.Metadata["entity_url"].(string)
	urls := []string{entity}
	for _, listed := range op.Resources {
		urls = append(urls, listed...)
	}
	return slices.ContainsFunc(urls, func(url string) bool {
		url, _, _ = strings.Cut(url, "?")
		return url == path
	})
}

// Server describes a daemon.
type Server struct {
	APIVersion    string      `json:"api_version"`
	APIExtensions []string    `json:"api_extensions"`
	Auth          string      `json:"auth"` // trusted or untrusted
	Environment   Environment `json:"environment"`
}

// Environment is where a daemon runs. Only trusted clients see it.
type Environment struct {
	Server                 string          `json:"server"` // lxd or incus
	ServerVersion          string          `json:"server_version"`
	ServerPID              int             `json:"server_pid"`
	Driver                 string          `json:"driver"`   // such as "lxc | qemu"
	Firewall               string          `json:"firewall"` // nftables or xtables
	KernelArchitecture     string          `json:"kernel_architecture"`
	KernelVersion          string          `json:"kernel_version"`
	CertificateFingerprint string          `json:"certificate_fingerprint"`
	ServerClustered        bool            `json:"server_clustered"`
	StorageDrivers         []StorageDriver `json:"storage_supported_drivers"`
}

// StorageDriver is a type of storage pool that a host supports, such as zfs 2.2.2-0ubuntu9.
type StorageDriver struct{ Name, Version string }

// Warning is a problem that a daemon has found on its host.
type Warning struct {
	Type        string `json:"type"`
	Status      string `json:"status"` // new, acknowledged or resolved
	LastMessage string `json:"last_message"`
}

// Resources are the hardware of a host.
type Resources struct {
	CPU struct {
		Total uint64 `json:"total"`
	} `json:"cpu"`
	Memory struct {
		Total uint64 `json:"total"`
	} `json:"memory"`
	Network struct {
		Cards []struct {
			USBAddress string `json:"usb_address"`
			Ports      []struct {
				Address string `json:"address"`
			} `json:"ports"`
		} `json:"cards"`
	} `json:"network"`
	System struct {
		UUID string `json:"uuid"`
	} `json:"system"`
}

// StoragePool is a storage pool.
type StoragePool struct {
	Name   string            `json:"name"`
	Driver string            `json:"driver"` // btrfs, dir, …
	Config map[string]string `json:"config"`
}

// StoragePoolResources is the space in a storage pool, in bytes.
type StoragePoolResources struct {
	Space struct {
		Used  uint64 `json:"used"`
		Total uint64 `json:"total"`
	} `json:"space"`
}

// Network is a network interface of the host, managed by the daemon or not.
type Network struct {
	Name    string            `json:"name"`
	Type    string            `json:"type"` // bridge, physical, …
	Managed bool              `json:"managed"`
	Config  map[string]string `json:"config"`
	UsedBy  []string          `json:"used_by,omitempty"`
}

// NetworkState is the current state of a network interface.
type NetworkState struct {
	Addresses []struct {
		Address string `json:"address"`
		Netmask string `json:"netmask"` // length of the prefix
	} `json:"addresses"`
}

// Lease is an address on a managed network, from DHCP or from an instance's configuration.
type Lease struct {
	Address string `json:"address"`
}

// ACL has rules for the traffic that enters and leaves networks.
type ACL struct {
	Name    string            `json:"name"`
	Config  map[string]string `json:"config"`
	Ingress []ACLRule         `json:"ingress"`
	Egress  []ACLRule         `json:"egress"`
}

// ACLRule is a rule of an ACL. Empty fields match everything.
type ACLRule struct {
	Action          string `json:"action"`
	State           string `json:"state"`
	Source          string `json:"source,omitempty"`
	Destination     string `json:"destination,omitempty"`
	Protocol        string `json:"protocol,omitempty"`
	SourcePort      string `json:"source_port,omitempty"`
	DestinationPort string `json:"destination_port,omitempty"`
}

// Devices are the devices of an instance or a profile by name.
type Devices map[string]map[string]string

// Profile has the settings that several instances share.
type Profile struct {
	Description string            `json:"description"`
	Config      map[string]string `json:"config"`
	Devices     Devices           `json:"devices"`
}

// InstancePut has the fields of an instance that can be changed.
type InstancePut struct {
	Architecture string            `json:"architecture"`
	Config       map[string]string `json:"config"`
	Devices      Devices           `json:"devices"`
	Ephemeral    bool              `json:"ephemeral"`
	Profiles     []string          `json:"profiles"`
	Stateful     bool              `json:"stateful"`
	Description  string            `json:"description"`
}

// Instance is a container or a virtual machine.
type Instance struct {
	InstancePut
	Name            string     `json:"name"`
	Type            string     `json:"type"` // container or virtual-machine
	StatusCode      StatusCode `json:"status_code"`
	ExpandedDevices Devices    `json:"expanded_devices"` // with those of its profiles
}

// NewInstance is an instance to create. It has the default profile if Profiles is nil.
type NewInstance struct {
	InstancePut
	Name   string         `json:"name"`
	Type   string         `json:"type"`
	Source InstanceSource `json:"source"`
}

// InstanceSource is what an instance is created from.
type InstanceSource struct {
	Type        string `json:"type"` // image or none
	Alias       string `json:"alias,omitempty"`
	Fingerprint string `json:"fingerprint,omitempty"`
}

// InstanceState is the current state of an instance.
type InstanceState struct {
	Network map[string]struct {
		Addresses []struct {
			Address string `json:"address"`
		} `json:"addresses"`
	} `json:"network"`
}

// StateChange starts, stops, freezes or unfreezes an instance.
type StateChange struct {
	Action  string `json:"action"`
	Force   bool   `json:"force"`
	Timeout int    `json:"timeout"` // seconds, -1 for none
}

// Image is an image in a daemon's store.
type Image struct {
	Fingerprint string            `json:"fingerprint"`
	Type        string            `json:"type"` // container or virtual-machine
	Properties  map[string]string `json:"properties"`
	Aliases     []ImageAlias      `json:"aliases"`
}

// ImageAlias is a name of an image.
type ImageAlias struct {
	Name        string `json:"name"`
	Description string `json:"description"`
	Target      string `json:"target,omitempty"` // the image's fingerprint
	Type        string `json:"type,omitempty"`
}

// VolumePut has the fields of a storage volume that can be changed.
type VolumePut struct {
	Description string            `json:"description"`
	Config      map[string]string `json:"config"`
}

// Volume is a storage volume.
type Volume struct {
	VolumePut
	Name        string   `json:"name"`
	Type        string   `json:"type"` // custom, container, …
	ContentType string   `json:"content_type"`
	UsedBy      []string `json:"used_by,omitempty"` // paths of instances and profiles
}

// TrustToken is a one-time token that makes the issuing daemon trust a client.
type TrustToken struct {
	ClientName string `json:"client_name"`
	// Fingerprint is the SHA-256 of the daemon's certificate.
	Fingerprint string    `json:"fingerprint"`
	Addresses   []string  `json:"addresses"`
	Secret      string    `json:"secret"`
	ExpiresAt   time.Time `json:"expires_at"`
	// Type is set if the token belongs to a pending identity of LXD.
	Type string `json:"type,omitempty"`
}

// TrustTokenOf returns the token that an operation of class "token" holds.
func TrustTokenOf(op Operation) (TrustToken, error) {
	var issued struct {
		Request     struct{ Name string }
		Fingerprint string
		Addresses   []string
		Secret      string
		ExpiresAt   time.Time
	}
	data, err := json.Marshal(op.Metadata)
	if err == nil {
		err = json.Unmarshal(data, &issued)
	}
	if err != nil {
		return TrustToken{}, fmt.Errorf("unexpected trust token: %w", err)
	}
	return TrustToken{
		ClientName: issued.Request.Name, Fingerprint: issued.Fingerprint, Addresses: issued.Addresses,
		Secret: issued.Secret, ExpiresAt: issued.ExpiresAt,
	}, nil
}

// ParseTrustToken decodes a token, and reports whether the text is one.
func ParseTrustToken(text string) (TrustToken, bool) {
	var token TrustToken
	data, err := base64.StdEncoding.DecodeString(text)
	if err != nil || json.Unmarshal(data, &token) != nil {
		return token, false
	}
	return token, token.Secret != ""
}

// String encodes the token in the form that users copy and paste.
func (t TrustToken) String() string {
	data, err := json.Marshal(t)
	if err != nil {
		return "" // only a year beyond 9999 cannot be encoded
	}
	return base64.StdEncoding.EncodeToString(data)
}
