package vsphere

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/vmware/govmomi/vim25/methods"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/model"
)

// grants lists the privileges that the driver needs, by the objects that it needs them on.
var grants = []struct {
	on         func(*host, *resources) entities
	privileges []string
	vCenter    bool   // ESXi does not need them
	since      int    // the first major version that has them, if older ones do not
	onlyFor    string // the feature that fails without them, if Pleiad can do without it
}{
	{on: onFolder, privileges: []string{
		"VApp.Export",
		"VApp.Import",
		"VirtualMachine.Config.AddExistingDisk",
		"VirtualMachine.Config.AddNewDisk",
		"VirtualMachine.Config.AddRemoveDevice",
		"VirtualMachine.Config.AdvancedConfig",
		"VirtualMachine.Config.Annotation",
		"VirtualMachine.Config.CPUCount",
		"VirtualMachine.Config.DiskExtend",
		"VirtualMachine.Config.EditDevice",
		"VirtualMachine.Config.Memory",
		"VirtualMachine.Config.RemoveDisk",
		"VirtualMachine.Config.Rename",
		"VirtualMachine.Config.Resource",
		"VirtualMachine.Config.Settings",
		"VirtualMachine.Interact.ConsoleInteract",
		"VirtualMachine.Interact.DeviceConnection",
		"VirtualMachine.Interact.PowerOff",
		"VirtualMachine.Interact.PowerOn",
		"VirtualMachine.Interact.SetCDMedia",
		"VirtualMachine.Interact.Suspend",
		"VirtualMachine.Inventory.Create",
		"VirtualMachine.Inventory.Delete",
		"VirtualMachine.Inventory.Unregister",
		"VirtualMachine.State.CreateSnapshot",
		"VirtualMachine.State.RemoveSnapshot",
	}},
	{on: onFolder, vCenter: true, privileges: []string{
		"Folder.Create",
		"Folder.Delete",
		"VApp.ApplicationConfig",
		"VirtualMachine.Inventory.CreateFromExisting",
		"VirtualMachine.Provisioning.DeployTemplate",
		"VirtualMachine.Provisioning.MarkAsTemplate",
	}},
	{on: onPool, privileges: []string{"Resource.AssignVMToPool", "VApp.Import", "VirtualMachine.Config.AddNewDisk", "VirtualMachine.Config.AdvancedConfig"}},
	{on: onDRSCluster, vCenter: true, privileges: []string{"Host.Inventory.EditCluster"}},
	{on: onDatastores, privileges: []string{"Datastore.AllocateSpace", "Datastore.Browse", "Datastore.DeleteFile", "Datastore.FileManagement"}},
	{on: onNetworks, privileges: []string{"Network.Assign"}},
	{on: onObjectStores, vCenter: true, onlyFor: "persistent disks", privileges: []string{"Datastore.Config"}},
	{on: onDatacenter, vCenter: true, onlyFor: "consoles and discs", privileges: []string{"Datastore.Browse", "Datastore.FileManagement"}},
	{on: onCompute, onlyFor: "consoles and discs", privileges: []string{"Host.Config.SystemManagement"}},
	{on: onFolderWithForks, vCenter: true, onlyFor: "instant clones", privileges: []string{"VirtualMachine.Provisioning.Clone"}},
	{on: onFolderWithDevices, onlyFor: "PCI devices", privileges: []string{"VirtualMachine.Config.UpgradeVirtualHardware"}},
	{on: onRoot, vCenter: true, onlyFor: "storage policies", privileges: []string{"StorageProfile.View"}},
	{on: onRootWithPolicy, vCenter: true, since: 8, onlyFor: "storage policies", privileges: []string{"StorageProfile.Apply"}},
	{on: onFolder, vCenter: true, onlyFor: "tags", privileges: []string{"InventoryService.Tagging.ObjectAttachable"}},
	{on: onRoot, vCenter: true, onlyFor: "tags", privileges: []string{
		"InventoryService.Tagging.AttachTag",
		"InventoryService.Tagging.CreateCategory",
		"InventoryService.Tagging.CreateTag",
		"InventoryService.Tagging.DeleteCategory",
		"InventoryService.Tagging.DeleteTag",
	}},
}

func onRoot(h *host, _ *resources) entities       { return entities{{h.vim.ServiceContent.RootFolder, "/"}} }
func onFolder(h *host, _ *resources) entities     { return entities{h.folder} }
func onCompute(h *host, _ *resources) entities    { return entities{h.compute} }
func onPool(h *host, _ *resources) entities       { return entities{h.pool} }
func onDatastores(_ *host, r *resources) entities { return datastoreEntities(r.datastores) }
func onNetworks(_ *host, r *resources) entities   { return r.networks }

func onRootWithPolicy(h *host, r *resources) entities {
	if h.policy == "" {
		return nil
	}
	return onRoot(h, r)
}

func onFolderWithForks(h *host, r *resources) entities {
	if !(forks{h}).wanted() {
		return nil
	}
	return onFolder(h, r)
}

func onFolderWithDevices(h *host, r *resources) entities {
	if !r.hasDevices {
		return nil
	}
	return onFolder(h, r)
}

func onDatacenter(h *host, _ *resources) entities {
	return entities{{h.datacenter.Reference(), h.datacenter.InventoryPath}}
}

func onObjectStores(_ *host, r *resources) entities {
	return datastoreEntities(slices.DeleteFunc(slices.Clone(r.datastores), hasPlainFiles))
}

func onDRSCluster(h *host, r *resources) entities {
	if !r.hasDRS() {
		return nil
	}
	return entities{h.compute}
}

// Role returns a role with the privileges that the driver needs in every supported version of
// vCenter or ESXi. vSphere refuses a role with privileges of a later version.
func Role(vCenter bool) *model.HostRole { return role(vCenter, oldestVersion) }

func role(vCenter bool, version int) *model.HostRole {
	var all []string
	for _, g := range grants {
		if (vCenter || !g.vCenter) && g.since <= version {
			all = append(all, g.privileges...)
		}
	}
	slices.Sort(all)
	all = slices.Compact(all)
	return &model.HostRole{Privileges: all, Command: "govc role.create Pleiad " + strings.Join(all, " ")}
}

// checkPrivileges asks about the session and not the user, which includes the user's groups
// and needs no privilege itself.
func (h *host) checkPrivileges(ctx context.Context, r *resources) (found []model.Finding, err error) {
	var sessions mo.SessionManager
	if err := h.get(ctx, *h.vim.ServiceContent.SessionManager, &sessions, "currentSession"); err != nil {
		return nil, err
	}
	if sessions.CurrentSession == nil {
		return nil, errors.New("the session ended during the check")
	}
	for _, g := range grants {
		req := types.HasPrivilegeOnEntities{This: *h.vim.ServiceContent.AuthorizationManager, SessionId: sessions.CurrentSession.Key, PrivId: g.privileges}
		objects := g.on(h, r)
		for _, e := range objects {
			req.Entity = append(req.Entity, e.ref)
		}
		if len(objects) == 0 || g.vCenter && !h.vim.IsVC() || g.since > majorVersion(h.vim.ServiceContent.About) {
			continue
		}
		res, err := methods.HasPrivilegeOnEntities(ctx, h.vim, &req)
		if err != nil {
			return nil, err
		}
		granted := map[reference][]types.PrivilegeAvailability{}
		for _, on := range res.Returnval {
			granted[on.Entity] = on.PrivAvailability
		}
		for _, e := range objects {
			missing := slices.DeleteFunc(slices.Clone(g.privileges), func(name string) bool {
				return slices.Contains(granted[e.ref], types.PrivilegeAvailability{PrivId: name, IsGranted: true})
			})
			if len(missing) == 0 {
				continue
			}
			f := finding(model.SeverityError, "give the account the role Pleiad on that object, and propagate it to the children",
				"missing on %s %s: %s", e.ref.Type, unescape(e.path), strings.Join(missing, ", "))
			if e.ref == h.vim.ServiceContent.RootFolder {
				f.Action = "grant them in a global permission"
			}
			if g.onlyFor != "" {
				f.Severity, f.Action = model.SeverityWarning, "to use "+g.onlyFor+", "+f.Action
			}
			found = append(found, f)
		}
	}
	return found, nil
}
