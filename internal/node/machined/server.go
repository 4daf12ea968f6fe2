package machined

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
)

const requestTimeout = 20 * time.Second

// server is one address of a server. Like a node, a machine uses no proxy, because its key is only for the servers.
type server struct {
	url, key string
	cas      []string
}

// verify accepts a certificate for host from one of the CAs. The server sends the CA's own certificate too.
func (s server) verify(host string, chain []*x509.Certificate) error {
	options := x509.VerifyOptions{DNSName: host, Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
	for _, c := range chain[1:] {
		if slices.Contains(s.cas, bootstrap.Fingerprint(c)) {
			options.Roots.AddCert(c)
		} else {
			options.Intermediates.AddCert(c)
		}
	}
	_, err := chain[0].Verify(options)
	if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); unknown {
		return model.Errorf(model.CodeHostCertificate, "%s has no certificate from the CA that the token names", s.url).
			WithAction("join with the whole command from 'pleiad machine token', and without a proxy that inspects TLS")
	}
	return err
}

// answer is the answer to a request, with its connection. Reading continues after the headers.
type answer struct {
	net.Conn
	response *http.Response
	rest     *bufio.Reader
}

func (a *answer) Read(p []byte) (int, error) { return a.rest.Read(p) }

// send sends a request on a new connection, which has a deadline. The caller closes it.
func (s server) send(r *http.Request, want int) (*answer, error) {
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: requestTimeout}, Config: &tls.Config{
		MinVersion:         tls.VersionTLS13,
		InsecureSkipVerify: true, // the machine has only the fingerprint of the CA, so verify does it
		VerifyConnection:   func(c tls.ConnectionState) error { return s.verify(r.URL.Hostname(), c.PeerCertificates) },
	}}
	conn, err := dialer.DialContext(r.Context(), "tcp", driverkit.WithPort(r.URL.Host, "443"))
	if _, known := errors.AsType[*model.Error](err); err != nil && !known {
		err = model.Errorf(model.CodeHostUnreachable, "cannot reach %s: %v", s.url, err).WithAction("check the address, the firewalls on the way, and this machine's clock")
	}
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(r.Context(), func() { _ = conn.Close() })()
	a := &answer{Conn: conn, rest: bufio.NewReader(conn)}
	r.Header.Set("Authorization", "Bearer "+s.key)
	if err = errors.Join(conn.SetDeadline(time.Now().Add(requestTimeout)), r.Write(conn)); err == nil {
		a.response, err = http.ReadResponse(a.rest, r) //nolint:bodyclose // it ends with the connection
	}
	if err == nil && a.response.StatusCode != want {
		err = a.refusal()
	}
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	return a, nil
}

func (a *answer) decode(into any) error {
	return json.NewDecoder(io.LimitReader(a.response.Body, link.MaxRequest)).Decode(into)
}

func (a *answer) refusal() error {
	var refused model.Error
	if a.decode(&refused) != nil || refused.Message == "" {
		return fmt.Errorf("the server answered %s", a.response.Status)
	}
	return &refused
}

func (s server) post(ctx context.Context, path string, in any) (w link.Welcome, _ error) {
	body, err := json.Marshal(in)
	if err != nil {
		return w, err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, s.url+path, bytes.NewReader(body))
	if err != nil {
		return w, err
	}
	r.Header.Set("Content-Type", "application/json")
	a, err := s.send(r, http.StatusOK)
	if err != nil {
		return w, err
	}
	defer func() { _ = a.Close() }() // nothing depends on it
	err = a.decode(&w)
	return w, err
}

// open returns a connection on which the server sends its requests.
func (s server) open(ctx context.Context, cards []model.MachineInterface) (net.Conn, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url+link.PathLink, http.NoBody)
	if err != nil {
		return nil, err
	}
	var macs []string
	for _, card := range cards {
		macs = append(macs, card.MAC)
	}
	r.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {link.Protocol}, link.HeaderCards: {strings.Join(macs, ",")}}
	a, err := s.send(r, http.StatusSwitchingProtocols)
	if err != nil {
		return nil, err
	}
	return a, a.SetDeadline(time.Time{})
}
