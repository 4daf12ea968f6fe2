package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"
)

const (
	// clusterSize is the number of VMs in a simulated cluster, including the master.
	clusterSize = 10
	vmsPerHost  = 20
	// creators is the number of clusters that are created in parallel.
	creators = 32
	// readers is the number of concurrent clients, each with its own connection.
	readers  = 8
	startUps = 3
)

// scale measures an empty server and one with many VMs.
func (b *bench) scale(ctx context.Context) error {
	if err := b.emptyServer(ctx); err != nil {
		return fmt.Errorf("empty server: %w", err)
	}
	dir := b.path("sim")
	hosts := strconv.Itoa(b.vms / vmsPerHost)
	start := func() (*server, error) {
		return b.programs.serve(ctx, b.simserver, "-data-dir", dir, "-hosts", hosts)
	}
	s, err := start()
	if err != nil {
		return err
	}
	empty := s.startUp
	err = b.grow(ctx, s, dir)
	if err = errors.Join(err, s.stop()); err != nil {
		return err
	}
	// After a restart, the server's memory holds neither the garbage from creating the VMs nor the
	// simulated hosts' state.
	var took []float64
	var full memory
	for range startUps {
		if s, err = start(); err != nil {
			return err
		}
		took = append(took, s.startUp.Seconds())
		full, err = s.memory()
		if err = errors.Join(err, s.stop()); err != nil {
			return err
		}
	}
	b.table.add(row{fmt.Sprintf("server started with %d VMs: memory", b.vms), full.String(), "", "", ""})
	b.table.add(row{fmt.Sprintf("start-up to healthy with %d VMs, median of %d", b.vms, startUps), milliseconds(median(took)),
		"first start, empty " + milliseconds(empty.Seconds()), ratio(median(took), empty.Seconds()), ""})
	return nil
}

// emptyServer measures the first start of the real pleiad binary.
func (b *bench) emptyServer(ctx context.Context) error {
	info, err := os.Stat(b.pleiad)
	if err != nil {
		return err
	}
	b.table.add(row{"binary size", megabytes(info.Size()), "", "", ""})
	var took []float64
	var m memory
	for i := range startUps {
		s, err := b.programs.serve(ctx, b.pleiad, "server", "--data-dir", b.path("empty"+strconv.Itoa(i)), "--listen", "127.0.0.1:0", "--advertise", "127.0.0.1")
		if err != nil {
			return err
		}
		took = append(took, s.startUp.Seconds())
		m, err = s.memory()
		if err = errors.Join(err, s.stop()); err != nil {
			return err
		}
	}
	b.table.add(row{fmt.Sprintf("first start-up to healthy, median of %d", startUps), milliseconds(median(took)), "", "", ""})
	b.table.add(row{"server idle, just started: memory", m.String(), "", "", ""})
	return nil
}

// grow fills a server with simulated VMs. It measures once with a full page of clusters, and
// again at the end.
func (b *bench) grow(ctx context.Context, s *server, dir string) error {
	idle, err := s.memory()
	if err != nil {
		return err
	}
	c, err := adminClient(s.client, dir)
	if err != nil {
		return err
	}
	defer c.Close()
	project, err := b.setUp(ctx, c)
	if err != nil {
		return err
	}
	few, all := pageSize*clusterSize, b.vms
	if err := b.createClusters(ctx, c, project, 0, few/clusterSize); err != nil {
		return err
	}
	atFew, err := b.read(ctx, s, dir, project)
	if err != nil {
		return err
	}
	began := time.Now()
	if err := b.createClusters(ctx, c, project, few/clusterSize, all/clusterSize); err != nil {
		return err
	}
	took := time.Since(began).Seconds()
	filled, err := s.memory()
	if err != nil {
		return err
	}
	atAll, err := b.read(ctx, s, dir, project)
	if err != nil {
		return err
	}
	b.table.add(row{fmt.Sprintf("VMs created on sim, from request to started, %d clusters at once", creators), rate(float64(all-few) / took), "", "", ""})
	b.table.add(row{fmt.Sprintf("server and %d hosts after creating %d VMs: memory", all/vmsPerHost, all), filled.String(),
		"before " + megabytes(idle.all), ratio(float64(filled.all), float64(idle.all)), ""})
	for i, r := range atAll {
		few99, all99 := percentile(atFew[i].took, 99), percentile(r.took, 99)
		b.table.add(row{fmt.Sprintf("  p99 of %s, %d at once (p50 %s, %s)", r.label, r.clients, milliseconds(percentile(r.took, 50).Seconds()), rate(r.rate)),
			milliseconds(all99.Seconds()), fmt.Sprintf("with %d VMs %s", few, milliseconds(few99.Seconds())), ratio(all99.Seconds(), few99.Seconds()), ""})
	}
	return nil
}
