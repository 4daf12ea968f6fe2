package client

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client/types"
)

// TestAllHosts checks that the hosts of every deployment are listed.
func TestAllHosts(t *testing.T) {
	ca := newAuthority(t)
	c := ca.client(ca.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		items := map[string]string{"/v1/deployments": `{"id":"a"},{"id":"b"}`, "/v1/deployments/a/hosts": `{"id":"1"}`, "/v1/deployments/b/hosts": `{"id":"2"}`}
		_, _ = io.WriteString(w, `{"items":[`+items[r.URL.Path]+`]}`)
	})).URL)
	if hosts, err := c.Hosts.All(t.Context()); err != nil || len(hosts) != 2 || hosts[1].ID != "2" {
		t.Errorf("got %v, %v; want hosts 1 and 2", hosts, err)
	}
}

func TestErrors(t *testing.T) {
	ca := newAuthority(t)
	server := ca.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("REQUEST-ID", "r1")
		switch r.URL.Path {
		case "/v1/tenants/refused":
			w.WriteHeader(http.StatusNotFound)
			_, _ = io.WriteString(w, `{"code":"TenantNotFound","message":"no such tenant","data":{"id":"refused"},"action":"look again"}`)
		case "/v1/tenants/proxy":
			w.WriteHeader(http.StatusBadGateway)
			_, _ = io.WriteString(w, "<html>secret proxy</html>")
		case "/v1/tenants/redirect":
			http.Redirect(w, r, "https://elsewhere.invalid/", http.StatusFound)
		case "/v1/tenants/nonsense":
			_, _ = io.WriteString(w, "<html>")
		case "/v1/tenants/cut":
			w.Header().Set("Content-Length", "100")
			_, _ = io.WriteString(w, `{"id":`)
		}
	}))
	c := ca.client(server.URL)
	_, err := c.Tenants.Get(t.Context(), "refused")
	var answer *ResponseError
	if !errors.As(err, &answer) || answer.Status != http.StatusNotFound || answer.RequestID != "r1" {
		t.Errorf("got %#v, want status 404 of request r1", err)
	}
	var cause *types.Error
	if !errors.Is(err, types.ErrorOf(types.CodeTenantNotFound)) || !errors.As(err, &cause) || cause.Data["id"] != "refused" || cause.Action != "look again" {
		t.Errorf("got cause %#v, want what the server sent", cause)
	}
	for id, status := range map[string]int{"proxy": http.StatusBadGateway, "redirect": http.StatusFound} {
		if _, err = c.Tenants.Get(t.Context(), id); !errors.As(err, &answer) || answer.Status != status || strings.Contains(err.Error(), "html") {
			t.Errorf("%s: %v", id, err)
		}
	}
	for _, id := range []string{"nonsense", "cut"} {
		if v, err := c.Tenants.Get(t.Context(), id); err == nil || v != nil {
			t.Errorf("%s: %v, %v", id, v, err)
		}
	}
}

func TestBadOptions(t *testing.T) {
	for _, o := range []Options{
		{}, {Endpoints: []string{"http://plain:80"}}, {Endpoints: []string{"https://"}}, {Endpoints: []string{"https://user:secret@host"}},
		{Endpoints: []string{"https://a?b=c"}}, {Endpoints: []string{"a"}, CAFingerprint: "abc"},
	} {
		if _, err := New(o); err == nil {
			t.Errorf("%+v: got no error", o)
		}
	}
	c, err := New(Options{Endpoints: []string{"host:9443/prefix/"}})
	if err != nil || c.endpoints[0].url.String() != "https://host:9443/prefix" {
		t.Errorf("%v, %v", c, err)
	}
}

// TestListLinks checks that a list ends if a link leads to the same page or to another server.
func TestListLinks(t *testing.T) {
	ca := newAuthority(t)
	page := ""
	server := ca.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.RawQuery == "pageLink=2" {
			_, _ = io.WriteString(w, `{"items":[{"id":"b"}]}`)
			return
		}
		_, _ = io.WriteString(w, `{"items":[{"id":"a"}],"nextPageLink":"`+page+`"}`)
	}))
	c := ca.client(server.URL)
	page = "/v1/tenants?pageLink=2"
	if items, err := c.Tenants.List(t.Context()); err != nil || len(items) != 2 || items[1].ID != "b" {
		t.Errorf("%v, %v", items, err)
	}
	for _, err := range Each[types.Tenant](t.Context(), c, "/v1/tenants", Filter{"name", "x"}) {
		if err != nil {
			t.Error(err)
		}
		break // leaving an iteration early is allowed
	}
	for _, page = range []string{"/v1/tenants", "https://elsewhere.invalid/v1/tenants", "@elsewhere.invalid/"} {
		if _, err := c.Tenants.List(t.Context()); err == nil {
			t.Errorf("link %q was followed", page)
		}
	}
}
