package controltest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// MetricsInUse returns the names of Pleiad's metrics in the dashboards and alert rules of the
// repository at root.
func MetricsInUse(t testing.TB, root string) (names []string) {
	t.Helper()
	const store = "nodeimage/kubernetes/addons/monitoring-store/manifests/"
	metric := regexp.MustCompile(`\b(pleiad|process)_\w+`)
	for _, file := range []string{"deploy/monitoring/alerts.yaml", "deploy/monitoring/dashboard.json", store + "20-rules.yaml", store + "20-dashboards.yaml"} {
		text, err := os.ReadFile(filepath.Join(root, file))
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, metric.FindAllString(string(text), -1)...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}
