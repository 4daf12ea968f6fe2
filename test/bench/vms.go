package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
)

const (
	parallelVMs = 4
	totalVMs    = 24
)

// standaloneVMs compares how fast Pleiad and lxc create VMs that belong to no cluster.
func (b *bench) standaloneVMs(ctx context.Context, c *client.Client, dir, project, image, alias string) error {
	// The VMs must be small, so that all of them fit on a host with two cores.
	flavor := types.FlavorCreateSpec{Name: "tiny", Kind: types.FlavorVM, Cost: []types.QuotaLineItem{
		{Key: "vm.cpu", Value: 0.25, Unit: types.UnitCount}, {Key: "vm.memory", Value: 256, Unit: types.UnitMB},
	}}
	if _, err := c.Flavors.Create(ctx, flavor); err != nil {
		return err
	}
	hand, err := timeParallel(func(i int) error {
		_, err := b.programs.output(b.boxCommand(ctx, dir, "lxc", "init", alias, fmt.Sprintf("hand-%d", i)))
		return err
	})
	if err != nil {
		return err
	}
	ours, err := timeParallel(func(i int) error {
		t := &tasks{ctx: ctx, c: c}
		t.do(func() (*types.Task, error) {
			return c.VMs.Create(ctx, project, types.VMCreateSpec{Name: fmt.Sprintf("ours-%d", i), Flavor: flavor.Name, SourceImageID: image,
				AttachedDisks: []types.AttachedDiskCreateSpec{{Name: "root", Kind: types.FlavorEphemeralDisk, Flavor: nodespec.DefaultDiskFlavor, CapacityGB: 2, BootDisk: true}}})
		})
		return t.err
	})
	if err != nil {
		return err
	}
	b.table.add(row{fmt.Sprintf("VMs created on one host, from request to STOPPED, %d at once", parallelVMs),
		rate(totalVMs / ours), "lxc init " + rate(totalVMs/hand), ratio(hand, ours), "0.9"})

	vms, err := c.VMs.List(ctx, project)
	if err != nil {
		return err
	}
	for _, v := range vms {
		t := &tasks{ctx: ctx, c: c}
		t.do(func() (*types.Task, error) { return c.VMs.Delete(ctx, v.ID) })
		err = errors.Join(err, t.err)
	}
	for i := range totalVMs {
		_, derr := b.programs.output(b.boxCommand(ctx, dir, "lxc", "delete", fmt.Sprintf("hand-%d", i)))
		err = errors.Join(err, derr)
	}
	return err
}

// timeParallel calls do for each VM, parallelVMs at a time, and returns the elapsed seconds.
func timeParallel(do func(i int) error) (took float64, err error) {
	next := make(chan int, totalVMs)
	for i := range totalVMs {
		next <- i
	}
	close(next)
	errs := make([]error, parallelVMs)
	began := time.Now()
	var wg sync.WaitGroup
	for worker := range parallelVMs {
		wg.Go(func() {
			for i := range next {
				if errs[worker] = do(i); errs[worker] != nil {
					return
				}
			}
		})
	}
	wg.Wait()
	return time.Since(began).Seconds(), errors.Join(errs...)
}
