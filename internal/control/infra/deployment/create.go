package deployment

import (
	"errors"

	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// DefaultDiskFlavor is the flavor of persistent disks that a new installation has.
const DefaultDiskFlavor = "default-disk"

// Create stores what a new installation starts with: the deployment, and a flavor for disks.
func Create(tx *store.Tx, now int64) error {
	disk := tenancy.NewFlavor(model.FlavorCreateSpec{Name: DefaultDiskFlavor, Kind: model.FlavorPersistentDisk,
		Cost: []model.QuotaLineItem{{Key: model.FlavorPersistentDisk, Value: 1, Unit: model.UnitCount}}}, now)
	disk.Automatic = true
	return errors.Join(store.Flavors.Put(tx, disk), store.Deployments.Put(tx, &model.Deployment{
		Meta:  model.Meta{ID: ID, Kind: "deployment", CreatedTime: now},
		State: model.StateReady, ImageDatastores: []string{}, Auth: model.AuthInfo{Enabled: true},
		ClusterConfigurations: []model.ClusterConfiguration{}, UndoDays: model.DefaultUndoDays,
	}))
}
