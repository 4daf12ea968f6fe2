package vspheretest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/types"
)

// Edit calls f, which may read and change the simulator's objects.
func (s *Server) Edit(f func(objects *simulator.Registry)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f(s.objects)
}

// Leftovers lists what was created since the start and still exists. Each line starts with
// vm, folder, rule, category, tag, lease or file.
func (s *Server) Leftovers() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(contents(s), func(line string) bool { return slices.Contains(s.initial, line) })
}

// internal returns a context for calls that no client makes.
func (s *Server) internal() *simulator.Context {
	return &simulator.Context{Context: context.Background(), Map: s.objects, Session: &simulator.Session{Registry: simulator.NewRegistry(), Map: s.objects}}
}

func (s *Server) sessionKeys() (keys []string) {
	for _, session := range s.internal().Session.Get(s.objects.SessionManager().Self).(*simulator.SessionManager).SessionList {
		keys = append(keys, session.Key)
	}
	return keys
}

// Sessions returns the number of SOAP sessions.
func (s *Server) Sessions() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.sessionKeys())
}

// TaggingSessions returns the number of REST sessions.
func (s *Server) TaggingSessions() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.tagging.sessions)
}

// ExpireSessions ends all sessions.
func (s *Server) ExpireSessions() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.objects.SessionManager().TerminateSession(s.internal(), &types.TerminateSession{SessionId: s.sessionKeys()})
	clear(s.tagging.sessions)
}

// Calls returns how often a method such as "CloneVM_Task" or "REST" was called, or all for "".
func (s *Server) Calls(method string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.calls[method]
}

// SetFree sets the free space of a datastore. At 0, creating VMs and disks on it fails.
func (s *Server) SetFree(datastore string, bytes int64) {
	s.Edit(func(*simulator.Registry) { s.free[datastore] = bytes })
}

// SetClocks makes the clocks of vCenter's machines wrong.
func (s *Server) SetClocks(skew time.Duration) { s.Edit(func(*simulator.Registry) { s.skew = skew }) }

// Revoke makes the server report that the accounts are missing exactly these privileges.
func (s *Server) Revoke(privileges ...string) {
	s.Edit(func(*simulator.Registry) { s.revoked = privileges })
}

// Fault is what goes wrong with a call.
type Fault struct {
	// Error makes the call or its task fail without any effect.
	Error types.BaseMethodFault
	// LoseAnswer closes the connection after the call has had its effect.
	LoseAnswer bool
	// Hold keeps a task of a VM, or the copy or move of a disk, running until it is closed.
	Hold <-chan struct{}
}

// Inject applies a fault to the next call of a method. For the method "REST", the tagging
// service is down until a Fault without an Error is injected.
func (s *Server) Inject(method string, f Fault) {
	s.Edit(func(*simulator.Registry) { s.faults[method] = f })
}

// onVM runs f like a task of the VM with an InstanceUuid.
func (s *Server) onVM(id string, f func(vm realVM) types.BaseMethodFault) error {
	unlock, err := s.busy.Lock(s.closing, id)
	if err != nil {
		return err
	}
	defer unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, vm := range All[*simulator.VirtualMachine](s.objects) {
		if vm.Config.InstanceUuid != id {
			continue
		}
		if failure := f(realVM{vm, s, s.internal()}); failure != nil {
			return errors.New(localize(failure).LocalizedMessage)
		}
		return nil
	}
	return fmt.Errorf("no VM has the InstanceUuid %s", id)
}

// Describe returns the VM with an InstanceUuid.
func (s *Server) Describe(id string) (described VM, err error) {
	err = s.onVM(id, func(vm realVM) (failure types.BaseMethodFault) {
		described, failure = vm.describe()
		return failure
	})
	return described, err
}

// DestroyVM deletes a VM as an administrator would, with all disks that are attached to it.
func (s *Server) DestroyVM(id string) error {
	return s.onVM(id, func(vm realVM) types.BaseMethodFault {
		if vm.Runtime.PowerState != poweredOff {
			if failure := vm.setPower(poweredOff); failure != nil {
				return failure
			}
		}
		return vm.destroy()
	})
}

// MigrateVM moves a VM to the next machine of its cluster, as vMotion does.
func (s *Server) MigrateVM(id string) error { return s.onVM(id, realVM.migrate) }

// RestartVM restarts a running VM on the next machine of its cluster, as HA does.
func (s *Server) RestartVM(id string) error {
	return s.onVM(id, func(vm realVM) types.BaseMethodFault {
		// vCenter never sees the VM powered off.
		return cmp.Or(vm.tell(Guests.PowerOff), vm.migrate(), vm.boot())
	})
}

// SetConnected disconnects a machine and its VMs from vCenter, or reconnects them.
func (s *Server) SetConnected(machine string, connected bool) {
	state := "disconnected"
	if connected {
		state = "connected"
	}
	s.Edit(func(objects *simulator.Registry) {
		for _, m := range All[*simulator.HostSystem](objects) {
			if m.Name != machine {
				continue
			}
			m.Runtime.ConnectionState = types.HostSystemConnectionState(state)
			for _, ref := range m.Vm {
				objects.Get(ref).(*simulator.VirtualMachine).Runtime.ConnectionState = types.VirtualMachineConnectionState(state)
			}
		}
	})
}
