package vms

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/firewalls"
	"github.com/pleiad/pleiad/internal/control/infra/subnets"
	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/input/userdata"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// maxEnvironment limits the total bytes of a VM's environment and, separately, of its metadata.
const maxEnvironment = 64 << 10

var (
	environmentKey = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]{0,127}$`)
	diskPath       = regexp.MustCompile(`^(/[A-Za-z0-9_][A-Za-z0-9._-]*)+$`)
)

// CreateVM checks a VM against quota, capacity, addresses and limits, and reserves all of it
// in one transaction before the VM is created.
func (s *Service) CreateVM(ctx context.Context, projectID string, spec model.VMCreateSpec) (*model.Task, error) {
	r := &request{Service: s}
	if err := r.plan(projectID, spec); err != nil {
		return nil, err
	}
	task := s.NewTask(opCreate, model.Entity{ID: r.vm.ID, Kind: "vm"}, stepReserve, stepCreate)
	task.ProjectID, task.TenantID = projectID, r.tenantID
	tasks.SetStep(task, stepReserve, model.TaskCompleted, r.cost.String(), nil, s.Now())
	for _, text := range userdata.Review(spec.UserData) {
		task.Steps[0].Warnings = append(task.Steps[0].Warnings, *model.Errorf(model.CodeUnsupported, "%s", text))
	}
	r.vm.TaskID = task.ID
	wanted := placement.Request{Tenant: placement.Tenant{ID: r.tenantID}, Nodes: []placement.Node{r.node}}
	return task, s.Ledger.Place(ctx, wanted, func(places []placement.Placement) error {
		return s.UpdateLedgers(ctx, func(tx *store.Tx) error {
			if err := r.reserve(tx, places); err != nil {
				return err
			}

			return store.Tasks.Put(tx, task)
		})
	})
}

// request is a VM that was requested and is not stored yet.
type request struct {
	*Service
	tenantID string
	loads    bool      // set if its disks come from a backup
	vm       *model.VM // host and addresses are not set yet
	node     placement.Node
	cost     quota.Set
	subnets  []*model.Subnet
	requires []func(tx *store.Tx) error // checks that dependencies still exist at commit time
}

// plan validates a spec and builds the VM from it, without reserving anything.
func (r *request) plan(projectID string, spec model.VMCreateSpec) error {
	p, err := store.Lookup(r.Store, store.Projects, projectID, model.CodeProjectNotFound)
	if err != nil {
		return err
	}
	r.tenantID = p.TenantID
	if err := validate(spec); err != nil {
		return err
	}
	image, err := r.image(spec.SourceImageID)
	if err != nil {
		return err
	}
	r.vm = &model.VM{
		Meta: r.NewMeta("vm", spec.Name), State: model.VMCreating, Flavor: spec.Flavor, ProjectID: p.ID, SourceImageID: image.ID,
		Environment: spec.Environment, UserData: spec.UserData, DeletionProtection: spec.DeletionProtection,
		Relocation: model.Relocation{Affinities: spec.Affinities, AntiAffinities: spec.AntiAffinities},
	}
	r.vm.Tags, r.vm.Metadata = spec.Tags, spec.Metadata
	if err := r.addDisks(spec); err != nil {
		return err
	}
	r.node = placement.Node{
		Name: spec.Name, Resources: quota.Capacity(r.cost), Devices: r.vm.Devices, Tags: []string{model.UsageCloud},
		Image: placement.Image{ID: image.ID, Formats: image.Formats}, Needs: []model.Capability{model.CapabilityStandaloneVMs},
	}
	if err := r.restrict(strings.TrimSpace(spec.AllowedSources)); err != nil {
		return err
	}
	for _, disk := range r.vm.OwnDisks() {
		r.node.OtherDisks += int64(disk.CapacityGB) << 30
	}
	if image.Node != nil {
		r.node.Image.Architecture = image.Node.Architecture
	}
	if err := r.chooseSubnets(p, append(slices.Clone(spec.Subnets), spec.Networks...)); err != nil {
		return err
	}
	l := ledger.Locality{Store: r.Store, ProjectID: projectID, Node: &r.node}
	if err := l.Near(spec.Affinities, "disk", "datastore", "host", "portGroup", "availabilityZone"); err != nil {
		return err
	}
	if err := l.Far(spec.AntiAffinities); err != nil {
		return err
	}
	// The transaction checks the quota again. This check comes first so that a tenant over
	// quota is not told about the operator's hosts.
	return ledger.CheckQuota(p, r.cost)
}

// restrict gives the VM its allowed sources. Those of a backup may name objects that are gone.
func (r *request) restrict(sources string) error {
	if sources == "" {
		return nil
	}

	r.vm.AllowedSources, r.node.Needs = sources, append(r.node.Needs, model.CapabilityAllowedSources)
	if r.loads {
		return nil
	}
	return firewalls.Check(r.Store, r.vm.ProjectID, sources, "")
}

// image returns the VM's image, which must still be usable when the VM is stored. A VM from a backup needs none.
func (r *request) image(id string) (*model.Image, error) {
	if r.loads {
		return &model.Image{Meta: model.Meta{ID: id}}, nil
	}

	r.requires = append(r.requires, func(tx *store.Tx) error {
		_, err := usableImage(tx, id)
		return err
	})
	return usableImage(r.Store, id)
}

func validate(spec model.VMCreateSpec) error {
	if err := model.ValidateName("name", spec.Name); err != nil {
		return err
	}
	if err := errors.Join(model.ValidateTags(spec.Tags), validateMetadata(spec.Metadata)); err != nil {
		return err
	}
	total := 0
	for k, v := range spec.Environment {
		if !environmentKey.MatchString(k) {
			return model.Errorf(model.CodeInvalidEntity, "environment: a name must be 1 to 128 letters, digits and underscores and not start with a digit (was %q)", model.Clip(k))
		}
		if strings.ContainsFunc(v, func(r rune) bool { return r < ' ' && r != '\t' }) {
			return model.Errorf(model.CodeInvalidEntity, "environment: the value of %s must not have control characters", k)
		}
		total += len(k) + len(v)
	}
	if total > maxEnvironment {
		return model.Errorf(model.CodeInvalidEntity, "environment must have at most %d bytes in total (was %d)", maxEnvironment, total)
	}
	boots, names := 0, map[string]bool{}
	for i, disk := range spec.AttachedDisks {
		field := fmt.Sprintf("attachedDisks[%d]", i)
		switch {
		case model.ValidateName(field+".name", disk.Name) != nil:
			return model.ValidateName(field+".name", disk.Name)
		case names[disk.Name]:
			return model.Errorf(model.CodeInvalidEntity, "%s.name: two disks are called %s", field, disk.Name)
		case disk.BootDisk:
			boots++
		case disk.CapacityGB == 0:
			return model.Errorf(model.CodeInvalidEntity, "%s.capacityGb must be 1 or more for a disk that is not the boot disk", field)
		}
		names[disk.Name] = true
	}
	if boots != 1 {
		return model.Errorf(model.CodeInvalidEntity, "attachedDisks must have one disk with bootDisk true (was %d)", boots)
	}
	return nil
}

func validateMetadata(metadata map[string]string) error {
	total := 0
	for k, v := range metadata {
		if k == "" {
			return model.Errorf(model.CodeInvalidEntity, "metadata: a name must not be empty")
		}
		total += len(k) + len(v)
	}
	if total > maxEnvironment {
		return model.Errorf(model.CodeInvalidEntity, "metadata must have at most %d bytes in total (was %d)", maxEnvironment, total)
	}
	return nil
}

// usableImage returns an image, or an error if it has failed or is being deleted.
func usableImage(r store.Reader, id string) (*model.Image, error) {
	img, err := store.Lookup(r, store.Images, id, model.CodeImageNotFound)
	if err == nil && (img.State == model.StatePendingDelete || img.State == model.StateError) {
		err = model.Errorf(model.CodeInvalidImageState, "image %s is %s", img.Name, img.State).With("id", img.ID)
	}
	return img, err
}

// addDisks adds the disks that a VM is created with, and sums up what it costs.
func (r *request) addDisks(spec model.VMCreateSpec) error {
	f, err := r.flavor(model.FlavorVM, spec.Flavor, "flavor")
	if err != nil {
		return err
	}
	if r.cost, err = quota.VMCost(f); err != nil {
		return err
	}
	r.vm.Devices = f.Devices
	for i, s := range spec.AttachedDisks {
		f, err := r.flavor(model.FlavorEphemeralDisk, s.Flavor, fmt.Sprintf("attachedDisks[%d].flavor", i))
		if err != nil {
			return err
		}
		disk := model.AttachedDisk{ID: tasks.NewID(), Name: s.Name, Kind: model.FlavorEphemeralDisk, Flavor: s.Flavor,
			State: model.DiskAttached, CapacityGB: s.CapacityGB, BootDisk: s.BootDisk}
		if disk.BootDisk && disk.CapacityGB == 0 {
			disk.CapacityGB = model.RootDiskGB
		}
		if !disk.BootDisk {
			disk.Path = defaultPath(disk.Name)
		}
		cost, err := quota.DiskCost(disk.Kind, f.Name, f.Cost, disk.CapacityGB)
		if err != nil {
			return err
		}
		if r.cost, err = r.cost.Add(cost); err != nil {
			return err
		}
		r.vm.AttachedDisks = append(r.vm.AttachedDisks, disk)
	}
	r.vm.Cost = r.cost.Lines()
	return nil
}

func defaultPath(name string) string { return "/mnt/" + name }

// flavor returns a flavor, which must still exist when the VM is stored.
func (r *request) flavor(kind, name, field string) (*model.Flavor, error) {
	f, err := tenancy.FlavorNamed(r.Store, kind, name, field)
	if err != nil {
		return nil, err
	}
	r.requires = append(r.requires, func(tx *store.Tx) error {
		_, err := store.Lookup(tx, store.Flavors, f.ID, model.CodeFlavorNotFound)
		return err
	})
	return f, nil
}

// chooseSubnets finds the subnets of the VM's interfaces.
func (r *request) chooseSubnets(p *model.Project, ids []string) error {
	if len(ids) == 0 {
		s, err := subnets.Default(r.Store, p)
		if err != nil {
			return err
		}
		r.subnets = []*model.Subnet{s}
	}
	for _, id := range ids {
		s, err := subnets.Lookup(r.Store, p, id)
		if err != nil {
			return err
		}
		again := slices.ContainsFunc(r.subnets, func(o *model.Subnet) bool { return o.ID == s.ID })
		if again && s.Owner() == model.SystemOwner && s.CIDR != "" { // the quota of VMs must limit addresses too
			return model.Errorf(model.CodeInvalidEntity, "subnets: a VM can have only one address in the shared subnet %s", s.Name).
				With("id", s.ID).WithAction("name it once, or use a subnet of the tenant or the project")
		}
		r.subnets = append(r.subnets, s)
	}
	for _, s := range r.subnets {
		r.node.Networks = append(r.node.Networks, s.PortGroups.Names)
		r.requires = append(r.requires, func(tx *store.Tx) error {
			_, err := store.Lookup(tx, store.Subnets, s.ID, model.CodeNetworkNotFound)
			return err
		})
	}
	return nil
}

// placed returns a copy of the VM assigned to a host, without addresses.
func (r *request) placed(p placement.Placement) *model.VM {
	host, err := store.Hosts.Get(r.Store, p.HostID)
	if err != nil {
		host = &model.Host{} // only its name and networks are used; the ledger decides
	}
	v := *r.vm
	v.Host, v.Networks = host.Title(), nil
	p.Assign(&v, r.node.Resources)
	for i, s := range r.subnets {
		n := model.VMNetwork{SubnetID: s.ID, Network: ledger.SharedNetwork(r.node.Networks[i], host.Facts.Networks),
			Gateway: s.Gateway, DNS: s.DNS, Filtered: !s.Unfiltered, MTU: s.MTU, HostAssigned: host.Facts.AssignsAddresses, HostMAC: host.Facts.AssignsMACs}
		if prefix, err := netip.ParsePrefix(s.CIDR); err == nil {
			n.Prefix = prefix.Bits()
		}
		v.Networks = append(v.Networks, n)
	}
	return &v
}

// reserve takes quota, capacity and addresses in a transaction, and stores the VM.
func (r *request) reserve(tx *store.Tx, places []placement.Placement) error {
	p, err := store.Lookup(tx, store.Projects, r.vm.ProjectID, model.CodeProjectNotFound)
	if err != nil {
		return err
	}
	if err := ledger.ReserveQuota(p, r.cost); err != nil {
		return err
	}
	for _, required := range r.requires {
		if err := required(tx); err != nil {
			return err
		}
	}
	if err := r.Ledger.TakeCapacity(tx, places); err != nil {
		return err
	}
	v := r.placed(places[0])
	for i, s := range r.subnets {
		if v.Networks[i].HostAssigned {
			continue
		}
		if s.CIDR == "" { // its DHCP server gives out addresses
			v.Networks[i].ProposeMAC(ledger.RandomMAC())
			continue
		}
		addresses, err := r.Ledger.Lease(tx, s, ledger.Holder{TenantID: p.TenantID}, []string{v.ID})
		if err != nil {
			return err
		}
		v.Networks[i].IPAddress = addresses[0].String()
		v.Networks[i].ProposeMAC(ledger.MAC(addresses[0]))
	}
	if v.Networks, err = firewalls.Networks(r.Store, v); err != nil {
		return err
	}
	return errors.Join(store.VMs.Put(tx, v), store.Projects.Put(tx, p))
}
