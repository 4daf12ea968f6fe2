// Package usage measures the CPU, memory and disk that VMs use, and keeps the last hour and day
// of each VM, host and cluster in memory. The usage of a host or a cluster is the sum of its VMs.
//
// Every replica measures all hosts itself, at the same times. Replicas thus show the same
// series without exchanging them, the loss of one leaves no gap, and the store gets no writes.
package usage

import (
	"bytes"
	"cmp"
	"context"
	"encoding/gob"
	"errors"
	"io/fs"
	"os"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/internal/base/atomicfile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// Interval is the time between two measurements.
	Interval = 30 * time.Second

	hostTimeout = 20 * time.Second
	hostsAtOnce = 64
)

// Hosts gives access to the drivers of hosts.
type Hosts interface {
	Do(ctx context.Context, hostID string, do func(hypervisor.Driver) error) error
}

// Meter measures and remembers usage. It is safe for concurrent use.
type Meter struct {
	tasks.Base
	hosts Hosts

	mu       sync.Mutex
	series   map[string]*series // by the id of the VM, host or cluster
	measured chan struct{}
}

// New returns a Meter without any measurements.
func New(base tasks.Base, hosts Hosts) *Meter {
	return &Meter{Base: base, hosts: hosts, measured: make(chan struct{})}
}

// Run measures until ctx ends. It keeps the series in a file while the server is stopped.
func (m *Meter) Run(ctx context.Context, file string) {
	if err := m.load(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		m.Log.Warn("cannot load the usage series", "error", err)
	}
	for {
		next := m.Clock().Truncate(Interval).Add(Interval)
		select {
		case <-time.After(next.Sub(m.Clock())):
			if err := m.Measure(ctx, next); err != nil {
				m.Log.Error("cannot measure usage", "error", err)
			}
		case <-ctx.Done():
			if err := m.save(file); err != nil {
				m.Log.Warn("cannot save the usage series", "error", err)
			}
			return
		}
	}
}

func (m *Meter) load(file string) error {
	content, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return gob.NewDecoder(bytes.NewReader(content)).Decode(&m.series)
}

func (m *Meter) save(file string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.series) == 0 {
		return nil
	}
	var content bytes.Buffer
	if err := gob.NewEncoder(&content).Encode(m.series); err != nil {
		return err
	}
	return atomicfile.Write(file, content.Bytes(), 0o600)
}

// Measured returns a channel that is closed after the next measurement.
func (m *Meter) Measured() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.measured
}

// reading is the answer of one host. Its time is zero if there was none.
type reading struct {
	time time.Time
	vms  map[string]hypervisor.Usage
}

// Measure asks all hosts, and records their answers under the given time.
func (m *Meter) Measure(ctx context.Context, at time.Time) error {
	hosts, _, err := store.Hosts.List(m.Store, store.Query{})
	if err != nil {
		return err
	}
	readings := map[string]*reading{}
	var g errgroup.Group
	g.SetLimit(hostsAtOnce)
	for _, h := range hosts {
		r := new(reading)
		if readings[h.ID] = r; h.Answers() {
			g.Go(func() error { return m.ask(ctx, h.ID, r) })
		}
	}
	if err := g.Wait(); err != nil && ctx.Err() == nil {
		m.Log.Warn("cannot measure a host", "error", err)
	}
	vms, _, err := store.VMs.List(m.Store, store.Query{})
	if err == nil {
		m.record(at, readings, vms)
	}
	return err
}

func (m *Meter) ask(ctx context.Context, hostID string, into *reading) error {
	ctx, cancel := context.WithTimeout(ctx, hostTimeout)
	defer cancel()
	return m.hosts.Do(ctx, hostID, func(d hypervisor.Driver) error {
		meters, ok := d.(hypervisor.Meters)
		if !ok {
			return nil
		}
		vms, err := meters.Usage(ctx)
		if err == nil {
			*into = reading{m.Clock(), vms}
		}
		return err
	})
}

// record adds a sample to the series of every object, and forgets those of deleted objects.
func (m *Meter) record(at time.Time, readings map[string]*reading, vms []*model.VM) {
	m.mu.Lock()
	defer m.mu.Unlock()
	old := m.series
	m.series = make(map[string]*series, len(old))
	keep := func(id string) *series {
		if m.series[id] = old[id]; old[id] == nil {
			m.series[id] = newSeries()
		}
		return m.series[id]
	}
	totals := totals{}
	for id, r := range readings {
		totals.of(id).incomplete = r.time.IsZero()
	}
	for _, v := range vms {
		s, r, used := keep(v.ID), cmp.Or(readings[v.HostID], &reading{}), gap
		u, running := r.vms[v.Instance()]
		if running {
			used = sample{u.MilliCPU, cmp.Or(u.Memory, unknown), cmp.Or(u.Disk, unknown)}
		}
		if u.CPUTime > 0 {
			used[0] = s.rate(u.CPUTime, r.time)
		}
		s.add(at, used)
		for _, id := range []string{v.HostID, v.ClusterID} {
			t := totals.of(id)
			t.sum, t.busy, t.incomplete = t.sum.plus(used), t.busy || running, t.incomplete || r.time.IsZero()
		}
	}
	delete(totals, "") // VMs without a cluster
	for id, t := range totals {
		keep(id).add(at, t.sample())
	}
	close(m.measured)
	m.measured = make(chan struct{})
}

// total adds up the VMs of a host or a cluster.
type total struct {
	sum        sample
	busy       bool // a VM is running
	incomplete bool // a host did not answer
}

func (t *total) sample() sample {
	switch {
	case t.incomplete: // a partial sum would look like a drop in usage
		return gap
	case !t.busy:
		return sample{}
	}
	return t.sum
}

type totals map[string]*total

func (all totals) of(id string) *total {
	if all[id] == nil {
		all[id] = &total{sum: gap}
	}
	return all[id]
}
