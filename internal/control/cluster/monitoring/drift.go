package monitoring

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/pleiad/pleiad/internal/control/base/applied"
	"github.com/pleiad/pleiad/internal/store"
)

var objectDrifted = prometheus.NewDesc("pleiad_object_drifted", "Whether an object differs from the document that was last applied to it.",
	[]string{"kind", "object", "set", "reason"}, nil)

func (s *Service) collectDrift(out chan<- prometheus.Metric, q store.Query) error {
	all, _, err := applied.Records.List(s.Store, q)
	for _, r := range all {
		kind, path, _ := strings.Cut(r.ID, ":")
		c := r.Condition()
		out <- prometheus.MustNewConstMetric(objectDrifted, prometheus.GaugeValue, oneIf(c.Status != "True"), kind, path, r.Set, c.Reason)
	}
	return err
}
