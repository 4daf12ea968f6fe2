package datarestores_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// A request gets the task that it meets, and the VM's backup.
type request func(l *lab, running *model.Task, backup string) (*model.Task, error)

var otherRequests = map[string]request{
	"stop":   func(l *lab, _ *model.Task, _ string) (*model.Task, error) { return l.s.VMs.StopVM(l.ctx, l.vm) },
	"cancel": func(l *lab, t *model.Task, _ string) (*model.Task, error) { return l.s.CancelTask(l.ctx, t.ID) },
	"detach": func(l *lab, _ *model.Task, _ string) (*model.Task, error) {
		return l.s.VMs.DetachDisk(l.ctx, l.vm, model.VMDiskOperation{DiskID: l.disk})
	},
	"grow": func(l *lab, _ *model.Task, _ string) (*model.Task, error) {
		return l.s.Disks.ResizeDisk(l.ctx, l.disk, model.DiskResizeOperation{CapacityGB: 9})
	},
	"evacuate": func(l *lab, _ *model.Task, _ string) (*model.Task, error) {
		return l.s.Hosts.EnterMaintenance(l.ctx, l.Hosts[0])
	},
	"delete the VM": func(l *lab, _ *model.Task, _ string) (*model.Task, error) { return l.s.VMs.DeleteVM(l.ctx, l.vm) },
	"delete the backup": func(l *lab, _ *model.Task, backup string) (*model.Task, error) {
		return l.s.DataBackups.Delete(l.ctx, backup)
	},
	"back up": func(l *lab, _ *model.Task, _ string) (*model.Task, error) {
		return l.s.DataBackups.BackUpVM(l.ctx, l.vm, model.DataBackupCreateSpec{})
	},
}

// TestOperationsMeet sends each other request while a backup or a restore is inside a call to a host.
func TestOperationsMeet(t *testing.T) {
	for _, call := range []string{"SaveDisks", "ImportDisk", "LoadVM"} {
		for name, other := range otherRequests {
			t.Run(call+"/"+name, func(t *testing.T) { meet(newLab(t), call, other) })
		}
	}
}

func meet(l *lab, call string, other request) {
	reached, resume := l.pauseIn(call)

	running, err := l.s.DataBackups.BackUpVM(l.ctx, l.vm, model.DataBackupCreateSpec{})
	backup := running.Entity.ID
	if call != "SaveDisks" {
		running, err = l.restore(l.Done(running, err), model.DataRestoreSpec{SkipLastBackup: true})
	}
	if err != nil {
		l.T.Fatal(err)
	}

	<-reached
	second, refusal := other(l, running, backup)
	close(resume)

	first := l.Finished(running, nil)
	if explained, ok := errors.AsType[*model.Error](refusal); refusal == nil {
		l.Finished(second, nil)
	} else if !ok || explained.Code == model.CodeInternalError || first.State != model.TaskCompleted {
		l.T.Errorf("got %v and then %s, want a refusal that changes nothing", refusal, controltest.Describe(first))
	}

	l.awaitNoScratch()
	controltest.Await(l.World, store.DataRestores, "no restore", func() bool { return len(all(l, store.DataRestores)) == 0 })
	l.expectIntact(refusal == nil && second.Operation == "DELETE_VM")
}

// pauseIn holds the first call of a sort until resume is closed.
func (l *lab) pauseIn(call string) (reached, resume chan struct{}) {
	var paused atomic.Bool
	reached, resume = make(chan struct{}), make(chan struct{})

	l.SetHook(func(ctx context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op != call || paused.Swap(true) {
			return nil
		}

		close(reached)
		select {
		case <-resume:
		case <-ctx.Done():
		}
		return ctx.Err()
	})
	return reached, resume
}

// expectIntact checks that the disk has its contents, and so does the VM unless a request has deleted it.
func (l *lab) expectIntact(deleted bool) {
	l.T.Helper()
	if d := get(l, store.Disks, l.disk); l.Fleet.Host(d.Host).DiskSeen(d.Volume) < 1 {
		l.T.Errorf("got the empty disk %+v, want its contents", d)
	}
	if deleted {
		return
	}

	if v := get(l, store.VMs, l.vm); sim.Boots(l.Fleet.Host(v.Host), v.Instance()) < 1 || v.TaskID != "" {
		l.T.Errorf("got the VM %+v, want its contents and no task", v)
	}
}
