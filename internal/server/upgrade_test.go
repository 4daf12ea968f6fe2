package server

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/store"
)

func TestReplicasAreUpgradedOneByOne(t *testing.T) {
	t.Parallel()
	const next = "v90.0.0"
	// Each call has its own deadline, because the six starts of servers take long on a busy machine.
	limited := func() context.Context {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		t.Cleanup(cancel)
		return ctx
	}
	endpoint, _ := startEtcd(t)
	o := Options{EtcdEndpoints: []string{endpoint}, SealKey: filepath.Join(t.TempDir(), "seal.key")}
	replicas := []*running{start(t, o), start(t, o)}
	restart := func(i int, release string) {
		t.Helper()
		if err := replicas[i].stop(); err != nil {
			t.Fatal(err)
		}
		again := o
		again.DataDir, again.release = replicas[i].dir, release
		replicas[i] = start(t, again)
	}
	var tenants int
	serveTogether := func() {
		t.Helper()
		for i, r := range replicas {
			tenants++
			spec := types.TenantCreateSpec{Name: strings.Repeat("t", tenants)}
			if _, err := r.client(t).Tenants.Create(limited(), spec); err != nil {
				t.Fatalf("replica %d: %v", i, err)
			}
			if _, err := replicas[1-i].client(t).Tenants.Create(limited(), spec); !errors.Is(err, types.ErrorOf(types.CodeNameTaken)) {
				t.Fatalf("replica %d: got %v for the other's tenant, want NameTaken", 1-i, err)
			}
		}
	}

	restart(0, next)
	serveTogether()
	restart(0, "") // there is a way back while an older replica runs
	serveTogether()
	restart(0, next)

	etcd, err := clientv3.New(clientv3.Config{Endpoints: o.EtcdEndpoints})
	if err != nil {
		t.Fatal(err)
	}
	defer etcd.Close()
	marked := etcd.Watch(limited(), "/pleiad/o/availability-zones/!needs-pleiad-"+next, clientv3.WithRev(1))
	if err := replicas[1].stop(); err != nil {
		t.Fatal(err)
	}
	if change := <-marked; len(change.Events) == 0 {
		t.Fatal("the store was not marked after the last older replica had stopped")
	}

	older := o
	older.DataDir, older.Listen, older.Logger = replicas[1].dir, "127.0.0.1:0", slog.New(slog.DiscardHandler)
	if err := Run(limited(), older); !errors.Is(err, store.ErrNewer) || !strings.Contains(err.Error(), "needs pleiad "+next) {
		t.Errorf("got error %v from an older server, want a refusal that names %s", err, next)
	}
	restart(1, next)
	serveTogether()
}
