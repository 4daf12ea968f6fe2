package nodestate

import (
	"cmp"
	"fmt"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// Timeouts for silent nodes.
const (
	// SuspectAfter is the time after which the rest of the cluster is asked about a silent node.
	SuspectAfter = 30 * time.Second
	// SilentAfter is the time after which the conditions of a cluster name a silent node.
	SilentAfter = 2 * SuspectAfter
	// leaderSilence is how long a leader may be silent before another node takes over.
	leaderSilence = 45 * time.Second
	// missingAfter is how long a node with a missing VM may be silent before it counts as lost.
	missingAfter = time.Minute
	// maxSilence is how long a started node with an unfinished plan may be silent before it counts as failed.
	maxSilence = 5 * time.Minute
	// lostAfter is the time after which a silent node is lost if the cluster reports it as
	// failed. It is also when Kubernetes evicts its pods.
	lostAfter = maxSilence
	// restartGrace replaces lostAfter if the hypervisor restarts the VMs of a failed machine. It
	// has to detect the failure first, and restarts the VMs a few at a time.
	restartGrace = 15 * time.Minute
	// slowBoot replaces maxSilence and lostAfter for a server whose firmware first tests its hardware.
	slowBoot = 20 * time.Minute
	// brokenAfter is how long to wait before replacing a node that could not be created. It limits
	// the rate of attempts that keep failing.
	brokenAfter = time.Minute
	// maxAttempts is the number of attempts for a step. The agent waits longer after each.
	maxAttempts = 5
)

// Health uses a node's VM and the time of its last report to determine whether the node is
// alive, and whether it must be replaced. All methods but Outdated and AwaitsUpgrade require that the node
// exists.
type Health struct {
	node *kind.Node
	view *kind.View
}

// Silence returns the time since the node was last heard from, capped at its age.
func (h Health) Silence() time.Duration {
	return min(time.Duration(h.node.Silent)*time.Millisecond, h.age())
}

// age returns the time since the node was created.
func (h Health) age() time.Duration {
	return time.Duration(h.view.Now-h.node.VM.CreatedTime) * time.Millisecond
}

// overdue returns the part of the node's silence that a boot does not explain.
func (h Health) overdue() time.Duration { return h.sinceBoot(h.Silence()) }

// sinceBoot caps a duration at the time since the node last got time to boot.
func (h Health) sinceBoot(d time.Duration) time.Duration {
	if at := h.node.VM.RestartedTime; at != 0 {
		d = min(d, time.Duration(h.view.Now-at)*time.Millisecond)
	}
	return max(d, 0)
}

// Responsive reports whether the node was heard from recently, and not found stopped since, so that it
// can do work for the whole cluster. Starting its VM does not make it so.
func (h Health) Responsive() bool { return h.Silence() < leaderSilence && h.node.Halt.Type == "" }

// HostFault returns why the node's host does not run it, or "". A start that is under way is no fault.
func (h Health) HostFault() string {
	switch halt, vm := h.node.Halt, h.node.VM; halt.Reason {
	case model.ReasonCannotStart:
		return halt.Message
	case model.ReasonPausedByHost:
		return fmt.Sprintf("host %s has paused %s: %s", vm.Host, vm.Name, halt.Message)
	}
	return ""
}

// LongSilent reports whether the node has been silent long enough to be lost. A node that
// must be removed anyway is then treated as lost.
func (h Health) LongSilent() bool {
	return h.overdue() >= lostAfter || (h.node.Missing && h.Silence() >= missingAfter)
}

// Stoppable reports whether a node that must be removed has to be powered off first, so
// that its workloads do not run twice.
func (h Health) Stoppable() bool {
	vm := h.node.VM
	return !vm.Deleting && !vm.PowerOff && vm.State == model.VMStarted && h.CannotDrain()
}

// CannotDrain reports whether there is no point in waiting for a node to hand over its work.
func (h Health) CannotDrain() bool {
	return h.LongSilent() || h.HostFault() != "" && h.Silence() >= SilentAfter
}

// Gone reports whether the node has stopped, or is marked for power-off on an unresponsive
// host. Such a node can be removed without draining.
func (h Health) Gone() bool {
	vm := h.node.VM
	return (h.node.Missing && h.Silence() >= missingAfter) || vm.State == model.VMStopped ||
		vm.State == model.VMError || (vm.PowerOff && h.node.HostSilent)
}

// Inactive reports whether the node certainly does nothing for the cluster: its VM does not
// exist, or has never registered.
func (h Health) Inactive() bool {
	return h.node.Missing || h.node.VM.State == model.VMError || h.node.Report == nil
}

// LostReason returns why a node that was part of the cluster is lost, or "". Two sources must
// agree: the node is silent, and either its host or the rest of the cluster reports it as
// failed. problem is what the cluster reports, or "" if it finds the node healthy or cannot be
// asked.
func (h Health) LostReason(problem string) string {
	if h.node.VM.State != model.VMStarted {
		return ""
	}
	problem = cmp.Or(h.HostFault(), problem)
	switch silence := h.Silence(); {
	case h.node.Missing && silence >= missingAfter:
		return fmt.Sprintf("VM %s does not exist on host %s, and the node has not reported for %s", h.node.VM.ID, h.node.VM.Host, FormatMinutes(silence))
	case problem != "" && h.overdue() >= h.grace():
		return fmt.Sprintf("it has not reported for %s, and %s", FormatMinutes(silence), problem)
	}
	return ""
}

// grace returns how long a node whose VM still exists may be silent before it is replaced.
func (h Health) grace() time.Duration {
	if h.node.HostRestarts {
		return max(restartGrace, BootTime(h.node.BootsSlowly))
	}
	return max(lostAfter, BootTime(h.node.BootsSlowly))
}

// BootTime returns how long a node that has been started may be silent.
func BootTime(bootsSlowly bool) time.Duration {
	if bootsSlowly {
		return slowBoot
	}
	return maxSilence
}

// Unexcused returns the part of a node's ongoing outage that a restart by the hypervisor does not
// explain.
func (h Health) Unexcused(outage time.Duration) time.Duration {
	if h.node.HostRestarts {
		outage -= restartGrace
	}
	return h.sinceBoot(outage)
}

// BrokenReason returns why a node that has never been part of the cluster must be replaced, or
// "". While a task runs, the task fails instead, unless the node has an outdated image: the
// new image may fix the problem.
func (h Health) BrokenReason() string {
	switch silence := h.Silence(); {
	case h.node.VM.Deleting:
	case h.AwaitsUpgrade():
		return h.MoveReason()
	case h.view.Cluster.TaskID != "":
	case h.node.VM.State == model.VMError && h.age() >= brokenAfter:
		return "it could not be created"
	case h.node.VM.State == model.VMStarted && h.overdue() >= BootTime(h.node.BootsSlowly):
		return cmp.Or(h.HostFault(), "it has not reported for "+FormatMinutes(silence))
	}
	return ""
}

// Outdated reports whether the node was created from an image that the cluster no longer uses.
func (h Health) Outdated() bool {
	return h.node != nil && h.node.VM.SourceImageID != h.view.Cluster.ImageID
}

// AwaitsUpgrade reports whether the node must be replaced for another image or another flavor.
func (h Health) AwaitsUpgrade() bool {
	return h.Outdated() && !h.view.Cluster.UpgradeCanceled || h.node != nil && h.view.Cluster.ChangesFlavorOf(h.node.VM)
}

// MoveReason returns why a healthy node must be replaced, or "" if it can stay. It keeps running
// until its replacement is ready.
func (h Health) MoveReason() string {
	switch vm := h.node.VM; {
	case vm.Leaving:
		return "it must leave host " + vm.Host
	case !h.AwaitsUpgrade():
		return ""
	case !h.Outdated():
		return fmt.Sprintf("it has flavor %s, the cluster needs %s", vm.Flavor, h.view.Cluster.Group(vm.Pool).Flavor)
	case h.node.Image != nil && h.node.Image.Version != h.view.Cluster.Version:
		return fmt.Sprintf("it has version %s, the cluster needs %s", h.node.Image.Version, h.view.Cluster.Version)
	default:
		return "the cluster uses another image of version " + h.view.Image.Version
	}
}
