package passwordcheck

import (
	"context"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

var right = "Basic " + model.Account{User: "ci", Password: "right-one"}.Encoded()

func basicRegistry(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Authorization") != right {
		w.Header().Set("WWW-Authenticate", `Basic realm="test"`)
		w.WriteHeader(http.StatusUnauthorized)
	}
}

func tokenRegistry(w http.ResponseWriter, r *http.Request) {
	switch given := r.Header.Get("Authorization"); {
	case r.URL.Path == "/token" && given == right:
		_, _ = fmt.Fprint(w, `{"token":"t"}`)
	case given != "Bearer t":
		w.Header().Set("WWW-Authenticate", `Bearer realm="https://`+r.Host+`/token",service="test"`)
		w.WriteHeader(http.StatusUnauthorized)
	}
}

func proxy(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Proxy-Authorization") != right {
		w.WriteHeader(http.StatusProxyAuthRequired)
		return
	}
	w.WriteHeader(http.StatusServiceUnavailable)
}

func firewall(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }

func echo(w http.ResponseWriter, r *http.Request) {
	if _, password, ok := r.BasicAuth(); ok {
		http.Error(w, "what is "+password, http.StatusBadRequest)
	}
}

func onLoopback(ctx context.Context, address string) (net.Conn, error) {
	if !strings.HasPrefix(address, "127.0.0.1:") {
		return nil, fmt.Errorf("%s is not a server of this test", address)
	}
	return Directly(ctx, address)
}

func try(t *testing.T, e model.Egress, host, password string) string {
	accounts := model.Accounts{host: {User: "ci", Host: host, Password: password}}
	warnings, err := Try(t.Context(), onLoopback, model.Outbound{Egress: e, Accounts: accounts}, accounts)
	if text := fmt.Sprint(warnings, err); strings.Contains(text, password) {
		t.Errorf("got %s, want no password", text)
	}
	switch {
	case err != nil:
		return "refused"
	case len(warnings) > 0:
		return "unchecked"
	}
	return "accepted"
}

func TestTry(t *testing.T) {
	for name, c := range map[string]struct {
		serve http.HandlerFunc
		want  string
	}{
		"basic": {basicRegistry, "accepted refused"}, "token": {tokenRegistry, "accepted refused"}, "proxy": {proxy, "accepted refused"},
		"firewall": {firewall, "unchecked unchecked"}, "echo": {echo, "unchecked unchecked"},
	} {
		server := httptest.NewTLSServer(c.serve)
		t.Cleanup(server.Close)
		host := strings.Replace(server.URL, "https://127.0.0.1", "example.com", 1) // the name in its certificate
		e := model.Egress{TrustBundle: input.PEM([]*x509.Certificate{server.Certificate()}), DNSHosts: map[string][]string{"example.com": {"127.0.0.1"}}}
		if name == "proxy" {
			e.Proxy.HTTPProxy = "https://" + host
		}
		if got := try(t, e, host, "right-one") + " " + try(t, e, host, "wrong-one"); got != c.want {
			t.Errorf("%s: got %s for the right and a wrong password, want %s", name, got, c.want)
		}
	}
}

func TestPlainHTTPOnlyForSuchAMirror(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(basicRegistry))
	defer server.Close()
	host := model.HostOfURL(server.URL)
	mirror := model.Egress{RegistryMirrors: []model.RegistryMirror{{Endpoints: []string{server.URL}}}}
	if got, want := try(t, model.Egress{}, host, "right-one")+" "+try(t, mirror, host, "right-one"), "unchecked accepted"; got != want {
		t.Errorf("got %s for a registry and a mirror, want %s", got, want)
	}
}
