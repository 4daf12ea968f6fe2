package server

import (
	"context"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/kinds"
)

// apiConfig connects the API to the services of the controller.
func apiConfig(ctx context.Context, o Options, st *store.Store, id *identity, c *control.Controller, f *files) api.Config {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	registry.MustRegister(c.Monitoring.Metrics())
	registerCounts(registry, st)
	registerStore(registry, st)
	registry.MustRegister(usageCollector(st, c.Usage))
	health := &health{life: ctx, probe: st.Writable, clock: time.Now}
	registerHealth(registry, health, id, o.DataDir)
	settings := map[string][]model.HostSetting{}
	for name, connector := range o.Connectors {
		if own := connector.Describe().Settings; len(own) > 0 {
			settings[name] = own
		}
	}
	return api.Config{
		Services: api.ServicesOf(c),
		Store:    st, Status: withStore(c.Status, st), Backups: backups{st, id.id, o.Version, time.Now},
		Authenticator: c.Accounts.Auth, Audit: backupDespiteFullStore{c.Audit},
		Nodes: c.Nodes, NodeFromCertificate: nodeFromCertificate,
		ReplicaCertificate: isReplica, Peers: c.Images.Files, Current: c.Replicas.Current,
		Info: model.Info{
			BaseVersion: o.Version, FullVersion: strings.TrimSuffix(o.Version+"+"+o.Commit, "+"), GitCommitHash: o.Commit, NetworkType: "PHYSICAL",
			Drivers: o.Connectors.Names(), DriverSettings: settings, ClusterTypes: o.Kinds.Types(), ShippedKinds: kinds.Offers(),
		},
		Auth:    model.AuthInfo{Enabled: true},
		Logger:  o.Logger,
		Page:    o.Page,
		Manual:  o.Manual,
		Metrics: registry,
		Healthy: health.check,
		Life:    ctx,

		Providers:  func() []model.IdentityProvider { return f.providers.Current().List() },
		CompanyCAs: func() []byte { return f.company.Load().trustAnchors() },
	}
}

// registerCounts registers metrics with the number of objects.
func registerCounts(r *prometheus.Registry, st *store.Store) {
	count := func(noun string, n func() (int, error)) {
		r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "pleiad_objects", Help: "Number of objects in the store by noun.", ConstLabels: prometheus.Labels{"noun": noun},
		}, func() float64 {
			v, err := n()
			if err != nil {
				return -1
			}
			return float64(v)
		}))
	}
	all := store.Query{}
	count("host", func() (int, error) { return store.Hosts.Count(st, all) })
	count("vm", func() (int, error) { return store.VMs.Count(st, all) })
	count("disk", func() (int, error) { return store.Disks.Count(st, all) })
	count("cluster", func() (int, error) { return store.Clusters.Count(st, all) })
	count("project", func() (int, error) { return store.Projects.Count(st, all) })
	count("task", func() (int, error) { return store.Tasks.Count(st, all) })
}
