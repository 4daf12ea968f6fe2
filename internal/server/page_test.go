package server

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/coder/websocket"
	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/auth/idp/idptest"
	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/simnode"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
)

func TestSignIn(t *testing.T) {
	t.Parallel()
	sso, directory := idptest.StartOIDC(t, ""), idptest.StartLDAP(t)
	directory.AddUser("bob")
	o := Options{IdentityProviders: filepath.Join(t.TempDir(), "providers.yaml"), Page: fstest.MapFS{"index.html": {Data: []byte("the page")}}}
	check(t, os.WriteFile(o.IdentityProviders, []byte(sso.Config+directory.Config), 0o600))
	r := start(t, o)

	b := r.browser(t)
	b.gets("GET /clusters/1", "^200 the page", "Sec-Fetch-Mode", "navigate")
	b.gets("GET /clusters/1", "^401")
	b.gets(signInAs("nobody"), "^401.*LoginFailed")
	b.gets(signInAs("Eve@corp"), "^401.*LoginFailed")
	admin := r.person(t)
	admin.does("target login --token-file "+filepath.Join(r.dir, "admin.token"), "")
	admin.does("audit list --user corp:eve", "LoginFailed +Eve@corp")
	b.gets(signInAs("bob@corp"), "^403", "Sec-Fetch-Site", "cross-site")
	c := b.send(signInAs("bob@corp")).Cookies()[0]
	if !c.HttpOnly || !c.Secure || c.SameSite != http.SameSiteStrictMode || !strings.HasPrefix(c.Name, "__Host-") {
		t.Errorf("got cookie %s, want HttpOnly, Secure, SameSite=Strict and the prefix __Host-", c)
	}
	for _, request := range []string{"GET /v1/session", "DELETE /v1/session", "GET /tenants"} {
		b.gets(request, "^403.*another site", "Sec-Fetch-Site", "same-site")
		b.gets(request, "^403.*another site", "Origin", "https://127.0.0.1:1")
	}
	b.gets("GET /v1/session", `^200 {"subject":"corp:bob","can":\[\]`, "Sec-Fetch-Site", "same-origin")
	b.gets("DELETE /v1/session", "^204")
	b.gets("GET /v1/session", "MissingAuthToken")
	b.gets("GET /v1/session", "^401.*revoked", "Cookie", c.Name+"="+c.Value)

	endsAt := func(b *browser, path, want string) {
		t.Helper()
		if got := b.send("GET " + path).Request.URL.RequestURI(); got != want {
			t.Errorf("%s: got to %s, want %s", path, got, want)
		}
	}
	endsAt(b, "/v1/session/start?provider=none&next=/hosts", "/hosts?signInError=InvalidEntity")
	sso.SetGroups("dev")
	b.CheckRedirect = func(next *http.Request, _ []*http.Request) error {
		if next.URL.Path == "/v1/session/callback" { // the link must not sign in another browser
			endsAt(r.browser(t), next.URL.RequestURI(), "/?signInError=LoginFailed")
		}
		return nil
	}
	endsAt(b, "/v1/session/start?provider=sso&next=/hosts", "/hosts")
	b.gets("GET /v1/session", `"sso:ada@example.com","groups":\["sso..dev"`)
}

// site is a server with a ready cluster, and a browser in which bob, who has no role, is signed in.
type site struct {
	*browser
	controller    *control.Controller
	admin         *person
	cluster, node string
	running       <-chan *Running
}

func newSite(t *testing.T) *site {
	s, fleet := &site{}, sim.New()
	t.Cleanup(fleet.Close)
	fleet.Agent = (&simnode.Nodes{Dial: func(context.Context) (simnode.Controller, error) { return s.controller.Nodes, nil }}).Run
	o := Options{Advertise: []string{"127.0.0.1"}, Started: func(c *control.Controller) { s.controller = c }}
	s.running = supervise(&o)
	r := startWith(t, fleet, o)
	s.admin, s.browser = r.createCluster(t, fleet), r.browser(t)
	s.admin.does("project set web", "")
	first := func(command string) string { return strings.Fields(s.admin.does("-n "+command, ""))[0] }
	s.cluster, s.node = first("cluster list"), first("vm list")
	s.admin.does("task monitor "+first("cluster tasks demo"), "")
	s.admin.does("user create bob", "")
	s.gets(signInAs("bob"), "^201")
	return s
}

func TestEvents(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	e := s.follow("")
	if got := e.await(`"addresses":{"total":253,"free":251}`, "event: ping"); strings.Contains(got, s.cluster) {
		t.Errorf("without a role: got %s, want nothing about the cluster", got)
	}
	s.admin.does("access grant bob viewer tenant/acme", "")
	e.await(`"name":"demo".*"can":\["view","connect"\]`, `"name":"demo-master-0"`,
		`"limit":5,"used":1,"reserved":0,"free":4`, `"limit":10,"used":1,"reserved":4,"free":5`)
	s.admin.does("-n cluster resize demo 1", "")
	e.await(`"free":250`, `"limit":5,"used":2,"reserved":0,"free":3`, `"RESIZE_CLUSTER","state":"COMPLETED"`)
	s.gets("GET /v1/clusters/"+s.cluster+"/history", `RESIZE_CLUSTER","message":"completed \(pool \w+ from 0 to 1 node\).*CREATE_CLUSTER","message":"started`)
	s.admin.does("access revoke bob viewer tenant/acme", "")
	e.await(`"kind":"cluster","delete":\["` + s.cluster)

	s.admin.cannot("deployment update --prometheus-url javascript:alert(1)", "must be an http or https URL")
	s.admin.does("deployment update --prometheus-url https://prometheus.test/", "")
	s.admin.does("access grant bob auditor system", "")
	check(t, s.controller.Usage.Measure(s.ctx, time.Now()))
	e.await("event: usage", `"load":{"milliCpu":[1-9]`, `"prometheusUrl":"https://prometheus.test"}`, `"kind":"audit-entry","put"`)
	s.gets("GET /v1/vms/"+s.node+"/usage?range=day", `"stepSeconds":900,"milliCpu":\[(null,)+[1-9]`)
	s.gets("GET /metrics", `pleiad_usage_memory_bytes{.*name="demo",noun="cluster"} [1-9]`)

	before := s.follow("kinds=tenant,flavor")
	before.await("event: ping")
	s.admin.does("-n tenant create rival", "")
	s.follow("kinds=tenant,flavor&lastEventId="+before.lastID).await(`"kind":"tenant","reset":true.*acme.*rival`, `{"kind":"flavor","synced":true}`)

	s.gets("DELETE /v1/session", "^204")
	_, err := io.Copy(io.Discard, e.lines) // until the server ends the stream
	check(t, err)
}

func TestDryRun(t *testing.T) {
	t.Parallel()
	admin := newSite(t).admin
	admin.does("cluster create -n new -k KUBERNETES -c 2 --dry-run", `(?s)new-master-0.*vm +3 COUNT +4 COUNT +5.*can be created`)
	admin.does("-o json cluster create -n new -k KUBERNETES -c 2 --dry-run", `(?s)"podCidr".*"shortages": \[\]`)
	admin.cannot("cluster create -n demo -k KUBERNETES -c 252 --dry-run", `(?s)QuotaError.*(NotEnough|Insufficient).*251 free addresses.*NameTaken`)
	admin.cannot("cluster create -n a.b -k KUBERNETES -c 1 --dry-run", "name must")
	admin.does("vm list", "Total: 1\n")
}

// The test renews the token with the same requests as kubectl.
func TestDownloadedKubeconfig(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.admin.does("access grant bob viewer project/web", "")
	var file api.Kubeconfig
	check(t, json.Unmarshal(s.gets("POST /v1/clusters/"+s.cluster+"/kubeconfig", "^201"), &file))
	var login model.Token
	check(t, json.Unmarshal(s.gets(strings.Replace(signInAs("bob"), "session", "auth/login", 1), "^201"), &login))
	s.gets("POST /v1/clusters/"+s.cluster+"/kubeconfig", fmt.Sprintf(`"expiresTime":%d}`, login.ExpiresTime), "Authorization", "Bearer "+login.AccessToken)
	if longer := time.Duration(file.ExpiresTime-login.ExpiresTime) * time.Millisecond; longer < 11*time.Hour || longer > 12*time.Hour {
		t.Errorf("got a kubeconfig that outlasts an access token by %s, want the rest of the session", longer)
	}
	value := func(key string) string { return regexp.MustCompile(key + ": (.*)").FindStringSubmatch(file.Content)[1] }
	ca, err := base64.StdEncoding.DecodeString(value("idp-certificate-authority-data"))
	check(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	ctx := oidc.ClientContext(s.ctx, &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}})
	provider, err := oidc.NewProvider(ctx, value("idp-issuer-url"))
	check(t, err)
	renew := func(want string) {
		t.Helper()
		c := oauth2.Config{ClientID: value("client-id"), Endpoint: provider.Endpoint()}
		token, err := c.TokenSource(ctx, &oauth2.Token{RefreshToken: value("refresh-token")}).Token()
		var claims []byte
		if err == nil {
			claims, err = base64.RawURLEncoding.DecodeString(strings.Split(token.Extra("id_token").(string), ".")[1])
		}
		if got := fmt.Sprintf("%s, %v", claims, err); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	renew(`"viewers"`)
	s.admin.does("audit list --user bob", "(?s)createKubeconfig.*createClusterCredential +cluster/demo")
	s.admin.does("access revoke bob viewer project/web", "")
	renew("there is no cluster")
	s.admin.does("access grant bob owner project/web", "")
	renew(`"owners"`)
	s.gets("DELETE /v1/session", "^204")
	renew("download the kubeconfig again")
}

func TestConsole(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dial := func(origin string, want int) *websocket.Conn {
		t.Helper()
		conn, r, err := websocket.Dial(s.ctx, s.url+"/v1/vms/"+s.node+"/console", &websocket.DialOptions{HTTPClient: s.Client, HTTPHeader: http.Header{"Origin": {origin}}})
		if r == nil || r.StatusCode != want {
			t.Fatalf("got %v, want status %d", err, want)
		}
		return conn
	}
	s.admin.does("access grant bob contributor project/web", "")
	dial(s.url, http.StatusForbidden)
	s.admin.does("access grant bob owner cluster/demo", "")
	dial("https://evil.test", http.StatusForbidden)
	conn := dial(s.url, http.StatusSwitchingProtocols)
	defer conn.CloseNow()
	expect := func(want string) {
		t.Helper()
		if _, got, err := conn.Read(s.ctx); err != nil || !strings.Contains(string(got), want) {
			t.Fatalf("got %q, %v; want %q", got, err, want)
		}
	}
	expect(`{"mode":"shell"}`)
	expect("root@demo-master-0")
	for range 3 { // the simulated console ignores its size
		check(t, conn.Write(s.ctx, websocket.MessageText, []byte(`{"cols":100,"rows":30}`)))
	}
	check(t, conn.Write(s.ctx, websocket.MessageBinary, []byte("uptime")))
	expect("uptime")
	s.admin.does("access revoke bob owner cluster/demo", "")
	expect("AccessForbidden")
	s.admin.does("audit list --user bob", "(?s)openConsole +vm/demo-master-0 +(403|Access).*openConsole +vm/demo-master-0 +101.*closeConsole.*open for")
}

// A load balancer can send a browser to another replica at any time.
func TestBrowserChangesReplica(t *testing.T) {
	t.Parallel()
	endpoint, _ := startEtcd(t)
	fleet := sim.New()
	t.Cleanup(fleet.Close)
	var controllers []*control.Controller
	o := Options{EtcdEndpoints: []string{endpoint}, SealKey: filepath.Join(t.TempDir(), "seal.key"), Advertise: []string{"127.0.0.1"},
		Started: func(c *control.Controller) { controllers = append(controllers, c) }}
	one := startWith(t, fleet, o)
	admin, b := one.createCluster(t, fleet), one.browser(t)
	admin.does("user create bob", "")
	admin.does("access grant bob auditor system", "")
	b.gets(signInAs("bob"), "^201")
	b.follow("kinds=vm").await(`"state":"STARTED"`)
	first := b.follow("kinds=tenant")
	first.await("event: ping")

	for i, r := range []*running{one, startWith(t, fleet, o)} {
		b.url = r.url
		b.follow("kinds=tenant&lastEventId=" + first.lastID).await(`{"kind":"tenant","synced":true}`)
		check(t, controllers[i].Usage.Measure(b.ctx, time.Now()))
		b.follow("kinds=host").await(`"load":{"milliCpu":1000,`)
	}
	b.gets("DELETE /v1/session", "^204")
	_, err := io.Copy(io.Discard, first.lines) // until the first replica ends the stream
	check(t, err)
}
