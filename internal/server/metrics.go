package server

import (
	"context"
	"math"
	"slices"
	"syscall"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/store"
)

// registerHealth registers metrics about what the server itself depends on.
func registerHealth(r *prometheus.Registry, h *health, id *identity, dataDir string) {
	gauge := func(name, help string, value func() float64) {
		r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, value))
	}
	gauge("pleiad_store_up", "Whether the store accepts changes.", func() float64 {
		if h.check(context.Background()) != nil {
			return 0
		}
		return 1
	})
	gauge("pleiad_data_directory_free_bytes", "Free space on the disk of the server's data directory.", func() float64 {
		var fs syscall.Statfs_t
		if syscall.Statfs(dataDir, &fs) != nil {
			return math.NaN()
		}
		return float64(fs.Bavail) * float64(fs.Bsize)
	})
	gauge("pleiad_ca_expiry_timestamp_seconds", "When the installation's CA expires.", func() float64 {
		trust, err := id.cas.Trust()
		if err != nil {
			return math.NaN()
		}
		ca, err := pki.ParseCertificate(trust.Current().Certificate())
		if err != nil {
			return math.NaN()
		}
		return float64(ca.NotAfter.Unix())
	})
}

// registerStore registers metrics about the store's etcd. Sizes are those of its fullest member.
func registerStore(r *prometheus.Registry, st *store.Store) {
	gauge := func(name, help string, labels prometheus.Labels, value func(store.Report) int64) {
		r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help, ConstLabels: labels},
			func() float64 { return float64(value(st.Report())) }))
	}
	gauge("pleiad_store_size_bytes", "Size of etcd's database, which counts against its quota.", nil,
		func(r store.Report) int64 { return r.Fullest().Size })
	gauge("pleiad_store_in_use_bytes", "Size that etcd's database would have after defragmentation.", nil,
		func(r store.Report) int64 { return r.Fullest().InUse })
	gauge("pleiad_store_quota_bytes", "Size at which etcd refuses writes, or 0 if there is none.", nil,
		func(r store.Report) int64 { return max(r.Fullest().Quota, 0) })
	gauge("pleiad_store_members_down", "Number of etcd's endpoints that do not answer.", nil, func(r store.Report) (n int64) {
		for _, m := range r.Members {
			if m.Down() {
				n++
			}
		}
		return n
	})
	for _, alarm := range []string{store.AlarmNoSpace, store.AlarmCorrupt} {
		gauge("pleiad_store_alarm", "Whether etcd has raised an alarm.", prometheus.Labels{"alarm": alarm}, func(r store.Report) int64 {
			if slices.Contains(r.Alarms, alarm) {
				return 1
			}
			return 0
		})
	}
}
