package ec2

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/test/lab"
)

// register follows the guide up to the subnets, with a host for each zone.
func (c *cloud) register(t *testing.T, image string, zones ...string) {
	t.Helper()
	c.StartPleiad(t, gateway)
	for _, zone := range zones {
		target := c.target("pleiad", zone)
		c.Values["SECRET"] = target.Password
		c.Shell(t, `printenv SECRET >secret
			pleiad -n host create --name $1 --driver ec2 --address $2 --fingerprint $3 --username $4 --password-file secret --metadata region=$5,vpc=$6,availability-zone=$5$1`,
			zone, target.Address, target.Fingerprint, target.Username, region, c.VPC)
	}
	t.Log(c.Shell(t, `pleiad -n image create "$1" --name nodes --image_replication ON_DEMAND
		pleiad -n flavor create --name node --kind vm --cost 'vm.cpu 2, vm.memory 2 GB'
		pleiad -n subnet create --name zones --portgroups $2,$3,$4 --cidr 100.96.0.0/16 --gateway $6 --dns $6 --range 100.96.200.1-100.96.200.40
		pleiad -n subnet create --name zonal --portgroups $5 --cidr 100.97.0.0/19 --gateway 100.97.0.1 --dns $6 --range 100.97.0.8-100.97.0.15
		pleiad host check a`, image, c.Subnets["a"], c.Subnets["b"], c.Subnets["c"], c.Subnets["a2"], gateway))
}

// receiver returns the node that the address of the cluster demo is routed to, and the hosts of its control plane.
func (c *cloud) receiver(t *testing.T) (node model.VM, hosts []string) {
	t.Helper()
	var nodes []model.VM
	lab.Check(t, json.Unmarshal([]byte(c.Shell(t, "pleiad -o json cluster list-vms demo")), &nodes))
	for _, v := range nodes {
		if v.Pool == "" {
			hosts = append(hosts, v.Host)
		}
		if model.ConditionOf(v.Conditions, "AddressRouted").Status == "True" {
			node = v
		}
	}
	slices.Sort(hosts)
	return node, hosts
}

func (c *cloud) awaitReady(t *testing.T, nodes int) {
	t.Helper()
	lab.Await(t, "the API to list the ready nodes", 5*time.Minute, func() bool {
		return strings.Count(c.Shell(t, "timeout 2 sh list-nodes.sh || true"), " Ready") >= nodes
	})
}

// failOver interrupts the node that receives the address, and waits until another one answers there.
func (c *cloud) failOver(t *testing.T, interrupt, repair string) {
	t.Helper()
	before, _ := c.receiver(t)
	began := time.Now()
	c.Shell(t, interrupt, "pleiad-"+before.ID)
	lab.Await(t, "the address to move", 3*time.Minute, func() bool {
		now, _ := c.receiver(t)
		return now.ID != before.ID
	})
	c.awaitReady(t, 2)
	t.Logf("%s: another node answered after %s", interrupt, time.Since(began).Round(time.Second))
	after, _ := c.receiver(t)
	c.Shell(t, repair, "pleiad-"+before.ID)
	lab.Await(t, "the first node to serve again", 3*time.Minute, func() bool {
		return strings.Contains(c.Shell(t, "lxc exec $1 -- ip address", "pleiad-"+before.ID), before.Networks[0].Floating[0]+"/32")
	})
	if now, _ := c.receiver(t); now.ID != after.ID {
		t.Errorf("got the address on %s, want it to stay on %s", now.Name, after.Name)
	}
}

// TestClusters runs real Kubernetes in containers that stand in for instances.
func TestClusters(t *testing.T) {
	c, image := startCloud(t), os.Getenv("PLEIAD_MACHINE_IMAGE")
	socket := c.runContainers(t, image, c.Dir+"/kubectl")
	c.register(t, image, "a", "b", "c")
	const create = `pleiad -n cluster create -n demo -k KUBERNETES -v node "$@"
		pleiad -n cluster kubeconfig demo --file kubeconfig --break-glass test
		echo exec ./kubectl --kubeconfig kubeconfig get nodes >list-nodes.sh`

	t.Run("zones", func(t *testing.T) {
		defer c.DeleteCluster(t)
		c.Shell(t, create, "--subnet-id", "zones", "--control-plane", "3", "-c", "1", "--add-on", "none")
		c.awaitReady(t, 4)
		if _, hosts := c.receiver(t); !slices.Equal(hosts, []string{"a", "b", "c"}) {
			t.Errorf("got the control plane on %v, want a node in each zone", hosts)
		}
		t.Log(c.Shell(t, "pleiad cluster check demo; pleiad cluster show demo"))
		c.failOver(t, "lxc exec $1 -- pkill -STOP kube-apiserver", "lxc exec $1 -- pkill -CONT kube-apiserver")
		c.failOver(t, "lxc stop --force $1", "lxc start $1")
	})
	t.Run("one-zone", func(t *testing.T) {
		defer c.DeleteCluster(t)
		c.Shell(t, create, "--subnet-id", "zonal", "--control-plane", "3", "-c", "0")
		c.awaitReady(t, 3)
		c.failOver(t, "lxc exec $1 -- pkill -STOP kube-apiserver", "lxc exec $1 -- pkill -CONT kube-apiserver")
		lab.Await(t, "the default add-ons to say why they cannot work", 5*time.Minute, func() bool {
			return strings.Contains(c.Shell(t, "pleiad cluster check demo || true"), "no worker can hold its addresses")
		})
	})
	t.Run("pool-under-lxd", func(t *testing.T) {
		defer c.DeleteCluster(t)
		c.Shell(t, `pleiad -n host create --name basement --driver lxd --address unix:$1 --metadata networks=$2
			pleiad -n subnet create --name basement --portgroups $2 --cidr 100.98.0.0/24 --gateway 100.98.0.1 --dns $3 --unfiltered`, socket, datacenter, gateway)
		c.Shell(t, create+"; pleiad -n cluster pool create demo cloud --subnet zones --count 2", "--subnet-id", "basement", "-c", "0", "--add-on", "none")
		c.awaitReady(t, 3)
		lab.Mentions(t, c.Shell(t, "pleiad cluster check demo; ./kubectl --kubeconfig kubeconfig get nodes -o wide"), "100.98.0.", "100.96.")
	})
	c.Shell(t, "pleiad -n image delete nodes")
	c.isEmpty(t, 0)
}

// TestSwarm covers a kind that a folder describes, whose address also depends on its quorum.
func TestSwarm(t *testing.T) {
	c, image := startCloud(t), os.Getenv("PLEIAD_SWARM_IMAGE")
	c.runContainers(t, image, "")
	c.register(t, image, "a")
	c.Shell(t, `pleiad -n cluster create -n demo -k SWARM -v node --subnet-id zones --control-plane 3 -c 0
		pleiad cluster env demo --shell sh --break-glass test >docker.sh
		echo '. ./docker.sh; cd $DOCKER_CERT_PATH; curl -sS --cacert ca.pem --cert cert.pem --key key.pem https://${DOCKER_HOST#*//}/nodes |
			grep -o "State.:.ready" | sed "s/.*/node Ready/"' >list-nodes.sh`)
	c.awaitReady(t, 3)
	// The node still reaches the server, but not the other managers.
	c.failOver(t, "lxc exec $1 -- nft 'add table ip cut; add chain ip cut in { type filter hook input priority 0; tcp sport 2377 drop; tcp dport 2377 drop; }'",
		"lxc exec $1 -- nft delete table ip cut")
	c.DeleteCluster(t)
}
