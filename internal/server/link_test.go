package server

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

func (s *sleeper) credentials() (tls.Certificate, *x509.CertPool) {
	s.t.Helper()
	certificate, ca, err := s.controller.Nodes.Register(s.t.Context(), s.boot.Token, s.csr)
	check(s.t, err)
	pair, err := tls.X509KeyPair(certificate, s.key)
	check(s.t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	return pair, roots
}

// link requests a link, and returns the status and, with 101, the connection after its first notice.
func (s *sleeper) link(certificates ...tls.Certificate) (int, io.ReadWriter) {
	s.t.Helper()
	_, roots := s.credentials()
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, Certificates: certificates}}
	s.t.Cleanup(transport.CloseIdleConnections)
	request, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.boot.ControllerURLs[0]+wire.PathLink, nil)
	check(s.t, err)
	request.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {wire.LinkProtocol}}
	answer, err := transport.RoundTrip(request)
	check(s.t, err)
	s.t.Cleanup(func() { _ = answer.Body.Close() })
	conn, upgraded := answer.Body.(io.ReadWriter)
	if upgraded {
		_, err = bufio.NewReader(conn).ReadString('\n')
		check(s.t, err)
	}
	return answer.StatusCode, conn
}

func TestLinkCarriesHeartbeatsAndAnnouncesPlans(t *testing.T) {
	t.Parallel()
	s, ctx := newSleeper(t), t.Context()
	var connections atomic.Int64
	client, err := node.NewClient(s.boot, func(ctx context.Context, network, address string) (net.Conn, error) {
		connections.Add(1)
		return new(net.Dialer).DialContext(ctx, network, address)
	})
	check(t, err)
	defer client.Close()
	client.Use(s.credentials())
	id := s.boot.NodeID
	for range 3 {
		sent := time.Now().UnixMilli()
		answer, err := client.Heartbeat(ctx, wire.Heartbeat{NodeID: id})
		check(t, err)
		if heard := s.controller.Nodes.Tracker.LastHeartbeat(id); heard < sent {
			t.Errorf("got the last heartbeat at %d, want %d or later", heard, sent)
		}
		if answer.HeartbeatSeconds != 10 || len(answer.CAs) != 1 || len(answer.Controllers) == 0 {
			t.Errorf("got the answer %+v, want the interval, the CA and the servers", answer)
		}
	}
	if got := connections.Load(); got != 1 {
		t.Errorf("got %d connections for three heartbeats, want only the link", got)
	}

	first, err := client.Plan(ctx, "", time.Minute)
	check(t, err)
	check(t, s.controller.Nodes.Update(ctx, func(tx *store.Tx) error {
		return nodes.Plans.Put(tx, &plan.Plan{NodeID: id, Retry: "another"})
	}))
	if next, err := client.Plan(ctx, first.Hash(), time.Minute); err != nil || next == nil {
		t.Fatalf("got %v, %v; want the next plan", next, err)
	}

	s.admin.does("-n cluster delete demo -p web", "")
	if _, err := client.Heartbeat(ctx, wire.Heartbeat{NodeID: id}); !errors.Is(err, model.ErrorOf(model.CodeVMNotFound)) {
		t.Errorf("heartbeat of a deleted node: got %v, want VmNotFound", err)
	}
}

func TestLinkRefusesMisuse(t *testing.T) {
	t.Parallel()
	s := newSleeper(t)
	if status, _ := s.link(); status != http.StatusUnauthorized {
		t.Errorf("without a certificate: got status %d, want 401", status)
	}
	pair, _ := s.credentials()
	const most = 8
	var open []io.ReadWriter
	for range most {
		status, conn := s.link(pair)
		if status != http.StatusSwitchingProtocols {
			t.Fatalf("got status %d, want 101", status)
		}
		open = append(open, conn)
	}
	if status, _ := s.link(pair); status != http.StatusTooManyRequests {
		t.Errorf("with %d links: got status %d, want 429", most, status)
	}
	for i, sent := range [][]byte{[]byte("GET /v1/tenants"), bytes.Repeat([]byte{wire.Beat}, 10_000)} {
		_, _ = open[i].Write(sent)                             // fails if the server closes the link before the last TLS record
		if got, _ := io.ReadAll(open[i]); len(got) >= 10_000 { // returns when the server has closed the link
			t.Errorf("got %d answers to %.10q, want the link closed early", len(got), sent)
		}
	}
}
