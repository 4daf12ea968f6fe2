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
	"syscall"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/retry"
)

const (
	// fleetConcurrency is the number of clusters that are created in parallel.
	fleetConcurrency = 64
	// fleetStep is the number of clusters between two samples.
	fleetStep = 100
	// heartbeatInterval is the interval that servers give to nodes. Nodes start within ramp to
	// avoid a connection storm, and the measurement starts after warmUp.
	heartbeatInterval = 10 * time.Second
	ramp              = time.Minute
	warmUp            = ramp + 2*heartbeatInterval
	measureFor        = 3 * heartbeatInterval
	// extraWorkers is the worker count of the clusters that are added for the heartbeat test.
	extraWorkers = 9
	// otherFiles is the number of file descriptors reserved for anything but node connections.
	otherFiles = 1000
)

// fleet measures the time and cost of creating many clusters with simulated agents. It then
// adds more nodes and measures the load of their heartbeats.
func (b *bench) fleet(ctx context.Context) (err error) {
	nodes, err := b.maxNodes()
	if err != nil {
		return err
	}
	socket, dir := b.path("agents"), b.path("fleet")
	a, err := listenForVMs(ctx, socket, b.endpoints)
	if err != nil {
		return err
	}
	defer a.close()
	args := []string{"-data-dir", dir, "-hosts", strconv.Itoa(b.vms / vmsPerHost), "-agents", socket}
	if b.profile != "" {
		args = append(args, "-profile", b.profile)
	}
	s, err := b.programs.serve(ctx, b.simserver, args...)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.stop()) }()
	c, err := adminClient(s.client, dir)
	if err != nil {
		return err
	}
	defer c.Close()
	project, err := b.setUp(ctx, c)
	if err != nil {
		return err
	}
	if err := b.createFleet(ctx, s, c, project); err != nil {
		return err
	}
	return b.heartbeats(ctx, []*server{s}, c, project, a, 3*b.clusters, nodes)
}

// maxNodes returns the number of nodes to simulate. Each needs a file descriptor in this
// process.
func (b *bench) maxNodes() (int, error) {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return 0, err
	}
	if room := int(limit.Max) - otherFiles; room < b.vms {
		fmt.Fprintf(b.out, "   the limit of %d open files reduces the number of simulated nodes\n", limit.Max)
		return room, nil
	}
	return b.vms, nil
}

// sample is a server's resource usage at a given number of READY clusters.
type sample struct {
	clusters int
	at       time.Duration // since the first request
	cpu      time.Duration
	memory   memory
}

// createFleet creates clusters of one master and two workers, and reports their cost.
func (b *bench) createFleet(ctx context.Context, s *server, c *client.Client, project string) error {
	idle, err := s.sample(0, time.Now())
	if err != nil {
		return err
	}
	samples := []sample{idle}
	began := time.Now()
	err = b.parallel(ctx, b.clusters, func(i int) error {
		return b.createCluster(ctx, c, project, fmt.Sprintf("fleet-%d", i), 2)
	}, func(ready int) error {
		if ready%fleetStep != 0 {
			return nil
		}
		m, err := s.sample(ready, began)
		samples = append(samples, m)
		fmt.Fprintf(b.out, "   %d clusters READY after %s, CPU %s, memory %s (load %s)\n", ready, seconds(m.at.Seconds()), seconds(m.cpu.Seconds()), m.memory, load())
		return err
	})
	if err != nil {
		return err
	}
	last := samples[len(samples)-1]
	b.table.add(row{fmt.Sprintf("%d clusters of 1+2 on sim, nothing to READY, %d at once", b.clusters, fleetConcurrency), seconds(last.at.Seconds()),
		"Cluster API (published) 900 s", ratio(last.at.Seconds(), 900), "300 s"})
	cost := func(i int) float64 {
		return (samples[i].cpu - samples[i-1].cpu).Seconds() / float64(samples[i].clusters-samples[i-1].clusters)
	}
	b.table.add(row{"  server CPU time per cluster, last 100", milliseconds(cost(len(samples) - 1)), "first 100: " + milliseconds(cost(1)),
		ratio(cost(len(samples)-1), cost(1)), "1"})
	for _, m := range samples {
		if m.clusters == 100 || m.clusters == 500 || m.clusters == b.clusters {
			b.table.add(row{fmt.Sprintf("  at %d clusters: total server CPU time, memory", m.clusters),
				seconds((m.cpu - idle.cpu).Seconds()) + ", " + m.memory.String(), "idle " + megabytes(idle.memory.all), "", ""})
		}
	}
	return nil
}

// createCluster creates a cluster and waits until it is READY.
func (b *bench) createCluster(ctx context.Context, c *client.Client, project, name string, workers int) error {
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
func (b *bench) parallel(ctx context.Context, n int, do func(i int) error, done func(finished int) error) error {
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

// heartbeats adds nodes up to a total of atMost, and measures the load that their heartbeats
// put on the servers.
func (b *bench) heartbeats(ctx context.Context, servers []*server, c *client.Client, project string, a *agents, existing, atMost int) error {
	more := (atMost - existing) / (1 + extraWorkers)
	err := b.parallel(ctx, more, func(i int) error {
		return b.createCluster(ctx, c, project, fmt.Sprintf("more-%d", i), extraWorkers)
	}, func(int) error { return nil })
	if err != nil {
		return err
	}
	beating, stop := context.WithCancel(ctx)
	take, wait := a.startHeartbeats(beating, heartbeatInterval, ramp)
	defer wait()
	defer stop()
	if err := sleep(ctx, warmUp); err != nil {
		return err
	}
	if early := take(); early.failed > 0 {
		fmt.Fprintf(b.out, "   %d of %d heartbeats failed during warm-up; first error: %v\n", early.failed, early.failed+len(early.took), early.firstErr)
	}
	began := time.Now()
	sampleAll := func() (samples []sample, own time.Duration, err error) {
		for _, s := range servers {
			m, merr := s.sample(0, began)
			samples, err = append(samples, m), errors.Join(err, merr)
		}
		own, oerr := cpuTime(os.Getpid())
		return samples, own, errors.Join(err, oerr)
	}
	before, own, err1 := sampleAll()
	if err := errors.Join(err1, sleep(ctx, measureFor)); err != nil {
		return err
	}
	after, ownAfter, err := sampleAll()
	got := take()
	if err != nil {
		return err
	}
	if len(got.took) == 0 {
		return fmt.Errorf("all heartbeats failed; first error: %w", got.firstErr)
	}
	nodes := existing + more*(1+extraWorkers)
	wall := (after[0].at - before[0].at).Seconds()
	var cpu time.Duration
	var memory []string
	for i := range servers {
		cpu += after[i].cpu - before[i].cpu
		memory = append(memory, after[i].memory.String())
	}
	share := func(d time.Duration) string { return fmt.Sprintf("%.0f%% of a core", 100*d.Seconds()/wall) }
	b.table.add(row{fmt.Sprintf("heartbeats from %d nodes to %d servers, every %s over TLS", nodes, len(servers), heartbeatInterval), rate(float64(len(got.took)) / wall),
		fmt.Sprintf("%d failed", got.failed), "", ""})
	b.table.add(row{"  latency, p50 and p99", milliseconds(percentile(got.took, 50).Seconds()) + ", " + milliseconds(percentile(got.took, 99).Seconds()), "", "", ""})
	b.table.add(row{"  total server CPU", share(cpu), "nodes " + share(ownAfter-own),
		ratio(cpu.Seconds(), (ownAfter - own).Seconds()), ""})
	b.table.add(row{"  memory of each server", strings.Join(memory, "; "), "", "", ""})
	return nil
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
