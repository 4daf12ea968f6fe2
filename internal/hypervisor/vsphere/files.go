package vsphere

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/vim25/methods"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"
)

// files works with the files on a host's datastores. Paths have the form "[datastore] dir/name".
type files struct{ *host }

func joinPath(ds mo.Datastore, name string) string {
	return (&object.DatastorePath{Datastore: ds.Name, Path: name}).String()
}

func splitPath(text string) (p object.DatastorePath) {
	p.FromString(text)
	return p
}

// ownDir returns the directory of a VM or of an image's copy on ESXi.
func (f files) ownDir(ds mo.Datastore, id string) string {
	return joinPath(ds, "pleiad-"+f.key()+"-"+id)
}

// removeRemains removes the directories of a VM or an image that no longer exists.
func (f files) removeRemains(ctx context.Context, id string) error {
	r, err := f.recent(ctx)
	if err != nil {
		return err
	}
	for _, ds := range r.datastores {
		switch {
		case !ds.Summary.Accessible:
		case f.vim.IsVC():
			err = cmp.Or(err, f.removeAbandoned(ctx, ds, id))
		default:
			err = cmp.Or(err, f.remove(ctx, f.ownDir(ds, id)))
		}
	}
	return err
}

// removeAbandoned removes the directory that vCenter leaves when an administrator deletes a VM.
// Its name is only a hint, so it must contain nothing but the console and the disc.
func (f files) removeAbandoned(ctx context.Context, ds mo.Datastore, id string) error {
	dirs, err := f.search(ctx, joinPath(ds, ""), "*"+uniqueName("", id))
	for _, dir := range dirs {
		content, err := f.search(ctx, dir, "*")
		inUse := slices.ContainsFunc(content, func(name string) bool { return path.Base(name) != consoleFile && path.Base(name) != discFile })
		if err != nil {
			return err
		} else if len(content) > 0 && !inUse {
			return f.remove(ctx, dir)
		}
	}
	return err
}

func (f files) datastoreOf(ctx context.Context, name string) (mo.Datastore, error) {
	r, err := f.recent(ctx)
	if err != nil {
		return mo.Datastore{}, err
	}
	return r.datastore(splitPath(name).Datastore)
}

// search returns the paths of the matching files in a directory, which need not exist.
func (f files) search(ctx context.Context, dir string, patterns ...string) ([]string, error) {
	ds, err := f.datastoreOf(ctx, dir)
	if err != nil {
		return nil, err
	}
	result, err := f.result(ctx, func(ctx context.Context) (*object.Task, error) {
		return object.NewHostDatastoreBrowser(f.vim, ds.Browser).SearchDatastore(ctx, dir, &types.HostDatastoreBrowserSearchSpec{MatchPattern: patterns})
	})
	found, _ := result.(types.HostDatastoreBrowserSearchResults)
	var paths []string
	for _, file := range found.File {
		paths = append(paths, joinPath(ds, path.Join(splitPath(dir).Path, file.GetFileInfo().Path)))
	}
	return paths, ignore[*types.FileNotFound](err)
}

// remove deletes a file, or a directory with its content.
func (f files) remove(ctx context.Context, name string) error {
	return ignore[*types.FileNotFound](f.run(ctx, func(ctx context.Context) (*object.Task, error) {
		return object.NewFileManager(f.vim).DeleteDatastoreFile(ctx, name, f.datacenter)
	}))
}

// removeExisting looks first, because deleting a missing file shows up as a failed task in
// vCenter. If it cannot look, it tries all names.
func (f files) removeExisting(ctx context.Context, dir string, names ...string) error {
	found, unknown := f.search(ctx, dir, names...)
	for _, name := range names {
		if file := dir + "/" + name; unknown != nil || slices.Contains(found, file) {
			if err := f.remove(ctx, file); err != nil {
				return err
			}
		}
	}
	return nil
}

// makeDir creates a top-level directory.
func (f files) makeDir(ctx context.Context, dir string) error {
	err := object.NewFileManager(f.vim).MakeDirectory(ctx, dir, f.datacenter, true)
	if is[*types.CannotCreateFile](err) {
		if ds, unknown := f.datastoreOf(ctx, dir); unknown == nil && !hasPlainFiles(ds) {
			_, err = object.NewDatastoreNamespaceManager(f.vim).CreateDirectory(ctx, object.NewDatastore(f.vim, ds.Self), splitPath(dir).Path, "")
		}
	}
	return ignore[*types.FileAlreadyExists](err)
}

// thinFormat describes new disk files. The adapter type is required, but any controller works.
var thinFormat = types.VirtualDiskSpec{DiskType: string(types.VirtualDiskTypeThin), AdapterType: string(types.VirtualDiskAdapterTypeLsiLogic)}

func (f files) createDisk(ctx context.Context, name string, size int64) error {
	if err := f.makeDir(ctx, path.Dir(name)); err != nil {
		return err
	}
	return ignore[*types.FileAlreadyExists](f.run(ctx, func(ctx context.Context) (*object.Task, error) {
		spec := &types.FileBackedVirtualDiskSpec{VirtualDiskSpec: thinFormat, CapacityKb: kibibytes(size)}
		return object.NewVirtualDiskManager(f.vim).CreateVirtualDisk(ctx, name, f.datacenter, spec)
	}))
}

// copyDisk merges a disk and its parents into a new one, and replaces an earlier copy.
func (f files) copyDisk(ctx context.Context, from, to string) error {
	var format types.BaseVirtualDiskSpec
	if !f.vim.IsVC() { // vCenter does not implement the choice of a format
		format = &thinFormat
	}
	start := func(ctx context.Context) (*object.Task, error) {
		return object.NewVirtualDiskManager(f.vim).CopyVirtualDisk(ctx, from, f.datacenter, to, f.datacenter, format, false)
	}
	if err := f.run(ctx, start); !is[*types.FileAlreadyExists](err) && !is[*types.FileLocked](err) {
		return err
	}
	if err := f.settleDisks(ctx); err != nil {
		return err
	}
	// vSphere ignores the flag that should overwrite the destination.
	if err := f.removeDisk(ctx, to); err != nil {
		return err
	}
	return f.run(ctx, start)
}

// settleDisks waits for the running tasks on disk files, one of which an earlier attempt may
// have started. It waits for all of them, because a task does not name its files.
func (f files) settleDisks(ctx context.Context) error {
	var recent []mo.Task
	err := f.collect(ctx, []reference{*f.vim.ServiceContent.TaskManager}, follow("TaskManager.recentTask"), "Task", &recent, "info")
	var running []reference
	for _, t := range recent {
		if !hasEnded(t.Info) && strings.HasPrefix(t.Info.DescriptionId, "VirtualDiskManager.") {
			running = append(running, t.Self)
		}
	}
	return cmp.Or(err, f.settle(ctx, running...))
}

func (f files) moveDisk(ctx context.Context, from, to string) error {
	if err := f.makeDir(ctx, path.Dir(to)); err != nil {
		return err
	}
	return f.run(ctx, func(ctx context.Context) (*object.Task, error) {
		return object.NewVirtualDiskManager(f.vim).MoveVirtualDisk(ctx, from, f.datacenter, to, f.datacenter, false)
	})
}

func (f files) diskUUID(ctx context.Context, name string) (string, error) {
	return object.NewVirtualDiskManager(f.vim).QueryVirtualDiskUuid(ctx, name, f.datacenter)
}

// renewUUID gives a copy its own UUID, which guests see as its serial number.
func (f files) renewUUID(ctx context.Context, name string) error {
	var b [13]byte
	rand.Read(b[:])
	id := fmt.Sprintf("60 00 C2 9%x % x-% x", b[0]>>4, b[1:5], b[5:]) // vSphere requires this prefix
	return object.NewVirtualDiskManager(f.vim).SetVirtualDiskUuid(ctx, name, f.datacenter, id)
}

func (f files) extendDisk(ctx context.Context, name string, size int64) error {
	return f.run(ctx, func(ctx context.Context) (*object.Task, error) {
		return object.NewVirtualDiskManager(f.vim).ExtendVirtualDisk(ctx, name, f.datacenter, kibibytes(size), new(false))
	})
}

func (f files) removeDisk(ctx context.Context, name string) error {
	return ignore[*types.FileNotFound](f.run(ctx, func(ctx context.Context) (*object.Task, error) {
		return object.NewVirtualDiskManager(f.vim).DeleteVirtualDisk(ctx, name, f.datacenter)
	}))
}

// endpoint returns where the session can read and write a file.
func (f files) endpoint(name string) endpoint {
	p := splitPath(name)
	dc := strings.TrimPrefix(f.datacenter.InventoryPath, "/")
	return endpoint{client: &f.vim.Client.Client, url: object.NewDatastoreURL(*f.vim.URL(), dc, p.Datastore, p.Path), header: http.Header{}}
}

// endpointOn returns where one request can read a file on a particular machine.
func (f files) endpointOn(ctx context.Context, machine reference, name string) (endpoint, error) {
	var m mo.HostSystem
	if err := f.get(ctx, machine, &m, "name"); err != nil {
		return endpoint{}, err
	}
	p := splitPath(name)
	u := &url.URL{Scheme: "https", Host: m.Name, Path: "/folder/" + p.Path, RawQuery: url.Values{"dsName": {p.Datastore}}.Encode()}
	res, err := methods.AcquireGenericServiceTicket(ctx, f.vim, &types.AcquireGenericServiceTicket{
		This: *f.vim.ServiceContent.SessionManager,
		Spec: &types.SessionManagerHttpServiceRequestSpec{Method: string(types.SessionManagerHttpServiceRequestSpecMethodHttpGet), Url: u.String()},
	})
	if err != nil {
		return endpoint{}, err
	}
	ticket := res.Returnval
	u.Host = cmp.Or(ticket.HostName, u.Host)
	e := machineEndpoint(u, ticket.SslThumbprint, ticket.SslCertificate)
	e.header.Set("Cookie", "vmware_cgi_ticket="+ticket.Id)
	return e, nil
}
