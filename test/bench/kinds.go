package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

// kindGoals are the ratios to Kubernetes that some types should reach.
var kindGoals = map[types.ClusterType]string{"NOMAD": "0.6", "VALKEY": "0.6"}

// otherKinds creates clusters from the other images on the same devbox, and compares their times
// with those of Kubernetes.
func (b *bench) otherKinds(ctx context.Context, c *client.Client, project string, kubernetes []milestones) error {
	for _, file := range strings.Fields(b.kindImages) {
		k, err := uploadKind(ctx, c, file)
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		spec, shape := usualCluster(k)
		var runs []milestones
		for i := range b.pairs {
			spec.Name = fmt.Sprintf("%s-%d", strings.ToLower(spec.Type), i+1)
			m, err := b.createWithPleiad(ctx, c, project, spec)
			if err != nil {
				return err
			}
			if _, err := fmt.Fprintf(b.out, "   %s: %.1f s (load %s)\n", spec.Name, m.ready, load()); err != nil {
				return err
			}
			runs = append(runs, m)
		}
		own, base := medianReady(runs), medianReady(kubernetes)
		label := fmt.Sprintf("%s of %s from request to READY, median of %d", k.Title, shape, len(runs))
		b.table.add(row{label, seconds(own), "Kubernetes " + seconds(base), ratio(own, base), kindGoals[k.Type]})
	}
	return nil
}

// uploadKind uploads the first image of a type, and returns the type's description.
func uploadKind(ctx context.Context, c *client.Client, file string) (k types.ClusterKind, err error) {
	f, err := os.Open(file)
	if err != nil {
		return k, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	task, err := c.Images.Create(ctx, strings.TrimSuffix(filepath.Base(file), ".tar"), "EAGER", f)
	if err != nil {
		return k, err
	}
	if _, err := c.Tasks.Wait(ctx, task.ID, nil); err != nil {
		return k, err
	}
	image, err := c.Images.Get(ctx, task.Entity.ID)
	if err != nil {
		return k, err
	}
	all, err := c.ClusterTypes(ctx)
	for _, k := range all {
		if image.Node != nil && string(k.Type) == image.Node.ClusterType {
			return k, nil
		}
	}
	return k, errors.Join(err, errors.New("the image enables no cluster type"))
}

// usualCluster returns a spec with the type's default counts, and two workers if it has any by
// default. shape describes it, as in "3+2".
func usualCluster(k types.ClusterKind) (spec types.ClusterCreateSpec, shape string) {
	spec.Type = string(k.Type)
	var counts []string
	for _, r := range k.Roles {
		n := r.DefaultCount
		if r.Group == types.GroupWorkers && n > 0 {
			n, spec.WorkerCount = 2, new(2)
		}
		if n > 0 {
			counts = append(counts, fmt.Sprint(n))
		}
	}
	return spec, strings.Join(counts, "+")
}
