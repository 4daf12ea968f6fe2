package api

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// A paused system allows reads, and the changes that end the pause or someone's access.
// The token is checked first.
func TestPausedSystem(t *testing.T) {
	f := newFixture(t)
	stored := itemsOf(f.api.Config, deployments)[0]
	f.ops.watch = completedTask
	for _, row := range table {
		method, path, _ := strings.Cut(row.pattern, " ")
		if row.path != "" {
			path = row.path
		}
		if row.allowed == nodesOnly || row.allowed == addOnsOnly || row.allowed == replicasOnly || row.allowed == anyone || uploads(row.pattern) {
			continue
		}
		stored.State = model.StatePaused
		var body any
		if row.body != "" {
			body = row.body
		}
		f.refused(f.do(method, path, "bad", body), http.StatusUnauthorized, model.CodeInvalidAuthToken)
		r := f.do(method, path, "admin", body)
		allowed := method == http.MethodGet || strings.HasSuffix(path, "/resume_system") || strings.HasSuffix(path, "/pause_background_tasks") ||
			withoutTask[row.pattern] != 0 && path != "/v1/files/steps" && path != "/v1/join-tokens" || issuesCredential(path) || strings.HasPrefix(path, "/v1/auth/") || strings.HasSuffix(path, "_rotation") || strings.HasSuffix(path, "/save") ||
			method == http.MethodPatch && (strings.HasSuffix(path, "/iam") || path == "/v1/users/user")
		if !allowed {
			f.refused(r, http.StatusForbidden, model.CodeSystemPaused)
		} else if r.StatusCode != successOf(row.pattern) {
			t.Errorf("%s while the system is paused: got %d %s, want a success", row.pattern, r.StatusCode, r.text)
		}
		stored.State = model.StateBackgroundPaused
		if r := f.do(method, path, "admin", body); r.StatusCode != successOf(row.pattern) {
			t.Errorf("%s while background tasks are paused: got %d %s, want a success", row.pattern, r.StatusCode, r.text)
		}
	}
}

// Tenants and projects are shown with information from other objects. The stored objects
// stay unchanged.
func TestRelated(t *testing.T) {
	config := newConfig(t.Context(), &calls{}, &fakeNodes{}, &strings.Builder{})
	lines := []model.QuotaLineItem{{Key: "vm", Value: 3, Unit: model.UnitCount}}
	used := []model.QuotaLineItem{{Key: "vm", Value: 1, Unit: model.UnitCount}}
	itemsOf(config, deployments)[0].Auth.SecurityGroups = []string{"operators"}
	tenant := itemsOf(config, tenants)[0]
	tenant.SecurityGroups = []model.SecurityGroup{{Name: "acme"}, {Name: "operators"}}
	itemsOf(config, projects)[0].SecurityGroups = []model.SecurityGroup{{Name: "web"}}
	itemsOf(config, projects)[0].ResourceTicket = model.ProjectTicket{Limits: lines, Usage: used}
	ticket := itemsOf(config, resourceTickets)[0]
	ticket.Name, ticket.Limits, ticket.Usage = model.QuotaTicket, lines, used
	s := newServer(config)
	get := func(path string) string {
		w := httptest.NewRecorder()
		r := httptest.NewRequest("GET", path, nil)
		r.Header.Set("Authorization", "Bearer user")
		s.handler().ServeHTTP(w, r)
		return w.Body.String()
	}
	quota := `{"quotaItems":{"vm":{"unit":"COUNT","limit":3,"usage":1}}}`
	for path, want := range map[string][]string{
		"/v1/tenants/tenant": {`"securityGroups":[{"name":"operators","inherited":true},{"name":"acme","inherited":false}]`,
			`"resourceTickets":[{"id":"resource-ticket"`, `"quota":` + quota},
		"/v1/tenants":              {`"resourceTickets":[{"id":"resource-ticket"`},
		"/v1/projects/project":     {`[{"name":"operators","inherited":true},{"name":"acme","inherited":true},{"name":"web","inherited":false}]`, `"quota":` + quota},
		"/v1/tenants/tenant/quota": {quota},
	} {
		for _, part := range want {
			if got := get(path); !strings.Contains(got, part) {
				t.Errorf("%s: want %s, got %s", path, part, got)
			}
		}
	}
	if tenant.ResourceTickets != nil || tenant.Quota != nil || len(tenant.SecurityGroups) != 2 || tenant.SecurityGroups[1].Inherited {
		t.Errorf("the stored tenant was changed: %+v", tenant)
	}
}

// The list of port groups contains each network of the hosts once, even across pages.
func TestPortGroups(t *testing.T) {
	config := newConfig(t.Context(), &calls{}, &fakeNodes{}, &strings.Builder{})
	all := memory[model.Host]{id: hosts.id}
	for _, h := range []struct{ id, tag, networks string }{{"1", "CLOUD", "br0 br2"}, {"2", "MGMT", "br1 br0"}, {"3", "CLOUD", ""}} {
		all.items = append(all.items, &model.Host{Meta: model.Meta{ID: h.id}, UsageTags: []string{h.tag},
			Facts: model.HostFacts{Networks: strings.Fields(h.networks)}})
	}
	config.Overrides = append([]Override{ReadFrom(all)}, config.Overrides...)
	s := newServer(config)
	for path, want := range map[string]string{
		"/v1/portgroups":                         "br0 br1 br2",
		"/v1/portgroups?usageTag=MGMT":           "br0 br1",
		"/v1/portgroups?name=br2":                "br2",
		"/v1/portgroups?usageTag=CLOUD&name=br1": "",
	} {
		q := httptest.NewRequest("GET", path, nil)
		c, err := parsePage(q.URL.Path, q.URL.Query(), []string{"name", "usageTag"})
		if err != nil {
			t.Fatal(err)
		}
		c.Size = 1
		var names []string
		for more := true; more; {
			ctx := context.WithValue(t.Context(), noteKey{}, &note{})
			page, err := portGroups.page(context.WithValue(ctx, rightsKey{}, &rights{all: true}), s.objects, c, nil)
			if err != nil {
				t.Fatal(err)
			}
			var groups []model.PortGroup
			if err := json.Unmarshal([]byte("["+string(page.items)+"]"), &groups); err != nil {
				t.Fatal(err)
			}
			for _, g := range groups {
				names = append(names, g.Name)
				c.After = g.ID
			}
			more = page.nextLink != ""
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}
