package main

import (
	"context"
	"fmt"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

// oneMoreWorker adds workers to a cluster one by one, alternately without and with a spare node.
func (b *bench) oneMoreWorker(ctx context.Context, c *client.Client, project string) error {
	done := awaitTask(ctx, c)
	spec := kubernetesSpec("growing", []string{})
	cluster, err := done(c.Clusters.Create(ctx, project, spec))
	if err != nil {
		return err
	}
	var took [2][]float64 // by the number of spares
	for i := range 2 * b.pairs {
		spares := i % 2
		pool, err := done(c.WarmPools.Create(ctx, types.WarmPoolCreateSpec{ClusterCreateSpec: spec, SpareRole: "worker", Size: spares}))
		if err != nil {
			return err
		}
		if err := awaitFilled(ctx, c, pool); err != nil {
			return err
		}
		began := time.Now()
		if _, err := done(c.Clusters.Resize(ctx, cluster, types.ClusterResizeOperation{NewWorkerCount: new(*spec.WorkerCount + 1)})); err != nil {
			return err
		}
		took[spares] = append(took[spares], time.Since(began).Seconds())
		if _, err := done(c.WarmPools.Delete(ctx, pool)); err != nil {
			return err
		}
		if _, err := done(c.Clusters.Resize(ctx, cluster, types.ClusterResizeOperation{NewWorkerCount: spec.WorkerCount})); err != nil {
			return err
		}
	}
	with, without := median(took[1]), median(took[0])
	b.table.add(row{fmt.Sprintf("one more worker from a spare node, median of %d", b.pairs), seconds(with), "without " + seconds(without), ratio(with, without), "2 s"})
	_, err = done(c.Clusters.DeleteWithVolumes(ctx, cluster))
	return err
}

// awaitTask returns a function that waits for the task of a request, and returns the id of its object.
func awaitTask(ctx context.Context, c *client.Client) func(*types.Task, error) (string, error) {
	return func(task *types.Task, err error) (string, error) {
		if err == nil {
			task, err = c.Tasks.Wait(ctx, task.ID, nil)
		}
		if err != nil {
			return "", err
		}
		return task.Entity.ID, nil
	}
}

func awaitFilled(ctx context.Context, c *client.Client, id string) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	for tick := time.Tick(200 * time.Millisecond); ; <-tick {
		if pool, err := c.WarmPools.Get(ctx, id); err != nil || pool.Ready == pool.Size {
			return err
		}
	}
}
