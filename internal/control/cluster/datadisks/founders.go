package datadisks

import (
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// KeepFounders hides from a kind the nodes that must wait until the founders of a restored cluster serve.
func KeepFounders(r store.Reader, k kind.Kind, v *kind.View) error {
	for _, id := range v.Cluster.Founders {
		d, err := store.Lookup(r, store.Disks, id, model.CodeDiskNotFound)
		if err != nil {
			return err
		}
		founder, err := store.Lookup(r, store.VMs, d.NodeID, model.CodeVMNotFound)
		if err != nil {
			return err
		}

		if kind.StartsTogether(k, founder.Pool) {
			continue
		}

		group := v.Cluster.Group(founder.Pool)
		waits := func(n kind.Node) bool {
			return n.VM.Pool == founder.Pool && n.VM.ID != founder.ID && group.Has(n.VM.Number)
		}
		v.Nodes = slices.DeleteFunc(v.Nodes, waits)
		*group = model.NodeGroup{Flavor: group.Flavor, DiskFlavor: group.DiskFlavor}.With(founder.Number)
	}
	return nil
}

// holdSteps keeps the steps of a task open while a decision is only about the founders.
func holdSteps(progress map[string]kind.Progress) map[string]kind.Progress {
	held := map[string]kind.Progress{}
	for step, p := range progress {
		if p.State != model.TaskCompleted {
			held[step] = p
		}
	}
	return held
}
