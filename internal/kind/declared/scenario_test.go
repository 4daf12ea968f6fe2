package declared

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind/kindtest"
	"github.com/pleiad/pleiad/internal/model"
)

var update = flag.Bool("update", false, "write the output of the scenarios to testdata")

// TestScenarios runs the scripts in testdata. In addition to the commands of
// kindtest.Interpreter, they use:
//
//	cluster NAME workers=N managers=N   creates a cluster and its VMs
//	managers N               changes the number of managers
//	recall NODE              a surplus node is wanted again
//	force                    drains do not wait for tasks
//	down NODE...             the swarm reports these nodes as down
//	kernel FEATURE...        the features of the nodes' kernel
//	tokens                   prints which nodes were told which tokens
//	script NODE STEP         prints the arguments of a step's script, and its environment
func TestScenarios(t *testing.T) {
	kindtest.Play(t, *update, func() kindtest.Command {
		s := &scene{t: t}
		return s.command
	})
}

type scene struct {
	t testing.TB
	w *world
}

func (s *scene) command(name string, args []string) ([]string, error) {
	w := s.w
	switch name {
	case "cluster":
		s.w = newWorld(s.t, kindtest.Spec(args, func(c *model.Cluster, _, value string) {
			c.ControlPlane.Count, _ = strconv.Atoi(value)
		}))
		s.w.IgnoresWorkloads = true
	case "managers":
		count, err := strconv.Atoi(args[0])
		w.Resize("", count)
		return nil, err
	case "recall":
		c, vm := w.View.Cluster, w.Node(args[0]).VM
		g := c.Group(vm.Pool)
		*g = g.With(vm.Number)
		c.WorkerCount, c.State, c.TaskID = g.Count, model.ClusterResizing, "task-3"
	case "force":
		w.View.Cluster.ForceDrain = true
	case "down":
		w.Agents.Observe(newCluster(swarm, &w.View).Control.Leader.Spec.Name, observeDown, args)
	case "kernel":
		for i := range w.View.Nodes {
			r := *w.View.Nodes[i].Report
			r.Facts.Features = args
			w.View.Nodes[i].Report = &r
		}
	case "tokens":
		var out []string
		steps := w.plans()
		for _, at := range slices.Sorted(maps.Keys(steps)) {
			if c := steps[at].Command; c != nil && len(c.Stdin) > 0 {
				for i := range w.rotations + 1 {
					for _, role := range []string{"manager", "worker"} {
						if strings.Contains(string(c.Stdin), tokenOf(role, i)) {
							out = append(out, fmt.Sprintf("%s: %s's after %d rotations", at, role, i))
						}
					}
				}
			}
		}
		return out, nil
	case "script":
		c := w.plans()[args[0]+" "+args[1]].Command
		if c == nil {
			return nil, fmt.Errorf("step %s of node %s does not exist", args[1], args[0])
		}
		return []string{strings.Join(append(c.Argv[min(4, len(c.Argv)):], c.Env...), " ")}, nil
	default:
		return kindtest.Interpreter{World: w.World}.Execute(name, args)
	}
	return nil, nil
}
