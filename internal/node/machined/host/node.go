package host

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/model"
)

// node is the record of the machine's node. It exists from the assignment of its address until the machine is clean again.
type node struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Owner string `json:"owner"`
	// Interface has the node's address.
	Interface model.MachineInterface `json:"interface"`
	// Interfaces has the names of those that the machine had before the node made its own.
	Interfaces []string       `json:"interfaces"`
	Resources  model.Capacity `json:"resources"`
	// Disks has the mount point of each attached disk, by its id.
	Disks map[string]string `json:"disks"`
	// Started is set if the node should run, and Leaving once its deletion has begun.
	Started bool `json:"started,omitempty"`
	Leaving bool `json:"leaving,omitempty"`
}

// Root returns the node's root file system.
func (h *Host) Root() string { return filepath.Join(h.Dir, "node", "root") }

func (h *Host) nodeFile() string { return filepath.Join(h.Dir, "node", "node.json") }

// node returns nil if the machine is free.
func (h *Host) node() (*node, error) { return load[node](h.nodeFile()) }

// installed returns the node with that id, or ErrNotFound if it is not unpacked yet or is being deleted.
func (h *Host) installed(id string) (*node, error) {
	n, err := h.node()
	if err != nil {
		return nil, err
	}
	if has, err := exists(h.Root()); err != nil || has && n != nil && n.ID == id && !n.Leaving {
		return n, err
	}
	return nil, hypervisor.ErrNotFound
}

// Status returns the state of the machine, without the interfaces of its node's containers.
func (h *Host) Status() (link.Status, error) {
	s, err := h.System.Survey()
	n, nodeErr := h.node()
	if n != nil && h.System.Touched() {
		s.Inventory.Interfaces = slices.DeleteFunc(s.Inventory.Interfaces, func(i model.MachineInterface) bool { return !slices.Contains(n.Interfaces, i.Name) })
	}
	return s, errors.Join(err, nodeErr)
}

func (h *Host) assignAddresses(r link.Request) ([]model.VMNetwork, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	n, err := h.take(r.VM)
	if err != nil {
		return nil, err
	}
	r.VM.Networks[0].IPAddress, r.VM.Networks[0].MACAddress = n.address(), cmp.Or(n.Interface.MAC, noMAC)
	return r.VM.Networks, nil
}

// noMAC stands for the address that a tunnel does not have. An empty one would count as not yet assigned.
const noMAC = "00:00:00:00:00:00"

func (n *node) address() string {
	prefix, _ := netip.ParsePrefix(n.Interface.Address) // the survey has printed it
	return prefix.Addr().String()
}

// take gives the machine to a node, unless it has another one.
func (h *Host) take(spec hypervisor.VMSpec) (*node, error) {
	n, err := h.node()
	switch {
	case err != nil:
		return nil, err
	case uuid.Validate(spec.ID) != nil, !spec.Node, len(spec.Networks) != 1, len(spec.Disks) > 0, spec.Size != link.SizeName, spec.Datastore != link.Datastore:
		return nil, refuse("a machine runs only a cluster node of the size %s, with one interface, on the datastore %s", link.SizeName, link.Datastore)
	case n == nil:
		return h.takeFree(spec)
	case n.ID != spec.ID || n.Owner != spec.Owner || n.Leaving:
		return nil, refuse("it still has the node %s", n.Name).WithAction("wait until that is deleted, or look for it in 'pleiad orphan list'")
	}
	return n, nil
}

func (h *Host) takeFree(spec hypervisor.VMSpec) (*node, error) {
	s, err := h.System.Survey()
	if err != nil {
		return nil, err
	}
	if err := s.Inventory.CheckRuntimes(); err != nil {
		return nil, err
	}
	all, network := s.Inventory.Interfaces, spec.Networks[0].Network
	at := slices.IndexFunc(all, func(i model.MachineInterface) bool { return i.Network() == network })
	if at < 0 {
		return nil, refuse("it has no address in the network %s", network).WithAction("check the machine's network, and run 'pleiad host provision HOST'")
	}
	n := &node{ID: spec.ID, Name: spec.Name, Owner: spec.Owner, Interface: all[at], Resources: s.Inventory.Resources, Disks: map[string]string{}}
	for _, i := range all {
		n.Interfaces = append(n.Interfaces, i.Name)
	}
	return n, save(h.nodeFile(), n)
}

// install unpacks the node's image.
func (h *Host) install(ctx context.Context, r link.Request) error {
	n, err := h.take(r.VM)
	if err != nil {
		return err
	}
	if done, err := exists(h.Root()); done || err != nil {
		return err
	}
	image, err := h.path(imagesDir, r.VM.ImageID)
	if err != nil {
		return err
	}
	s, err := h.Status()
	if err != nil {
		return err
	}
	files, err := nodeFiles(r.VM, n, s)
	if err != nil {
		return err
	}
	return h.build(h.Root(), func(root string) error {
		// Without the option, it would fail in a system container, where it cannot create devices. The node gets the machine's.
		if err := run(ctx, nil, nil, "unsquashfs", "-quiet", "-no-progress", "-no-exit-code", "-dest", root, image); err != nil {
			return err
		}
		return writeFiles(root, files)
	})
}

func (h *Host) vms(link.Request) ([]hypervisor.VM, error) {
	n, err := h.node()
	if err != nil || n == nil {
		return nil, err
	}
	vm := hypervisor.VM{ID: n.ID, Name: n.Name, Owner: n.Owner, Power: hypervisor.Stopped, CPUs: n.Resources.MilliCPU / 1000, Memory: n.Resources.Memory}
	if vm.Booted = h.System.NodeBooted(); !vm.Booted.IsZero() {
		vm.Power, vm.Addresses = hypervisor.Running, []string{n.address()}
	}
	return []hypervisor.VM{vm}, nil
}

func (h *Host) start(ctx context.Context, r link.Request) error {
	n, err := h.installed(r.ID)
	if err != nil {
		return err
	}
	n.Started = true
	if err := save(h.nodeFile(), n); err != nil {
		return err
	}
	return h.boot(ctx, n)
}

func (h *Host) boot(ctx context.Context, n *node) error {
	if !h.System.NodeBooted().IsZero() {
		return nil
	}
	if err := h.tellInterfaces(n); err != nil {
		return err
	}
	if err := shareMounts(h.Root()); err != nil {
		return err
	}
	for id, path := range n.Disks {
		if err := (disks{h}).mount(id, path); err != nil {
			return err
		}
	}
	return h.System.StartNode(ctx)
}

// tellInterfaces lets the node's firewall know which interfaces are the machine's. Until a node has run since the
// machine booted, all are. The record also has those that come up late, if they were there at an earlier time.
func (h *Host) tellInterfaces(n *node) error {
	if !h.System.Touched() {
		present, err := h.System.Links()
		if err != nil {
			return err
		}

		n.Interfaces = slices.Compact(slices.Sorted(slices.Values(append(n.Interfaces, present...))))
		if err := save(h.nodeFile(), n); err != nil {
			return err
		}
	}
	return writeFiles(h.Root(), []file{{name: "etc/pleiad/machine-interfaces", content: strings.Join(n.Interfaces, "\n") + "\n"}})
}

func (h *Host) stop(ctx context.Context, r link.Request) error {
	n, err := h.installed(r.ID)
	if err != nil {
		return err
	}
	n.Started = false
	if err := save(h.nodeFile(), n); err != nil {
		return err
	}
	return h.System.StopNode(ctx, time.Duration(r.GraceSeconds)*time.Second)
}

// remove deletes the node, and cleans and checks the machine. Only a reboot undoes all that a node
// does to the kernel: its networks, firewall rules, modules and settings.
func (h *Host) remove(ctx context.Context, r link.Request) error {
	n, err := h.node()
	if err != nil || n == nil || n.ID != r.ID {
		return err
	}
	if err := h.System.StopNode(ctx, 0); err != nil {
		return err
	}
	// This also unmounts the disks, which must not be deleted with the root.
	if err := unmount(h.Root()); err != nil {
		return err
	}
	n.Started, n.Leaving, n.Disks = false, true, nil
	if err := save(h.nodeFile(), n); err != nil {
		return err
	}
	if err := os.RemoveAll(h.Root()); err != nil {
		return err
	}
	if h.System.Touched() {
		if err := h.System.Reboot(ctx); err != nil {
			return err
		}
		return model.Errorf(model.CodeConcurrentTask, "it is rebooting")
	}
	s, err := h.System.Survey()
	if err != nil {
		return err
	}
	if err := s.Inventory.CheckRuntimes(); err != nil {
		return err
	}
	return os.RemoveAll(filepath.Dir(h.Root()))
}
