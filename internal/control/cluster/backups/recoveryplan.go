package backups

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// describe tells users what a recovery costs.
func (r *recovery) describe() (p model.RecoveryPlan) {
	replaced := r.nodes(r.Abandoned)
	if r.restore == nil {
		p.Operation.Survivors = namesOf(r.nodes(r.Survivors))
		p.Source = "node " + strings.Join(p.Operation.Survivors, " and node ")
		p.Losses = []string{"changes that had not reached " + p.Source + ": the last moments before the outage, or more if it was behind"}
	} else {
		replaced = r.nodes(r.restore.running.Retired)
		p.Operation.BackupID, p.Source = r.restore.backup.ID, "backup "+r.restore.backup.Name+", because "+r.Obstacle
		p.Losses = []string{r.restore.loss()}
		for _, w := range r.restore.warnings {
			p.Warnings = append(p.Warnings, w.Message)
		}
		if slices.ContainsFunc(replaced, func(n kind.Node) bool { return n.VM.DataDisk.SizeGB > 0 }) {
			p.Losses = append(p.Losses, "newer data on the data disks of the replaced nodes; those disks are set aside for 30 days")
		}
	}
	if p.Replaced = namesOf(replaced); len(replaced) > 0 {
		p.Losses = append(p.Losses, "what runs on the replaced nodes, and the files on their root disks")
	}
	for _, n := range replaced {
		if n.HostSilent {
			p.Warnings = append(p.Warnings, fmt.Sprintf("Pleiad cannot power off %s, because host %s does not answer; make sure that the node stays off", n.VM.Name, n.VM.Host))
		}
	}
	return p
}

func (r *restoration) loss() string {
	if r.running.Target.Latest {
		return "changes after the last saved one, which 'pleiad cluster backup times " + r.view.Cluster.Name + "' shows"
	}
	return "all changes since " + time.UnixMilli(cmp.Or(r.running.Target.Time, r.backup.CreatedTime)).UTC().Format(time.RFC3339)
}

func (r *recovery) nodes(ids []string) []kind.Node {
	return slices.DeleteFunc(slices.Clone(r.view.Nodes), func(n kind.Node) bool { return !slices.Contains(ids, n.VM.ID) })
}

func namesOf(nodes []kind.Node) []string {
	names := []string{}
	for _, n := range nodes {
		names = append(names, n.VM.Name)
	}
	return names
}
