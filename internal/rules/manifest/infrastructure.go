package manifest

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// Installation describes the settings of the deployment.
type Installation struct {
	Header
	CPUOvercommit     *float64          `json:"cpuOvercommit,omitzero" file:"clears" doc:"Virtual CPUs for each CPU of the hosts."`
	SeparateTenants   *bool             `json:"separateTenants,omitzero" doc:"Whether a host runs the containers of only one tenant at a time."`
	CreatorOwns       *bool             `json:"creatorOwns,omitzero" doc:"Whether the creator of a cluster becomes its owner."`
	AddressLimit      *string           `json:"addressLimit,omitzero" file:"clears" doc:"Address limit of new tenants."`
	UndoDays          *int              `json:"undoDays,omitzero" input:"count 0..365" doc:"Days for which deletions can be undone."`
	UndoLimitGB       *int              `json:"undoLimitGb,omitzero" file:"clears" input:"gigabytes 0..1073741824" doc:"Size of the deleted disks that are kept for each tenant."`
	PrometheusURL     *string           `json:"prometheusUrl,omitzero" file:"clears" doc:"Prometheus that the web page links to."`
	WebhookNetworks   []string          `json:"webhookNetworks,omitzero" file:"clears,unordered" doc:"Private addresses and ranges that webhooks may connect to."`
	WebhookProxyHosts []string          `json:"webhookProxyHosts,omitzero" file:"clears,unordered" doc:"Names that webhooks pass to the proxy unresolved."`
	Egress            *model.Egress     `json:"egress,omitzero" file:"clears" doc:"Outbound access of all nodes."`
	Passwords         map[string]Secret `json:"passwords,omitzero" file:"clears" doc:"All passwords of registries, mirrors and proxies, by USER@HOST."`
	Groups
	Access
}

// Key implements Document.
func (d *Installation) Key() Key { return Key{Kind: KindInstallation} }

func (d *Installation) validate() error {
	return cmp.Or(checkEgress(d.Egress), checkAccounts(d.Passwords))
}

// checkAccounts gives the names of passwords the spelling that the server stores.
func checkAccounts(passwords map[string]Secret) error {
	for _, name := range slices.Sorted(maps.Keys(passwords)) {
		a, err := model.ParseAccount(name)
		if err != nil {
			return err
		}
		secret := passwords[name]
		delete(passwords, name)
		if _, taken := passwords[a.String()]; taken {
			return Errorf("passwords", "has %s twice", a).WithAction("remove one")
		}
		passwords[a.String()] = secret
	}
	return nil
}

// checkEgress must precede any comparison, which would show a password or a key that is there by mistake.
func checkEgress(e *model.Egress) (err error) {
	if e != nil {
		*e, err = e.Checked()
	}
	return err
}

// Zone describes an availability zone.
type Zone struct{ Named }

// Key implements Document.
func (d *Zone) Key() Key { return Key{Kind: KindZone, Name: d.Name} }

// Flavor describes a size of VMs, or a class of disks.
type Flavor struct {
	Named
	Type string  `json:"type,omitzero" file:"identifies" enum:"vm,ephemeral-disk,persistent-disk" doc:"What the flavor is for. Default: vm."`
	Cost Amounts `json:"cost" file:"required,fixed" doc:"Quota that it takes by key, such as vm.cpu: 2."`

	Devices model.Devices `json:"devices,omitzero" file:"fixed,clears" input:"count 1..16" doc:"Numbers of PCI devices that each VM gets, by a PCI ID such as 10de:20b5."`
}

// Key implements Document.
func (d *Flavor) Key() Key {
	return Key{Kind: KindFlavor, In: cmp.Or(d.Type, model.FlavorVM), Name: d.Name}
}

func (d *Flavor) validate() error {
	_, err := d.Devices.Accepted()
	return cmp.Or(d.Cost.check("cost"), err)
}

// Host describes a hypervisor.
type Host struct {
	Named
	Address       string            `json:"address" file:"required,fixed" doc:"Name or IP address with an optional port, unix:PATH, a URI, or the name of a machine that has joined."`
	Driver        string            `json:"driver,omitzero" file:"fixed" doc:"Default: the driver that the address implies."`
	Username      string            `json:"username,omitzero" doc:"User at the hypervisor."`
	Password      Secret            `json:"password,omitzero" doc:"Password, or a trust token from the host."`
	Fingerprint   string            `json:"fingerprint,omitzero" doc:"Expected SHA-256 of the host's certificate or SSH key."`
	Zone          string            `json:"zone,omitzero" ref:"Zone" doc:"Availability zone. It can be set only once."`
	Tenant        *string           `json:"tenant,omitzero" file:"clears" ref:"Tenant" doc:"Tenant that the host is dedicated to."`
	UsageTags     []string          `json:"usageTags,omitzero" file:"fixed,unordered" enum:"CLOUD,MGMT,IMAGE" doc:"Default: CLOUD."`
	CPUOvercommit *float64          `json:"cpuOvercommit,omitzero" file:"clears" doc:"Virtual CPUs for each CPU. Default: the installation's."`
	Metadata      map[string]string `json:"metadata,omitzero" file:"partial,clears" input:"text" doc:"Settings of the driver, and notes of your own."`
	Labels        map[string]string `json:"labels,omitzero" file:"clears" doc:"Labels by which pools select the host."`
}

// Key implements Document.
func (d *Host) Key() Key { return Key{Kind: KindHost, Name: d.Name} }

func (d *Host) validate() error {
	switch given, err := input.HostAddress(d.Address); {
	case err != nil && d.Address != "":
		return Errorf("address", "%v", err)
	case given.Password != "":
		return Errorf("address", "must not contain a password").WithAction("use the field password")
	}
	return nil
}

// Subnet describes a network for VMs.
type Subnet struct {
	Named
	Description string   `json:"description,omitzero" file:"initial" input:"text" doc:"A text for people."`
	PortGroups  []string `json:"portGroups,omitzero" doc:"Networks on the hosts. Required without host."`
	Host        string   `json:"host,omitzero" ref:"Host" doc:"Gateway of a network that Pleiad creates."`
	CIDR        string   `json:"cidr,omitzero" file:"fixed" doc:"Addresses of the network. Without them, VMs use DHCP."`
	Gateway     string   `json:"gateway,omitzero" file:"fixed" doc:"Address of the router."`
	DNS         []string `json:"dns,omitzero" doc:"Addresses of name servers. Existing VMs keep theirs."`
	RangeStart  string   `json:"rangeStart,omitzero" doc:"First address that Pleiad assigns."`
	RangeEnd    string   `json:"rangeEnd,omitzero" doc:"Last address that Pleiad assigns."`
	Tenant      string   `json:"tenant,omitzero" file:"fixed" ref:"Tenant" doc:"The only tenant that can use it."`
	Project     string   `json:"project,omitzero" file:"fixed" ref:"Project" doc:"The only TENANT/PROJECT that can use it."`
	Unfiltered  *bool    `json:"unfiltered,omitzero" file:"fixed" doc:"Whether VMs may use any address."`
	MTU         *int     `json:"mtu,omitzero" file:"clears" input:"count 0..9216" doc:"MTU of new VMs. Default: the host's network decides."`
	DockerCIDR  *string  `json:"dockerCidr,omitzero" file:"clears" doc:"Addresses of Docker's bridges in new nodes."`
	IsDefault   bool     `json:"default,omitzero" doc:"Make it its owner's default subnet."`
}

// Key implements Document.
func (d *Subnet) Key() Key { return Key{Kind: KindSubnet, Name: d.Name} }

// Image describes an uploaded image.
type Image struct {
	Named
	File            string `json:"file,omitzero" file:"instruction" input:"text" doc:"What to upload. A node image with new content takes over the name."`
	SHA256          string `json:"sha256,omitzero" file:"fixed" doc:"Checksum of the file. With it, only an upload needs the file."`
	ReplicationType string `json:"replication,omitzero" file:"initial" enum:"EAGER,ON_DEMAND" doc:"When hosts get a copy. Default: EAGER."`
	Access
	// Manifest is that of the file in JSON, if the client has the file. It lets the server plan before the upload.
	Manifest string `json:"manifest,omitzero" file:"internal" yaml:"-"`
}

// Key implements Document.
func (d *Image) Key() Key { return Key{Kind: KindImage, Name: d.Name} }

// NoArchive is the Manifest of a file that has none, such as a plain disk.
const NoArchive = "none"

// Replication returns the replication type of an upload.
func (d *Image) Replication() string { return cmp.Or(d.ReplicationType, "EAGER") }

// ClusterType describes whether tenants can create clusters of a type, and from which image.
type ClusterType struct {
	Named
	Image    string `json:"image,omitzero" ref:"Image" doc:"Node image of new clusters."`
	Disabled bool   `json:"disabled,omitzero" doc:"Refuse new clusters."`
}

// Key implements Document.
func (d *ClusterType) Key() Key {
	return Key{Kind: KindClusterType, Name: TypeName(model.ClusterTypeOf(d.Name))}
}

func (d *ClusterType) validate() error {
	if d.Disabled == (d.Image != "") {
		return Errorf("image", "a cluster type needs either an image, or disabled: true")
	}
	return nil
}

// TypeName returns a cluster type as files spell it.
func TypeName(t model.ClusterType) string { return strings.ToLower(string(t)) }
