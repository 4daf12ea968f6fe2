package api

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/changes"
	"github.com/pleiad/pleiad/internal/model"
)

// fakeObserver shows clusters as they are stored.
type fakeObserver struct{}

func (fakeObserver) Observe(cl *model.Cluster) model.Cluster { return *cl }

func (fakeObserver) Check(id string) (model.HealthReport, error) {
	return model.HealthReport{ID: id, Findings: []model.HealthFinding{}}, nil
}

// ticks is a Watcher that sends a tick after each of its functions.
type ticks []func()

func (all ticks) Watch(_ context.Context, send func(changes.Batch) error) error {
	for _, before := range all {
		before()
		if err := send(changes.Batch{Tick: true}); err != nil {
			return err
		}
	}
	return nil
}

func TestConditionsAreObservedWhenRead(t *testing.T) {
	in := newInstallation(t)
	const admin = "system-administrator"
	id := in.Done(in.controller.Clusters.CreateCluster(t.Context(), in.Project, model.ClusterCreateSpec{Name: "demo", Type: "KUBERNETES", WorkerCount: new(0)}))
	other := in.Controller("b")
	in.config.Observer = other.Observer
	in.config.Overrides = []Override{ReadFrom(memory[model.Cluster]{id: clusters.id, items: []*model.Cluster{{
		Meta: model.Meta{ID: id}, ProjectID: in.Project, State: model.ClusterReady,
		Conditions: []model.Condition{{Type: "DNSReady", Status: "True", ObserverID: "vm"}},
	}}})}
	var heard int64
	beat := func() {
		in.Clock.Advance(time.Second)
		heard = in.Clock.Now().UnixMilli()
		other.Nodes.Tracker.Heard("vm", heard)
	}
	in.config.Watcher = ticks{beat, beat, beat, func() { in.Clock.Advance(time.Minute + time.Second) }, func() { in.Clock.Advance(time.Second) }, beat}
	in.handler = New(in.config)

	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/events?kinds=cluster", nil)
	r.Header.Set("Authorization", "Bearer "+admin)
	w := httptest.NewRecorder()
	in.handler.ServeHTTP(w, r)
	var got []string
	for _, match := range regexp.MustCompile(`event: (ping)|"status":"(\w+)"[^}]*"observedTime"`).FindAllStringSubmatch(w.Body.String(), -1) {
		got = append(got, match[1]+match[2])
	}
	if want := []string{"True", "ping", "ping", "ping", "Unknown", "ping", "ping", "True", "ping"}; !slices.Equal(got, want) {
		t.Errorf("got the events %v, want %v", got, want)
	}
	for _, request := range []string{"GET /v1/clusters/" + id, "GET /v1/projects/" + in.Project + "/clusters"} {
		in.expect(admin, request, "", fmt.Sprintf(`"status":"True".*"observedTime":%d`, heard))
	}
}
