package store

import (
	"cmp"
	"encoding/json"

	"github.com/pleiad/pleiad/internal/model"
)

// nameEntity gives a new task the name of its object, which the task may outlive.
func nameEntity(tx *Tx, t *model.Task) {
	named := []*schema{
		Clusters.sch, VMs.sch, Disks.sch, Hosts.sch, Images.sch, Subnets.sch, Tenants.sch, Projects.sch, ResourceTickets.sch,
		Flavors.sch, Zones.sch, WarmPools.sch, ClusterBackups.sch, DataBackups.sch, Orphans.sch, Users.sch, ServiceAccounts.sch,
	}
	for _, sch := range named {
		st := tx.peek(sch, t.Entity.ID)
		if st == nil {
			continue
		}
		var object struct{ Name, Address string } // a host needs no name
		if raw, err := st.json(); err == nil && json.Unmarshal(raw, &object) == nil {
			t.EntityName = cmp.Or(t.EntityName, object.Name, object.Address)
		}
		return
	}
}

// peek returns an object as the transaction wrote it, or else as it was before, even if the
// transaction deletes it. The commit does not depend on the result.
func (t *Tx) peek(sch *schema, id string) *state {
	for _, l := range []*layer{t.own, t.batch} {
		if st := l.writes[objectKey{sch, id}]; st != nil {
			return st
		}
	}
	t.cache.mu.RLock()
	defer t.cache.mu.RUnlock()
	if e := t.cache.tables[sch].byID[id]; e != nil {
		return &state{val: e.val}
	}
	return nil
}
