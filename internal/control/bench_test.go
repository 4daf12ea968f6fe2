package control_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Eight goroutines create clusters on 10,000 hosts. Each request places its nodes and durably reserves
// quota, capacity and addresses. Photon Controller reported 1,904/s for placement alone.
func BenchmarkPlaceCommitted(b *testing.B) {
	for _, workers := range []int{2, 9} {
		b.Run(fmt.Sprintf("cluster-of-%d", 1+workers), func(b *testing.B) {
			w := controltest.New(b, func(w *controltest.World) { w.Opts.UnsafeNoFsync = false })
			s := w.Start()
			w.SetUp(s, controltest.Memory(8e6), "h1")
			w.Stop() // measure only the requests, not reconciliation
			cloneHosts(w, 10_000)
			c := w.Controller("bench")
			if err := c.Ledger.Refresh(); err != nil {
				b.Fatal(err)
			}
			w.Update(func(tx *store.Tx) error {
				n, err := store.Subnets.Get(tx, w.Subnet)
				if err != nil {
					return err
				}
				n.CIDR, n.RangeEnd = "100.64.0.0/10", "100.127.255.254"
				return store.Subnets.Put(tx, n)
			})
			var n atomic.Int64
			b.SetParallelism(max(1, 8/runtime.GOMAXPROCS(0)))
			b.ResetTimer()
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					if _, err := c.Clusters.CreateCluster(context.Background(), w.Project, controltest.ClusterSpec(fmt.Sprintf("c%d", n.Add(1)), workers)); err != nil {
						b.Error(err)
						return
					}
				}
			})
			b.ReportMetric(float64(b.N*(1+workers))/b.Elapsed().Seconds(), "placements/s")
		})
	}
}

// cloneHosts stores copies of the first host until there are n hosts.
func cloneHosts(w *controltest.World, n int) {
	w.T.Helper()
	first, err := store.Hosts.Get(w.Store, w.Hosts[0])
	if err != nil {
		w.T.Fatal(err)
	}
	const batch = 500 // fits in one transaction
	for from := 1; from < n; from += batch {
		w.Update(func(tx *store.Tx) error {
			for i := from; i < min(n, from+batch); i++ {
				h := *first
				h.ID, h.Address = fmt.Sprintf("host-%d", i), fmt.Sprintf("address-%d", i)
				if err := errors.Join(store.Hosts.Put(tx, &h), ledger.HostUsages.Put(tx, &model.HostUsage{HostID: h.ID})); err != nil {
					return err
				}
			}
			return nil
		})
	}
}
