package vspheretest

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/methods"
	"github.com/vmware/govmomi/vim25/soap"
	"github.com/vmware/govmomi/vim25/types"
	"github.com/vmware/govmomi/vmdk"
)

// local returns the local path for a datastore path, or "" if it is invalid.
func (s *Server) local(name string) string {
	var p object.DatastorePath
	p.FromString(name)
	for _, ds := range s.datastores {
		if ds.Name == p.Datastore && filepath.IsLocal(p.Path) {
			return filepath.Join(ds.Summary.Url, p.Path)
		}
	}
	return ""
}

func (o *override) checkSpace(name string) types.BaseMethodFault {
	var p object.DatastorePath
	if p.FromString(name); o.s.free[p.Datastore] == 0 {
		return &types.NoDiskSpace{Datastore: p.Datastore}
	}
	return nil
}

// extent returns the file with the content of a disk.
func extent(descriptor string) string { return simulator.VirtualDiskBackingFileName(descriptor) }

// sizeDisk creates a disk, or changes its size.
func sizeDisk(descriptor string, size int64) error {
	f, err := os.OpenFile(extent(descriptor), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	text := fmt.Appendf(nil, "RW %d VMFS %q\n", size/vmdk.SectorSize, filepath.Base(f.Name()))
	return errors.Join(f.Truncate(size), f.Close(), os.WriteFile(descriptor, text, 0o600))
}

// diskMethods replaces methods of VirtualDiskManager.
type diskMethods struct{ override }

func (m *diskMethods) write(name string, size int64, replace bool) (types.AnyType, types.BaseMethodFault) {
	if _, err := os.Stat(m.s.local(name)); err == nil && !replace {
		return nil, &types.FileAlreadyExists{}
	}
	if failure := m.checkSpace(name); failure != nil {
		return nil, failure
	}
	return name, fileFault(sizeDisk(m.s.local(name), size))
}

func (m *diskMethods) CreateVirtualDiskTask(ctx *simulator.Context, req *types.CreateVirtualDisk_Task) soap.HasFault {
	ref := m.run(ctx, req.This, func() (types.AnyType, types.BaseMethodFault) {
		return m.write(req.Name, req.Spec.(*types.FileBackedVirtualDiskSpec).CapacityKb<<10, false)
	})
	return &methods.CreateVirtualDisk_TaskBody{Res: &types.CreateVirtualDisk_TaskResponse{Returnval: ref}}
}

func (m *diskMethods) ExtendVirtualDiskTask(ctx *simulator.Context, req *types.ExtendVirtualDisk_Task) soap.HasFault {
	ref := m.run(ctx, req.This, func() (types.AnyType, types.BaseMethodFault) { return m.write(req.Name, req.NewCapacityKb<<10, true) })
	return &methods.ExtendVirtualDisk_TaskBody{Res: &types.ExtendVirtualDisk_TaskResponse{Returnval: ref}}
}

func (m *diskMethods) CopyVirtualDiskTask(ctx *simulator.Context, req *types.CopyVirtualDisk_Task) soap.HasFault {
	ref := m.runOnDisk(ctx, req.This, req.DestName, func() (types.AnyType, types.BaseMethodFault) {
		if req.DestSpec != nil && !m.s.options.ESXi {
			return nil, &types.NotImplemented{}
		}
		source, err := os.Stat(extent(m.s.local(req.SourceName)))
		if err != nil {
			return nil, fileFault(err)
		}
		if _, failure := m.write(req.DestName, source.Size(), false); failure != nil { // vSphere ignores Force
			return nil, failure
		}
		// Unlike io.Copy, cp skips the holes of a large disk.
		return req.DestName, fileFault(exec.Command("cp", extent(m.s.local(req.SourceName)), extent(m.s.local(req.DestName))).Run())
	})
	return &methods.CopyVirtualDisk_TaskBody{Res: &types.CopyVirtualDisk_TaskResponse{Returnval: ref}}
}

func (m *diskMethods) MoveVirtualDiskTask(ctx *simulator.Context, req *types.MoveVirtualDisk_Task) soap.HasFault {
	ref := m.runOnDisk(ctx, req.This, req.DestName, func() (types.AnyType, types.BaseMethodFault) {
		return await(m.s, ctx.Map.Get(req.This).(*simulator.VirtualDiskManager).MoveVirtualDiskTask(m.s.internal(), req))
	})
	return &methods.MoveVirtualDisk_TaskBody{Res: &types.MoveVirtualDisk_TaskResponse{Returnval: ref}}
}

// runOnDisk returns a task that writes a disk. While it is held, other such tasks fail.
func (m *diskMethods) runOnDisk(ctx *simulator.Context, manager reference, name string, do work) reference {
	s, hold := m.s, m.s.current.Hold
	if s.locked[name] {
		return m.run(ctx, manager, func() (types.AnyType, types.BaseMethodFault) { return nil, &types.FileLocked{} })
	}
	if hold == nil {
		return m.run(ctx, manager, do)
	}
	s.locked[name] = true
	ref, finish := m.newTask(ctx, manager, do)
	s.tasks.Go(func() {
		select {
		case <-hold:
			s.Edit(func(*simulator.Registry) { delete(s.locked, name); finish() })
		case <-s.closing.Done():
		}
	})
	return ref
}

// serveFile reads or writes a file on a datastore.
func (s frontend) serveFile(w http.ResponseWriter, r *http.Request, onMachine bool) {
	name, status := s.openFile(r, onMachine)
	switch {
	case status != http.StatusOK:
		w.WriteHeader(status)
	case r.Method != http.MethodPut:
		http.ServeFile(w, r, name)
	default:
		f, err := os.Create(name)
		if err == nil {
			defer f.Close()
			_, err = io.Copy(f, r.Body)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	}
}

func (s frontend) openFile(r *http.Request, onMachine bool) (name string, status int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	cookie, valid := soap.SessionCookieName, s.sessionKeys()
	if onMachine {
		cookie, valid = "vmware_cgi_ticket", []string{fileTicket}
	}
	if c, err := r.Cookie(cookie); err != nil || !slices.Contains(valid, c.Value) {
		return "", http.StatusUnauthorized
	}
	if name = s.local("[" + r.URL.Query().Get("dsName") + "] " + strings.TrimPrefix(r.URL.Path, "/folder/")); name == "" {
		return "", http.StatusNotFound
	}
	if !onMachine && !s.options.ESXi && r.Method == http.MethodGet {
		// vCenter may ask a machine that does not hold the lock on a running VM's file.
		for _, vm := range All[*simulator.VirtualMachine](s.objects) {
			if vm.Runtime.PowerState == poweredOn && (realVM{vm, s.Server, nil}).dir() == filepath.Dir(name) {
				return "", http.StatusInternalServerError
			}
		}
	}
	return name, http.StatusOK
}
