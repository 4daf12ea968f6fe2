package kubernetes

import (
	"flag"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind/kindtest"
	"github.com/pleiad/pleiad/internal/model"
)

var update = flag.Bool("update", false, "write the output of the scenarios to testdata")

// TestScenarios runs the scripts in testdata. In addition to the commands of
// kindtest.Interpreter, they use:
//
//	cluster NAME workers=N masters=N etcd=N   creates a cluster and its VMs
//	cluster NAME workers=N of=NAME   the same, with the etcd nodes of another cluster
//	in NAME                  switches to a cluster that was created before
//	ended NAME               deletes a cluster that used this one's etcd nodes
//	masters N                changes the number of control plane nodes
//	etcd N                   changes the number of etcd nodes
//	unready NODE DURATION... Kubernetes has reported these nodes as not Ready for this time,
//	                         which may be omitted
//	api-fails NODE...        the API servers of these nodes do not answer
//	unhealthy NODE...        the etcd of these nodes does not answer
//
// For the commands of backups, see world.backupCommand.
func TestScenarios(t *testing.T) {
	kindtest.Play(t, *update, func() kindtest.Command {
		s := &scene{worlds: map[string]*world{}}
		return s.command
	})
}

// scene holds the clusters of a script, and the current one.
type scene struct {
	w      *world
	worlds map[string]*world
}

func (s *scene) command(name string, args []string) ([]string, error) {
	w := s.w
	switch name {
	case "cluster":
		of := ""
		spec := kindtest.Spec(args, func(c *model.Cluster, key, value string) {
			switch key {
			case "masters":
				c.ControlPlane.Count, _ = strconv.Atoi(value)
			case "etcd":
				c.Service.Count, _ = strconv.Atoi(value)
			case "of":
				of, c.ProviderID = value, "cluster-id"
			}
		})
		s.w = newWorld(spec)
		s.worlds[spec.Name] = s.w
		if of != "" {
			s.w.share(s.worlds[of])
		}
	case "in":
		s.w = s.worlds[args[0]]
	case "ended":
		id := s.worlds[args[0]].View.Cluster.ID
		w.View.Cluster.FormerUsers = append(w.View.Cluster.FormerUsers, id)
		w.View.Users = slices.DeleteFunc(slices.Clone(w.View.Users), func(u string) bool { return u == id })
	case "masters", "etcd":
		count, err := strconv.Atoi(args[0])
		w.Resize(map[string]string{"etcd": model.ServiceGroup}[name], count)
		return nil, err
	case "unready":
		var lines []string
		for _, a := range args {
			if d, err := time.ParseDuration(a); err == nil {
				lines[len(lines)-1] += " " + time.UnixMilli(w.View.Now).Add(-d).UTC().Format(time.RFC3339)
			} else {
				lines = append(lines, a)
			}
		}
		w.Agents.Observe(newSituation(&w.View).control.leader.Spec.Name, observeNotReady, lines)
	case "unhealthy":
		w.Agents.Observe(newSituation(&w.View).etcd.keeper.Spec.Name, observeUnhealthy, args)
	case "api-fails":
		for _, a := range args {
			w.Agents.Observe(a, observeAPI, []string{apiFails})
		}
	case "back-up", "backup-failure", "restore", "restored", "lost", "host-silent", "cut-off":
		return w.backupCommand(name, args)
	default:
		return kindtest.Interpreter{World: w.World}.Execute(name, args)
	}
	return nil, nil
}
