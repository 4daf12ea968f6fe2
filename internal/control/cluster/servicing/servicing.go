// Package servicing lists the nodes of a cluster, and restarts or replaces one that a user names. The
// cluster's kind says whether the cluster can spare the node.
package servicing

import (
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/cluster/observer"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/health"
	"github.com/pleiad/pleiad/internal/store"
)

// agentUnit is the one service that all nodes have.
const agentUnit = "pleiad-agent"

// Service carries out operations on single nodes.
type Service struct {
	*clusters.Core
	tasks.Writer
	Observer *observer.Observer
}

// Inspection is a cluster's view with what its kind says about each node.
type Inspection struct {
	kind.View
	Kind kind.Kind
	// Services are by the id of the node.
	Services map[string]kind.NodeService
}

// Inspect looks at a cluster in any state.
func Inspect(c *clusters.Core, clusterID string) (in Inspection, _ error) {
	cl, err := store.Lookup(c.Store, store.Clusters, clusterID, model.CodeClusterNotFound)
	if err != nil {
		return in, err
	}
	if in.Kind, err = c.KindOf(cl); err != nil {
		return in, err
	}
	if in.View, err = c.View(cl); err != nil {
		return in, err
	}
	in.Services = kind.ServiceOf(in.Kind, in.View)
	return in, nil
}

// Node returns the node with an id or a name.
func (in Inspection) Node(wanted string) (kind.Node, error) {
	i := slices.IndexFunc(in.Nodes, func(n kind.Node) bool {
		return strings.EqualFold(n.VM.ID, wanted) || strings.EqualFold(n.VM.Name, wanted)
	})
	if i < 0 {
		return kind.Node{}, model.Errorf(model.CodeVMNotFound, "cluster %s has no node %q", in.Cluster.Name, model.Clip(wanted)).
			WithAction("list its nodes with 'pleiad node list %s'", in.Cluster.Name)
	}
	return in.Nodes[i], nil
}

// Nodes lists the nodes of a cluster by name.
func (s *Service) Nodes(clusterID string) ([]model.ClusterNode, error) {
	in, err := Inspect(s.Core, clusterID)
	if err != nil {
		return nil, err
	}
	observed, all := s.Observer.Observe(in.Cluster), []model.ClusterNode{}
	for _, n := range in.Nodes {
		v, service := n.VM, in.Services[n.VM.ID]
		shown := model.ClusterNode{
			ID: v.ID, Name: v.Name, ClusterID: clusterID, Role: v.Role, Duty: v.Duty, Pool: v.Pool, Host: v.Host,
			Readiness: string(health.ReadinessOf(&observed, v)), Problem: service.Problem,
			LastHeartbeatTime: s.Tracker.LastHeartbeat(v.ID), Units: unitsOf(n, service), Programs: service.Programs,
		}
		if d := in.Cluster.Disruptions.Interruption(v.ID); d != nil {
			shown.Readiness, shown.Problem = string(health.NodeNotReady), strings.TrimSuffix("it "+d.Predicate()+"; "+shown.Problem, "; ")
		}
		if in.Cluster.Disruptions.Departure(v.ID).Granted() {
			shown.Readiness = string(health.NodeNotReady)
		}
		if n.Address().IsValid() {
			shown.Address = n.Address().String()
		}
		if n.Image != nil {
			shown.Version = n.Image.Version
		}
		all = append(all, shown)
	}
	return all, nil
}

// unitsOf returns the services that a node's plan names, and the programs that log to files.
func unitsOf(n kind.Node, service kind.NodeService) []string {
	units := append(slices.Collect(maps.Keys(service.LogFiles)), agentUnit)
	if n.Plan != nil {
		for _, step := range n.Plan.Steps {
			for _, unit := range step.LogUnits {
				units = append(units, strings.TrimSuffix(unit, ".service"))
			}
		}
	}
	slices.Sort(units)
	return slices.Compact(units)
}

// idleNode returns a node of a cluster that has no task.
func (s *Service) idleNode(clusterID, node, operation string) (in Inspection, n kind.Node, err error) {
	if in, err = Inspect(s.Core, clusterID); err != nil {
		return in, n, err
	}
	if n, err = in.Node(node); err != nil {
		return in, n, err
	}
	return in, n, tasks.AdmitChange(s.Store, in.Cluster, operation)
}
