package lab

import (
	"crypto/rand"
	"encoding/json"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// TryHost runs a trial node with the flavor "node", and expects that the given checks pass. It returns the report.
func (l *Lab) TryHost(t *testing.T, host, subnet string, checks ...string) string {
	t.Helper()
	report := l.Shell(t, "pleiad -n host check $1 --trial --yes --subnet $2 --flavor node", host, subnet)
	t.Log(report)

	for _, check := range checks {
		Mentions(t, report, "OK\ttrial: "+check+"\t")
	}

	return report
}

// CreateCluster creates the cluster "demo" with one node of the flavor "node", and waits until it is READY.
func (l *Lab) CreateCluster(t *testing.T, flags ...string) {
	t.Helper()
	start := time.Now()
	l.Shell(t, `pleiad -n cluster create demo --control-plane 1 -v node --no-wait "$@"`, flags...)

	Await(t, "the cluster to be READY", 45*time.Minute, func() bool {
		var c model.Cluster
		Check(t, json.Unmarshal([]byte(l.Shell(t, "pleiad -o json cluster show demo")), &c))
		if c.ErrorReason != "" {
			t.Fatalf("got the state %s, want READY: %s", c.State, c.ErrorReason)
		}

		return c.State == model.ClusterReady
	})
	t.Logf("READY after %s:\n%s", time.Since(start).Round(time.Second), l.Shell(t, "pleiad cluster show demo"))
}

// UseDatabase creates PostgreSQL as the cluster "demo", and writes a row through the cluster's address.
// It returns a text that is then on the data disk, which has 2 GB.
func (l *Lab) UseDatabase(t *testing.T, subnet string, flags ...string) string {
	t.Helper()
	l.CreateCluster(t, append(flags, "--type", "postgresql", "--data-disk-size", "2", "--subnet-id", subnet)...)

	text := rand.Text()
	Mentions(t, l.Shell(t, `pleiad cluster connect demo -- -c "CREATE TABLE notes AS SELECT '$1' AS body" -c 'TABLE notes'`, text), text)

	return text
}

// Inside runs a script on the node of the cluster "demo".
func (l *Lab) Inside(t *testing.T, script string) string {
	t.Helper()
	var nodes []model.VM
	Check(t, json.Unmarshal([]byte(l.Shell(t, "pleiad -o json cluster list-vms demo")), &nodes))

	return l.Shell(t, `pleiad -n node shell $1 -- sh -c "$2" </dev/null`, nodes[0].Name, script)
}

// DeleteCluster deletes the cluster "demo" with its data, and expects no orphans.
func (l *Lab) DeleteCluster(t *testing.T) {
	t.Helper()
	if orphans := l.Shell(t, "pleiad -n cluster delete demo --delete-volumes >&2; pleiad -n orphan list"); orphans != "" {
		t.Errorf("got the orphans %s, want none", orphans)
	}
}
