package clusters

import (
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/control/cluster/datadisks"
	"github.com/pleiad/pleiad/internal/control/cluster/disruptions"
	"github.com/pleiad/pleiad/internal/control/cluster/nodefacts"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/firewalls"
	"github.com/pleiad/pleiad/internal/control/infra/subnets"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// clusterSecrets holds the keys, certificates and tokens of one cluster.
type clusterSecrets struct {
	ClusterID string                 `json:"clusterId"`
	Secrets   map[string]kind.Secret `json:"secrets"`
	// Passwords are those of the cluster's logins, by user.
	Passwords map[string]string `json:"passwords,omitempty"`
}

// Secrets holds the issued secrets, by cluster id.
var Secrets = store.NewCollection("cluster-secrets", store.Schema[clusterSecrets]{
	ID: func(s *clusterSecrets) string { return s.ClusterID },
})

// Passwords returns the passwords and tokens of a cluster, of its logins and of its outbound access.
func Passwords(r store.Reader, clusterID string) ([]string, error) {
	all, err := deployment.OutboundPasswords(r, clusterID)
	if err != nil {
		return nil, err
	}
	s, err := Secrets.Get(r, clusterID)
	if err != nil {
		return all, store.IgnoreNotFound(err)
	}
	all = slices.AppendSeq(all, maps.Values(s.Passwords))
	for _, secret := range s.Secrets {
		if secret.Token != "" {
			all = append(all, secret.Token)
		}
	}
	return all, nil
}

// View collects the state that a kind needs to decide about a cluster. It includes the service
// nodes of the cluster's provider, and the clusters that use its own service nodes.
func (c *Core) View(cl *model.Cluster) (kind.View, error) {
	v, err := c.partialView(cl, func(*model.VM) bool { return true })
	if err != nil {
		return v, err
	}
	if v.Sources, err = firewalls.OfCluster(c.Store, cl); err != nil || cl.ProviderID == "" {
		return v, err
	}
	other, err := store.Clusters.Get(c.Store, cl.ProviderID)
	if err != nil {
		return v, store.IgnoreNotFound(err)
	}
	provider, err := c.partialView(other, func(vm *model.VM) bool { return vm.Pool == model.ServiceGroup })
	v.Provider = &provider
	return v, err
}

// serviceUsers returns the ids of the clusters that use a cluster's service nodes, sorted.
func serviceUsers(r store.Reader, id string) ([]string, error) {
	users, _, err := store.Clusters.List(r, store.Query{Index: "etcd", Value: id})
	var ids []string
	for _, cl := range users {
		ids = append(ids, cl.ID)
	}
	slices.Sort(ids)
	return ids, err
}

// partialView returns a view of one cluster with some of its VMs. The cluster is a copy;
// everything else is shared with the store's cache and must not be changed.
func (c *Core) partialView(cl *model.Cluster, include func(*model.VM) bool) (kind.View, error) {
	v := kind.View{Now: c.Now(), Addresses: map[string]netip.Addr{}, Secrets: map[string]kind.Secret{}}
	copied := *cl
	v.Cluster = &copied
	img, err := store.Images.Get(c.Store, cl.ImageID)
	switch {
	case err == nil:
		v.Image = img.Node
	case !errors.Is(err, store.ErrNotFound):
		return v, err
	}
	if v.Subnet, err = store.Subnets.Get(c.Store, cl.SubnetID); err != nil {
		return v, err
	}
	if v.PoolCIDRs, err = subnets.CIDRs(c.Store, cl.PoolSubnetIDs()); err != nil {
		return v, err
	}
	outbound, err := deployment.OutboundOf(c.Store, cl)
	if err != nil {
		return v, err
	}
	v.Egress, v.Accounts = outbound.Egress, outbound.Accounts
	if s, err := Secrets.Get(c.Store, cl.ID); err == nil {
		v.Secrets, v.Passwords = s.Secrets, s.Passwords
	} else if !errors.Is(err, store.ErrNotFound) {
		return v, err
	}
	k, err := c.KindOf(cl)
	if err != nil {
		return v, err
	}
	v.Addresses = admission.AddressesOf(k, cl)
	if cl.Service.Count > 0 {
		if v.Users, err = serviceUsers(c.Store, cl.ID); err != nil {
			return v, err
		}
	}
	all, _, err := store.VMs.List(c.Store, store.Query{Index: "clusterId", Value: cl.ID})
	if err != nil {
		return v, err
	}
	for _, vm := range all {
		if !include(vm) {
			continue
		}
		n, err := nodefacts.Of(c.Store, c.Tracker, vm, &v)
		if err != nil {
			return v, err
		}
		v.Nodes = append(v.Nodes, n)
	}
	slices.SortFunc(v.Nodes, func(a, b kind.Node) int { return strings.Compare(a.VM.Name, b.VM.Name) })
	disruptions.Complete(&v)
	err = datadisks.MarkEmpty(c.Store, &v)
	return v, err
}
