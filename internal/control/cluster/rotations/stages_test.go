package rotations

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

var offered = []kind.Key{
	{Name: "ca", Announced: true},
	{Name: "secrets"},
	{Name: "etcd-ca", Obstacle: model.Errorf(model.CodeStateError, "others use it").WithAction("delete them")},
}

// request starts a rotation.
func request(cl *model.Cluster, action model.KeyAction, keys ...string) (plan, error) {
	p, err := newPlan(cl, offered, model.KeyRotationSpec{Action: action, Keys: keys}, 1)
	if err == nil {
		cl.Keys, cl.Rotation = p.states, &model.RunningRotation{TaskID: "task", Goals: p.goals}
	}
	return p, err
}

func confirm(cl *model.Cluster) {
	cl.Rotation = cl.Rotation.With(model.RotationProgress{Pass: model.RotationPass(cl)})
}

// finish confirms stages until the task ends, and returns them.
func finish(cl *model.Cluster) (passes []string) {
	for progress(cl).State != model.TaskCompleted {
		passes = append(passes, cl.Keys.Version())
		confirm(cl)
		cl.Keys = advance(cl)
	}

	cl.Rotation = nil
	return passes
}

func TestStagesOfTwoRotations(t *testing.T) {
	cl := &model.Cluster{}
	for _, c := range []struct {
		action model.KeyAction
		keys   []string
		want   string
	}{
		{"", nil, "ca:2:trusted,secrets:2:trusted ca:2:trusted,secrets:2:used"},
		{"rotate", nil, ""},
		{"drop", []string{" Secrets", "secrets"}, "ca:2:trusted,secrets:2:used ca:2:trusted,secrets:2:dropped"},
		{"use", nil, "ca:2:trusted,secrets:2:dropped ca:2:used,secrets:2:dropped"},
		{"rotate", nil, "ca:2:used,secrets:3:trusted ca:2:used,secrets:3:used"},
		{"drop", nil, "ca:2:used,secrets:3:used ca:2:dropped,secrets:3:dropped"},
	} {
		if _, err := request(cl, c.action, c.keys...); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(finish(cl), " "); got != c.want {
			t.Errorf("%s %q: got the passes %q, want %q", c.action, c.keys, got, c.want)
		}
	}
}

func TestBadRequestsChangeNothing(t *testing.T) {
	for want, spec := range map[string]model.KeyRotationSpec{
		"no open rotation of any key":      {Action: "drop"},
		"no open rotation of the key ca":   {Action: "use", Keys: []string{"ca"}},
		"ca, secrets":                      {Keys: []string{"ca", "sa"}},
		"cannot be rotated: others use it": {Keys: []string{"ca", "etcd-ca"}},
	} {
		cl := &model.Cluster{}
		if _, err := request(cl, spec.Action, spec.Keys...); !strings.Contains(fmt.Sprint(err), want) || cl.Keys != nil {
			t.Errorf("%v: got %v and the keys %v, want %q and none", spec, err, cl.Keys, want)
		}
	}

	if p, _ := request(&model.Cluster{}, ""); len(p.warnings) != 1 || !strings.Contains(p.warnings[0].Message, "etcd-ca stays as it is") {
		t.Errorf("got the warnings %v, want one about the key that was left out", p.warnings)
	}
}

func TestKeysWaitAtTheirStage(t *testing.T) {
	for name, disturb := range map[string]func(*model.Cluster){
		"a node is behind":          func(cl *model.Cluster) { cl.Rotation.Progress.WaitsFor = "a node" },
		"a report is about another": func(cl *model.Cluster) { cl.Rotation.TaskID = "later" },
		"a restore has begun":       func(cl *model.Cluster) { cl.TaskID = "restore" },
		"a backup runs":             func(cl *model.Cluster) { cl.Backup = &model.RunningBackup{} },
		"the task was canceled":     func(cl *model.Cluster) { cl.Rotation = nil },
	} {
		cl := &model.Cluster{}
		if _, err := request(cl, "rotate", "secrets"); err != nil {
			t.Fatal(err)
		}

		confirm(cl)
		disturb(cl)
		if got := advance(cl); !slices.Equal(got, cl.Keys) {
			t.Errorf("%s: got %v, want %v", name, got, cl.Keys)
		}
	}
}
