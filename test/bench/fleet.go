package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/base/retry"
)

const (
	// fleetConcurrency is the number of clusters that are created in parallel.
	fleetConcurrency = 64
	// fleetStep is the number of clusters between two samples.
	fleetStep = 100
	// extraWorkers is the worker count of the clusters that fill an installation with nodes.
	extraWorkers = 9
)

// fleets measures servers whose nodes have simulated agents: the parts fleet, replicas and large.
type fleets struct{ *bench }

// fleetCost is what a fleet costs one server.
type fleetCost struct {
	creation []sample
	idle     idleCost
}

// fleet measures the cost of creating clusters with simulated agents, and then that of many idle
// nodes. It does the same with the baseline's server, if there is one.
func (b fleets) fleet(ctx context.Context) error {
	own, err := b.measureFleet(ctx, b.simserver, b.path("fleet"), b.profileFlags("fleet")...)
	if err != nil {
		return err
	}
	if b.baseline == "" {
		b.table.compare(own.figures(), nil)
		own.idle.report(&b.table, nil)
		return nil
	}
	fmt.Fprintln(b.out, "   the baseline:")
	other, err := b.measureFleet(ctx, b.baseline, b.path("baseline"))
	if err != nil {
		return fmt.Errorf("baseline: %w", err)
	}
	b.table.compare(own.figures(), other.figures())
	own.idle.report(&b.table, &other.idle)
	return nil
}

func (b fleets) measureFleet(ctx context.Context, simserver, dir string, args ...string) (cost fleetCost, err error) {
	in, err := b.install(ctx, b.vms, simserver, dir, args...)
	if err != nil {
		return cost, err
	}
	defer func() { err = errors.Join(err, in.stop()) }()
	if cost.creation, err = b.createFleet(ctx, in, b.clusters, func(int) int { return 2 }); err != nil {
		return cost, err
	}
	if err := b.fill(ctx, in); err != nil {
		return cost, err
	}
	cost.idle, err = in.measureIdle(ctx)
	return cost, err
}

func (c fleetCost) figures() []figure {
	last := c.creation[len(c.creation)-1]
	cpu := cpuPerCluster(c.creation[0], last)
	return []figure{
		{fmt.Sprintf("%d clusters of 1+2 on sim, nothing to READY, %d at once", last.clusters, fleetConcurrency), seconds(last.at.Seconds()), last.at.Seconds(), ""},
		{"  server CPU time per cluster", milliseconds(cpu), cpu, "0.25"},
		{"  the server's memory at the end", last.memory.String(), float64(last.memory.all), "0.33"},
	}
}

// sample is a server's resource usage at a given number of READY clusters.
type sample struct {
	clusters int
	at       time.Duration // since the first request
	cpu      time.Duration
	memory   memory
}

// cpuPerCluster returns the seconds of CPU time for each cluster between two samples.
func cpuPerCluster(from, to sample) float64 {
	return (to.cpu - from.cpu).Seconds() / float64(to.clusters-from.clusters)
}

// createFleet creates clusters with one master each, and samples the server on the way.
func (b fleets) createFleet(ctx context.Context, in *installation, clusters int, workers func(i int) int) ([]sample, error) {
	s, began := in.servers[0], time.Now()
	samples, err := in.sampleAll(began)
	if err != nil {
		return nil, err
	}
	err = parallel(ctx, clusters, func(i int) error {
		return createCluster(ctx, in.client, in.project, fmt.Sprintf("fleet-%d", i), workers(i))
	}, func(ready int) error {
		if ready%fleetStep != 0 {
			return nil
		}
		m, err := s.sample(ready, began)
		samples = append(samples, m)
		fmt.Fprintf(b.out, "   %d clusters READY after %s, CPU %s, memory %s (load %s)\n", ready, seconds(m.at.Seconds()), seconds(m.cpu.Seconds()), m.memory, load())
		return err
	})
	return samples, errors.Join(err, s.endPhase())
}

// fill adds large clusters until the hosts are full.
func (b fleets) fill(ctx context.Context, in *installation) error {
	began := time.Now()
	return parallel(ctx, (in.vms-in.agents.count())/(1+extraWorkers), func(i int) error {
		return createCluster(ctx, in.client, in.project, fmt.Sprintf("more-%d", i), extraWorkers)
	}, func(ready int) error {
		if ready%fleetStep == 0 {
			fmt.Fprintf(b.out, "   %d clusters of 1+%d READY after %s (load %s)\n", ready, extraWorkers, seconds(time.Since(began).Seconds()), load())
		}
		return nil
	})
}

// profileFlags returns the flags that make a simserver write its profiles, if they are wanted.
func (b fleets) profileFlags(part string) []string {
	if b.profile == "" {
		return nil
	}
	return []string{"-profile", b.profile + "-" + part}
}

// createCluster creates a cluster and waits until it is READY.
func createCluster(ctx context.Context, c *client.Client, project, name string, workers int) error {
	t := &tasks{ctx: ctx, c: c}
	t.do(func() (*types.Task, error) {
		return c.Clusters.Create(ctx, project, types.ClusterCreateSpec{Name: name, Type: string(types.Kubernetes), WorkerCount: &workers})
	})
	if t.err != nil {
		return fmt.Errorf("cluster %s: %w", name, t.err)
	}
	return nil
}

// parallel calls do n times, fleetConcurrency at a time. It calls done after each success,
// never concurrently.
func parallel(ctx context.Context, n int, do func(i int) error, done func(finished int) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var next atomic.Int64
	var mu sync.Mutex
	finished := 0
	var wg sync.WaitGroup
	for range fleetConcurrency {
		wg.Go(func() {
			for i := int(next.Add(1)) - 1; i < n && ctx.Err() == nil; i = int(next.Add(1)) - 1 {
				err := do(i)
				mu.Lock()
				if finished++; err == nil {
					err = done(finished)
				}
				mu.Unlock()
				if err != nil {
					cancel(err)
				}
			}
		})
	}
	wg.Wait()
	return context.Cause(ctx)
}

func sleep(ctx context.Context, d time.Duration) error {
	retry.Pause(ctx, d)
	return context.Cause(ctx)
}

func (s *server) sample(clusters int, began time.Time) (sample, error) {
	m := sample{clusters: clusters, at: time.Since(began)}
	var err1, err2 error
	m.memory, err1 = s.memory()
	m.cpu, err2 = cpuTime(s.cmd.Process.Pid)
	return m, errors.Join(err1, err2)
}

// cpuTime returns the user and system CPU time of a process.
func cpuTime(pid int) (time.Duration, error) {
	text, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "stat"))
	if err != nil {
		return 0, err
	}
	// The name in parentheses can contain any character. utime and stime are the 12th and 13th
	// fields after it.
	f := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
	if len(f) < 13 {
		return 0, fmt.Errorf("no CPU time in /proc/%d/stat", pid)
	}
	user, err1 := strconv.ParseInt(f[11], 10, 64)
	system, err2 := strconv.ParseInt(f[12], 10, 64)
	const tick = time.Second / 100 // USER_HZ, the same on every Linux
	return time.Duration(user+system) * tick, errors.Join(err1, err2)
}
