package vms

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/pleiad/pleiad/internal/control/infra/calls"
	"github.com/pleiad/pleiad/internal/kind/diskspace"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/call"
	"github.com/pleiad/pleiad/internal/store"
)

// clearTimeout includes the boot of a node, whose data disk is attached as soon as it starts.
const clearTimeout = 10 * time.Minute

// clearNewDisk lets a node overwrite the noise at the start of a new disk, which it would otherwise refuse to format.
// No program gets the disk until the attachment has ended, and the same transaction records that it is no longer new.
func clearNewDisk(ctx context.Context, j *job, disk *model.Disk) error {
	v, err := store.VMs.Get(j.Store, j.vm.ID) // it has the serial number by now
	if err != nil {
		return err
	}

	at := v.Persistent(disk.ID)
	if !disk.Noisy || at == nil || at.Serial == "" {
		return nil
	}

	if err := j.report(ctx, "waiting for the node to clear the new disk"); err != nil {
		return err
	}

	mayBeRaw := !disk.IsDataDisk() // a cluster does not tell how it uses a volume
	if err := j.runClear(ctx, at, mayBeRaw); err != nil {
		// The task may end here, and the disk must then be free for another node.
		return errors.Join(err, j.host.DetachDisk(ctx, j.vm.Instance(), disk.Volume))
	}

	return nil
}

func (j *job) runClear(ctx context.Context, at *model.AttachedDisk, mayBeRaw bool) error {
	limited, cancel := context.WithTimeout(ctx, clearTimeout)
	defer cancel()

	for limited.Err() == nil {
		conn, err := j.Calls.Call(limited, j.vm) // it waits for some seconds
		if err != nil {
			continue
		}

		err = calls.Run(limited, conn, j.vm, "sh", "-c", diskspace.ClearScript, "sh", at.Serial, strconv.FormatBool(mayBeRaw))
		if interrupted := errors.Is(err, call.ErrLost) || limited.Err() != nil; !interrupted {
			return err
		}
	}

	if ctx.Err() != nil {
		return ctx.Err()
	}

	return model.Errorf(model.CodeNodeNotReporting, "node %s has not cleared the new disk %s within %.0f minutes", j.vm.Name, at.Name, clearTimeout.Minutes()).
		WithAction("see why with 'pleiad node logs %s'", j.vm.Name)
}
