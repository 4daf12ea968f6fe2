package main

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

//go:embed pgbench.sh
var pgbenchScript string

// database is the part that measures PostgreSQL.
type database struct{ *bench }

func (d database) measure(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(5+5*d.pairs)*time.Minute)
	defer cancel()
	return onDevbox(ctx, d.bench, comparePgbench)
}

func comparePgbench(ctx context.Context, b *bench, c *client.Client, dir string) error {
	if err := createDatabase(ctx, b, c); err != nil {
		return err
	}
	out, err := b.programs.output(b.boxCommand(ctx, dir, "bash", "-c", pgbenchScript, "pgbench", strconv.Itoa(b.pairs)))
	if err != nil {
		return err
	}
	var ours, hand []float64
	for line := range strings.Lines(out) {
		var o, h float64
		if _, err := fmt.Sscan(line, &o, &h); err != nil {
			return fmt.Errorf("got line %q, want two rates: %w", line, err)
		}
		ours, hand = append(ours, o), append(hand, h)
	}
	label := fmt.Sprintf("pgbench on three servers, median of %d", len(ours))
	b.table.add(row{label, rate(median(ours)), "by hand " + rate(median(hand)), ratio(median(ours), median(hand)), "at least 0.95"})
	return nil
}

// createDatabase makes a cluster with the defaults, except that no backup falls into a measurement.
func createDatabase(ctx context.Context, b *bench, c *client.Client) error {
	images := strings.Fields(b.kindImages)
	i := slices.IndexFunc(images, func(file string) bool { return filepath.Base(file) == "postgresql.tar" })
	if i < 0 {
		return errors.New("-kind-images has no postgresql.tar")
	}
	k, err := uploadKind(ctx, c, images[i])
	if err != nil {
		return err
	}
	project, err := onlyProject(ctx, c)
	if err != nil {
		return err
	}
	task, err := c.Clusters.Create(ctx, project, types.ClusterCreateSpec{Name: "db", Type: string(k.Type)})
	if err != nil {
		return err
	}
	if _, err := c.Tasks.Wait(ctx, task.ID, nil); err != nil {
		return err
	}
	_, err = c.Backups.SetSchedule(ctx, task.Entity.ID, types.BackupSchedule{Disabled: true})
	return err
}
