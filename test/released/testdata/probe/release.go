// Before you change this file in a way that a release cannot compile, copy it to that release's
// directory, as in ../v0.3.0/probe.

package main

import (
	"context"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/simnode"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/server"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// probeSimulate gives the fleet's nodes their agents.
func probeSimulate(o *server.Options, fleet *sim.Fleet) (measure func(context.Context) error) {
	var c *control.Controller
	o.Started = func(started *control.Controller) { c = started }
	nodes := &simnode.Nodes{
		Dial: func(context.Context) (simnode.Controller, error) { return c.Nodes, nil },
		Do: func(ctx context.Context, node bootstrap.Bootstrap, s plan.Step) error {
			if s.Transfer == nil || !s.Transfer.Upload {
				return nil
			}
			content := strings.NewReader("snapshot")
			return c.Backups.UploadBackup(ctx, node.NodeID, s.Transfer.BackupID, content.Size(), content)
		},
	}
	fleet.Agent = nodes.Run
	fleet.Load = func(hypervisor.VMSpec) hypervisor.Usage {
		return hypervisor.Usage{MilliCPU: 100, Memory: 1 << 20, Disk: 1 << 20}
	}
	return func(ctx context.Context) error { return c.Usage.Measure(ctx, time.Now()) }
}

func probeAddOns(m *archive.Manifest) {
	if m.Kind == "KUBERNETES" {
		m.AddOns = []model.AddOn{{Name: "sample", Version: "v1.0.0", Description: "An add-on to try", Values: []model.AddOnValue{
			{Name: "replicas", Type: "integer", Description: "The number of its pods", Default: "1", Minimum: 1, Maximum: 9},
		}}}
	}
}
