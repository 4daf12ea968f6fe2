package webhooks_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/pleiad/pleiad/internal/control/cluster/webhooks"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/health"
	"github.com/pleiad/pleiad/internal/rules/webhook"
	"github.com/pleiad/pleiad/internal/store"
)

const webhookSecret = "0123456789abcdef"

// receiver is the other end of a webhook.
type receiver struct {
	*httptest.Server
	t      *testing.T
	down   atomic.Bool
	events chan webhook.Event
}

func newReceiver(t *testing.T) *receiver {
	r := &receiver{t: t, events: make(chan webhook.Event, 100)}
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		timestamp, _ := strconv.ParseInt(req.Header.Get(webhook.HeaderTimestamp), 10, 64)
		var e webhook.Event
		if r.down.Load() || json.Unmarshal(body, &e) != nil || req.Header.Get(webhook.HeaderSignature) != webhook.Sign(webhookSecret, timestamp, body) {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		r.events <- e
	}))
	t.Cleanup(r.Close)
	return r
}

func (r *receiver) spec(name string) model.WebhookCreateSpec {
	return model.WebhookCreateSpec{Name: name, URL: r.URL, Secret: webhookSecret}
}

// expect waits for the next events, each given as "SEQUENCE TYPE STATUS".
func (r *receiver) expect(wanted ...string) {
	r.t.Helper()
	for _, want := range wanted {
		select {
		case e := <-r.events:
			if got := fmt.Sprint(e.Sequence, " ", e.Condition.Type, " ", e.Condition.Status); got != want || !strings.Contains(e.Text, "demo in acme/web") {
				r.t.Fatalf("got %s (%s), want %s", got, e.Text, want)
			}
		case <-time.After(controltest.Timeout):
			r.t.Fatalf("timed out waiting for %s", want)
		}
	}
}

func allowLoopback(t *testing.T, w *controltest.World, s *controltest.Server) {
	w.Done(s.Deployment.UpdateDeployment(t.Context(), model.DeploymentUpdateSpec{WebhookNetworks: &[]string{"127.0.0.1"}}))
}

// setBackedUp stores a condition that the cluster's kind leaves alone.
func setBackedUp(w *controltest.World, id, status, observer string) {
	w.Update(func(tx *store.Tx) error {
		cl, err := store.Clusters.Get(tx, id)
		if err != nil {
			return err
		}
		cl.Conditions = model.SetCondition(cl.Conditions, model.Condition{Type: model.ConditionBackedUp, Status: status, ObserverID: observer, Time: w.Clock.Now().UnixMilli()})
		return store.Clusters.Put(tx, cl)
	})
}

func countOf[T any](w *controltest.World, c *store.Collection[T]) int {
	n, err := c.Count(w.Store, store.Query{})
	if err != nil {
		w.T.Fatal(err)
	}
	return n
}

func TestWebhooksDeliverInOrderAcrossReplicas(t *testing.T) {
	t.Parallel()
	w, ctx := controltest.New(t, nil), t.Context()
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	allowLoopback(t, w, s)
	system, project, own, foreign := newReceiver(t), newReceiver(t), newReceiver(t), newReceiver(t)
	other := w.Done(s.Tenancy.CreateProject(ctx, w.Tenant, model.ProjectCreateSpec{Name: "other",
		ResourceTicket: model.ResourceTicketReservation{Name: "gold", Limits: controltest.Memory(0)}}))
	w.Done(s.Webhooks.CreateProjectWebhook(ctx, other, foreign.spec("chat")))
	w.Done(s.Webhooks.CreateSystemWebhook(ctx, system.spec("chat")))
	failing := w.Done(s.Webhooks.CreateProjectWebhook(ctx, w.Project, project.spec("chat")))
	id := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 0)))
	w.Done(s.Webhooks.CreateClusterWebhook(ctx, id, own.spec("chat")))

	project.down.Store(true)
	changes := []string{"1 BackedUp False", "2 BackedUp Unknown", "3 BackedUp True"}
	for _, change := range changes {
		setBackedUp(w, id, strings.Fields(change)[2], "")
		system.expect(change)
		own.expect(change)
		controltest.Await(w, webhooks.Outboxes, "the event to be queued", func() bool {
			box, err := webhooks.Outboxes.Get(w.Store, failing+"."+id)
			return err == nil && strings.HasPrefix(change, fmt.Sprint(box.Sequence)) && strings.HasSuffix(box.Error, "answered 503 Service Unavailable")
		})
	}
	w.Stop()
	project.down.Store(false)
	s = w.Run("b")
	w.Serve(s)
	project.expect(changes...)
	controltest.Await(w, webhooks.Outboxes, "the error to end", func() bool {
		d, err := s.Webhooks.Delivery(failing)
		return err == nil && d.Pending == 0 && d.Error == "" && d.DeliveredTime > 0
	})
	if n := len(foreign.events); n > 0 {
		t.Errorf("got %d events in another project, want none", n)
	}

	w.Done(s.Clusters.DeleteCluster(ctx, id))
	w.Done(s.Tenancy.DeleteProject(ctx, other))
	controltest.Await(w, store.Webhooks, "the webhooks to go with their owners", func() bool { return countOf(w, store.Webhooks) == 2 })
	controltest.Await(w, webhooks.Outboxes, "the outboxes to go", func() bool { return countOf(w, webhooks.Outboxes) == 0 })

	for i := range webhooks.MaxPerScope - 1 {
		w.Done(s.Webhooks.CreateSystemWebhook(ctx, system.spec(fmt.Sprint("hook-", i))))
	}
	_, err := s.Webhooks.CreateSystemWebhook(ctx, system.spec("one-more"))
	if e := controltest.Refused(t, err, model.CodeInvalidEntity); !strings.Contains(e.Message, "limit") {
		t.Errorf("got %v, want an error about the limit", e)
	}
}

func TestStaleConditionsAreUnknown(t *testing.T) {
	t.Parallel()
	w, ctx := controltest.New(t, nil), t.Context()
	first := w.Start()
	w.SetUp(first, controltest.Memory(10), "h1")
	allowLoopback(t, w, first)
	id := w.Done(first.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 0)))
	hook := w.Done(first.Webhooks.CreateSystemWebhook(ctx, newReceiver(t).spec("chat")))
	w.Stop()
	const observer = "a node"
	w.Update(func(tx *store.Tx) error {
		cl, err := store.Clusters.Get(tx, id)
		if err != nil {
			return err
		}
		cl.Conditions = []model.Condition{{Type: model.ConditionBackedUp, Status: health.True, ObserverID: observer}}
		return store.Clusters.Put(tx, cl)
	})

	s := w.Step()
	run := func(noun string) {
		t.Helper()
		if _, err := s.Reconcile(ctx, noun, id); err != nil {
			t.Fatal(err)
		}
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(s.Monitoring.Metrics())
	expect := func(when, want string) {
		t.Helper()
		families, err := registry.Gather()
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, f := range families {
			for _, m := range f.GetMetric() {
				if labels := m.GetLabel(); strings.HasPrefix(f.GetName(), "pleiad_cluster_condition") && labels[2].GetValue() == model.ConditionBackedUp {
					got += fmt.Sprintf("%s=%v ", labels[len(labels)-1].GetValue(), m.GetGauge().GetValue())
				}
			}
		}
		if got != want {
			t.Errorf("%s: got the metrics %q, want %q", when, got, want)
		}
	}
	announce := func(when string, want int) {
		t.Helper()
		before := w.Store.Revision()
		run("webhook-announcement")
		if d, err := s.Webhooks.Delivery(hook); err != nil || d.Pending != want || want == 0 && w.Store.Revision() != before {
			t.Errorf("%s: got %+v, %v, and %d writes; want %d events", when, d, err, w.Store.Revision()-before, want)
		}
	}
	now := func() int64 { return w.Clock.Now().UnixMilli() }

	expect("after a start", "BackedUp=0 ObserverSilent=1 ")
	announce("after a start", 0)
	s.Nodes.Tracker.Launched(observer, now())
	expect("after a start of the VM", "BackedUp=0 ObserverSilent=1 ")
	w.Clock.Advance(health.MaxAge + time.Second)
	s.Nodes.Tracker.Heard(observer, now())
	expect("without a pass", "BackedUp=0 NotReconciled=1 ")
	announce("without a pass", 1)
	run("cluster")
	expect("after a heartbeat and a pass", "BackedUp=1 ")
}
