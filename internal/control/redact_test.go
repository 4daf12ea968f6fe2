package control_test

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

func TestReportsLoseTheirSecrets(t *testing.T) {
	w := newBackupWorld(t, 64)
	id := w.create(controltest.WithMasters("demo", 1, 0))
	w.Stop()
	var key string
	w.Update(func(tx *store.Tx) error {
		s, err := clusters.Secrets.Get(tx, id)
		if err != nil {
			return err
		}
		key = strings.Split(string(s.Secrets["ca"].Key), "\n")[1]
		s.Secrets["user"], s.Passwords = kind.Secret{Token: "hunter2"}, map[string]string{"app": "swordfish"}
		return clusters.Secrets.Put(tx, s)
	})
	master, text := controltest.ListNodes(w.World, id)[0], "zk://user:hunter2@host swordfish "+key
	w.Fleet.Host(master.Host).Remove(master.ID)
	<-w.Nodes.Ended(master.ID)
	report := plan.Report{Results: []plan.StepResult{{Error: text, LogTail: text}}, Observed: []plan.Observed{{Error: text}}}
	if err := w.Start().Nodes.Report(t.Context(), master.ID, report); err != nil {
		t.Fatal(err)
	}
	stored := controltest.Fetch(w.World, nodes.Reports, master.ID)
	for _, got := range []string{stored.Results[0].Error, stored.Results[0].LogTail, stored.Observed[0].Error} {
		if want := "zk://user:[secret]@host [secret] [secret]"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
