package api

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"

	"github.com/pleiad/pleiad/internal/control/base/changes"
	"github.com/pleiad/pleiad/internal/control/base/usage"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// The routes of the web page are tested with a real controller in package server.

// withoutTask has the status of the routes that follow neither the convention for reads nor that for tasks.
var withoutTask = map[string]int{
	"POST /v1/previews":                        http.StatusOK,
	"POST /v1/setup/check":                     http.StatusOK,
	"POST /v1/files/plans":                     http.StatusOK,
	"POST /v1/files/steps":                     http.StatusOK,
	"POST /v1/join-tokens":                     http.StatusCreated,
	"POST /v1/setup/links":                     http.StatusCreated,
	"DELETE /v1/session":                       http.StatusNoContent,
	"GET /v1/session/start":                    http.StatusSeeOther,
	"GET /v1/session/callback":                 http.StatusSeeOther,
	"POST /v1/kubectl/token":                   http.StatusOK,
	"POST /v1/clusters/{id}/kubeconfig":        http.StatusCreated,
	"POST /v1/projects/{id}/cluster-previews":  http.StatusOK,
	"GET /v1/vms/{id}/console":                 http.StatusBadRequest, // unless it is a WebSocket
	"GET /v1/clusters/{id}/nodes/{node}/shell": http.StatusBadRequest,
}

// fakePage is a fake of the services behind the web page.
type fakePage struct{ *calls }

func (fakePage) Resume(context.Context, string) (model.Caller, error) {
	return model.Caller{Subject: "ada"}, nil
}
func (fakePage) IssueClusterToken(context.Context, model.Caller, *model.Cluster) (model.Token, error) {
	return model.Token{}, nil
}
func (fakePage) Prolong(t model.Token) (model.Token, error) { return t, nil }
func (fakePage) ResumeByID(ctx context.Context, id string) (model.Caller, error) {
	return namedTokens{}.Authenticate(ctx, id)
}
func (fakePage) ResumeForCluster(ctx context.Context, _, token string) (model.Caller, error) {
	return namedTokens{}.Authenticate(ctx, token)
}
func (f fakePage) PreviewCluster(context.Context, string, model.ClusterCreateSpec) (model.ClusterPreview, error) {
	_, err := f.record("PreviewCluster")
	return model.ClusterPreview{}, err
}
func (fakePage) Events(string) ([]model.ClusterEvent, error) { return []model.ClusterEvent{}, nil }
func (fakePage) Series(string, time.Duration) (model.UsageSeries, error) {
	return model.UsageSeries{MilliCPU: []*int64{}, Memory: []*int64{}, Disk: []*int64{}}, nil
}
func (fakePage) Figures(any) (usage.Figures, error) {
	return usage.Figures{Quota: []model.QuotaUse{{Key: "figures"}}}, nil
}
func (fakePage) Watch(_ context.Context, send func(changes.Batch) error) error {
	return send(changes.Batch{All: true})
}
func (fakePage) Attach(ctx context.Context, _ *model.VM, t hypervisor.Terminal) error {
	t.Opened(model.ConsoleShell)
	<-ctx.Done()
	return ctx.Err()
}

func TestWhatEventsReveal(t *testing.T) {
	s := newSociety()
	for _, c := range []struct{ caller, kinds, want, hidden string }{
		{"tenant-owner", "deployment,host,datastore,orphan,audit-entry", "synced", `"put"`},
		{"system-operator", "audit-entry", "synced", `"put"`},
		{"system-auditor", "task", "/v1/tasks/task", "/v1/tasks/ticket"},
		{"vm-viewer", "project", "web", "figures"},
		{"project-viewer", "project", "figures", "sibling"},
		{"project-viewer", "cluster", `"can":["view","connect"]`, `"change"`},
		{"project-contributor", "vm", `"can":["view","use","change","delete"]`, "console"},
		{"zforeign-project-contributor", "vm", "console", "grant"}, // not a node
		{"no-role", "teapot", "kinds must be among", "synced"},
	} {
		if _, text := s.send(c.caller, "GET /v1/events?kinds="+c.kinds, ""); !strings.Contains(text, c.want) || strings.Contains(text, c.hidden) {
			t.Errorf("%s as %s: got %s, want %q and not %q", c.kinds, c.caller, text, c.want, c.hidden)
		}
	}
}

func TestSignInReturnsOnlyToThePage(t *testing.T) {
	for next, want := range map[string]string{
		"/clusters/0a-1?tab=nodes": "/clusters/0a-1?tab=nodes", "/?signInError=old": "/",
		"": "/", "//evil.test": "/", `/\evil.test`: "/", "/\t/evil.test": "/", "https://evil.test/": "/", "/v1/system/backup": "/", "/a/../v1/info": "/",
	} {
		w := httptest.NewRecorder()
		if backToPage(nil, w, httptest.NewRequest("GET", "/", nil), next, nil); w.Header().Get("Location") != want {
			t.Errorf("%q: got %q, want %q", next, w.Header().Get("Location"), want)
		}
	}
}

func TestLimitsOfConsoles(t *testing.T) {
	f := newFixture(t)
	var ahead atomic.Int64
	f.api.limits.now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	f.api.limits.consoles.Max = 1
	open := func() *websocket.Conn {
		conn, _, err := websocket.Dial(t.Context(), f.URL+"/v1/vms/vm/console", &websocket.DialOptions{
			HTTPClient: f.client, HTTPHeader: http.Header{"Authorization": {"Bearer admin"}},
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.CloseNow() })
		return conn
	}
	expect := func(conn *websocket.Conn, want string) {
		t.Helper()
		var m model.ConsoleMessage
		if err := wsjson.Read(t.Context(), conn, &m); err != nil || !strings.Contains(string(mustJSON(t, m)), want) {
			t.Fatalf("got %+v, %v; want %s", m, err, want)
		}
	}
	first := open()
	expect(first, "shell")
	expect(open(), "maximum of 1")
	ahead.Store(int64(time.Hour))
	expect(first, "no input for 30 minutes")
	expect(open(), "shell")
}
