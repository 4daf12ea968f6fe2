package simulation

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

const database = `
type: DATABASE
endpoint: {scheme: tcp, port: 5000}
defaults: {ports: [5000]}
roles:
  - {name: server, group: controlPlane, votes: true, counts: [1, 3], disk: {path: /data, sizeGb: 1}, ready: "true", backup: "true", restore: "true", revive: "true"}
  - {name: reader, group: workers}
access: {env: {DATABASE_URL: "{{.Cluster.URL}}"}}
`

func loadDatabase(t *testing.T) *declared.Kind {
	t.Helper()
	k, err := declared.Load(map[string]string{"kind.yaml": database})
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func TestDataDiskMovesOnceThePredecessorIsDeleted(t *testing.T) {
	w := New(loadDatabase(t), &model.Cluster{Meta: model.Meta{Name: "db"}}, &model.NodeImage{Version: "v1.0.0"})
	old := w.Node("db-server-0")
	if disks := old.VM.AttachedDisks; len(disks) != 1 || disks[0].Path != "/data" || disks[0].State != model.DiskAttached {
		t.Fatalf("got the disks %+v, want one that is attached at /data", disks)
	}
	w.Replace(old)
	for want := range 2 {
		w.FinishDeletions()
		if got := len(w.Node("db-server-1").VM.AttachedDisks); got != want {
			t.Errorf("got %d disks at the successor, want %d", got, want)
		}
		old.VM.Deleting = true
	}
}

// flawed changes the decisions of a kind.
type flawed struct {
	*declared.Kind
	change func(kind.View, *kind.Decision)
}

func (k flawed) Decide(v kind.View) kind.Decision {
	d := k.Kind.Decide(v)
	if len(d.Issue) == 0 {
		k.change(v, &d)
	}
	return d
}

func TestRehearsalFindsFlaws(t *testing.T) {
	decisions := 0
	for want, change := range map[string]func(kind.View, *kind.Decision){
		"shrink: <nil>":                               func(kind.View, *kind.Decision) {},
		"create: the cluster makes no progress":       func(_ kind.View, d *kind.Decision) { d.Ready = false },
		"lose a voter: the cluster makes no progress": func(_ kind.View, d *kind.Decision) { d.Replace = nil },
		"create: a decision cannot be carried out": func(v kind.View, d *kind.Decision) {
			d.Apply = map[string]plan.Plan{v.Nodes[0].VM.ID: {Steps: []plan.Step{{ID: "no action"}}}}
		},
		"create: the cluster does not settle": func(v kind.View, d *kind.Decision) {
			decisions++
			step := plan.Step{ID: "count", Command: &plan.Command{Argv: []string{fmt.Sprint(decisions)}}}
			d.Apply = map[string]plan.Plan{v.Nodes[0].VM.ID: {NodeID: v.Nodes[0].VM.ID, Steps: []plan.Step{step}}}
		},
	} {
		var last string
		for stage, err := range (Rehearsal{Kind: flawed{loadDatabase(t), change}}).Stages() {
			if last = fmt.Sprintf("%s: %v", stage.Name, err); stage.Skipped && stage.Name != "renew certificates" {
				t.Errorf("got %+v, want the stage played", stage)
			}
		}
		if !strings.HasPrefix(last, want) {
			t.Errorf("got the last stage %q, want %q", last, want)
		}
	}
}
