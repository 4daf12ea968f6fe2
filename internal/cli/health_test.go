package cli

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/rules/health"
	"github.com/pleiad/pleiad/internal/rules/webhook"
)

func TestCheckAndWebhooks(t *testing.T) {
	t.Parallel()
	in := startInstallation(t)
	c := in.here(t)
	c.mustRun("", in.setupLine("--cluster", "demo", "--worker-count", "0")...)
	wantAll(t, c.mustRun("", "cluster", "show", "demo", "-o", "wide"), "HEALTHY, with 1 of 1", "1 of 1 nodes are Ready (checked ")
	wantAll(t, c.mustRun("", "cluster", "list-vms", "demo"), "Readiness", "STARTED  Ready")
	if got := c.mustRun("", "-n", "cluster", "show", "demo") + c.mustRun("", "-n", "cluster", "list-vms", "demo"); strings.Contains(got, "checked") || !strings.HasSuffix(got, "\tSTARTED\n") {
		t.Errorf("got %q, want neither ages nor readiness for scripts", got)
	}
	if got, want := c.mustRun("", "cluster", "check")+c.mustRun("", "-n", "cluster", "check"), "Cluster demo is healthy\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	signed := make(chan bool, 100)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { signed <- r.Header.Get(webhook.HeaderSignature) != "" }))
	defer receiver.Close()
	url := writeFile(t, filepath.Join(c.home, "url"), receiver.URL+"/hunter2\n")
	wantAll(t, c.mustFail("", "webhook", "create", "chat", "--url-file", url), "--webhook-networks")
	wantAll(t, c.mustFail("", "-n", "webhook", "create", "chat"), "--url-file is required")
	c.mustRun("", "deployment", "update", "--webhook-networks", "127.0.0.1")
	wantAll(t, c.mustRun("", "deployment", "show"), "127.0.0.1/32")
	c.mustRun("", "webhook", "create", "chat", "--url-file", url, "--secret-file", in.password)
	c.mustRun(receiver.URL+"\n\n", "webhook", "create", "pager", "--cluster", "demo")
	c.mustRun("", "webhook", "create", "ops", "--url-file", url, "--all-clusters")
	wantAll(t, c.mustRun("", "webhook", "test", "chat"), "Tested webhook chat")
	if !<-signed {
		t.Error("got a request without a signature, want one")
	}
	wantAll(t, c.mustRun("", "webhook", "list"), "chat   project ", "pager  cluster ", "ops    all clusters", receiver.Listener.Addr().String()+"  ")
	c.mustRun("", "deployment", "update", "--webhook-networks", "")
	wantAll(t, c.mustFail("", "webhook", "test", "chat"), "may not connect")
	c.mustRun("", "webhook", "delete", "chat", "--yes")

	in.nodesFail.Store(true)
	c.mustFail("", "cluster", "resize", "demo", "1")
	check := func(args ...string) string {
		t.Helper()
		stdout, stderr, code := c.run("", args...)
		if code != ExitUnhealthy || stderr != "" {
			t.Errorf("%v: got exit %d and %q, want %d and no error", args, code, stderr, ExitUnhealthy)
		}
		return stdout
	}
	wantAll(t, check("cluster", "check", "demo"), "Cluster demo has 1 problem", "RESIZE_CLUSTER: failed", "the disk is full", "then run 'pleiad cluster resume demo'")
	wantAll(t, c.mustRun("", "cluster", "list"), "Health", "DEGRADED  1/2", "Not healthy: 1. To see why, run 'pleiad cluster check demo'")
	wantAll(t, c.mustRun("", "host", "list")+c.mustRun("", "vm", "list"), "Health", "STARTED  HEALTHY")
	if got := c.mustRun("", "-n", "cluster", "list") + c.mustRun("", "-n", "host", "list"); strings.Contains(got, "DEGRADED") || strings.Contains(got, "HEALTHY") {
		t.Errorf("got %q, want the same columns as ever for scripts", got)
	}
	wantAll(t, check("-n", "cluster", "check"), "demo\tproblem\ttask\tRESIZE_CLUSTER\tfailed: ")
	var reports []health.Report
	if err := json.Unmarshal([]byte(check("cluster", "check", "-o", "json")), &reports); err != nil || len(reports) != 1 || reports[0].Healthy {
		t.Errorf("got %+v, %v; want one unhealthy cluster", reports, err)
	}
}
