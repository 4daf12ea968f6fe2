package vspheretest

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"strings"
	"sync/atomic"

	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/methods"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/soap"
	"github.com/vmware/govmomi/vim25/types"
)

// largestKept is the size above which an upload is only read. Inflating node images would
// take long, and nothing boots from them. Uploads of unknown size are always kept.
const largestKept = 16 << 20

// lease is the transfer of a VM's disks.
type lease struct {
	vm       reference
	files    map[string]string // by the last element of the URL
	imports  bool
	received atomic.Int64
}

func (o *override) newLease(vm realVM, imports bool, failure types.BaseMethodFault) reference {
	state := &mo.HttpNfcLease{State: types.HttpNfcLeaseStateError}
	if o.s.objects.Put(state); failure != nil {
		state.Error = localize(failure)
		return state.Self
	}
	l := &lease{vm: vm.Self, files: map[string]string{}, imports: imports}
	state.State, state.Info = types.HttpNfcLeaseStateReady, &types.HttpNfcLeaseInfo{Lease: state.Self, Entity: vm.Self}
	for i, device := range vm.disks() {
		key := fmt.Sprint("disk-", i)
		disk := types.HttpNfcLeaseDeviceUrl{Key: key, ImportKey: fmt.Sprintf("/%s/disk:%d", vm.Name, i), Disk: new(true), Url: "https://*/nfc/" + state.Self.Value + "/" + key}
		if !o.s.options.ESXi {
			disk.Url, disk.SslThumbprint = strings.Replace(disk.Url, "*", o.s.machine.Listener.Addr().String(), 1), o.s.machine.thumbprint()
		}
		state.Info.DeviceUrl, l.files[key] = append(state.Info.DeviceUrl, disk), extent(o.s.local(backing(device).FileName))
	}
	o.s.leases[state.Self.Value] = l
	return state.Self
}

// ExportVm has the spelling of vSphere's method.
func (m *vmMethods) ExportVm(ctx *simulator.Context, req *types.ExportVm) soap.HasFault {
	vm := m.vm(ctx, req.This)
	if vm.Runtime.PowerState != poweredOff {
		return &methods.ExportVmBody{Fault_: simulator.Fault("", &types.InvalidPowerState{ExistingState: vm.Runtime.PowerState})}
	}
	return &methods.ExportVmBody{Res: &types.ExportVmResponse{Returnval: m.newLease(vm, false, nil)}}
}

// leaseMethods replaces the methods that import VMs.
type leaseMethods struct{ override }

func (m *leaseMethods) ImportVApp(ctx *simulator.Context, req *types.ImportVApp) soap.HasFault {
	folder := cmp.Or(req.Folder, &All[*simulator.Datacenter](ctx.Map)[0].VmFolder)
	vm, failure := m.create(ctx, &types.CreateVM_Task{This: *folder, Config: req.Spec.(*types.VirtualMachineImportSpec).ConfigSpec, Pool: req.This, Host: req.Host})
	return &methods.ImportVAppBody{Res: &types.ImportVAppResponse{Returnval: m.newLease(vm, true, failure)}}
}

func (*leaseMethods) HttpNfcLeaseProgress(*types.HttpNfcLeaseProgress) soap.HasFault {
	return &methods.HttpNfcLeaseProgressBody{Res: &types.HttpNfcLeaseProgressResponse{}}
}

func (m *leaseMethods) HttpNfcLeaseComplete(req *types.HttpNfcLeaseComplete) soap.HasFault {
	if l := m.s.leases[req.This.Value]; l == nil || l.imports && l.received.Load() < int64(len(l.files)) {
		return &methods.HttpNfcLeaseCompleteBody{Fault_: simulator.Fault("", &types.InvalidState{})}
	}
	delete(m.s.leases, req.This.Value)
	return &methods.HttpNfcLeaseCompleteBody{Res: &types.HttpNfcLeaseCompleteResponse{}}
}

func (m *leaseMethods) HttpNfcLeaseAbort(ctx *simulator.Context, req *types.HttpNfcLeaseAbort) soap.HasFault {
	if l := m.s.leases[req.This.Value]; l != nil && l.imports && ctx.Map.Get(l.vm) != nil {
		m.vm(ctx, l.vm).erase()
	}
	delete(m.s.leases, req.This.Value)
	return &methods.HttpNfcLeaseAbortBody{Res: &types.HttpNfcLeaseAbortResponse{}}
}

func (s frontend) serveDisk(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	l := s.leases[path.Base(path.Dir(r.URL.Path))]
	var f *os.File
	if l != nil {
		f, _ = os.OpenFile(l.files[path.Base(r.URL.Path)], os.O_RDWR, 0)
	}
	s.mu.Unlock()
	if f == nil {
		http.NotFound(w, r)
		return
	}
	defer f.Close()
	if !l.imports {
		if encodeDisk(w, f) != nil {
			panic(http.ErrAbortHandler)
		}
		return
	}
	var err error
	if r.ContentLength <= largestKept {
		err = decodeDisk(f, r.Body)
	}
	if _, rest := io.Copy(io.Discard, r.Body); err != nil || rest != nil {
		http.Error(w, "the disk is damaged", http.StatusInternalServerError)
		return
	}
	l.received.Add(1)
}
