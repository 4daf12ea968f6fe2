package lxd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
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
	keyVendorData    = "cloud-init.vendor-data"
	keyNetworkConfig = "cloud-init.network-config"
)

// defaultUsers is vendor data that repeats cloud-init's default. If only the vendor data has
// users, LXD serves the user data as it is. The agents in older node images depend on that.
const defaultUsers = "#cloud-config\nusers: [default]\n"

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

// instanceOf returns the instance to create for a VM, and creates the VM's own disks.
func instanceOf(ctx context.Context, c *lxdapi.Client, s settings, spec hypervisor.VMSpec) (lxdapi.NewInstance, error) {
	post := lxdapi.NewInstance{Name: instanceName(spec.ID), Type: s.instanceType()}
	post.Source = lxdapi.InstanceSource{Type: "image", Alias: imageAlias(spec.ImageID)}
	post.Profiles = []string{} // nil selects the default profile
	post.Description = spec.Name
	post.Config = map[string]string{
		keyID: spec.ID, keyName: spec.Name, keyOwner: spec.Owner,
		// After a power failure the controller decides which VMs start, and where.
		"boot.autostart": "false",
	}
	p, err := readPlatform(ctx, c)
	if err != nil {
		return post, err
	}
	if len(spec.UserData) > 0 {
		post.Config[keyUserData] = string(spec.UserData)
	}
	if spec.Node && p.has(extensionSSHKeys) {
		post.Config[keyVendorData] = defaultUsers
	}
	for k, v := range spec.Tags {
		post.Config[keyTag+k] = v
	}
	setLimits(post.Config, post.Type, spec.Resources)
	pool, err := storagePool(ctx, c, spec.Datastore)
	if err != nil {
		return post, err
	}
	root := map[string]string{"type": "disk", "path": "/", "pool": pool.Name}
	post.Devices = lxdapi.Devices{"root": root}
	if post.Type == typeMachine {
		least, err := imageDiskSize(ctx, c, spec.ImageID)
		if err != nil {
			return post, err
		}
		root["size"] = byteSize(max(spec.Resources.Disk, least))
		// Without LXD's agent, a guest can read its user data only from a NoCloud seed.
		post.Devices["seed"] = map[string]string{"type": "disk", "source": "cloud-init:config"}
		maps.Copy(post.Config, machineConfig(spec, s, p))
	} else {
		if workloadOf(spec) == model.WorkloadPods && !p.runsPods(*pool) {
			return post, model.Errorf(model.CodeUnsupported, "%s", p.whyNoPods(*pool)).WithAction(actionOldZFS)
		}
		if spec.Resources.Disk > 0 && hasSizeLimits(pool) {
			root["size"] = byteSize(spec.Resources.Disk)
		}
		maps.Copy(post.Config, containerConfig(spec, s, p))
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
	}
	if spec.Node {
		postponeRoutes(&post)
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
// programs see that many. A container also gets a CPU time limit if the number is fractional.
func setLimits(config map[string]string, instanceType string, r model.Capacity) {
	if r.MilliCPU > 0 {
		config[limitCPU] = strconv.FormatInt((r.MilliCPU+999)/1000, 10)
		if r.MilliCPU%1000 != 0 && instanceType == typeContainer {
			config[limitAllowance] = fmt.Sprintf("%dms/100ms", max(r.MilliCPU/10, 1))
		}
	}
	if r.Memory > 0 {
		config[limitMemory] = byteSize(r.Memory)
	}
}

// limitsOf is the inverse of setLimits. It returns 0 for no limit, for pinned CPUs, and for a percentage of memory.
func limitsOf(config map[string]string) (cpus, memory int64) {
	cpus, _ = strconv.ParseInt(config[limitCPU], 10, 64)
	bytes, _ := humanize.ParseBytes(config[limitMemory]) // as in LXD, GB is decimal and GiB is binary
	return cpus, int64(bytes)
}

func byteSize(n int64) string { return strconv.FormatInt(n, 10) + "B" }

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
