package updates

import (
	"fmt"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/control/cluster/sidetask"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/firewall"
	"github.com/pleiad/pleiad/internal/model"
)

// sourcesLimit is how long the nodes that report get to load their rules. They need about a second.
const sourcesLimit = 3 * time.Minute

// goneAfter is the silence after which the task does not wait for a node.
const goneAfter = 45 * time.Second

// SourcesFollower returns the reconciler that ends a change of a cluster's allowed sources once its nodes enforce them.
func (u Updater) SourcesFollower() sidetask.Follower {
	return sidetask.Follower{
		Base: u.Base, Clusters: u.Clusters, Step: model.OpSetAllowedSources, Limit: sourcesLimit,
		Check: func(_ kind.Kind, v kind.View) (kind.Progress, error) { return sourcesProgress(v), nil },
	}
}

func sourcesProgress(v kind.View) kind.Progress {
	var behind, silent []string
	for _, n := range v.Nodes {
		switch {
		case n.Plan == nil, n.Report == nil, n.VM.Deleting, n.VM.PowerOff, firewall.HasSources(v.Cluster, n):
		case n.Silent > goneAfter.Milliseconds():
			silent = append(silent, n.VM.Name)
		default:
			behind = append(behind, n.VM.Name)
		}
	}

	if len(behind) > 0 {
		message := fmt.Sprintf("waiting for the firewall of %s, such as %s", model.Count(len(behind), "node"), behind[0])
		return kind.Progress{State: model.TaskStarted, Message: message}
	}

	done := kind.Progress{State: model.TaskCompleted, Message: "the nodes enforce the sources"}
	if len(silent) > 0 {
		warning := model.Errorf(model.CodeNodeNotReporting, "nodes that do not report keep their earlier sources until they do: %s",
			model.Clip(strings.Join(silent, ", ")))
		done.Warnings = []model.Error{*warning.WithAction("see 'pleiad cluster check %s'", v.Cluster.Name)}
	}
	return done
}
