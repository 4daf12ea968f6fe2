package lxd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

// Configuration keys that mark an instance as ours.
const (
	keyID      = "user.pleiad.id"
	keyName    = "user.pleiad.name"
	keyOwner   = "user.pleiad.owner"
	keyAddress = "user.pleiad.address"
	keyTag     = "user.pleiad.tag."
	// keyMade is set last. An instance without it is incomplete.
	keyMade = "user.pleiad.made"
)

const (
	keyUserData      = "cloud-init.user-data"
	keyNetworkConfig = "cloud-init.network-config"
)

var (
	idPattern    = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9-]{0,54}$`) // a valid host name with our prefix
	labelPattern = regexp.MustCompile(`^[a-zA-Z0-9]([a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?$`)
)

func checkID(id string) error {
	if !idPattern.MatchString(id) {
		return fmt.Errorf("ID %q has characters that a host does not allow in names, or is too long", id)
	}
	return nil
}

func instanceName(id string) string { return "pleiad-" + id }

// nodeLXC makes a cluster node privileged: kubelet and containerd must mount file systems,
// create device nodes and write the node's control groups.
//
// cgroup:rw:force mounts the whole tree writable. Otherwise systemd leaves the co-mounted
// cpu and cpuacct groups empty, and limits of inner containers fail. The device rules
// exist for both versions of control groups; LXC ignores the version that the host lacks.
var nodeLXC = []string{
	"lxc.mount.auto = cgroup:rw:force",
	"lxc.mount.auto = proc:rw sys:rw",
	"lxc.cap.drop =",
	"lxc.cgroup.devices.allow = a",
	"lxc.cgroup2.devices.allow = a",
}

// kmsg is the kernel's log, in which kubelet finds processes that ran out of memory.
var kmsg = map[string]string{"type": "unix-char", "source": "/dev/kmsg", "path": "/dev/kmsg"}

// instanceOf returns the instance to create for a VM, and creates the VM's own disks.
func instanceOf(ctx context.Context, c *lxdapi.Client, spec hypervisor.VMSpec) (lxdapi.NewInstance, error) {
	post := lxdapi.NewInstance{Name: instanceName(spec.ID), Type: "container"}
	post.Source = lxdapi.InstanceSource{Type: "image", Alias: imageAlias(spec.ImageID)}
	post.Profiles = []string{} // nil selects the default profile
	post.Description = spec.Name
	post.Config = map[string]string{
		keyID: spec.ID, keyName: spec.Name, keyOwner: spec.Owner,
		// After a power failure the controller decides which VMs start, and where.
		"boot.autostart": "false",
	}
	if len(spec.UserData) > 0 {
		post.Config[keyUserData] = string(spec.UserData)
	}
	if !spec.Node {
		post.Config[keyNetworkConfig] = networkConfig(spec.Networks)
	}
	for k, v := range spec.Tags {
		post.Config[keyTag+k] = v
	}
	for k, v := range spec.Environment {
		post.Config["environment."+k] = v
	}
	setLimits(post.Config, spec.Resources)
	var lxc []string
	if labelPattern.MatchString(spec.Name) {
		lxc = append(lxc, "lxc.uts.name = "+spec.Name)
	}
	pool, err := storagePool(ctx, c, spec.Datastore)
	if err != nil {
		return post, err
	}
	root := map[string]string{"type": "disk", "path": "/", "pool": pool.Name}
	if spec.Resources.Disk > 0 && hasSizeLimits(pool) {
		root["size"] = strconv.FormatInt(spec.Resources.Disk, 10) + "B"
	}
	post.Devices = lxdapi.Devices{"root": root}
	if spec.Node {
		post.Config["security.privileged"] = "true"
		post.Config["security.nesting"] = "true"
		lxc = append(lxc, nodeLXC...)
		post.Devices["kmsg"] = kmsg
	}
	var addresses []string
	for i, n := range spec.Networks {
		device := fmt.Sprintf("eth%d", i)
		if post.Devices[device], err = nic(ctx, c, device, n); err != nil {
			return post, err
		}
		if n.IPAddress != "" {
			addresses = append(addresses, n.IPAddress)
		}
		if !spec.Node { // a node's agent sets its own addresses
			lxc = append(lxc, staticAddress(i, n)...)
		}
	}
	if len(lxc) > 0 {
		post.Config["raw.lxc"] = strings.Join(lxc, "\n")
	}
	post.Config[keyAddress] = strings.Join(addresses, " ")
	return post, createDisks(ctx, c, &post, pool.Name, spec.Disks)
}

// Configuration keys that limit CPU and memory.
const (
	limitCPU       = "limits.cpu"
	limitAllowance = "limits.cpu.allowance"
	limitMemory    = "limits.memory"
)

// setLimits limits CPU and memory. The instance gets a whole number of CPUs, so that its
// programs see that many, plus a CPU time limit if the requested number is fractional.
func setLimits(config map[string]string, r model.Capacity) {
	if r.MilliCPU > 0 {
		config[limitCPU] = strconv.FormatInt((r.MilliCPU+999)/1000, 10)
		if r.MilliCPU%1000 != 0 {
			config[limitAllowance] = fmt.Sprintf("%dms/100ms", max(r.MilliCPU/10, 1))
		}
	}
	if r.Memory > 0 {
		config[limitMemory] = strconv.FormatInt(r.Memory, 10) + "B"
	}
}

func storagePools(ctx context.Context, c *lxdapi.Client) ([]lxdapi.StoragePool, error) {
	return lxdapi.List[lxdapi.StoragePool](ctx, c, lxdapi.Path("storage-pools"))
}

// storagePool returns the pool with that name, or the first pool if the name is empty.
func storagePool(ctx context.Context, c *lxdapi.Client, name string) (*lxdapi.StoragePool, error) {
	pools, err := storagePools(ctx, c)
	if err != nil {
		return nil, err
	}
	if len(pools) == 0 {
		return nil, errors.New("the host has no storage pool")
	}
	for i := range pools {
		if name == "" || pools[i].Name == name {
			return &pools[i], nil
		}
	}
	return nil, fmt.Errorf("the host has no storage pool %s", name)
}

// nic returns a device on a network that LXD manages, or on any bridge of the host.
func nic(ctx context.Context, c *lxdapi.Client, device string, n model.VMNetwork) (map[string]string, error) {
	var network lxdapi.Network
	if err := c.Get(ctx, lxdapi.Path("networks", n.Network), &network); err != nil {
		return nil, fmt.Errorf("network %s: %w", n.Network, err)
	}
	d := map[string]string{"type": "nic", "name": device}
	if n.MACAddress != "" {
		d["hwaddr"] = n.MACAddress
	}
	if !network.Managed {
		if network.Type != "bridge" {
			return nil, fmt.Errorf("network %s is neither managed by LXD nor a bridge", n.Network)
		}
		d["nictype"], d["parent"] = "bridged", n.Network
		return d, nil
	}
	d["network"] = n.Network
	// LXD's DHCP server must assign the VM its own address.
	if reservable(network, n.IPAddress) {
		d["ipv4.address"] = n.IPAddress
	}
	return d, nil
}

// networkConfig returns the addresses for images with cloud-init, which would otherwise
// replace them with addresses from DHCP. The format is cloud-init's networking config version
// 2, in YAML; JSON is valid YAML.
func networkConfig(networks []model.VMNetwork) string {
	type nameservers struct {
		Addresses []string `json:"addresses"`
	}
	type ethernet struct {
		DHCP4       bool         `json:"dhcp4"`
		Addresses   []string     `json:"addresses,omitempty"`
		Gateway4    string       `json:"gateway4,omitempty"`
		Nameservers *nameservers `json:"nameservers,omitempty"`
	}
	ethernets := map[string]ethernet{}
	for i, n := range networks {
		e := ethernet{DHCP4: n.IPAddress == ""}
		if !e.DHCP4 {
			e.Addresses = []string{fmt.Sprintf("%s/%d", n.IPAddress, n.Prefix)}
			if i == 0 {
				e.Gateway4 = n.Gateway
			}
			if len(n.DNS) > 0 {
				e.Nameservers = &nameservers{n.DNS}
			}
		}
		ethernets[fmt.Sprintf("eth%d", i)] = e
	}
	document, err := json.Marshal(map[string]any{"version": 2, "ethernets": ethernets})
	if err != nil {
		panic(err) // strings and booleans can always be encoded
	}
	return string(document)
}

// staticAddress returns LXC settings that give an interface its address before the first
// process starts, so that it does not depend on the network or the image.
func staticAddress(index int, n model.VMNetwork) []string {
	addr, err := netip.ParseAddr(n.IPAddress)
	if err != nil || !addr.Is4() || n.Prefix == 0 {
		return nil
	}
	key := fmt.Sprintf("lxc.net.%d.ipv4.", index)
	lines := []string{key + "address = " + netip.PrefixFrom(addr, n.Prefix).String()}
	if gateway, err := netip.ParseAddr(n.Gateway); err == nil && index == 0 {
		lines = append(lines, key+"gateway = "+gateway.String())
	}
	return lines
}

// reservable reports whether LXD's DHCP server on the network can reserve the address.
func reservable(network lxdapi.Network, address string) bool {
	addr, err := netip.ParseAddr(address)
	if err != nil || network.Type != "bridge" || network.Config["ipv4.dhcp"] == "false" {
		return false
	}
	subnet, err := netip.ParsePrefix(network.Config["ipv4.address"])
	return err == nil && subnet.Contains(addr)
}
