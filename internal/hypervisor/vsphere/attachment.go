package vsphere

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"
)

// attachment records a persistent disk in the mark of its VM.
type attachment struct {
	// Home is the disk's path among the persistent disks.
	Home string `json:"home"`
	// UUID identifies the disk after Storage vMotion has moved and renamed it.
	UUID string `json:"uuid,omitempty"`
	// Stray is the path of a detached disk that still has to be moved home.
	Stray string `json:"stray,omitempty"`
}

func (a attachment) matches(disk *types.VirtualDisk) bool {
	flat, ok := disk.Backing.(*types.VirtualDiskFlatVer2BackingInfo)
	return ok && (path.Base(flat.FileName) == path.Base(a.Home) || a.UUID != "" && plainUUID(flat.Uuid) == a.UUID)
}

// plainUUID normalizes the two ways in which vSphere writes the UUID of a disk.
func plainUUID(text string) string {
	return strings.NewReplacer(" ", "", "-", "").Replace(strings.ToLower(text))
}

func (v *instance) attachment(diskID string) (attachment, bool) {
	for _, a := range v.mark.Disks {
		if disk, ok := parseDiskPath(a.Home); ok && disk.ID == diskID {
			return a, true
		}
	}
	return attachment{}, false
}

// save stores the mark together with changes to the devices.
func (v *instance) save(ctx context.Context, changes ...types.BaseVirtualDeviceConfigSpec) error {
	if err := v.reconfigure(ctx, types.VirtualMachineConfigSpec{ExtraConfig: v.mark.options(), DeviceChange: changes}); err != nil {
		return err
	}
	return v.reload(ctx)
}

func (v *instance) attach(ctx context.Context, home string) error {
	id, err := files{v.host}.diskUUID(ctx, home)
	if err != nil {
		return err
	}
	backing := thinDisk(home)
	backing.DiskMode = string(types.VirtualDiskModeIndependent_persistent)
	hw := hardware{devices: v.devices(), profile: v.host.profile()}
	if err := hw.addDisk(backing, 0); err != nil {
		return err
	}
	v.mark.Disks = append(v.mark.Disks, attachment{Home: home, UUID: plainUUID(id)})
	return v.save(ctx, hw.changes...)
}

func (v *instance) detach(ctx context.Context, a attachment) error {
	disks := disksOf(v.devices())
	if i := slices.IndexFunc(disks, a.matches); i >= 0 {
		return v.sendHome(ctx, a, disks[i])
	}
	return v.sendHome(ctx, a, nil)
}

// sendHome removes a disk, if it is not nil, and moves its file home if it is elsewhere.
func (v *instance) sendHome(ctx context.Context, a attachment, disk *types.VirtualDisk) error {
	others := slices.DeleteFunc(slices.Clone(v.mark.Disks), func(b attachment) bool { return b.Home == a.Home })
	file := a.Stray
	if disk != nil {
		file = fileOf(disk)
	}
	var err error
	if a.Home, err = (disks{v.host}).currentHome(ctx, a.Home, file); err != nil {
		return err
	}
	if disk != nil {
		v.mark.Disks = others
		// Directories cannot be compared with home, because vSAN replaces their names by IDs.
		if path.Base(file) == path.Base(a.Home) && splitPath(file).Datastore == splitPath(a.Home).Datastore && path.Dir(file) != v.dir() {
			return v.save(ctx, removal(disk))
		}
		a.Stray = file
		v.mark.Disks = append(others, a)
		if err := v.save(ctx, removal(disk)); err != nil {
			return err
		}
	}
	if a.Stray != "" && a.Stray != a.Home {
		files := files{v.host}
		if err := files.moveDisk(ctx, a.Stray, a.Home); err != nil {
			if isFault(err) { // an earlier attempt may still be moving it
				if err := files.settleDisks(ctx); err != nil {
					return err
				}
			}
			// If the file is gone, this or an earlier attempt has moved it.
			if _, gone := files.diskUUID(ctx, a.Stray); !is[*types.FileNotFound](gone) {
				return err
			}
		}
	}
	v.mark.Disks = others
	return v.save(ctx)
}

// currentHome returns where a disk belongs. If the datastore of its home was renamed or retired,
// that is the datastore that has its file.
func (k disks) currentHome(ctx context.Context, home, file string) (string, error) {
	was, now := splitPath(home), splitPath(file)
	if file == "" || was.Datastore == now.Datastore {
		return home, nil
	}
	r, err := k.refresh(ctx)
	if err != nil || slices.ContainsFunc(r.datastores, func(ds mo.Datastore) bool { return ds.Name == was.Datastore }) {
		return home, err
	}
	now.Path = was.Path
	return now.String(), nil
}

// releaseDisks detaches all disks that must outlive the VM.
func (v *instance) releaseDisks(ctx context.Context) error {
	if v.state.Config.Template {
		return nil
	}
	// Snapshots, as backup tools leave them, would keep referring to the disks.
	if v.state.Snapshot != nil && v.mark.Host != "" {
		err := v.host.run(ctx, func(ctx context.Context) (*object.Task, error) { return v.api.RemoveAllSnapshot(ctx, nil) })
		if err := cmp.Or(err, v.reload(ctx)); err != nil {
			return err
		}
	}
	for _, a := range v.mark.Disks {
		if err := v.detach(ctx, a); err != nil {
			return err
		}
	}
	var foreign []types.BaseVirtualDeviceConfigSpec
	for _, disk := range disksOf(v.devices()) {
		// Storage DRS moves a VM's own disk to a directory with the same name on another datastore.
		if disk.VDiskId != nil || path.Dir(splitPath(fileOf(disk)).Path) != splitPath(v.dir()).Path {
			foreign = append(foreign, removal(disk))
		}
	}
	if len(foreign) == 0 {
		return nil
	}
	return v.save(ctx, foreign...)
}
