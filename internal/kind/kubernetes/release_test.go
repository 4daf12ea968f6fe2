package kubernetes

import (
	"encoding/json"
	"flag"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/etcdspace"
	"github.com/pleiad/pleiad/internal/kind/kindtest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

var record = flag.String("record", "", "record this release's clusters, with the node image in this `file`")

var releases = kindtest.Releases{Kind: Kind{}, Observe: healthyOutput}

func TestReleasedClustersAreLeftAlone(t *testing.T) { releases.Check(t, kindtest.ReleasesDir) }

func TestRecordRelease(t *testing.T) {
	releases.Record(t, *record, func(r *kindtest.Recorder) {
		r.Save("1+0", r.New(1, 0))

		w := r.New(1, 2)
		r.Save("1+2", w)
		w.Resize("", 3)
		r.Save("grown", w)

		w = r.New(3, 2)
		r.Save("3+2", w)
		w.Node("demo-master-0").VM.Leaving = true
		r.Save("founder-replaced", w)

		w = r.New(3, 2)
		w.View.Egress = kindtest.Restricted()
		r.Save("restricted", w)

		recordEtcd(r)
		recordOptions(t, r)
	})
}

func recordEtcd(r *kindtest.Recorder) {
	provider := &world{World: r.New(3, 2, func(c *model.Cluster) { c.Service.Count = 3 })}
	r.Save("etcd", provider.World)

	user := &world{World: r.New(1, 1, func(c *model.Cluster) { c.Name, c.ProviderID = "user", provider.View.Cluster.ID })}
	user.share(provider)
	r.Save("etcd-provider", provider.World)
	r.Save("etcd-user", user.World)

	provider.Node("demo-master-0").VM.Leaving = true
	r.Save("etcd-founder-replaced", provider.World)
}

func recordOptions(t *testing.T, r *kindtest.Recorder) {
	t.Helper()
	w := r.New(1, 1)
	w.View.Subnet.Unfiltered = true
	r.Save("unfiltered", w)

	w = r.New(1, 1)
	c := w.View.Cluster
	c.Pools = append(c.Pools, model.Pool{
		Name: "gpu", NodeGroup: model.NodeGroup{Flavor: c.Pools[0].Flavor}, Zone: "east", Autoscaling: model.Autoscaling{Min: 1, Max: 3},
		Labels: map[string]string{"tier": "batch"}, Taints: []model.Taint{{Key: "gpu", Value: "true", Effect: "NoSchedule"}},
	})
	w.Resize("gpu", 2)
	c.State, c.WorkerCount = model.ClusterCreating, 3
	r.Save("pools", w)

	w = r.New(3, 2)
	c, image := w.View.Cluster, w.View.Image
	var err error
	if c.AddOns, err = addon.Apply(image, c, addon.Initial(image, model.ClusterCreateSpec{})); err != nil || len(c.AddOns) == 0 {
		t.Fatalf("got add-ons %v and error %v, want the default ones", c.AddOns, err)
	}
	for i := range c.AddOns {
		a := &c.AddOns[i]
		for j := range addon.Addresses(image.AddOn(a.Name), a.Values) {
			a.Addresses = append(a.Addresses, fmt.Sprintf("100.64.10.%d", 200+10*i+j))
		}
	}
	r.Save("add-ons", w)
}

// healthyOutput returns what an observation prints in a healthy cluster. Most list only problems.
func healthyOutput(v *kind.View, n *kind.Node, o plan.Observation) string {
	switch o.ID {
	case observeAPI:
		return "serves\n"
	case observeSystem:
		return strings.Join(systemLines(dnsDeployment+":replicas="+strconv.Itoa(newSystemValues(v, images{}).DNSReplicas)), "\n")
	case etcdspace.ObservationID:
		return "quota 2147483648 0\n"
	case addon.Observation:
		return appliedAddOns(n)
	}
	return ""
}

// appliedAddOns returns the installer's status after it has applied the requests in a node's plan.
func appliedAddOns(n *kind.Node) string {
	status := map[string]addon.Status{}
	for _, s := range n.Plan.Steps {
		var requests []addon.Request
		if len(s.Files) > 0 && s.Files[0].Path == addon.RequestFile && json.Unmarshal(s.Files[0].Content, &requests) == nil {
			for _, r := range requests {
				status[r.Name] = addon.Status{Revision: r.Revision}
			}
		}
	}
	return string(mustJSON(status))
}
