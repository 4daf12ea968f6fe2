package main

import (
	"context"
	"errors"
	"fmt"
	"time"
)

const (
	// heartbeatInterval is the interval that servers give to nodes.
	heartbeatInterval = 10 * time.Second
	// warmUp lets the servers finish the work that follows a creation.
	warmUp     = 4 * heartbeatInterval
	measureFor = 6 * heartbeatInterval
)

// idleCost is what idle nodes cost their servers.
type idleCost struct {
	nodes    int
	beats    heartbeatResults
	cores    float64 // of all servers
	memories []memory
}

// measureIdle measures the servers while nothing changes.
func (in *installation) measureIdle(ctx context.Context) (cost idleCost, err error) {
	if err := sleep(ctx, warmUp); err != nil {
		return cost, err
	}
	in.agents.takeHeartbeats()
	began := time.Now()
	before, err1 := in.sampleAll(began)
	err2 := sleep(ctx, measureFor)
	after, err3 := in.sampleAll(began)
	if err := errors.Join(err1, err2, err3); err != nil {
		return cost, err
	}
	cost = idleCost{nodes: in.agents.count(), beats: in.agents.takeHeartbeats()}
	if len(cost.beats.took) == 0 {
		return cost, fmt.Errorf("all heartbeats failed; first error: %w", cost.beats.firstErr)
	}
	for i, end := range after {
		cost.cores += (end.cpu - before[i].cpu).Seconds() / (end.at - before[i].at).Seconds()
		cost.memories = append(cost.memories, end.memory)
	}
	return cost, nil
}

// sampleAll also ends a phase of the servers' profiles.
func (in *installation) sampleAll(began time.Time) (samples []sample, err error) {
	for _, s := range in.servers {
		m, merr := s.sample(0, began)
		samples, err = append(samples, m), errors.Join(err, merr, s.endPhase())
	}
	return samples, err
}

// report adds the rows of a measurement, with ratios if there is a baseline.
func (c idleCost) report(t *table, baseline *idleCost) {
	rows := func(c idleCost) []figure {
		p50, p99 := percentile(c.beats.took, 50).Seconds(), percentile(c.beats.took, 99).Seconds()
		all := []figure{
			{fmt.Sprintf("%d idle nodes on %d servers: failed heartbeats", c.nodes, len(c.memories)),
				fmt.Sprintf("%d of %d", c.beats.failed, c.beats.failed+len(c.beats.took)), 0, ""},
			{"  latency of a heartbeat, p50", milliseconds(p50), p50, ""},
			{"  latency of a heartbeat, p99", milliseconds(p99), p99, "0.02"},
			{"  CPU of all servers", fmt.Sprintf("%.3f cores", c.cores), c.cores, "0.2"},
		}
		for _, m := range c.memories {
			all = append(all, figure{"  memory of a server", m.String(), float64(m.all), "0.33"})
		}
		return all
	}
	if baseline == nil {
		t.compare(rows(c), nil)
		return
	}
	t.compare(rows(c), rows(*baseline))
}
