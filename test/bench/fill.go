package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// tasks runs tasks in sequence and skips the rest after the first error.
type tasks struct {
	ctx context.Context
	c   *client.Client
	err error
}

// do starts a task, waits for it and returns the id of its entity.
func (t *tasks) do(start func() (*types.Task, error)) (id string) {
	if t.err != nil {
		return ""
	}
	task, err := start()
	if err == nil {
		task, err = t.c.Tasks.Wait(t.ctx, task.ID, nil)
	}
	if t.err = err; err != nil {
		return ""
	}
	return task.Entity.ID
}

// setUp creates everything that simulated clusters need and returns their project.
func (b *bench) setUp(ctx context.Context, c *client.Client) (project string, err error) {
	return b.setUpFor(ctx, c, b.vms)
}

// setUpFor is like setUp, for another number of VMs.
func (b *bench) setUpFor(ctx context.Context, c *client.Client, vms int) (project string, err error) {
	t := &tasks{ctx: ctx, c: c}
	for i := range vms / vmsPerHost {
		t.do(func() (*types.Task, error) {
			return c.Hosts.Create(ctx, deployment.ID, types.HostCreateSpec{
				Address: fmt.Sprintf("sim-%d", i), Driver: "sim", UsageTags: []string{types.UsageCloud},
			})
		})
	}
	file, err := b.smallImage()
	if err != nil {
		return "", err
	}
	image := t.do(func() (*types.Task, error) { return c.Images.Create(ctx, "simulated", "EAGER", file) })
	t.do(func() (*types.Task, error) {
		return c.Deployments.EnableClusterType(ctx, deployment.ID, types.ClusterConfigurationSpec{Type: string(types.Kubernetes), ImageID: image})
	})
	t.do(func() (*types.Task, error) {
		return c.Subnets.Create(ctx, types.SubnetCreateSpec{Name: "nodes", PortGroups: types.PortGroups{Names: []string{"vmnet"}}, CIDR: "100.72.0.0/14", Gateway: "100.72.0.1"})
	})
	tenant := t.do(func() (*types.Task, error) { return c.Tenants.Create(ctx, types.TenantCreateSpec{Name: "bench"}) })
	t.do(func() (*types.Task, error) {
		return c.ResourceTickets.Create(ctx, tenant, types.ResourceTicketCreateSpec{Name: "all", Limits: []types.QuotaLineItem{
			{Key: "vm", Value: float64(vms), Unit: types.UnitCount},
			{Key: "vm.memory", Value: 2 * float64(vms), Unit: types.UnitGB},
		}})
	})
	project = t.do(func() (*types.Task, error) {
		return c.Projects.Create(ctx, tenant, types.ProjectCreateSpec{Name: "bench", ResourceTicket: types.ResourceTicketReservation{
			Name: "all", Limits: []types.QuotaLineItem{{Key: "subdivide.percent", Value: 100, Unit: types.UnitCount}},
		}})
	})
	return project, t.err
}

// smallImage returns the node image with a few random bytes as its payload, which is enough
// for simulated hosts.
func (b *bench) smallImage() (io.Reader, error) {
	whole, err := os.Open(b.image)
	if err != nil {
		return nil, err
	}
	defer whole.Close()
	m, err := archive.ReadManifest(whole)
	if err != nil {
		return nil, err
	}
	const name = "disk"
	content := make([]byte, 4096)
	if _, err := rand.Read(content); err != nil {
		return nil, err
	}
	if err := os.WriteFile(b.path(name), content, 0o600); err != nil {
		return nil, err
	}
	payload, err := archive.Describe(b.path(name), name, archive.LXDSquashfs)
	if err != nil {
		return nil, err
	}
	m.Payloads = []archive.Payload{payload}
	delete(m.Components, "etcd-backup") // simulated nodes would never upload their scheduled backups
	var file bytes.Buffer
	return &file, archive.Write(&file, m, b.dir)
}

// createClusters creates the clusters numbered first to last-1 in parallel and waits for them.
func (b *bench) createClusters(ctx context.Context, c *client.Client, project string, first, last int) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	workers := clusterSize - 1
	next := atomic.Int64{}
	next.Store(int64(first))
	var wg sync.WaitGroup
	for range creators {
		wg.Go(func() {
			for i := int(next.Add(1)) - 1; i < last && ctx.Err() == nil; i = int(next.Add(1)) - 1 {
				t := &tasks{ctx: ctx, c: c}
				t.do(func() (*types.Task, error) {
					return c.Clusters.Create(ctx, project, types.ClusterCreateSpec{
						Name: fmt.Sprintf("bench-%d", i), Type: string(types.Kubernetes), WorkerCount: &workers,
					})
				})
				if t.err != nil {
					cancel(fmt.Errorf("cluster %d: %w", i, t.err))
				}
			}
		})
	}
	wg.Wait()
	if ctx.Err() != nil {
		return errors.Join(ctx.Err(), context.Cause(ctx))
	}
	return nil
}
