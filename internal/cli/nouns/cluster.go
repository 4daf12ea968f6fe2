package nouns

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

var clusterColumns = []kit.Column[types.Cluster]{
	{"ID", func(c types.Cluster) string { return c.ID }},
	{"Name", func(c types.Cluster) string { return c.Name }},
	{"Type", func(c types.Cluster) string { return string(c.Type) }},
	{"State", func(c types.Cluster) string { return string(c.State) }},
	{"Worker Count", func(c types.Cluster) string { return strconv.Itoa(c.WorkerCount) }},
}

var Clusters = kit.Resource[types.Cluster, client.Clusters]{
	Noun: "cluster", Aliases: []string{"service"}, Short: "Create and manage clusters", Example: "demo", Scope: kit.InProject,
	Client:  func(c *client.Client) client.Clusters { return c.Clusters },
	Ref:     func(c types.Cluster) kit.Ref { return kit.Ref{ID: c.ID, Name: c.Name} },
	Columns: clusterColumns,
	// As in Photon, the state comes before the type here.
	Details: slices.Concat(clusterColumns[:2], []kit.Column[types.Cluster]{
		clusterColumns[3], clusterColumns[2], clusterColumns[4],
	}, []kit.Column[types.Cluster]{
		{"Version", func(c types.Cluster) string { return c.Version }},
		{"Control plane", func(c types.Cluster) string { return strconv.Itoa(c.ControlPlane.Count) }},
		{"Etcd", etcdText},
		{"Endpoint", func(c types.Cluster) string { return c.Endpoint }},
		{"Error", func(c types.Cluster) string { return c.ErrorReason }},
		{"Properties", func(c types.Cluster) string { return kit.PairsText(c.ExtendedProperties) }},
		{"Conditions", func(c types.Cluster) string { return kit.ConditionsText(c.Conditions) }},
		{"Current task", func(c types.Cluster) string { return c.TaskID }},
	}, EgressColumns(func(c types.Cluster) types.Egress { return c.Egress }), []kit.Column[types.Cluster]{
		{"Add-ons", AddOnsText},
		{"Root disks", func(c types.Cluster) string { return strconv.Itoa(c.NodeDiskGB()) + " GB" }},
	}),
	Verdict:    kit.Verdict[types.Cluster]{Of: func(c types.Cluster) *types.Health { return c.Health }, Advice: "run 'pleiad cluster check %s'"},
	People:     clusterListing,
	Everywhere: kit.Everywhere[types.Cluster]{Kind: kit.KindCluster, Project: func(v types.Cluster) string { return v.ProjectID }},
	State:      func(c types.Cluster) string { return string(c.State) },
	List:       client.Clusters.List,
	Get:        client.Clusters.Get,
	Remove:     client.Clusters.Delete,
	Protect:    client.Clusters.Protect,
	Tasks:      client.Clusters.Tasks,
}

func ClusterTypes(s *kit.Session) cobra.CompletionFunc {
	return kit.CompleteSupported(s, func(i *types.Info) []string { return i.ClusterTypes })
}

// etcdText describes where a cluster's etcd runs, unless that is on the control plane.
func etcdText(c types.Cluster) string {
	switch {
	case c.Service.Count > 0:
		return strconv.Itoa(c.Service.Count) + " nodes"
	case c.ProviderID != "":
		return "shared with cluster " + c.ProviderID
	default:
		return ""
	}
}

func AddOnState(a types.ClusterAddOn) string {
	if a.Removing {
		return "Removing"
	}
	return cmp.Or(a.Health.Reason, "Disabled")
}

func AddOnsText(c types.Cluster) string {
	return kit.Joined(c.AddOns, ", ", func(a types.ClusterAddOn) string { return a.Name + " (" + AddOnState(a) + ")" })
}

var clusterOperations = kit.Column[types.Cluster]{"In progress", func(c types.Cluster) string {
	var titles []string
	for _, o := range c.Operations {
		if o.WaitsFor != "" {
			o.Title += " (waiting)"
		}
		titles = append(titles, o.Title)
	}
	return strings.Join(titles, ", ")
}}
