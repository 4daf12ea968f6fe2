// Package addons changes the add-ons of clusters, and manages their floating addresses: leases,
// quota and the hosts' address filters. The cluster's kind installs the add-ons.
package addons

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/history"
	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// Service carries out operations on add-ons.
type Service struct {
	tasks.Base
	tasks.Writer
	Ledger *ledger.Ledger
}

// ChangeAddOns enables, disables and configures add-ons. Their health shows the progress.
func (s *Service) ChangeAddOns(ctx context.Context, id string, change model.AddOnChange) (*model.Task, error) {
	task := s.CompletedTask("CHANGE_CLUSTER_ADD_ONS", model.Entity{ID: id, Kind: "cluster"})
	return task, s.UpdateLedgers(ctx, func(tx *store.Tx) error {
		cl, err := store.Lookup(tx, store.Clusters, id, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		if cl.State == model.ClusterPendingDelete {
			return model.Errorf(model.CodeStateError, "cluster %s is being deleted", cl.Name).WithAction("follow it with 'pleiad task monitor %s'", cl.TaskID)
		}
		if slices.Contains(change.Disable, "storage") {
			if err := checkDetached(tx, cl); err != nil {
				return err
			}
		}
		if err := Store(tx, s.Ledger, *cl, change); err != nil {
			return err
		}
		if err := tasks.SetProject(tx, task, cl.ProjectID); err != nil {
			return err
		}
		return history.PutTask(tx, task)
	})
}

// checkDetached refuses a cluster with attached volumes. Without their driver, its nodes could
// not unmount them.
func checkDetached(tx *store.Tx, cl *model.Cluster) error {
	disks, _, err := store.Disks.List(tx, store.Query{Index: "projectId", Value: cl.ProjectID})
	for _, d := range disks {
		if d.ClusterID == cl.ID && len(d.VMs) > 0 {
			return model.Errorf(model.CodePersistentDiskAttached, "cannot disable add-on storage: the volume of claim %s is attached", d.Claim).
				WithAction("delete the pods that use volumes")
		}
	}
	return err
}

// Store stores a cluster with changed add-ons, and reserves or retires their addresses. An empty
// change does that for a cluster that is new or has a new image.
func Store(tx *store.Tx, l *ledger.Ledger, cl model.Cluster, change model.AddOnChange) error {
	img, err := store.Lookup(tx, store.Images, cl.ImageID, model.CodeImageNotFound)
	if err != nil {
		return err
	}
	if cl.AddOns, err = addon.Apply(img.Node, &cl, change); err != nil {
		return err
	}
	before := len(cl.AddOnAddresses())
	for i := range cl.AddOns {
		a, wanted := &cl.AddOns[i], 0
		if !a.Removing {
			if wanted, err = addon.AddressesIn(&cl, img.Node.AddOn(a.Name), a.Values); err != nil {
				return err
			}
		}
		if err := resize(tx, l, &cl, a, wanted); err != nil {
			return err
		}
		a.Health.Time = cmp.Or(a.Health.Time, l.Now())
	}
	if err := charge(tx, l, &cl, len(cl.AddOnAddresses())-before); err != nil {
		return err
	}
	return store.Clusters.Put(tx, &cl)
}

// Needs returns the number of addresses and the quota that Store takes for a new cluster.
func Needs(img *model.NodeImage, cl *model.Cluster) (addresses int, cost quota.Set) {
	for _, a := range cl.AddOns {
		wanted, _ := addon.AddressesIn(cl, img.AddOn(a.Name), a.Values) // Store refuses it
		addresses += wanted
	}
	if addresses == 0 {
		return 0, nil
	}
	return addresses, quota.Set{quota.KeyFloatingIP: quota.Count(int64(addresses))}
}

// resize gives an add-on the wanted number of addresses.
func resize(tx *store.Tx, l *ledger.Ledger, cl *model.Cluster, a *model.ClusterAddOn, wanted int) error {
	if wanted <= len(a.Addresses) {
		a.Addresses, cl.RetiredAddresses = a.Addresses[:wanted], slices.Concat(cl.RetiredAddresses, a.Addresses[wanted:])
		return nil
	}
	// Retired addresses cost no quota, so they must not accumulate while a host is down.
	reused := min(wanted-len(a.Addresses), len(cl.RetiredAddresses))
	a.Addresses, cl.RetiredAddresses = slices.Concat(a.Addresses, cl.RetiredAddresses[:reused]), cl.RetiredAddresses[reused:]
	subnet, err := store.Lookup(tx, store.Subnets, cl.SubnetID, model.CodeNetworkNotFound)
	if err != nil {
		return err
	}
	p, err := store.Lookup(tx, store.Projects, cl.ProjectID, model.CodeProjectNotFound)
	if err != nil {
		return err
	}
	leased, err := l.Lease(tx, subnet, ledger.Holder{TenantID: p.TenantID}, slices.Repeat([]string{cl.ID}, wanted-len(a.Addresses)))
	for _, address := range leased {
		a.Addresses = append(a.Addresses, address.String())
	}
	return err
}

// charge takes the quota for a number of addresses, or returns it if the number is negative.
func charge(tx *store.Tx, l *ledger.Ledger, cl *model.Cluster, addresses int) error {
	if addresses == 0 {
		return nil
	}
	p, err := store.Lookup(tx, store.Projects, cl.ProjectID, model.CodeProjectNotFound)
	if err != nil {
		return err
	}
	cost := quota.Set{quota.KeyFloatingIP: quota.Count(int64(max(addresses, -addresses)))}
	if addresses < 0 {
		if err := l.Return(nil, &cl.Reserved, cost.Lines(), cl.ID); err != nil {
			return err
		}
		if err := l.ReturnQuota(p, cost.Lines()); err != nil {
			return err
		}

		return store.Projects.Put(tx, p)
	}
	if err := ledger.ReserveQuota(p, cost); err != nil {
		return err
	}
	cl.Reserved, err = ledger.Sum(cl.Reserved, cost.Lines())
	return errors.Join(err, store.Projects.Put(tx, p))
}

// Leases returns the leases that a cluster holds for its add-ons.
func Leases(cl *model.Cluster) (leases []model.Lease) {
	for _, a := range append(cl.AddOnAddresses(), cl.RetiredAddresses...) {
		leases = append(leases, model.Lease{SubnetID: cl.SubnetID, Address: a, OwnerID: cl.ID})
	}
	return leases
}

// Record copies what a kind has observed into a cluster, and forgets add-ons that have been removed.
func Record(cl *model.Cluster, observed map[string]kind.AddOnStatus, now int64) {
	var kept []model.ClusterAddOn
	for _, a := range cl.AddOns {
		s, ok := observed[a.Name]
		if ok {
			s.Health.Time = now
			a.Version, a.Health = cmp.Or(s.Version, a.Version), model.SetCondition([]model.Condition{a.Health}, s.Health)[0]
		}
		if !s.Removed {
			kept = append(kept, a)
		}
	}
	cl.AddOns = kept
}
