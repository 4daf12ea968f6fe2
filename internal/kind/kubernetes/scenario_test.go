package kubernetes

import (
	"flag"
	"slices"
	"strconv"
	"testing"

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
//	unready NODE...          Kubernetes reports these nodes as not Ready
//	api-fails NODE...        the API servers of these nodes do not answer
//	objects NODE CHANGE...   the node sees the cluster's own objects, with these changes: -ID is missing,
//	                         and ID:WORD,WORD has these settings
//	applies NODE             prints what the node puts back, and the settings that belong to users
//	unhealthy NODE...        the etcd of these nodes does not answer
//
// For the commands of backups, keys and settings, see world.backupCommand, keyCommand and settingsCommand. The
// command "cluster" also takes settings.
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
			default:
				c.Settings = with(c.Settings, key+"="+value)
			}
		})
		s.w = newWorld(spec)
		s.w.IgnoresWorkloads = true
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
		w.Agents.Observe(newCluster(&w.View).Control.Leader.Spec.Name, observeNotReady, args)
	case "objects":
		w.Agents.Observe(args[0], observeSystem, systemLines(args[1:]...))
	case "applies":
		return applied(w.Node(args[0])), nil
	case "unhealthy":
		w.Agents.Observe(newCluster(&w.View).Service.Leader.Spec.Name, observeUnhealthy, args)
	case "api-fails":
		for _, a := range args {
			w.Agents.Observe(a, observeAPI, []string{apiFails})
		}
	case "back-up", "backup-failure", "restore", "restored", "lost", "host-silent", "cut-off":
		return w.backupCommand(name, args)
	case "keys", "keys-reached", "cancel-rotation", "rotation", "lend", "secrets":
		return w.keyCommand(name, args)
	case "set", "set-pool", "mark", "roll-back", "updated", "prints", "input", "endpoint", "status":
		return w.settingsCommand(name, args)
	default:
		return kindtest.Interpreter{World: w.World}.Execute(name, args)
	}
	return nil, nil
}
