package backups

import (
	"cmp"
	"maps"
	"slices"

	"github.com/pleiad/pleiad/internal/control/cluster/copies"
	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/store"
)

// Source implements clusters.Backups.
func (c *Core) Source(projectID, backupID string) (copies.Source, error) {
	b, hidden, err := completed(c.Store, projectID, backupID)
	if err != nil {
		return copies.Source{}, err
	}
	return copies.NewSource(c.Store, b, hidden.Outbound, slices.Collect(maps.Keys(hidden.AddOns)))
}

// CopySettings implements clusters.Backups.
func (c *Core) CopySettings(cl *model.Cluster, image *model.NodeImage, spec *model.ClusterCreateSpec) error {
	b, hidden, err := completed(c.Store, cl.ProjectID, spec.BackupID)
	if err != nil {
		return err
	}
	if spec.WorkerCount == nil && len(b.Pools) > 0 {
		if err := c.copyPools(cl, b); err != nil {
			return err
		}
		cl.Converged = *cmp.Or(spec.Converged, new(b.Converged || cl.Workers() == 0))
	}
	enabled, err := addon.Apply(image, cl, model.AddOnChange{Enable: spec.AddOns}) // includes those that they require
	if err != nil {
		return err
	}
	values := model.AddOnValues{}
	maps.Copy(values, spec.AddOnValues)
	for _, a := range enabled {
		values[a.Name] = mergeValues(hidden.AddOns[a.Name], spec.AddOnValues[a.Name])
	}
	spec.AddOnValues = values
	return nil
}

// mergeValues overrides saved values with given ones. An empty value removes the saved one, which
// a newer add-on may no longer know.
func mergeValues(saved, given map[string]string) map[string]string {
	merged := map[string]string{}
	maps.Copy(merged, saved)
	maps.Copy(merged, given)
	maps.DeleteFunc(merged, func(_, v string) bool { return v == "" })
	return merged
}

// copyPools gives a planned cluster the workers of a backup. Requested flavors apply to the first pool.
func (c *Core) copyPools(cl *model.Cluster, b *model.ClusterBackup) error {
	requested := cl.Pools[0]
	workers := slices.DeleteFunc(slices.Clone(b.Pools), func(p model.Pool) bool { return p.Role != "" })
	cl.Pools, cl.WorkerCount = append(workers, cl.Pools[1:]...), cl.WorkerCount-requested.Count
	first := &cl.Pools[0]
	first.Flavor, first.DiskFlavor = cmp.Or(requested.Flavor, first.Flavor), cmp.Or(requested.DiskFlavor, first.DiskFlavor)
	for _, p := range cl.Pools[:len(workers)] {
		cl.WorkerCount += p.Count
		if err := c.checkPool(p); err != nil {
			cause := c.Explain(err)
			return model.Errorf(cause.Code, "cannot recreate pool %s of backup %s: %s", p.Name, b.Name, cause.Message).
				WithAction("set the number of workers to create the cluster without the backup's pools")
		}
	}
	return nil
}

// checkPool checks that the flavors and the zone of a saved pool still exist.
func (c *Core) checkPool(p model.Pool) error {
	_, err1 := tenancy.FlavorNamed(c.Store, model.FlavorVM, p.Flavor, "flavor")
	_, err2 := tenancy.FlavorNamed(c.Store, model.FlavorEphemeralDisk, p.DiskFlavor, "diskFlavor")
	if err := cmp.Or(err1, err2); err != nil || p.ZoneID == "" {
		return err
	}
	_, err := store.Lookup(c.Store, store.Zones, p.ZoneID, model.CodeAvailabilityZoneNotFound)
	return err
}

// Inherit implements clusters.Backups.
func (c *Core) Inherit(tx *store.Tx, cl *model.Cluster) (map[string]kind.Secret, error) {
	b, hidden, err := completed(tx, cl.ProjectID, cl.Restore.BackupID)
	if err != nil {
		return nil, err
	}
	if b.Type != cl.Type {
		return nil, model.Errorf(model.CodeInvalidEntity, "type must be %s, as in backup %s (was %s)", b.Type, b.Name, cl.Type)
	}
	k, image, err := c.restorer(cl)
	if err != nil {
		return nil, err
	}
	hidden.removeAddOns(cl, image)
	_, err = k.PlanRestore(kind.View{Cluster: cl, Image: image}, b, hidden.Origin)
	if err != nil {
		return nil, err
	}
	return hidden.Origin.Secrets, c.Contents.Restore(tx, cl, b.ID, false)
}
