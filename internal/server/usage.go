package server

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/pleiad/pleiad/internal/control/base/usage"
	"github.com/pleiad/pleiad/internal/store"
)

var (
	usageLabels = []string{"noun", "id", "name"}
	usedCPU     = prometheus.NewDesc("pleiad_usage_cpu_cores", "CPUs that a VM, or the VMs of a host or cluster, use.", usageLabels, nil)
	usedMemory  = prometheus.NewDesc("pleiad_usage_memory_bytes", "Memory that a VM, or the VMs of a host or cluster, use.", usageLabels, nil)
	usedDisk    = prometheus.NewDesc("pleiad_usage_disk_bytes", "Disk space that a VM, or the VMs of a host or cluster, use.", usageLabels, nil)
)

// usageCollector exports the latest measurements. It leaves out single nodes, which are too many.
func usageCollector(st *store.Store, meter *usage.Meter) prometheus.CollectorFunc {
	return func(out chan<- prometheus.Metric) {
		export := func(noun, id, name string) {
			if u := meter.Latest(id); u != nil {
				out <- prometheus.MustNewConstMetric(usedCPU, prometheus.GaugeValue, float64(u.MilliCPU)/1000, noun, id, name)
				out <- prometheus.MustNewConstMetric(usedMemory, prometheus.GaugeValue, float64(u.Memory), noun, id, name)
				out <- prometheus.MustNewConstMetric(usedDisk, prometheus.GaugeValue, float64(u.Disk), noun, id, name)
			}
		}
		// Listing a whole collection from the cache cannot fail.
		hosts, _, _ := store.Hosts.List(st, store.Query{})
		for _, h := range hosts {
			export("host", h.ID, h.Title())
		}
		clusters, _, _ := store.Clusters.List(st, store.Query{})
		for _, c := range clusters {
			export("cluster", c.ID, c.Name)
		}
		vms, _, _ := store.VMs.List(st, store.Query{})
		for _, v := range vms {
			if v.IsStandalone() {
				export("vm", v.ID, v.Name)
			}
		}
	}
}
