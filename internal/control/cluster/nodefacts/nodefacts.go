// Package nodefacts gathers what has been observed about a node of a cluster: its heartbeats, its report, and what its host says.
package nodefacts

import (
	"slices"

	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Of returns the node of a VM. The view needs only its time, its cluster and its image.
func Of(r store.Reader, tracker *nodes.Tracker, vm *model.VM, v *kind.View) (kind.Node, error) {
	n := kind.Node{VM: vm, Image: v.Image, Silent: silence(tracker, vm, v)}
	if vm.SourceImageID != v.Cluster.ImageID {
		img, err := store.Images.Get(r, vm.SourceImageID)
		if err != nil {
			return n, err // an image cannot be deleted while VMs use it
		}
		n.Image = img.Node
	}

	n.Missing = model.ConditionOf(vm.Conditions, vms.ConditionPresent).Status == "False"
	if halt := model.ConditionOf(vm.Conditions, vms.ConditionRunning); halt.Time >= tracker.LastHeartbeat(vm.ID) {
		n.Halt = halt
	}
	addHost(r, &n, v.Now)

	if p, err := nodes.Plans.Get(r, vm.ID); err == nil && len(p.Steps) > 0 { // a former spare starts without steps
		n.Plan = p
	}
	if report, err := nodes.Reports.Get(r, vm.ID); err == nil {
		n.Report = report
	}
	return n, nil
}

// silence returns the milliseconds since a node's last heartbeat. A server that has just started cannot know
// that, but it does not take a node for alive that the last one had found silent.
func silence(tracker *nodes.Tracker, vm *model.VM, v *kind.View) int64 {
	known := tracker.Silent(vm.ID, v.Now)
	if slices.Contains(v.Cluster.SilentNodes, vm.ID) && tracker.LastHeartbeat(vm.ID) == 0 {
		return max(known, nodestate.SilentAfter.Milliseconds())
	}
	return known
}

func addHost(r store.Reader, n *kind.Node, now int64) {
	h, err := store.Hosts.Get(r, n.VM.HostID)
	if err != nil {
		n.HostSilent = true
		return
	}

	off := model.ConditionOf(n.VM.Conditions, vms.ConditionPoweredOff)
	n.HostSilent = !h.Answers() || off.Status == "False" && now-off.Time >= hosts.OrphanAfter.Milliseconds()
	n.Zone = h.AvailabilityZone
	n.HostRestarts, n.BootsSlowly, n.HostSpreads = h.Facts.RestartsVMs, h.Facts.BootsSlowly, h.Facts.Machines > 1
}
