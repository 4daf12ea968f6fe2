package docker

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// bootTimeout is how long a machine has to start its Engine. Its host may need the node image first.
	bootTimeout = 20 * time.Minute
	// removalTimeout is how long a request waits for a machine to be gone. Its deletion continues afterwards.
	removalTimeout = 2 * time.Minute
	// holdTime is how long a machine outlives a server that dies while it uses the machine.
	holdTime = time.Minute
)

// startMachine creates a machine with a record, and calls use when its Engine runs. It deletes the
// machine again, unless use succeeds and the record has a name.
func startMachine(ctx context.Context, q *request, record spec.Container, size model.Capacity, use func(engine) error) (err error) {
	order, err := orderMachine(q, record, size)
	if err != nil {
		return err
	}
	v, err := q.control.Solo.Create(ctx, q.projectID, order)
	if err != nil {
		return err
	}
	release := hold(q.Endpoint, v.ID)
	defer func() {
		if release(); err != nil || record.Name == "" {
			err = cmp.Or(err, destroy(context.WithoutCancel(ctx), q.Endpoint, v.ID))
		}
	}()
	booting, cancel := context.WithTimeout(ctx, bootTimeout)
	defer cancel()
	_, err = q.control.Solo.Await(booting, v.ID, func(r *plan.Report) bool {
		told, _ := nodes.Plans.Get(q.Store, v.ID)
		return spec.EngineRuns(told, r)
	})
	if err != nil {
		return err
	}
	return use(q.engineOf(v.ID))
}

// runErrand lends a machine without a container to use.
func runErrand(ctx context.Context, q *request, use func(engine) error) error {
	started := false
	err := startMachine(ctx, q, spec.Container{}, model.Capacity{}, func(e engine) error {
		started = true
		return use(e)
	})
	if cause, forUsers := errors.AsType[*model.Error](err); forUsers && !started {
		return model.Errorf(cause.Code, "this command needs a machine for a moment: %s", cause.Message).WithAction("%s", cause.Action)
	}
	return err
}

func orderMachine(q *request, record spec.Container, size model.Capacity) (o admission.SoloOrder, err error) {
	if _, err := q.nodeImage(); err != nil {
		return o, err
	}
	o = admission.SoloOrder{Role: spec.Role, Name: spec.PleiadName(cmp.Or(record.Name, randomName("docker"))), Hosts: hostsOfVolumes(q, record.Volumes)}
	if o.Flavor = input.Word(record.Labels[spec.FlavorLabel]); o.Flavor == "" {
		if o.Flavor, err = chooseFlavor(q, size); err != nil {
			return o, err
		}
	}
	o.Complete = func(tx *store.Tx, v *model.VM) error {
		c := record
		c.MachineID, c.ProjectID, c.CreatedTime, c.HeldUntil = v.ID, q.projectID, q.Now(), q.Now()+holdTime.Milliseconds()
		v.ContainerImage = c.Image
		if err := cmp.Or(checkNameFree(tx, q.projectID, c.Name), checkNetworksExist(tx, c.Networks)); err != nil {
			return err
		}
		return containers.Put(tx, &c)
	}
	return o, nil
}

func randomName(prefix string) string { return prefix + "-" + strings.ToLower(rand.Text()[:6]) }

// chooseFlavor leaves out flavors with devices, which a container must ask for with spec.FlavorLabel.
func chooseFlavor(q *request, size model.Capacity) (string, error) {
	p, err1 := store.Lookup(q.Store, store.Projects, q.projectID, model.CodeProjectNotFound)
	flavors, _, err2 := store.Flavors.List(q.Store, store.Query{})
	pools, _, err3 := store.WarmPools.List(q.Store, store.Query{})
	if err := cmp.Or(err1, err2, err3); err != nil {
		return "", err
	}
	warm := map[string]bool{}
	for _, pool := range pools {
		if pool.SpareRole != spec.Role.Name || pool.Size == 0 || cmp.Or(pool.TenantID, p.TenantID) != p.TenantID {
			continue
		}
		if order, err := q.control.Solo.Planner().Spares(p, pool.Template, pool.SpareRole); err == nil { // the pool shows why not
			warm[order.Flavor()] = true
		}
	}
	var all []spec.Flavor
	for _, f := range flavors {
		if f.Kind != model.FlavorVM || len(f.Devices) > 0 {
			continue
		}
		if cost, err := quota.VMCost(f); err == nil {
			all = append(all, spec.Flavor{Name: f.Name, Size: quota.Capacity(cost), Warm: warm[f.Name]})
		}
	}
	return spec.ChooseFlavor(all, size)
}

// hold keeps the reconciler from deleting a machine that has no container, until release is called.
func hold(e *Endpoint, machineID string) (release func()) {
	ctx := context.Background() // the request's context would make each renewal a part of its audit entry
	holdUntil := func(t int64) {
		ctx, cancel := context.WithTimeout(ctx, quick)
		defer cancel()
		// After a failure, the next attempt or the reconciler corrects the time.
		_ = edit(ctx, e.writer, machineID, func(_ *store.Tx, c *spec.Container) error {
			c.HeldUntil = t
			return nil
		})
	}
	holding, stop := context.WithCancel(ctx)
	done := e.readers.add(machineID)
	var renewer sync.WaitGroup
	renewer.Go(func() {
		for again := true; again; again = retry.Pause(holding, holdTime/3) {
			holdUntil(e.Now() + holdTime.Milliseconds())
		}
	})
	return sync.OnceFunc(func() {
		stop()
		if renewer.Wait(); done() {
			holdUntil(0)
		}
	})
}

// destroy deletes a machine, and waits until its quota and its volumes are free.
func destroy(ctx context.Context, e *Endpoint, machineID string) error {
	ctx, cancel := context.WithTimeout(ctx, removalTimeout)
	defer cancel()
	if err := e.writer.Update(ctx, func(tx *store.Tx) error { return discard(tx, machineID) }); err != nil {
		return err
	}
	_, _ = tasks.Await(ctx, e.Store, store.VMs, machineID, tasks.UntilGone) // the VM shows why it takes longer
	return nil
}
