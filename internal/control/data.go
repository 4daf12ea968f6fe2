package control

import (
	"path/filepath"
	"slices"

	"golang.org/x/sync/semaphore"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/cluster/backups"
	"github.com/pleiad/pleiad/internal/control/cluster/databackups"
	"github.com/pleiad/pleiad/internal/control/cluster/datarestores"
	"github.com/pleiad/pleiad/internal/control/cluster/mounts"
	"github.com/pleiad/pleiad/internal/control/infra/authority"
	"github.com/pleiad/pleiad/internal/control/infra/repositories"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/store/blob"
	"github.com/pleiad/pleiad/internal/store/restic"
)

// tidiers is how many repositories a server tidies at once.
const tidiers = 2

// dataParts are those for the backups of VMs, disks and volumes.
type dataParts struct {
	*datarestores.Core
	reconcilers []reconcile.Noun
}

// newDataParts also connects them to the backups of clusters.
func newDataParts(cfg Config, ofClusters *backups.Core, machines *vms.Reconciler, access *mounts.Access) dataParts {
	gateway := &restic.Gateway{Engine: restic.Engine{Paths: cfg.Restic}}
	if cfg.ContentsDir != "" {
		gateway.WorkDir = filepath.Join(cfg.ContentsDir, "temporary")
	}

	registry := &repositories.Registry{
		Base: ofClusters.Base, Buckets: ofClusters.Buckets, Gateway: gateway,
		Dir: blob.Dir(cfg.ContentsDir), Replica: cfg.Replica, Shared: cfg.Store.Shared,
	}
	data := &databackups.Core{Base: ofClusters.Base, Repositories: registry}
	backups.Include(ofClusters, data)

	core := &datarestores.Core{Core: data, Ledger: machines.Ledger, ClusterFiles: ofClusters.Files}
	return dataParts{core, []reconcile.Noun{
		databackups.NewReconciler(data, machines.Sessions, access),
		datarestores.NewReconciler(core, machines, access, cfg.Connectors),
		repositories.Tidier{Registry: registry, Slots: semaphore.NewWeighted(tidiers)},
	}}
}

// anchorsOf returns a function for the certificates with which restic verifies the server.
func anchorsOf(cfg Config, cas *authority.Source) func() ([]byte, error) {
	return func() ([]byte, error) {
		trust, err := cas.Trust()
		if err != nil || cfg.CompanyCAs == nil {
			return trust.Bundle(), err
		}
		return slices.Concat(trust.Bundle(), cfg.CompanyCAs()), nil
	}
}
