package control_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

func TestCausesHaveNoSecrets(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	w.Update(func(tx *store.Tx) error {
		return store.Secrets.Put(tx, &model.Secret{ID: "host", Values: map[string][]byte{"password": []byte("hunter2")}})
	})
	causes := w.Controller("a").Causes
	for text, want := range map[string]string{
		"cannot log in with hunter2":                              "cannot log in with (omitted)",
		"get http://u:p@ss@proxy:3128/x":                          "get http://(omitted)@proxy:3128/x",
		"Authorization: Bearer abc.def-12345 refused":             "Authorization: Bearer (omitted) refused",
		`get /x?token=abc&y=1 with {"password":"a \" b"} refused`: `get /x?token=(omitted)&y=1 with {"password":(omitted)} refused`,
		"unknown pleiad_0123456789_ABCDEFGHIJKL":                  "unknown (omitted)",
		"bad -----BEGIN EC PRIVATE KEY-----\nMHc\n":               "bad (omitted)",
		"read token: no such file":                                "read token: no such file",
	} {
		if got := causes.Cause(causes.Explain(errors.New(text)).Data["reference"]); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestOldestCausesAreForgotten(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	causes := w.Start().Causes
	stored := func(e *model.Error) bool {
		_, err := tasks.StoredCauses.Get(w.Store, e.Data["reference"])
		return err == nil
	}
	first := causes.Explain(errors.New("first"))
	controltest.Await(w, tasks.StoredCauses, "the first cause", func() bool { return stored(first) })
	w.Clock.Advance(time.Second)
	var filling *model.Error
	for i := range tasks.MaxCauses - 1 {
		filling = causes.Explain(fmt.Errorf("cause %d", i))
	}
	// A full queue would drop the next cause.
	controltest.Await(w, tasks.StoredCauses, "the store to be full", func() bool { return stored(filling) })
	last := causes.Explain(errors.New("last"))
	controltest.Await(w, tasks.StoredCauses, "the last cause to replace the first", func() bool { return stored(last) && !stored(first) })
}

// brokenKind requests an invalid secret until it is repaired.
type brokenKind struct {
	kubernetes.Kind
	repaired func() bool
}

func (k brokenKind) Decide(v kind.View) kind.Decision {
	if k.repaired() {
		return k.Kind.Decide(v)
	}
	return kind.Decision{Issue: []kind.Request{{Name: "nonsense"}}}
}

func TestClusterShowsWhyItIsRetried(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	config := w.Config("a")
	config.Kinds = kind.NewRegistry(brokenKind{repaired: w.Repaired.Load})
	s := controltest.Run(control.New(config))
	w.Serve(s)
	w.SetUp(s, controltest.Memory(10), "h1")
	task, err := s.Clusters.CreateCluster(t.Context(), w.Project, controltest.ClusterSpec("demo", 0))
	if err != nil {
		t.Fatal(err)
	}
	controltest.Await(w, store.Tasks, "the task to show the cause", func() bool {
		now, err := store.Tasks.Get(w.Store, task.ID)
		return err == nil && strings.Contains(string(model.RevealCauses([]byte(now.Steps[1].Progress), s.Causes.Cause)), "issue nonsense")
	})
	w.Repaired.Store(true)
	w.Done(s.Clusters.TriggerMaintenance(t.Context(), task.Entity.ID))
	cl, err := store.Clusters.Get(w.Store, w.Done(task, nil))
	if err != nil || model.ConditionOf(cl.Conditions, "Reconciled").Status != "" || len(cl.NotReadyNodes) > 0 {
		t.Errorf("got %+v, %v; want no trace of the error", cl, err)
	}
}

func TestFailedNodeIsNamedAndBlocksADrainWithAReason(t *testing.T) {
	t.Parallel()
	w, ctx := controltest.New(t, func(w *controltest.World) {
		w.Nodes.Do = func(_ context.Context, node bootstrap.Bootstrap, s plan.Step) error {
			if s.ID == "containerd" && strings.HasSuffix(node.Hostname, "-master-0") {
				return errors.New("no space left")
			}
			return nil
		}
	}), t.Context()
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	for _, name := range []string{"one", "two"} {
		task := w.Finished(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec(name, 0)))
		cl, err := store.Clusters.Get(w.Store, task.Entity.ID)
		if err != nil || !slices.Equal(cl.NotReadyNodes, []string{name + "-master-0"}) || task.EntityName != name {
			t.Fatalf("got %+v, %v and a task of %q; want its master not Ready", cl, err, task.EntityName)
		}
	}
	drain, err := s.Hosts.EnterMaintenance(ctx, w.Hosts[0])
	if err != nil {
		t.Fatal(err)
	}
	controltest.Await(w, store.Tasks, "a reason for each cluster", func() bool {
		now, err := store.Tasks.Get(w.Store, drain.ID)
		return err == nil && strings.Contains(now.Steps[0].Progress, "cluster one") && strings.Contains(now.Steps[0].Progress, "cluster two")
	})
}
