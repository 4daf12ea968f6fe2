package declared

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/pleiad/pleiad/internal/kind/diskspace"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

const (
	stepMount = "mount"
	stepGrow  = "grow"
)

// dataDisk returns the disk that the controller has attached to a node, or nil.
func dataDisk(n *node) *model.AttachedDisk {
	disks := n.Node.VM.AttachedDisks
	i := slices.IndexFunc(disks, func(d model.AttachedDisk) bool {
		return d.Kind == model.FlavorPersistentDisk && d.State == model.DiskAttached && d.Path+d.Serial != ""
	})
	if i < 0 {
		return nil
	}
	return &disks[i]
}

func (s software) awaitsDisk(n *node) bool {
	return s.roleOf(n).Disk != nil && (n.Node == nil || !n.ToldTo(stepMount) && dataDisk(n) == nil)
}

// mountSteps returns the step that makes a node's data disk usable, if it has one.
func mountSteps(n *node, r *role) []plan.Step {
	if told := n.Told(stepMount); told != nil && (n.Did(stepMount) || dataDisk(n) == nil) {
		return []plan.Step{*told}
	}
	if r.Disk == nil {
		return nil
	}
	return []plan.Step{{ID: stepMount, Title: "Mount the data disk", Command: &plan.Command{
		Argv: shell(diskspace.MountScript, r.Disk.Path, cmp.Or(r.Disk.Owner, "root"), dataDisk(n).Serial), TimeoutSeconds: 600}}}
}

// growSteps let the file system on a block device fill it. A new node does that too, because its
// predecessor may not have got to it. For a container, the host enlarges the file system.
func growSteps(n *node, r *role) []plan.Step {
	d := dataDisk(n)
	if r.Disk == nil || d == nil || d.Serial == "" {
		return nil
	}
	if n.ToldTo(stepMount) && !n.ToldTo(stepGrow) && d.CapacityGB <= n.Node.VM.DataDisk.SizeGB {
		return nil
	}
	return []plan.Step{{ID: stepGrow, Title: "Enlarge the data disk's file system", Command: &plan.Command{
		Argv: shell(diskspace.GrowScript, r.Disk.Path, strconv.FormatInt(int64(d.CapacityGB)<<30, 10)), TimeoutSeconds: 600}}}
}

// guardSteps keep a reserve on the data disk, if the role has a script that reacts to a full one.
func (r *role) guardSteps(in scope) []plan.Step {
	if r.Space == nil {
		return nil
	}
	return diskspace.Guard(r.Disk.Path, r.Space.execLine(in)+` "$@"`)
}
