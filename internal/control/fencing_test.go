package control_test

import (
	"reflect"
	"testing"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/cluster/addons"
	"github.com/pleiad/pleiad/internal/control/cluster/backups"
	"github.com/pleiad/pleiad/internal/control/cluster/changelogs"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/cluster/databackups"
	"github.com/pleiad/pleiad/internal/control/cluster/datarestores"
	"github.com/pleiad/pleiad/internal/control/cluster/deleted"
	"github.com/pleiad/pleiad/internal/control/cluster/pools"
	"github.com/pleiad/pleiad/internal/control/cluster/trials"
	"github.com/pleiad/pleiad/internal/control/cluster/upgrades"
	"github.com/pleiad/pleiad/internal/control/cluster/warm"
	"github.com/pleiad/pleiad/internal/control/cluster/webhooks"
	"github.com/pleiad/pleiad/internal/control/files/drift"
	"github.com/pleiad/pleiad/internal/control/infra/buckets"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/images"
	"github.com/pleiad/pleiad/internal/control/infra/orphans"
	"github.com/pleiad/pleiad/internal/control/infra/repositories"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
)

// A reconciler must have no way to write other than the fenced writer passed to Reconcile.
func TestReconcilersHoldNoWriter(t *testing.T) {
	seen := map[reflect.Type]bool{}
	var check func(path string, typ reflect.Type)
	check = func(path string, typ reflect.Type) {
		if seen[typ] {
			return
		}
		seen[typ] = true
		if _, ok := typ.MethodByName("Update"); ok {
			t.Errorf("%s: got %s, want a type without an Update method", path, typ)
			return
		}
		switch typ.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Map:
			check(path, typ.Elem())
		case reflect.Struct:
			for _, f := range reflect.VisibleFields(typ) {
				// Nouns cannot reach the private fields of a Waker.
				if f.IsExported() || typ != reflect.TypeFor[reconcile.Waker]() {
					check(path+"."+f.Name, f.Type)
				}
			}
		default:
		}
	}
	for _, r := range []any{
		&addons.Reconciler{}, &deleted.Reconciler{}, &databackups.Reconciler{}, &datarestores.Reconciler{}, &repositories.Tidier{},
		&reconcile.Waker{}, &hosts.Reconciler{}, &images.Reconciler{}, &disks.Reconciler{}, &backups.Reconciler{},
		&vms.Reconciler{}, &vms.Work{}, &orphans.Sweeper{}, &clusters.Reconciler{},
		&pools.Autoscaler{}, &warm.Reconciler{}, &changelogs.Reconciler{}, &buckets.Keeper{}, &buckets.Sweeper{},
		&webhooks.Announcer{}, &webhooks.Courier{}, &webhooks.Sweeper{}, &drift.Reconciler{},
		&upgrades.Checker{}, &upgrades.Follower{}, &upgrades.Roller{}, &trials.Reconciler{},
	} {
		check(reflect.TypeOf(r).String(), reflect.TypeOf(r))
	}
}
