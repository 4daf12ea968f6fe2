package monitoring

import (
	"errors"
	"math"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/health"
	"github.com/pleiad/pleiad/internal/store"
)

// describe declares a metric of a noun. It has the object's id as well as its name, which is not unique.
func describe(noun, name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("pleiad_"+name, help, append([]string{noun, noun + "_id"}, labels...), nil)
}

var (
	clusterState     = describe("cluster", "cluster_state", "1 for the current state of a cluster.", "state")
	clusterHealth    = describe("cluster", "cluster_health", "1 for the current verdict on the health of a cluster.", "status")
	clusterCondition = describe("cluster", "cluster_condition", "Whether a condition of a cluster is true.", "condition")
	conditionUnknown = describe("cluster", "cluster_condition_unknown", "1 for a condition of a cluster that is neither true nor false.", "condition", "reason")
	addOnAvailable   = describe("cluster", "cluster_add_on_available", "Whether an enabled add-on works.", "add_on")
	clusterNodes     = describe("cluster", "cluster_nodes", "Number of nodes that a cluster should have.")
	clusterNodesUp   = describe("cluster", "cluster_nodes_up", "Number of nodes whose agents report.")
	quorumMembers    = describe("cluster", "cluster_quorum_members", "Number of service nodes, or else of control plane nodes, that a cluster should have.")
	quorumMembersUp  = describe("cluster", "cluster_quorum_members_up", "Number of service nodes, or else of control plane nodes, whose agents report.")
	nextRenewal      = describe("cluster", "cluster_certificate_renewal_timestamp_seconds", "When the next certificate of a cluster is due for renewal.")
	caExpiry         = describe("cluster", "cluster_ca_expiry_timestamp_seconds", "When the CA of a cluster expires.")

	hostUp             = describe("host", "host_up", "Whether a host answers.")
	hostHealth         = describe("host", "host_health", "1 for the current verdict on the health of a host.", "status")
	hostMemory         = describe("host", "host_memory_bytes", "Memory that a host has for VMs.")
	hostMemoryReserved = describe("host", "host_memory_reserved_bytes", "Memory of the VMs on a host.")
	hostCPUs           = describe("host", "host_cpus", "CPUs that a host has for VMs.")
	hostCPUsReserved   = describe("host", "host_cpus_reserved", "Virtual CPUs of the VMs on a host.")
	datastoreCapacity  = describe("host", "datastore_capacity_bytes", "Size of a datastore.", "datastore")
	datastoreFree      = describe("host", "datastore_free_bytes", "Free space in a datastore, as its host last reported it.", "datastore")
)

// collector reads the store at each scrape.
type collector func(chan<- prometheus.Metric) error

func (collector) Describe(chan<- *prometheus.Desc) {}

func (c collector) Collect(out chan<- prometheus.Metric) {
	if err := c(out); err != nil {
		out <- prometheus.NewInvalidMetric(prometheus.NewInvalidDesc(err), err)
	}
}

// gauges sends the metrics of one object.
type gauges struct {
	out      chan<- prometheus.Metric
	name, id string
}

func (g gauges) set(d *prometheus.Desc, value float64, labels ...string) {
	g.out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, append([]string{g.name, g.id}, labels...)...)
}

func oneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// Metrics returns the metrics of all hosts and clusters.
func (s *Service) Metrics() prometheus.Collector {
	return collector(func(out chan<- prometheus.Metric) error {
		return errors.Join(s.collectHosts(out), s.collectClusters(out, store.Query{}), s.collectDrift(out, store.Query{}))
	})
}

// ProjectMetrics returns the metrics of a project's clusters.
func (s *Service) ProjectMetrics(projectID string) prometheus.Collector {
	return collector(func(out chan<- prometheus.Metric) error {
		own := store.Query{Index: "projectId", Value: projectID}
		return errors.Join(s.collectClusters(out, own), s.collectDrift(out, own))
	})
}

func (s *Service) collectHosts(out chan<- prometheus.Metric) error {
	all, _, err := store.Hosts.List(s.Store, store.Query{})
	for _, h := range all {
		var used model.Capacity
		if usage, err := ledger.HostUsages.Get(s.Store, h.ID); err == nil {
			used = usage.Used
		}
		g := gauges{out, h.Title(), h.ID}
		g.set(hostUp, oneIf(h.Answers()))
		if verdict := health.OfHost(h); verdict != nil {
			g.set(hostHealth, 1, string(verdict.Status))
		}
		g.set(hostMemory, float64(h.Facts.Capacity.Memory))
		g.set(hostMemoryReserved, float64(used.Memory))
		g.set(hostCPUs, float64(h.Facts.Capacity.MilliCPU)/1000)
		g.set(hostCPUsReserved, float64(used.MilliCPU)/1000)
		for _, d := range h.Facts.Datastores {
			g.set(datastoreCapacity, float64(d.Capacity), d.Name)
			g.set(datastoreFree, float64(d.Free), d.Name)
		}
	}
	return err
}

func (s *Service) collectClusters(out chan<- prometheus.Metric, q store.Query) error {
	all, _, err := store.Clusters.List(s.Store, q)
	for _, cl := range all {
		g := gauges{out, cl.Name, cl.ID}
		g.set(clusterState, 1, string(cl.State))
		if cl.State == model.ClusterCreating || cl.State == model.ClusterPendingDelete {
			continue // nobody expects it to be healthy
		}
		observed := s.Observer.Observe(cl)
		if observed.Health != nil {
			g.set(clusterHealth, 1, string(observed.Health.Status))
		}
		for _, c := range observed.Conditions {
			g.set(clusterCondition, oneIf(c.Status == "True"), c.Type)
			if c.Status == "Unknown" {
				g.set(conditionUnknown, 1, c.Type, c.Reason)
			}
		}
		for _, a := range observed.AddOns {
			g.set(addOnAvailable, oneIf(a.Health.Status == "True"), a.Name)
		}
		err = errors.Join(err, s.collectNodes(g, cl), s.collectCertificates(g, cl))
	}
	return err
}

func (s *Service) collectNodes(g gauges, cl *model.Cluster) error {
	quorum := &cl.ControlPlane
	if cl.Service.Count > 0 {
		quorum = &cl.Service
	}
	nodes, _, err := store.VMs.List(s.Store, store.Query{Index: "clusterId", Value: cl.ID})
	var up, membersUp float64
	for _, v := range nodes {
		if v.State == model.VMStarted && s.Nodes.Tracker.Silent(v.ID, s.Now()) < nodestate.SuspectAfter.Milliseconds() {
			up++
			membersUp += oneIf(cl.Group(v.Pool) == quorum)
		}
	}
	g.set(clusterNodes, float64(cl.ControlPlane.Count+cl.Service.Count+cl.WorkerCount))
	g.set(clusterNodesUp, up)
	if cl.ProviderID == "" { // otherwise the quorum is the provider's
		g.set(quorumMembers, float64(quorum.Count))
		g.set(quorumMembersUp, membersUp)
	}
	return err
}

func (s *Service) collectCertificates(g gauges, cl *model.Cluster) error {
	issued, err := clusters.Secrets.Get(s.Store, cl.ID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	renewal := math.Inf(1)
	for _, secret := range issued.Secrets {
		if secret.Renew > 0 {
			renewal = min(renewal, float64(secret.Renew)/1000)
		}
	}
	g.set(nextRenewal, renewal)
	ring := kind.Keyring{States: cl.Keys, Stored: issued.Secrets}
	if ca, err := pki.ParseCertificate(ring.InUse(caSecret).Certificate); err == nil {
		g.set(caExpiry, float64(ca.NotAfter.Unix()))
	}
	return nil
}
