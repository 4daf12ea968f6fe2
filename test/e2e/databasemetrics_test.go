package e2e

import (
	"fmt"
	"testing"
	"time"
)

// TestDatabaseMetrics reads the metrics of each database from a monitoring store.
func TestDatabaseMetrics(t *testing.T) {
	b := databaseBox(t)
	b.run(t, 10*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "-c", "0")
	startMonitoring(t, b)

	for kind, metric := range map[string]string{"postgresql": "pg_stat_database_xact_commit", "valkey": "redis_memory_used_bytes"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			goThrough(t, b, kind, kind, map[string]int{"server": 1, "replica": 0}, []mishap{{"metrics", sendMetrics(metric)}})
		})
	}
}

func sendMetrics(metric string) func(*testing.T, database) {
	return func(t *testing.T, d database) {
		node := d.holder(t).Name
		awaitMonitoring(t, d.b, node, "query", fmt.Sprintf("%s{cluster=%q} > 0", metric, d.name))
		awaitMonitoring(t, d.b, node, "query", fmt.Sprintf(`pleiad_node_disk_free_bytes{cluster=%q, disk="data"} < 2^31`, d.name))
		awaitCondition(t, d.b, d.name, 2*time.Minute, "MetricsSent", "True", "")
	}
}
