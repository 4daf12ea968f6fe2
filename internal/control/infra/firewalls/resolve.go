// Package firewalls turns the allowed sources of clusters and VMs into addresses, and follows the objects that they name.
// A cluster's nodes enforce its sources themselves. For a VM, this package has the host do it.
package firewalls

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/sources"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/store"
)

// project has the VMs of a project, and the names of its clusters by id.
type project struct {
	clusterNames map[string]string
	vms          []*model.VM
}

func projectOf(r store.Reader, id string) (p project, err error) {
	in := store.Query{Index: "projectId", Value: id}
	clusters, _, err := store.Clusters.List(r, in)
	if err != nil {
		return p, err
	}

	p.clusterNames = map[string]string{}
	for _, cl := range clusters {
		p.clusterNames[cl.ID] = strings.ToLower(cl.Name)
	}

	p.vms, _, err = store.VMs.List(r, in)
	return p, err
}

// nameOf returns the entry that stands for a VM: its own, or that of its cluster.
func (p project) nameOf(v *model.VM) sources.Object {
	if name, isNode := p.clusterNames[v.ClusterID]; isNode {
		return sources.Object{Kind: sources.Cluster, Name: name}
	}
	return sources.Object{Kind: sources.VM, Name: strings.ToLower(v.Name)}
}

// Resolve returns the addresses in a list that was checked. A name that nothing has any more adds none.
func Resolve(r store.Reader, projectID, text string) ([]netip.Prefix, error) {
	list, err := sources.Parse(text)
	if err != nil || len(list.Objects) == 0 {
		return sources.Compact(list.Ranges), err
	}

	p, err := projectOf(r, projectID)
	for _, v := range p.vms {
		if slices.Contains(list.Objects, p.nameOf(v)) {
			list.Ranges = append(list.Ranges, sources.OfVM(v)...)
		}
	}
	return sources.Compact(list.Ranges), err
}

// Check refuses a new list that is malformed, or that adds a name whose addresses Pleiad cannot follow.
func Check(r store.Reader, projectID, text, was string) error {
	if text == "" || text == was {
		return nil
	}

	list, err := sources.Parse(text)
	if err != nil {
		return model.Errorf(model.CodeInvalidEntity, "allowedSources: %v", err).WithAction(`correct it, or turn it off with ""`)
	}
	p, err := projectOf(r, projectID)
	if err != nil {
		return err
	}

	before, _ := sources.Parse(was) // it may be empty
	for _, o := range list.Objects {
		if err := p.check(o); err != nil && !slices.Contains(before.Objects, o) {
			return err
		}
	}
	return nil
}

func (p project) check(o sources.Object) error {
	var known []string
	for _, v := range p.vms {
		name := p.nameOf(v)
		if name == o && name.Kind == sources.VM && len(sources.OfVM(v)) == 0 {
			return model.Errorf(model.CodeInvalidEntity, "allowedSources: Pleiad does not know the address of VM %s, which comes from DHCP", v.Name).
				WithAction("write its address or its subnet's range")
		}
		known = append(known, name.String())
	}

	if slices.Contains(known, o.String()) {
		return nil
	}

	err := model.Errorf(model.CodeInvalidEntity, "allowedSources: the project has no %s named %q", o.Kind, model.Clip(o.Name))
	if closest, found := input.Closest(o.String(), known); found {
		return err.WithAction("did you mean %s?", closest)
	}
	return err.WithAction("create it first; for one in another project, write its addresses")
}

// OfCluster returns who may connect to a cluster. That includes the clusters that Pleiad has told to use its etcd or its
// monitoring store.
func OfCluster(r store.Reader, cl *model.Cluster) (s kind.Sources, err error) {
	if cl.AllowedSources == "" {
		return s, nil
	}
	if s.Allowed, err = Resolve(r, cl.ProjectID, cl.AllowedSources); err != nil {
		return s, err
	}

	etcd, err := etcdGuests(r, cl)
	if err != nil {
		return s, err
	}
	monitoring, err := storeGuests(r, cl)
	s.Guests = []kind.Guests{etcd, monitoring}
	return s, err
}

func etcdGuests(r store.Reader, cl *model.Cluster) (g kind.Guests, _ error) {
	users, _, err := store.Clusters.List(r, store.Query{Index: "etcd", Value: cl.ID})
	if err != nil || len(users) == 0 {
		return g, err
	}

	for _, user := range users {
		masters, err := addressesOf(r, "clusterId", user.ID, func(v *model.VM) bool { return v.Pool == "" })
		if err != nil {
			return g, err
		}
		g.From = append(g.From, masters...)
	}

	g.To, err = addressesOf(r, "clusterId", cl.ID, func(v *model.VM) bool { return v.Pool == model.ServiceGroup })
	return g, err
}

func storeGuests(r store.Reader, cl *model.Cluster) (g kind.Guests, err error) {
	if a := cl.AddOn(addon.MonitoringStore); a != nil {
		g.To = sources.OfAddresses(a.Addresses)
		g.From, err = addressesOf(r, "projectId", cl.ProjectID, func(v *model.VM) bool { return v.ClusterID != "" })
	}
	return g, err
}

func addressesOf(r store.Reader, index, id string, match func(*model.VM) bool) (ranges []netip.Prefix, _ error) {
	all, _, err := store.VMs.List(r, store.Query{Index: index, Value: id})
	for _, v := range all {
		if match(v) {
			ranges = append(ranges, sources.OfVM(v)...)
		}
	}
	return ranges, err
}

// onNewAddresses calls a function with a project in which a name may now stand for other addresses.
func onNewAddresses(w *reconcile.Waker, changed func(projectID string)) {
	reconcile.Follow(w, store.VMs, func(e store.Event[model.VM]) {
		isSame := e.Old != nil && e.New != nil && e.Old.ProjectID == e.New.ProjectID && e.Old.ClusterID == e.New.ClusterID &&
			e.Old.Name == e.New.Name && slices.Equal(sources.OfVM(e.Old), sources.OfVM(e.New))
		for _, v := range []*model.VM{e.Old, e.New} {
			if v != nil && !isSame {
				changed(v.ProjectID)
			}
		}
	})
}

// WakeClusters wakes the clusters with allowed sources whenever the addresses in their project change.
func WakeClusters(w *reconcile.Waker, r store.Reader) {
	onNewAddresses(w, func(projectID string) {
		all, _, _ := store.Clusters.List(r, store.Query{Index: "projectId", Value: projectID}) // otherwise their next pass notices it
		for _, cl := range all {
			if cl.AllowedSources != "" {
				w.Wake(cl.ID)
			}
		}
	})
}
