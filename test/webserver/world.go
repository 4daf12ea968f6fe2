package main

import (
	"context"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/simnode"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// bulkPrefix starts the names of the clusters of -clusters. Their nodes skip all steps.
const bulkPrefix = "team-"

// world simulates the hosts and nodes of a controller.
type world struct {
	*control.Controller
	fleet *sim.Fleet
	// filled is set after the start, during which nodes take no time.
	filled atomic.Bool
	// ago moves the load of VMs into the past. It is a time.Duration.
	ago atomic.Int64

	mu       sync.Mutex
	failures map[string]int // by node
}

func newWorld() *world {
	w := &world{fleet: sim.New(), failures: map[string]int{}}
	w.fleet.Load = w.load
	dial := func(context.Context) (simnode.Controller, error) { return w.Nodes, nil }
	instant, paced := &simnode.Nodes{Dial: dial}, &simnode.Nodes{Dial: dial, Do: w.do}
	w.fleet.Agent = func(ctx context.Context, host string, vm hypervisor.VMSpec) {
		nodes := paced
		if strings.HasPrefix(vm.Name, bulkPrefix) {
			nodes = instant
		}
		var agent sync.WaitGroup
		agent.Go(func() { nodes.Run(ctx, host, vm) })
		for vm.Node && retry.Pause(ctx, 10*time.Second) {
			_ = w.Nodes.Heartbeat(ctx, vm.ID) // fails only while the node is being deleted
		}
		agent.Wait()
	}
	return w
}

const failureLog = `containerd[212]: starting containerd
containerd[212]: failed to create the snapshotter: no space left on device
systemd[1]: containerd.service: Main process exited, code=exited, status=1/FAILURE`

// do is the work of a node.
func (w *world) do(ctx context.Context, node bootstrap.Bootstrap, s plan.Step) error {
	switch {
	case s.Transfer != nil && s.Transfer.Upload:
		content := strings.NewReader(strings.Repeat("etcd", 300_000))
		return w.Backups.UploadBackup(ctx, node.NodeID, s.Transfer.BackupID, content.Size(), content)
	case s.ID == "containerd" && w.fails(node):
		return &simnode.Failure{Cause: "containerd.service did not start", Log: failureLog}
	case strings.Contains(node.Hostname, "-stuck-"): // the nodes of a pool with this name never join
		<-ctx.Done()
		return ctx.Err()
	case w.filled.Load():
		retry.Pause(ctx, *step)
		return ctx.Err()
	}
	return nil
}

// fails makes a cluster named fail-* fail until it is resumed.
func (w *world) fails(node bootstrap.Bootstrap) bool {
	if !strings.HasPrefix(node.Hostname, "fail-") || !strings.HasSuffix(node.Hostname, "-master-0") {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.failures[node.NodeID]++
	return w.failures[node.NodeID] <= simnode.Attempts
}

// load gives each VM its own level, a daily wave, a shorter one and some noise.
func (w *world) load(vm hypervisor.VMSpec) hypervisor.Usage {
	own := float64(crc32.ChecksumIEEE([]byte(vm.Name))) / math.MaxUint32
	hours := float64(time.Now().Add(-time.Duration(w.ago.Load())).Unix()) / 3600
	wave := math.Sin(hours*math.Pi/12+own) + math.Sin(hours*11+3*own)/2
	share := func(size int64, part float64) int64 { return int64(float64(size) * part) }
	return hypervisor.Usage{
		MilliCPU: share(vm.Resources.MilliCPU, 0.2+0.3*own+0.1*wave+0.1*rand.Float64()),
		Memory:   share(vm.Resources.Memory, 0.4+0.3*own+0.03*wave),
		Disk:     share(vm.Resources.Disk, 0.2+0.3*own),
	}
}
