package trials

import (
	"context"
	_ "embed"
	"errors"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/kind/diskspace"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

//go:embed scripts/write.sh
var writeScript string

const (
	diskGB   = 1
	diskPath = "/mnt/trial"
)

// writeDisk gives the node a disk, which it formats and mounts like a data disk.
func (p *pass) writeDisk(ctx context.Context) (outcome, error) {
	if !p.host.Facts.Supports(model.CapabilityDisks) {
		return passed("not tried: the host has no " + model.CapabilityDisks.Title()), nil
	}
	if p.trial.DiskID == "" {
		return waiting(""), p.addDisk(ctx)
	}

	d, err := store.Lookup(p.Store, store.Disks, p.trial.DiskID, model.CodeDiskNotFound)
	switch {
	case err != nil:
		return outcome{}, err
	case d.Error != nil:
		return failed(d.Error), nil
	case d.State == model.DiskCreating:
		return p.awaitHost(model.ConditionOf(d.Conditions, vms.ConditionCreated)), nil
	}

	at := p.node.Persistent(d.ID)
	if at == nil || at.State != model.DiskAttached {
		return waiting("attaching the disk"), p.attach(ctx)
	}

	result, err := p.run(ctx,
		script("mount", "Format and mount the disk", diskspace.MountScript, diskPath, "root", at.Serial),
		script("write", "Write to the disk", writeScript, diskPath))
	if result == nil {
		return waiting("the node is writing"), err
	}

	return passed("the node has written to a new disk on datastore " + d.Datastore + ", and read it back"), nil
}

func (p *pass) addDisk(ctx context.Context) error {
	d := disks.NewScratch(p.Base, p.trial.ID, model.Scratch{JobID: p.trial.ID, NodeID: p.node.ID, Free: true})
	d.CapacityGB = diskGB

	service := disks.Service{Base: p.Base, Ledger: p.Ledger, Writer: p.noting(func(_ *store.Tx, t *trial) { t.DiskID = d.ID })}
	_, err := service.Create(ctx, d, placement.Node{Hosts: []string{p.host.ID}})

	return err
}

// attach starts to attach the disk, or returns why that has failed.
func (p *pass) attach(ctx context.Context) error {
	if p.trial.AttachID != "" {
		return failureOf(p.Store, p.trial.AttachID)
	}

	service := vms.Service{Base: p.Base, Ledger: p.Ledger, Writer: p.noting(func(tx *store.Tx, t *trial) {
		if v, err := store.VMs.Get(tx, t.NodeID); err == nil { // the transaction has just stored it
			t.AttachID = v.TaskID
		}
	})}
	_, err := service.AttachDisk(ctx, p.node.ID, model.VMDiskOperation{DiskID: p.trial.DiskID, Arguments: map[string]string{"path": diskPath}})

	return err
}

// failureOf returns the error of a task that has failed, or nil.
func failureOf(r store.Reader, taskID string) error {
	task, err := store.Tasks.Get(r, taskID)
	if err != nil || task.State != model.TaskError {
		return err
	}

	for _, s := range task.Steps {
		if len(s.Errors) > 0 {
			return &s.Errors[0]
		}
	}

	return errors.New("the task has failed without a cause")
}

func script(id, title, text string, args ...string) plan.Step {
	argv := append([]string{"sh", "-c", text, "sh"}, args...)

	return plan.Step{ID: id, Title: title, Command: &plan.Command{Argv: argv, TimeoutSeconds: 180, Report: true}}
}

// noting returns a writer whose transactions end with a change of the trial. What they create is then never without an owner.
func (p *pass) noting(note func(*store.Tx, *trial)) tasks.Writer { return notingWriter{p, note} }

type notingWriter struct {
	pass *pass
	note func(*store.Tx, *trial)
}

func (w notingWriter) Update(ctx context.Context, fn func(*store.Tx) error) error {
	return w.UpdateLedgers(ctx, fn)
}

func (w notingWriter) UpdateLedgers(ctx context.Context, fn func(*store.Tx) error) error {
	return w.pass.w.UpdateLedgers(ctx, func(tx *store.Tx) error {
		if err := fn(tx); err != nil {
			return err
		}

		return w.pass.change(tx, func(t *trial) { w.note(tx, t) })
	})
}
