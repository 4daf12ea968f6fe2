package kubernetes

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// datastore describes how a cluster's API servers use dedicated etcd nodes.
type datastore struct {
	cluster *model.Cluster
	// external is set if etcd runs on dedicated nodes, and not on the control plane nodes.
	external bool
	// etcd is the cluster's own etcd or that of its provider. It is nil if etcd is not
	// external, or if the provider does not exist any more.
	etcd *etcdCluster
}

// newDatastore finds the etcd nodes that the cluster uses.
func newDatastore(c *lifecycle.Cluster) *datastore {
	v := c.View
	d := &datastore{cluster: v.Cluster, external: hasEtcdNodes(v.Cluster)}
	switch {
	case v.Cluster.Service.Count > 0:
		d.etcd = &etcdCluster{c}
	case v.Provider != nil:
		d.etcd = &etcdCluster{newCluster(v.Provider)}
	}
	return d
}

// credentials returns etcd's CAs and the cluster's client certificate. They are empty until
// the cluster that owns the etcd nodes has issued them.
func (d *datastore) credentials() (ca []byte, client kind.Secret) {
	if d.etcd == nil {
		return nil, kind.Secret{}
	}
	secrets := d.etcd.View.Keyring()
	return secrets.Bundle(secretEtcdCA), secrets.InUse(etcdUserSecret(d.cluster.ID))
}

// waitsForCredentials reports whether the cluster needs a client certificate that does not exist.
func (d *datastore) waitsForCredentials() bool {
	_, client := d.credentials()
	return d.external && len(client.Key) == 0
}

// ready reports whether all etcd nodes are up and the cluster has access.
func (d *datastore) ready() bool {
	return d.etcd != nil && d.etcd.complete() && d.hasUser()
}

// hasUser reports whether the cluster's etcd user exists. The user is kept until the cluster is deleted.
func (d *datastore) hasUser() bool {
	k := d.etcd.Service.Leader
	return d.cluster.Endpoint != "" || (k != nil && k.Node.Report.Done(d.etcd.usersStep(k)))
}

// serversOf returns the list of etcd servers for a node. A new list restarts the API server,
// so the nodes receive it one after the other, and only if the previous list is no longer good
// enough and all etcd members are up.
func (d *datastore) serversOf(n *node, masters nodeList) []string {
	urls, complete := d.etcd.servers()
	told := toldServers(n)
	if told == nil || slices.Equal(told, urls) {
		return urls
	}
	if d.goodEnough(told, urls) {
		return told
	}
	before := true
	for _, o := range masters {
		if o == n {
			before = false
			continue
		}
		if has := o.Told(stepServers); o.Up && o.Health.Responsive() && has != nil &&
			(!o.Node.Report.Done(*has) || before && !d.goodEnough(toldServers(o), urls)) {
			return told // another node restarts its API server first
		}
	}
	if !complete {
		return told
	}
	return urls
}

// goodEnough reports whether the old list can stay: at least two of its servers, or the only
// one, still work, and none of them is about to leave.
func (d *datastore) goodEnough(told, urls []string) bool {
	left := 0
	for _, u := range told {
		if slices.Contains(urls, u) {
			left++
		}
	}
	return left >= min(2, len(urls)) && !slices.ContainsFunc(d.etcd.Service.Nodes, func(n *node) bool {
		return !n.Wanted && !n.Health.Gone() && slices.Contains(told, clientURL(n.Address()))
	})
}

// serversScript configures the API server with the list of etcd servers, and waits until
// the restarted API server is ready.
const serversScript = `set -e
kubeadm init phase control-plane apiserver --config "$1"
until pid=$(pidof kube-apiserver) && tr '\0' '\n' <"/proc/$pid/cmdline" | grep -qxF -- "--etcd-servers=$3"; do sleep 1; done 2>/dev/null
until kubectl --kubeconfig ` + adminConf + ` --server "$2" get --raw /readyz >/dev/null 2>&1; do sleep 1; done`

// serversStep returns the step that configures the API server's list of etcd servers.
func serversStep(address netip.Addr, servers []string) plan.Step {
	return plan.Step{ID: stepServers, Title: "Tell the API server where etcd is",
		Command: &plan.Command{
			Argv:           []string{"sh", "-c", serversScript, "sh", initConfigFile, endpointURL(address), strings.Join(servers, ",")},
			TimeoutSeconds: 180,
		},
		LogUnits: kubeletUnits, LogFiles: podLogs}
}

// toldServers returns the list of etcd servers that the node last received, or nil.
func toldServers(n *node) []string {
	if told := n.Told(stepServers); told != nil && told.Command != nil && len(told.Command.Argv) > 0 {
		return strings.Split(told.Command.Argv[len(told.Command.Argv)-1], ",")
	}
	return nil
}
