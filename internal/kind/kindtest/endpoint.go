package kindtest

import (
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// executeOnEndpoint executes the commands for the user's own endpoint, and reports whether name is one:
//
//	own-endpoint HOST        the new cluster has this in place of a floating address
//	target NODE WORD...      the node says that it "serves", or is "checked" by a load balancer
//	targets                  decides, and prints the targets and what the removal of nodes waits for
func (in Interpreter) executeOnEndpoint(name string, args []string) (out []string, known bool) {
	w := in.World
	switch name {
	case "own-endpoint":
		w.View.Cluster.EndpointHost, w.View.Addresses[kind.EndpointAddress] = args[0], model.InnerEndpoint
	case "target":
		n := w.Node(args[0])
		n.Report = new(*n.Report)
		n.Report.Facts.Target = &plan.TargetState{Serves: slices.Contains(args, "serves"), Checked: slices.Contains(args, "checked")}
	case "targets":
		d := w.Decide()
		for _, t := range d.Targets {
			out = append(out, t.String())
		}
		out = append(out, d.Progress[w.Kind.Removal(w.View.Cluster)[0]].Message)
	default:
		return nil, false
	}

	return out, true
}
