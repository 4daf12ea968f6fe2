package vsphere

import (
	"cmp"
	"context"
	"strings"
	"sync"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/vim25/methods"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
)

// topFolder contains everything that the driver creates in vCenter's inventory.
const topFolder = "pleiad"

// folders creates and removes the folders for tenants, projects and clusters. Its methods take
// the host's folder and the names below topFolder. ESXi has no folders.
type folders struct {
	session *session
	tags    tagger

	mu   sync.Mutex
	busy map[string]int // the number of VMs that are being created, by the path of their folder
}

func folderNames(spec hypervisor.VMSpec) (names []string) {
	for _, name := range []string{spec.Tenant, spec.Project, spec.Cluster} {
		if name == "" {
			break
		}
		names = append(names, safeName(name))
	}
	return names
}

func folderPath(base entity, names []string) string {
	return strings.Join(append([]string{base.path, topFolder}, names...), "/")
}

// use creates a folder if necessary, and keeps it from being pruned while fill runs.
func (f *folders) use(ctx context.Context, base entity, names []string, fill func(*object.Folder) error) error {
	if !f.session.vim.IsVC() {
		return fill(object.NewFolder(f.session.vim, base.ref))
	}
	dir := folderPath(base, names)
	if err := f.session.locked(ctx, "folders", func() error { f.count(dir, 1); return nil }); err != nil {
		return err
	}
	defer f.count(dir, -1)
	for retries := 2; ; retries-- {
		folder, err := f.ensure(ctx, base, names)
		if err == nil {
			err = fill(folder)
		}
		// Another replica can prune the folder while it is still empty. Images and helpers
		// cannot start again, because they have read from a stream.
		if gone, ok := as[*types.ManagedObjectNotFound](err); !ok || gone.Obj.Type != "Folder" || len(names) == 0 || retries == 0 {
			return err
		}
	}
}

func (f *folders) count(dir string, n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.busy[dir] += n; f.busy[dir] == 0 {
		delete(f.busy, dir)
	}
}

func (f *folders) isBusy(dir string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for used := range f.busy {
		if strings.HasPrefix(used+"/", dir+"/") {
			return true
		}
	}
	return false
}

// find returns nil if the folder does not exist.
func (f *folders) find(ctx context.Context, base entity, names []string) (*object.Folder, error) {
	found, err := object.NewSearchIndex(f.session.vim).FindByInventoryPath(ctx, folderPath(base, names))
	folder, _ := found.(*object.Folder)
	return folder, err
}

func (f *folders) ensure(ctx context.Context, base entity, names []string) (*object.Folder, error) {
	folder, err := f.find(ctx, base, names)
	if err != nil || folder != nil {
		return folder, err
	}
	parent, name := object.NewFolder(f.session.vim, base.ref), topFolder
	if last := len(names) - 1; last >= 0 {
		if parent, err = f.ensure(ctx, base, names[:last]); err != nil {
			return nil, err
		}
		name = names[last]
	}
	folder, err = parent.CreateFolder(ctx, name)
	if taken, ok := as[*types.DuplicateName](err); ok && taken.Object.Type == "Folder" {
		return object.NewFolder(f.session.vim, taken.Object), nil
	}
	return folder, err
}

// prune removes a folder and its parents up to topFolder, with their tags, if they are empty.
func (f *folders) prune(ctx context.Context, base entity, names []string) error {
	if !f.session.vim.IsVC() {
		return nil
	}
	return f.session.locked(ctx, "folders", func() error {
		for depth := len(names); depth >= 0 && !f.isBusy(folderPath(base, names[:depth])); depth-- {
			kept, err := f.removeEmpty(ctx, base, names[:depth])
			if err := ignore[*types.ManagedObjectNotFound](err); err != nil || kept {
				return err
			}
		}
		return nil
	})
}

func (f *folders) removeEmpty(ctx context.Context, base entity, names []string) (kept bool, err error) {
	folder, err := f.find(ctx, base, names)
	if err != nil || folder == nil {
		return false, err
	}
	hasChildren := func() (bool, error) {
		var state mo.Folder
		err := f.session.get(ctx, folder.Reference(), &state, "childEntity")
		return len(state.ChildEntity) > 0, err
	}
	if kept, err := hasChildren(); kept || err != nil {
		return kept, err
	}
	// The tag goes first, because only the folder leads a later call to it. That takes a while.
	f.tags.removeUnused(ctx, names)
	if kept, err := hasChildren(); kept || err != nil {
		return kept, err
	}
	// vSphere cannot remove a folder only if it is empty. Unlike Destroy, this method keeps the
	// files of a VM that has just arrived or that the account cannot see.
	return false, f.session.run(ctx, func(ctx context.Context) (*object.Task, error) {
		res, err := methods.UnregisterAndDestroy_Task(ctx, f.session.vim, &types.UnregisterAndDestroy_Task{This: folder.Reference()})
		if err != nil {
			return nil, err
		}
		return object.NewTask(f.session.vim, res.Returnval), nil
	})
}

// sweep prunes all empty folders.
func (f *folders) sweep(ctx context.Context, base entity) error {
	top, err := f.find(ctx, base, nil)
	if err != nil || top == nil {
		return err
	}
	var all []mo.Folder
	if err := f.session.collect(ctx, []reference{top.Reference()}, follow("Folder.childEntity"), "Folder", &all, "name", "childEntity"); err != nil {
		return ignore[*types.ManagedObjectNotFound](err)
	}
	byRef := map[reference]mo.Folder{}
	for _, folder := range all {
		byRef[folder.Self] = folder
	}
	var visit func(folder mo.Folder, names []string)
	visit = func(folder mo.Folder, names []string) {
		if len(folder.ChildEntity) == 0 {
			err = cmp.Or(err, f.prune(ctx, base, names))
		}
		for _, ref := range folder.ChildEntity {
			if child, ok := byRef[ref]; ok {
				visit(child, append(names, child.Name))
			}
		}
	}
	visit(byRef[top.Reference()], nil)
	return err
}
