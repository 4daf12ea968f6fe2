package webhooks

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/webhook"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/storetest"
)

// bench is a Sender with its own DNS.
type bench struct {
	*Sender
	t     *testing.T
	store *store.Store
}

func newBench(t *testing.T, dns map[string]string) *bench {
	st, err := store.Open(t.Context(), storetest.Options(t))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { st.Close() })
	s := NewSender(tasks.Base{Store: st, Clock: time.Now, Log: slog.New(slog.DiscardHandler)}, []string{"https://10.0.0.3:2379"})
	s.guard.lookup = func(_ context.Context, _, host string) (all []netip.Addr, _ error) {
		if dns[host] == "" {
			return nil, &net.DNSError{IsNotFound: host != "broken.test"}
		}
		for a := range strings.FieldsSeq(dns[host]) {
			all = append(all, netip.MustParseAddr(a))
		}
		return all, nil
	}
	return &bench{s, t, st}
}

func put[T any](b *bench, c *store.Collection[T], v *T) {
	b.t.Helper()
	if _, err := b.store.Update(b.t.Context(), "", func(tx *store.Tx) error { return c.Put(tx, v) }); err != nil {
		b.t.Fatal(err)
	}
}

func (b *bench) allow(egress model.Egress, networks ...string) {
	put(b, store.Deployments, &model.Deployment{Meta: model.Meta{ID: deployment.ID}, Egress: egress, WebhookNetworks: networks})
}

// expect sends an event. The error must contain want, or be nil if want is empty.
func (b *bench) expect(url, want string) {
	b.t.Helper()
	put(b, targets, &target{ID: "hook", URL: url + "/hunter2"})
	err := b.send(b.t.Context(), "hook", webhook.Event{})
	if got := fmt.Sprint(err); (err == nil) != (want == "") || !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
		b.t.Errorf("%s: got %v, want %q and no secret", url, err, want)
	}
}

// This test connects to nothing.
func TestGuardProtectsTheInstallation(t *testing.T) {
	b := newBench(t, map[string]string{"rack.test": "10.0.0.1", "mixed.test": "10.0.0.1 192.168.0.1 10.0.0.9"})
	put(b, store.Hosts, &model.Host{Meta: model.Meta{ID: "h"}, Address: "rack.test:8443"})
	put(b, store.Replicas, &model.Replica{Meta: model.Meta{ID: "r"}, Endpoints: []string{"https://10.0.0.2:9443", "https://gone.test"}})
	networks := []string{"10.0.0.0/24"}
	for host, want := range map[string]string{
		"10.0.0.1": "[]", "rack.test": "[]", "10.0.0.2": "[]", "10.0.0.3": "[]", "::ffff:10.0.0.3": "[]", "10.0.0.9": "[10.0.0.9]", "mixed.test": "[10.0.0.9]",
	} {
		if got, err := b.guard.resolve(t.Context(), host, networks); fmt.Sprint(got) != want || (err != nil) != (want == "[]") {
			t.Errorf("%s: got %v, %v; want %s", host, got, err, want)
		}
	}
	put(b, store.Hosts, &model.Host{Meta: model.Meta{ID: "h2"}, Address: "broken.test"})
	if got, err := b.guard.resolve(t.Context(), "10.0.0.9", networks); err == nil {
		t.Errorf("got %v, want an error while the address of a hypervisor is unknown", got)
	}
}

func TestSenderRefusesAndExplains(t *testing.T) {
	b := newBench(t, map[string]string{"receiver.test": "127.0.0.1"})
	var requests atomic.Int32
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		switch strings.Split(r.URL.Path, "/")[1] {
		case "moved":
			http.Redirect(w, r, "/hunter2", http.StatusTemporaryRedirect)
		case "basic":
			if user, password, _ := r.BasicAuth(); user+password != "adahunter2" {
				http.Error(w, "hunter2", http.StatusUnauthorized)
			}
		case "garbage":
			if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
				_, _ = io.WriteString(conn, "hunter2\r\n\r\n")
				conn.Close()
			}
		case "hang":
			_, _ = io.Copy(io.Discard, r.Body)
			<-r.Context().Done()
		}
	}))
	defer receiver.Close()
	byName := strings.Replace(receiver.URL, "127.0.0.1", "receiver.test", 1)

	b.expect(byName, "may not connect to receiver.test")
	b.allow(model.Egress{}, "0.0.0.0/0")
	b.expect(byName, "may not connect")
	b.allow(model.Egress{}, "127.0.0.1/32")
	b.expect(byName+"/moved", "follow no redirects")
	if n := requests.Load(); n != 1 {
		t.Errorf("got %d requests, want only the one that was redirected", n)
	}
	b.expect(byName, "")
	b.expect("http://nowhere.test", "cannot resolve")
	b.expect(byName+"/basic", "answered 401 Unauthorized")
	b.expect(strings.Replace(byName, "//", "//ada:hunter2@", 1)+"/basic", "")
	b.expect(byName+"/garbage", "did not give a valid answer")
	b.timeout = 50 * time.Millisecond
	b.expect(byName+"/hang", "did not answer in time")
}

func TestSenderUsesTrustBundleAndProxy(t *testing.T) {
	b := newBench(t, map[string]string{"example.com": "127.0.0.1", "other.test": "127.0.0.1"}) // httptest's certificate is for the first
	receiver := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.Host, "example.com:") {
			w.WriteHeader(http.StatusMisdirectedRequest)
		}
	}))
	receiver.Config.ErrorLog = log.New(io.Discard, "", 0)
	receiver.StartTLS()
	defer receiver.Close()
	address := receiver.Listener.Addr().String()
	var tunnels atomic.Int32
	tunnel := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodConnect || r.Host != address {
			t.Errorf("the proxy got %s %s, want CONNECT %s", r.Method, r.Host, address)
			return
		}
		if got, want := r.Header.Get("Proxy-Authorization"), "Basic "+(model.Account{User: "ci", Password: "p@ss"}).Encoded(); got != want {
			t.Errorf("the proxy got the authorization %q, want %q", got, want)
		}
		tunnels.Add(1)
		relay(t, w, address)
	})
	url := strings.Replace(receiver.URL, "127.0.0.1", "example.com", 1)

	b.allow(model.Egress{}, "127.0.0.1/32")
	b.expect(url, "certificate of example.com")
	egress := model.Egress{TrustBundle: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: receiver.Certificate().Raw}))}
	for _, proxy := range []*httptest.Server{httptest.NewServer(tunnel), httptest.NewTLSServer(tunnel)} {
		t.Cleanup(proxy.Close)
		tunnels.Store(0)
		put(b, store.Secrets, &model.Secret{ID: "outbound-default", Values: map[string][]byte{"ci@" + model.HostOfURL(proxy.URL): []byte("p@ss")}})
		egress.Proxy = model.Proxy{HTTPSProxy: proxy.URL}
		b.allow(egress)
		b.expect(url, "may not connect")
		b.allow(egress, "127.0.0.1/32")
		b.expect(url, "")
		b.expect(strings.Replace(url, "example.com", "other.test", 1), "certificate of other.test")
		egress.Proxy.NoProxy = []string{"example.com"}
		b.allow(egress, "127.0.0.1/32")
		b.expect(url, "")
		if n := tunnels.Load(); n != 2 {
			t.Errorf("%s: got %d tunnels, want 2", proxy.URL, n)
		}
	}
}

func TestProxyGetsListedNames(t *testing.T) {
	b := newBench(t, map[string]string{"known.test": "127.0.0.1"})
	receiver := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer receiver.Close()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Host != "example.com:443" {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		relay(t, w, receiver.Listener.Addr().String())
	}))
	defer proxy.Close()
	egress := model.Egress{Proxy: model.Proxy{HTTPSProxy: proxy.URL}, TrustBundle: input.PEM([]*x509.Certificate{receiver.Certificate()})}
	b.allow(egress, "127.0.0.1/32")
	b.expect("https://example.com", "--webhook-proxy-hosts")
	b.expect("https://known.test", "the proxy answered 403 Forbidden for known.test")

	put(b, store.Deployments, &model.Deployment{Meta: model.Meta{ID: deployment.ID}, Egress: egress, WebhookProxyHosts: []string{"example.com", "known.test"}})
	b.expect("https://example.com", "")
	b.expect("https://known.test", "operator of the proxy")
	b.expect("http://known.test", "may not connect") // without the proxy, the list opens nothing
}

// relay answers a CONNECT with a tunnel to an address.
func relay(t *testing.T, w http.ResponseWriter, address string) {
	out, err1 := new(net.Dialer).DialContext(t.Context(), "tcp", address)
	in, _, err2 := http.NewResponseController(w).Hijack()
	if err := errors.Join(err1, err2); err != nil {
		t.Error(err)
		return
	}
	defer in.Close()
	_, _ = io.WriteString(in, "HTTP/1.1 200 OK\r\n\r\n")
	go func() { _, _ = io.Copy(out, in); out.Close() }()
	_, _ = io.Copy(in, out)
}
