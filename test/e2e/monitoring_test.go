package e2e

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

// testMonitoring runs the store in the cluster "demo", and lets a second cluster send to it.
func testMonitoring(t *testing.T, b *box) {
	b.run(t, 8*time.Minute, "cluster", "create", "-n", "edge", "-k", "KUBERNETES", "-c", "0", "-v", "small", "--add-on", "monitoring")
	defer b.run(t, 5*time.Minute, "cluster", "delete", "edge")
	defer removeMonitoring(t, b)
	address := startMonitoring(t, b, "demo", "edge")
	b.machine(t, b.node(t, "edge", "edge-master-0")).exec(t, "systemctl stop pleiad-agent")

	token, _ := base64.StdEncoding.DecodeString(b.kube(t, "edge", "-n", "pleiad-monitoring", "get", "secret", "store", "-o", "jsonpath={.data.token}"))
	for _, c := range []struct{ who, token, path, want string }{
		{"a stranger", "guess", "/insert/jsonline", "401"},
		{"a stranger", "guess", "/api/v1/query?query=up", "401"},
		{"edge", string(token), "/api/v1/query?query=up", "400"},
		{"edge", string(token), "/select/logsql/query?query=*", "400"},
		{"edge", string(token), "/insert/jsonline?extra_fields=cluster=demo", "200"},
	} {
		const post = `curl -sk --noproxy '*' -o /dev/null -w '%{http_code}' --oauth2-bearer "$1" --json '{"_msg":"forgery","cluster":"demo"}' "$2"`
		if got := wiretest.Host.Shell(t, post, c.token, "https://"+address+c.path); got != c.want {
			t.Errorf("%s calls %s: got status %s, want %s", c.who, c.path, got, c.want)
		}
	}
	awaitMonitoring(t, b, "forgery", "logs", "cluster:=edge _msg:=forgery")

	for _, expression := range dashboardQueries(t, b) {
		awaitMonitoring(t, b, "{", "query", expression)
	}
	if got := awaitMonitoring(t, b, "Cluster edge has lost its quorum", "alerts"); strings.Contains(got, "overdue") {
		t.Errorf("got alerts\n%s\nwant none about certificates", got)
	}
	t.Logf("memory in MiB:\n%s", awaitMonitoring(t, b, "{", "query",
		`round(max by (container) (container_memory_working_set_bytes{namespace=~"pleiad-monitoring.*", container!=""}) / 2^20)`))
}

// startMonitoring runs the store in the cluster "demo", and returns its address once it has the
// metrics and logs of the given clusters.
func startMonitoring(t *testing.T, b *box, clusters ...string) (address string) {
	began := time.Now()
	address = b.enable(t, "monitoring-store", "--set", "monitoring-store.sizeGb=1").Addresses[0]
	for _, cluster := range clusters {
		awaitMonitoring(t, b, "kube-system/etcd-"+cluster+"-master", "logs", "cluster:="+cluster+" kubernetes.container_name:=etcd")
		awaitMonitoring(t, b, cluster+"-master", "query", fmt.Sprintf("kubelet_running_pods{cluster=%q}", cluster))
	}
	t.Logf("the store had metrics and logs of %v after %.0f s", clusters, time.Since(began).Seconds())
	return address
}

// awaitMonitoring runs "monitoring ARGS" until its output contains want, and returns that output.
func awaitMonitoring(t *testing.T, b *box, want string, args ...string) (out string) {
	t.Helper()
	eventually(t, fmt.Sprintf("%q prints %q", args, want), 6*time.Minute, func() (bool, string) {
		stdout, stderr, err := b.try(t, 2*time.Minute, append([]string{"monitoring"}, args...)...)
		out = stdout
		return err == nil && strings.Contains(stdout, want), stdout + stderr
	})
	return out
}

func removeMonitoring(t *testing.T, b *box) {
	b.run(t, 11*time.Minute, "cluster", "add-on", "disable", "demo", "monitoring-store", "monitoring")
	b.kube(t, "demo", "delete", "namespace", "pleiad-monitoring-store", "--wait=false")
	eventually(t, "the store's disk is deleted", 5*time.Minute, func() (bool, string) {
		got := b.run(t, time.Minute, "disk", "list", "-o", "json")
		return !strings.Contains(got, "pleiad-monitoring-store"), got
	})
}

// dashboardQueries returns the expressions of all panels.
func dashboardQueries(t *testing.T, b *box) (all []string) {
	files := b.kube(t, "demo", "-n", "pleiad-monitoring-store", "get", "configmap", "dashboards", "-o", "jsonpath={.data.*}")
	for d := json.NewDecoder(strings.NewReader(files)); d.More(); {
		var dashboard struct {
			Rows []struct{ Panels []struct{ Expr []string } }
		}
		if err := d.Decode(&dashboard); err != nil {
			t.Fatal(err)
		}
		for _, row := range dashboard.Rows {
			for _, panel := range row.Panels {
				all = append(all, panel.Expr...)
			}
		}
	}
	if len(all) == 0 {
		t.Fatalf("got dashboards %q, want some with panels", files)
	}
	return all
}
