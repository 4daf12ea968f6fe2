package endpoints_test

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/control/cluster/endpoints"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/store"
)

const first, second = "203.0.113.7", "203.0.113.90"

// cloud has a host whose network allows no floating address, and that forwards two addresses.
type cloud struct {
	*controltest.World
	s    *controltest.Server
	host *sim.Host
	// serving is the end of the name of each node that serves.
	serving atomic.Value
}

func newCloud(t *testing.T) *cloud {
	t.Parallel()
	c := &cloud{World: controltest.New(t, nil)}
	c.serving.Store("master-0")
	c.Nodes.Serves = func(node bootstrap.Bootstrap) bool {
		return strings.HasSuffix(node.Hostname, c.serving.Load().(string))
	}

	facts := sim.CloudFacts(32, 64*controltest.GiB, 1<<40)
	facts.Networks, facts.ForwardedAddresses = []string{"vmnet"}, []string{first, second}
	facts.Unsupported = []model.Capability{model.CapabilityFloatingAddresses}
	c.host = c.Fleet.AddHost("cloud", facts)
	c.host.AssignFrom("vmnet", "100.64.1.100")

	c.s = c.Start()
	c.SetUp(c.s, controltest.Memory(60), "cloud")
	t.Cleanup(c.Audit)

	return c
}

func (c *cloud) create(name string, voters int, address string) (*model.Task, error) {
	spec := controltest.ClusterSpec(name, 0)
	spec.ControlPlaneCount, spec.EndpointHost = &voters, address

	return c.s.Clusters.CreateCluster(c.T.Context(), c.Project, spec)
}

func (c *cloud) awaitReceiver(clusterID, address, node string) {
	c.T.Helper()
	controltest.Await(c.World, store.Clusters, address+" to reach "+node, func() bool {
		cl, err := store.Clusters.Get(c.Store, clusterID)
		return err == nil && strings.HasSuffix(model.ConditionOf(cl.Conditions, endpoints.ConditionRouted).Message, "routes "+address+" to node "+node)
	})

	if v, err := store.VMs.Get(c.Store, c.host.Receiver(address)); err != nil || v.Name != node {
		c.T.Errorf("got the receiver %+v and error %v, want %s", v, err, node)
	}
}

func expectAdvice(t *testing.T, err error, code model.Code, want string) {
	t.Helper()
	if refusal := controltest.Refused(t, err, code); !strings.Contains(refusal.Action, want) {
		t.Errorf("got %v with the advice %q, want %q", refusal, refusal.Action, want)
	}
}

func TestForwardedAddressFollowsTheNodeThatServes(t *testing.T) {
	c := newCloud(t)
	id := c.Done(c.create("demo", 3, first))
	c.awaitReceiver(id, first, "demo-master-0")

	c.serving.Store("master-2")
	c.Nodes.ReportAll()
	c.awaitReceiver(id, first, "demo-master-2")
}

func TestEachForwardedAddressHasOneCluster(t *testing.T) {
	c, ctx := newCloud(t), t.Context()
	_, err := c.create("demo", 1, "")
	expectAdvice(t, err, model.CodeUnsupported, "--endpoint-host "+first)

	demo, behindOwn := c.Done(c.create("demo", 1, first)), c.Done(c.create("own", 1, "k8s.example"))
	_, err = c.create("other", 1, first)
	expectAdvice(t, err, model.CodeInvalidNetworkConfig, "--endpoint-host "+second)

	for id, address := range map[string]string{demo: "k8s.example", behindOwn: first} {
		var update model.ClusterUpdateSpec
		update.EndpointHost = &address
		_, err = c.s.Clusters.UpdateCluster(ctx, id, update)
		expectAdvice(t, err, model.CodeUnsupported, "--from-backup")
	}

	c.Done(c.create("other", 1, second))
	_, err = c.create("third", 1, "")
	expectAdvice(t, err, model.CodeUnsupported, "more addresses")
}

func TestOnlyOneOfTwoCreationsGetsAnAddress(t *testing.T) {
	c, results := newCloud(t), make(chan error)
	for _, name := range []string{"a", "b", "c", "d"} {
		go func() {
			_, err := c.create(name, 1, first)
			results <- err
		}()
	}

	accepted := 0
	for range 4 {
		if <-results == nil {
			accepted++
		}
	}
	if accepted != 1 {
		t.Errorf("got %d clusters with the address, want 1", accepted)
	}
}

func TestDeletedClusterReturnsWithItsAddressIfThatIsFree(t *testing.T) {
	c, ctx := newCloud(t), t.Context()
	c.Done(c.s.Deployment.UpdateDeployment(ctx, model.DeploymentUpdateSpec{UndoDays: new(7)}))
	id := c.Done(c.create("demo", 1, first))

	c.Done(c.s.Clusters.DeleteCluster(ctx, id))
	id = c.Done(c.s.Deleted.Restore(ctx, id, model.DeletedRestoreSpec{}))
	c.awaitReceiver(id, first, "demo-master-0")

	c.Done(c.s.Clusters.DeleteCluster(ctx, id))
	other := c.Done(c.create("other", 1, first))
	task := c.Finished(c.s.Deleted.Restore(ctx, id, model.DeletedRestoreSpec{}))
	c.awaitReceiver(task.Entity.ID, second, "demo-master-0")
	c.awaitReceiver(other, first, "other-master-0")

	if warnings := task.Steps[0].Warnings; len(warnings) == 0 || !strings.Contains(warnings[len(warnings)-1].Message, first+" is not free") {
		t.Errorf("got the warnings %v, want one about the new address", warnings)
	}
}
