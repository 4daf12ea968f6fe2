// Package controltest runs controllers against a real store and simulated hosts and nodes.
package controltest

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/cluster/addons"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// Dump returns the stored objects as JSON, keyed by collection and ID. It omits tasks and the fields
// that change in the background: host measurements and occupants, and the replicas that hold an image.
func (w *World) Dump() map[string]string {
	w.T.Helper()
	all := map[string]string{}
	add(w, all, "tenants", store.Tenants, func(v *model.Tenant) string { return v.ID })
	add(w, all, "tickets", store.ResourceTickets, func(v *model.ResourceTicket) string { return v.ID })
	add(w, all, "projects", store.Projects, func(v *model.Project) string { return v.ID })
	add(w, all, "flavors", store.Flavors, func(v *model.Flavor) string { return v.ID })
	add(w, all, "images", store.Images, func(v *model.Image) string { return v.ID })
	add(w, all, "zones", store.Zones, func(v *model.Zone) string { return v.ID })
	add(w, all, "hosts", store.Hosts, func(v *model.Host) string { return v.ID })
	add(w, all, "datastores", store.Datastores, func(v *model.Datastore) string { return v.ID })
	add(w, all, "subnets", store.Subnets, func(v *model.Subnet) string { return v.ID })
	add(w, all, "vms", store.VMs, func(v *model.VM) string { return v.ID })
	add(w, all, "disks", store.Disks, func(v *model.Disk) string { return v.ID })
	add(w, all, "deleted", store.Deleted, func(v *model.Deleted) string { return v.ID })
	add(w, all, "remains", store.Remains, func(v *model.Remains) string { return v.ID })
	add(w, all, "orphans", store.Orphans, func(v *model.Orphan) string { return v.ID })
	add(w, all, "clusters", store.Clusters, func(v *model.Cluster) string { return v.ID })
	add(w, all, "deployments", store.Deployments, func(v *model.Deployment) string { return v.ID })
	add(w, all, "secrets", store.Secrets, func(v *model.Secret) string { return v.ID })
	add(w, all, "leases", ledger.Leases, (*model.Lease).Key)
	add(w, all, "host-usages", ledger.HostUsages, func(v *model.HostUsage) string { return v.HostID })
	addRecords(w, all)
	return all
}

func add[T any](w *World, all map[string]string, name string, c *store.Collection[T], id func(*T) string) {
	w.T.Helper()
	items, _, err := c.List(w.Store, store.Query{})
	if err != nil {
		w.T.Fatal(err)
	}
	for _, v := range items {
		switch o := any(v).(type) {
		case *model.Host:
			v = any(withoutMeasurements(o)).(*T)
		case *model.HostUsage:
			stripped := *o
			stripped.Occupant = ""
			v = any(&stripped).(*T)
		case *model.Image:
			stripped := *o
			stripped.Replicas = nil
			v = any(&stripped).(*T)
		}
		b, err := json.Marshal(v)
		if err != nil {
			w.T.Fatal(err)
		}
		all[name+"/"+id(v)] = string(b)
	}
}

func withoutMeasurements(h *model.Host) *model.Host {
	out := *h
	out.Conditions = slices.Clone(h.Conditions)
	for i := range out.Conditions {
		out.Conditions[i].Time = 0
	}
	out.Facts.Datastores = slices.Clone(h.Facts.Datastores)
	for i := range out.Facts.Datastores {
		out.Facts.Datastores[i].Free = 0
	}
	return &out
}

// Same checks that two dumps are equal.
func Same(t testing.TB, before, after map[string]string) {
	t.Helper()
	if diff := cmp.Diff(before, after); diff != "" {
		t.Errorf("the store changed (-before +after):\n%s", diff)
	}
}

// Audit checks, at a single revision, that every ledger matches the existing objects and that deleted
// objects left no records.
func (w *World) Audit() {
	w.T.Helper()
	if err := w.AuditWithin(context.Background()); err != nil {
		w.T.Fatal(err)
	}
}

// AuditWithin is like Audit, but returns an error if ctx ends first. Under heavy writes, the audit's
// transaction can conflict on every attempt.
func (w *World) AuditWithin(ctx context.Context) error {
	w.T.Helper()
	var problems []string
	_, err := w.Store.Update(ctx, "", func(tx *store.Tx) error {
		problems = nil
		clusters := MustList(w, tx, store.Clusters)
		vms := MustList(w, tx, store.VMs)
		disks := MustList(w, tx, store.Disks)
		var want, has []string

		// A project's usage is the total cost of its clusters, VMs and disks.
		used := map[string]quota.Set{}
		for _, p := range MustList(w, tx, store.Projects) {
			used[p.ID] = Parse(w, p.ResourceTicket.Limits).Zero()
		}
		take := func(projectID string, lines []model.QuotaLineItem) {
			sum, err := used[projectID].Add(Parse(w, lines))
			if err != nil {
				w.T.Error(err)
			}
			used[projectID] = sum
		}
		for _, c := range clusters {
			take(c.ProjectID, c.Reserved)
		}
		for _, v := range vms {
			if v.IsStandalone() {
				take(v.ProjectID, v.Cost)
			}
		}
		for _, d := range disks {
			take(d.ProjectID, d.Cost)
		}
		for _, img := range MustList(w, tx, store.Images) {
			take(img.ProjectID, img.Cost)
		}
		for _, p := range MustList(w, tx, store.Projects) {
			if got := Parse(w, p.ResourceTicket.Usage); !Equal(got, used[p.ID]) {
				problems = append(problems, "project: got usage "+got.String()+", want "+used[p.ID].String())
			}
		}

		// A ticket's usage is the sum of its projects' limits.
		taken := map[string]quota.Set{}
		for _, t := range MustList(w, tx, store.ResourceTickets) {
			taken[t.ID] = Parse(w, t.Limits).Zero()
		}
		for _, p := range MustList(w, tx, store.Projects) {
			sum, err := taken[p.ResourceTicket.TenantTicketID].Add(Parse(w, p.ResourceTicket.Limits))
			if err != nil {
				return err
			}
			taken[p.ResourceTicket.TenantTicketID] = sum
		}
		for _, t := range MustList(w, tx, store.ResourceTickets) {
			if got := Parse(w, t.Usage); !Equal(got, taken[t.ID]) {
				problems = append(problems, "ticket "+t.Name+": got usage "+got.String()+", want "+taken[t.ID].String())
			}
		}

		// Orphans keep their resources until they are removed.
		holders, held := slices.Clone(vms), slices.Clone(disks)
		for _, v := range vms {
			if v.Relocation.Move != nil {
				holders = append(holders, v.OtherCopy())
			}
		}
		var floating []model.Lease
		for _, o := range MustList(w, tx, store.Orphans) {
			floating = append(floating, o.Leases...)
			if o.VM != nil {
				holders = append(holders, o.VM)
			}
			if o.Disk != nil {
				held = append(held, o.Disk)
			}
		}

		// Deleted VMs and disks keep their space and their addresses until they are purged.
		var kept []*model.VM
		for _, r := range MustList(w, tx, store.Remains) {
			_, err := store.Deleted.Get(tx, r.ID)
			if isListed := r.Purged == "" && r.Undo.PartOf == ""; isListed != (err == nil) {
				problems = append(problems, "the list of deleted objects is wrong about "+r.Name)
			}
			if r.Purged != "" || r.Cluster != nil {
				continue
			}

			space := &model.Disk{CapacityGB: int(r.Reserved().Disk >> 30)}
			space.SetPlace(r.Place())
			if held = append(held, space); r.VM != nil {
				kept = append(kept, r.VM)
			}
		}

		// A host's usage is the sum of the reservations of its VMs and disks.
		ledgers := map[string]*model.HostUsage{}
		for _, u := range MustList(w, tx, ledger.HostUsages) {
			ledgers[u.HostID] = u
		}
		for _, h := range MustList(w, tx, store.Hosts) {
			sum := &model.HostUsage{HostID: h.ID, Closed: h.State != model.HostReady, DedicatedTo: h.TenantID}
			u := ledgers[h.ID]
			if u != nil && u.Nodes > 0 {
				sum.Occupant = u.Occupant // it may be unknown, but must not be wrong
			}
			for _, v := range holders {
				if v.HostID == h.ID && !v.GaveWay {
					sum.Used, sum.Nodes = sum.Used.Add(v.Reserved), sum.Nodes+1
					sum.Sizes, sum.Devices = placement.CountSize(sum.Sizes, v.Size, 1), sum.Devices.Add(v.Devices)
					if p, err := store.Projects.Get(tx, v.ProjectID); err == nil && p.Occupant() != sum.Occupant {
						sum.Occupant = ""
					}
					if sum.Datastores == nil {
						sum.Datastores = map[string]int64{}
					}
					if v.Datastore != "" { // a held orphan has no datastore
						sum.Datastores[v.Datastore] += v.Reserved.Disk
					}
				}
			}
			for _, d := range held {
				for _, place := range []*model.DiskPlace{new(d.Place()), d.Moving, d.Left} { // each copy uses space
					if place == nil || place.HostID != h.ID {
						continue
					}
					sum.Used = sum.Used.Add(d.Reserved())
					if sum.Datastores == nil {
						sum.Datastores = map[string]int64{}
					}
					sum.Datastores[place.Datastore] += d.Reserved().Disk
				}
			}
			if u != nil && len(u.Datastores) == 0 {
				u.Datastores = nil
			}
			if len(sum.Datastores) == 0 {
				sum.Datastores = nil
			}
			if h.IsRegistered() && !cmp.Equal(sum, u) {
				problems = append(problems, "ledger of host "+h.Address+" (-want +got): "+cmp.Diff(sum, u))
			}
			if u != nil && u.Used.Memory > h.Facts.Capacity.Memory {
				problems = append(problems, "host "+h.Address+" is oversubscribed")
			}
		}

		// All hosts together reserve no more than a shared datastore has.
		for _, d := range MustList(w, tx, store.Datastores) {
			var reserved int64
			for _, m := range d.Mounts {
				if u := ledgers[m.HostID]; u != nil {
					reserved += u.Datastores[m.Name]
				} else {
					problems = append(problems, "datastore "+d.Name+" lists a host that no longer exists")
				}
			}
			if reserved > d.Capacity {
				problems = append(problems, "datastore "+d.Name+" is oversubscribed")
			}
		}

		// Every VM address and cluster endpoint has exactly one lease.
		for _, c := range clusters {
			floating = append(floating, addons.Leases(c)...)
			if a := c.ExtendedProperties[kind.EndpointAddress+"_ip"]; a != "" {
				want = append(want, c.SubnetID+","+a+" "+c.ID)
			}
		}
		for _, l := range floating {
			want = append(want, l.Key()+" "+l.OwnerID)
		}
		for _, v := range slices.Concat(holders, kept) {
			for _, n := range v.Networks {
				if n.IPAddress == "" {
					continue
				}
				want = append(want, n.SubnetID+","+n.IPAddress+" "+v.ID)
			}
		}
		for _, l := range MustList(w, tx, ledger.Leases) {
			has = append(has, l.Key()+" "+l.OwnerID)
			if tenant := ledger.TenantOfOwner(tx, l.OwnerID); tenant != "" && l.TenantID != tenant {
				problems = append(problems, "address "+l.Address+": got tenant "+l.TenantID+", want "+tenant)
			}
		}
		if diff := cmp.Diff(Sorted(want), Sorted(has)); diff != "" {
			problems = append(problems, "leases (-want +got): "+diff)
		}
		problems = append(problems, staleRecords(w, tx, vms, clusters)...)
		return nil
	})
	if err != nil {
		return err
	}
	for _, s := range problems {
		w.T.Error(s)
	}
	return nil
}

// AuditHosts runs Audit and checks that the hosts have exactly the VMs and disks in the store.
func (w *World) AuditHosts() {
	w.T.Helper()
	w.Audit()
	want, has := []string{}, []string{}
	vms, _, err := store.VMs.List(w.Store, store.Query{})
	if err != nil {
		w.T.Fatal(err)
	}
	for _, v := range vms {
		want = append(want, v.Host+" "+v.Instance())
	}
	hosts, _, err := store.Hosts.List(w.Store, store.Query{})
	if err != nil {
		w.T.Fatal(err)
	}
	for _, h := range hosts {
		for _, spec := range w.Fleet.Host(h.Address).Specs() {
			has = append(has, h.Address+" "+spec.ID)
		}
	}
	disks, _, err := store.Disks.List(w.Store, store.Query{})
	if err != nil {
		w.T.Fatal(err)
	}
	remains, _, err := store.Remains.List(w.Store, store.Query{})
	if err != nil {
		w.T.Fatal(err)
	}
	for _, r := range remains {
		if r.VM != nil {
			want = append(want, r.VM.Host+" "+r.VM.Instance())
		} else if r.Disk != nil {
			disks = append(slices.Clip(disks), r.Disk)
		}
	}
	for _, d := range disks {
		for _, id := range ledger.HostsOf(w.Store, d) {
			want = append(want, id+" disk "+d.Volume)
		}
	}
	for _, h := range hosts {
		for _, id := range w.Fleet.Host(h.Address).DiskIDs() {
			has = append(has, h.ID+" disk "+id)
		}
	}
	if diff := cmp.Diff(Sorted(want), Sorted(has)); diff != "" {
		w.T.Errorf("VMs and disks on hosts (-store +hosts): %s", diff)
	}
}

// Sorted sorts s in place and returns it.
func Sorted(s []string) []string { slices.Sort(s); return s }

// MustList returns all objects of a collection.
func MustList[T any](w *World, tx *store.Tx, c *store.Collection[T]) []*T {
	items, _, err := c.List(tx, store.Query{})
	if err != nil {
		w.T.Fatal(err)
	}
	return items
}

// Parse parses quota line items and fails the test if they are invalid.
func Parse(w *World, lines []model.QuotaLineItem) quota.Set {
	s, err := quota.Parse("lines", lines)
	if err != nil {
		w.T.Fatal(err)
	}
	return s
}

// Equal reports whether two sets hold the same amounts, regardless of units.
func Equal(a, b quota.Set) bool {
	_, less := a.Sub(b)
	_, more := b.Sub(a)
	return less == nil && more == nil
}

func addRecords(w *World, all map[string]string) {
	for name, keys := range Records(w, w.Store) {
		for _, k := range keys {
			all[name+"/"+k] = ""
		}
	}
}

// Records returns the IDs in each internal collection, which the API does not expose.
func Records(w *World, r store.Reader) map[string][]string {
	out := map[string][]string{}
	p, _, err1 := nodes.Plans.List(r, store.Query{})
	for _, v := range p {
		out["plans"] = append(out["plans"], v.NodeID)
	}
	rep, _, err2 := nodes.Reports.List(r, store.Query{})
	for _, v := range rep {
		out["reports"] = append(out["reports"], v.NodeID)
	}
	e, _, err3 := nodes.Enrollments.List(r, store.Query{})
	for _, v := range e {
		out["enrollments"] = append(out["enrollments"], v.NodeID)
	}
	s, _, err4 := clusters.Secrets.List(r, store.Query{})
	for _, v := range s {
		out["cluster-secrets"] = append(out["cluster-secrets"], v.ClusterID)
	}
	past, _, err5 := nodes.PastWork.List(r, store.Query{})
	for _, v := range past {
		out["past-work"] = append(out["past-work"], v.NodeID)
	}
	if err := errors.Join(err1, err2, err3, err4, err5); err != nil {
		w.T.Fatal(err)
	}
	return out
}

// staleRecords describes the records left behind by deleted VMs and clusters.
func staleRecords(w *World, tx *store.Tx, vms []*model.VM, clusters []*model.Cluster) (problems []string) {
	known := map[string]bool{}
	for _, v := range vms {
		known[v.ID] = true
	}
	for _, c := range clusters {
		known[c.ID] = true
	}
	for _, r := range MustList(w, tx, store.Remains) {
		known[r.ID] = r.Cluster != nil
	}
	all := Records(w, tx)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		for _, id := range all[name] {
			if !known[id] {
				problems = append(problems, name+" has a record of "+id+", which no longer exists")
			}
		}
	}
	return problems
}

// Unfinished returns the operations of all unfinished tasks, separated by commas.
func (w *World) Unfinished() string {
	tasks, _, err := store.Tasks.List(w.Store, store.Query{})
	if err != nil {
		w.T.Fatal(err)
	}
	var open []string
	for _, t := range tasks {
		if !t.State.Finished() {
			open = append(open, t.Operation)
		}
	}
	return strings.Join(open, ", ")
}
