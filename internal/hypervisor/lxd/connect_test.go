package lxd_test

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdtest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/testutil/porttest"
)

// connectFails connects to a target, expects an error with a code, and returns the error.
func connectFails(t *testing.T, target hypervisor.Target, code model.Code) *model.Error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	d, _, err := lxd.Connector{}.Connect(ctx, target)
	if err == nil {
		d.Close()
		t.Fatalf("connected, want an error with code %s", code)
	}
	var e *model.Error
	if !errors.As(err, &e) || e.Code != code {
		t.Fatalf("got error %v, want code %s", err, code)
	}
	if target.Password != "" && strings.Contains(err.Error(), target.Password) {
		t.Errorf("the error contains the password: %v", err)
	}
	return e
}

func TestConnectToOtherServer(t *testing.T) {
	address := func(s *httptest.Server) string { return s.Listener.Addr().String() }
	page := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("<html>hello</html>")) })
	object := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(`{"metadata":{},"type":"sync"}`)) })
	nothing := http.NotFoundHandler()
	servers := map[string]*httptest.Server{
		"a web page over TLS":    httptest.NewTLSServer(page),
		"another API over TLS":   httptest.NewTLSServer(object),
		"an empty site over TLS": httptest.NewTLSServer(nothing),
		"plain HTTP":             httptest.NewServer(page),
	}
	for name, s := range servers {
		t.Run(name, func(t *testing.T) {
			t.Cleanup(s.Close)
			connectFails(t, hypervisor.Target{Address: address(s)}, model.CodeHostDriver)
		})
	}
	t.Run("a unix socket of another server", func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "s")
		l, err := net.Listen("unix", path)
		if err != nil {
			t.Fatal(err)
		}
		s := httptest.NewUnstartedServer(page)
		s.Listener.Close()
		s.Listener = l
		s.Start()
		t.Cleanup(s.Close)
		connectFails(t, hypervisor.Target{Address: "unix:" + path}, model.CodeHostDriver)
	})
	t.Run("no such socket", func(t *testing.T) {
		connectFails(t, hypervisor.Target{Address: "unix:" + filepath.Join(t.TempDir(), "s")}, model.CodeHostUnreachable)
	})
	t.Run("a closed port", func(t *testing.T) {
		e := connectFails(t, hypervisor.Target{Address: porttest.Loopback(t)}, model.CodeHostUnreachable)
		if !strings.Contains(e.Message, "refused") || e.Action == "" {
			t.Errorf("got error %v, want one with the reason and the next action", e)
		}
	})
	t.Run("a host that never answers", func(t *testing.T) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		defer cancel()
		if _, _, err := (lxd.Connector{}).Connect(ctx, hypervisor.Target{Address: l.Addr().String()}); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got error %v, want the caller's deadline", err)
		}
	})
	t.Run("an invalid fingerprint", func(t *testing.T) {
		connectFails(t, hypervisor.Target{Address: "127.0.0.1:1", Fingerprint: "abc"}, model.CodeHostCertificate)
	})
}

func TestPasswordNeedsFingerprint(t *testing.T) {
	impostor := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("got request %s %s, want none before the certificate is confirmed", r.Method, r.URL)
	}))
	defer impostor.Close()
	for _, password := range []string{"hunter2", lxdapi.TrustToken{Secret: "without a fingerprint"}.String()} {
		e := connectFails(t, hypervisor.Target{Address: impostor.Listener.Addr().String(), Password: password}, model.CodeHostCertificate)
		if want := pki.Fingerprint(impostor.Certificate().Raw); e.Data["fingerprint"] != want {
			t.Errorf("got fingerprint %q in the error, want %q", e.Data["fingerprint"], want)
		}
	}
}

// trustingDaemon serves a daemon that offers virtual machines and claims to trust everyone.
func trustingDaemon(t *testing.T) hypervisor.Target {
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		metadata := "null"
		if r.URL.Path == "/1.0" {
			metadata = `{"api_version":"1.0","api_extensions":["resources"],"auth":"trusted","environment":{"driver":"lxc | qemu"}}`
		}
		_, _ = w.Write([]byte(`{"type":"sync","metadata":` + metadata + `}`))
	}))
	t.Cleanup(s.Close)
	return hypervisor.Target{Address: s.Listener.Addr().String(), Fingerprint: pki.Fingerprint(s.Certificate().Raw)}
}

func TestNoTrustOnFirstUse(t *testing.T) {
	target := trustingDaemon(t)
	if e := connectFails(t, hypervisor.Target{Address: target.Address}, model.CodeHostCertificate); e.Data["fingerprint"] != target.Fingerprint {
		t.Errorf("got fingerprint %q in the error, want %q", e.Data["fingerprint"], target.Fingerprint)
	}
}

func TestIsolationMustBeChosen(t *testing.T) {
	target := trustingDaemon(t)
	for isolation, want := range map[string]bool{"": true, "container": false, "vm": false} {
		if target.Metadata = nil; isolation != "" {
			target.Metadata = map[string]string{"isolation": isolation}
		}
		report, err := lxd.Connector{}.Inspect(t.Context(), target)
		refused := slices.ContainsFunc(report.Findings, func(f model.Finding) bool {
			return f.Severity == model.SeverityError && strings.Contains(f.Action, "isolation=vm")
		})
		if err != nil || refused != want || (len(report.Choices) == 1) != want {
			t.Errorf("isolation %q: got %+v, %v, want a required choice: %t", isolation, report, err, want)
		}
	}
}

func TestConnectAndTrust(t *testing.T) {
	t.Parallel()
	host := lxdtest.StartHost(t, "100.64.214.1/24")
	good := newTarget(t, host)

	wrong := good
	wrong.Fingerprint = strings.Repeat("ab", 32)
	e := connectFails(t, wrong, model.CodeHostCertificate)
	if e.Data["fingerprint"] != host.Fingerprint {
		t.Errorf("got fingerprint %q in the error, want %q", e.Data["fingerprint"], host.Fingerprint)
	}

	// The driver must not send a token of another daemon to this one.
	foreign := good
	foreign.Fingerprint, foreign.Password = "", lxdapi.TrustToken{ClientName: "x", Fingerprint: strings.Repeat("cd", 32), Secret: "s"}.String()
	connectFails(t, foreign, model.CodeHostCertificate)

	for name, password := range map[string]string{
		"no password":      "",
		"a wrong password": "hunter2",
		"an unknown token": lxdapi.TrustToken{ClientName: "test", Fingerprint: host.Fingerprint, Secret: "unknown"}.String(),
		"an expired token": lxdapi.TrustToken{ClientName: "test", Fingerprint: host.Fingerprint, Secret: "s", ExpiresAt: time.Unix(1, 0)}.String(),
	} {
		t.Run(name, func(t *testing.T) {
			target := good
			target.Password = password
			if e := connectFails(t, target, model.CodeHostUnauthorized); e.Action == "" {
				t.Errorf("got error %v, want one with the next action", e)
			}
		})
	}
	bare := good
	bare.Certificate, bare.Key = nil, nil
	connectFails(t, bare, model.CodeHostUnauthorized)

	// Without an expected fingerprint, the token proves that it is the right host, and
	// Connect returns the fingerprint.
	first := good
	first.Fingerprint = ""
	d, fingerprint, err := lxd.Connector{}.Connect(t.Context(), first)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	if fingerprint != host.Fingerprint {
		t.Errorf("got fingerprint %s, want %s", fingerprint, host.Fingerprint)
	}
	if facts, err := d.Facts(t.Context()); err != nil || facts.Limits["fs.inotify.max_user_instances"] == 0 {
		t.Errorf("got facts %+v, %v, want them with the kernel limits of this machine", facts, err)
	}
	// The host trusts the certificate from now on, so the used token is no longer needed.
	for _, password := range []string{good.Password, ""} {
		again := good
		again.Password = password
		connect(t, again)
	}
	// Nobody else can use the token again.
	thief := good
	thief.Certificate, thief.Key = newCertificate(t)
	connectFails(t, thief, model.CodeHostUnauthorized)

	// The error says so if the host no longer trusts the certificate.
	c := operator(t, host)
	certificates := get[[]string](t, c, lxdapi.Path("certificates"))
	if len(certificates) != 1 {
		t.Fatalf("got trusted certificates %q, want one", certificates)
	}
	must(t, c, http.MethodDelete, certificates[0], nil)
	if _, err := d.VMs(t.Context()); !errors.Is(err, model.ErrorOf(model.CodeHostUnauthorized)) {
		t.Errorf("got error %v, want %s", err, model.CodeHostUnauthorized)
	}
}
