package server

import (
	"context"
	"math"
	"syscall"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/pleiad/pleiad/internal/pki"
)

// registerHealth registers metrics about what the server itself depends on.
func registerHealth(r *prometheus.Registry, h *health, id *identity, dataDir string) {
	gauge := func(name, help string, value func() float64) {
		r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, value))
	}
	gauge("pleiad_store_up", "Whether the store commits transactions.", func() float64 {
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
