package node

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Timeouts of a single check.
const (
	checkTimeout     = 5 * time.Second
	execCheckTimeout = 30 * time.Second
	// firstPacketTimeout is how long TCP and DNS checks wait at first. While an address or a route is
	// missing, packets get no answer at all, and only a new attempt notices that it has appeared.
	firstPacketTimeout = 250 * time.Millisecond
	defaultInterval    = 200 * time.Millisecond
)

// probe repeats a check until it succeeds. The error contains the result of the last check.
func (x *executor) probe(ctx context.Context, p *plan.Probe) error {
	timeout := seconds(p.TimeoutSeconds)
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	interval := time.Duration(p.IntervalMillis) * time.Millisecond
	if interval == 0 {
		interval = defaultInterval
	}
	var last error
	for attempts, unanswered := 1, 0; ; attempts++ {
		err := x.check(limited, p, patience(p, unanswered))
		if err == nil {
			return nil
		}
		if e, ok := errors.AsType[net.Error](err); ok && e.Timeout() {
			unanswered++
		}
		// If the timeout interrupted the last check, the previous one is more informative.
		if last == nil || limited.Err() == nil {
			last = err
		}
		if !retry.Pause(limited, interval) {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			return fmt.Errorf("timed out after %s (%d attempts): %w", timeout, attempts, last)
		}
	}
}

// patience returns the timeout of the next check. It grows while checks get no answer, so that
// a slow peer succeeds too.
func patience(p *plan.Probe, unanswered int) time.Duration {
	switch {
	case len(p.Exec) > 0:
		return execCheckTimeout
	case p.HTTP != nil:
		return checkTimeout
	}
	return min(firstPacketTimeout*time.Duration(1+unanswered/2), checkTimeout)
}

func (x *executor) check(ctx context.Context, p *plan.Probe, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	switch {
	case p.HTTP != nil:
		return x.checkHTTP(ctx, p.HTTP)
	case p.TCP != "":
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", p.TCP)
		if err != nil {
			return err
		}
		return conn.Close()
	case p.DNS != nil:
		return checkDNS(ctx, p.DNS)
	default:
		out, err := x.run(ctx, timeout, Cmd{Argv: p.Exec})
		if line := plan.Cause(out.Tail); err != nil && line != "" {
			return fmt.Errorf("%w: %s", err, line)
		}
		return err
	}
}

func (x *executor) checkHTTP(ctx context.Context, p *plan.HTTPProbe) error {
	// Read the files for each check, as they may be created while the probe waits.
	conf := &tls.Config{MinVersion: tls.VersionTLS12}
	if p.CAFile != "" {
		pem, err := os.ReadFile(x.path(p.CAFile))
		if err != nil {
			return err
		}
		conf.RootCAs = x509.NewCertPool()
		if !conf.RootCAs.AppendCertsFromPEM(pem) {
			return fmt.Errorf("%s contains no PEM certificate", p.CAFile)
		}
	}
	if p.CertFile != "" {
		cert, err := tls.LoadX509KeyPair(x.path(p.CertFile), x.path(p.KeyFile))
		if err != nil {
			return err
		}
		conf.Certificates = []tls.Certificate{cert}
	}
	client := &http.Client{
		Transport:     &http.Transport{TLSClientConfig: conf, DisableKeepAlives: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, p.URL, nil)
	if err != nil {
		return err
	}
	resp, err := client.Do(req)
	if err != nil {
		return err
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, 4<<10))
	if err := errors.Join(err, resp.Body.Close()); err != nil {
		return err
	}
	if resp.StatusCode < 200 || resp.StatusCode > 299 {
		return fmt.Errorf("%s answered %s: %s", p.URL, resp.Status, plan.Cause(clean(body, len(body))))
	}
	return nil
}

// checkDNS asks the given server for addresses of the name. Go's resolver is not suitable,
// because it also uses /etc/hosts and the search list.
func checkDNS(ctx context.Context, p *plan.DNSProbe) error {
	var errs []error
	for _, t := range []dnsmessage.Type{dnsmessage.TypeA, dnsmessage.TypeAAAA} {
		err := queryDNS(ctx, p, t)
		if err == nil {
			return nil
		}
		errs = append(errs, err)
		if !errors.Is(err, errNoAddress) {
			break
		}
	}
	return errors.Join(errs...)
}

var errNoAddress = errors.New("no address")

func queryDNS(ctx context.Context, p *plan.DNSProbe, qtype dnsmessage.Type) error {
	name := p.Name
	if name == "" || name[len(name)-1] != '.' {
		name += "."
	}
	dnsName, err := dnsmessage.NewName(name)
	if err != nil {
		return fmt.Errorf("name %q: %w", p.Name, err)
	}
	question := dnsmessage.Question{Name: dnsName, Type: qtype, Class: dnsmessage.ClassINET}
	id := uint16(time.Now().UnixNano())
	query := dnsmessage.Message{
		Header:    dnsmessage.Header{ID: id, RecursionDesired: true},
		Questions: []dnsmessage.Question{question},
	}
	packet, err := query.Pack()
	if err != nil {
		return fmt.Errorf("name %q: %w", p.Name, err)
	}
	server := p.Server
	if _, _, err := net.SplitHostPort(server); err != nil {
		server = net.JoinHostPort(server, "53")
	}
	conn, err := (&net.Dialer{}).DialContext(ctx, "udp", server)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	// Packets can get lost, so do not wait for the whole timeout of the check.
	if err := conn.SetDeadline(time.Now().Add(time.Second)); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })()
	if _, err := conn.Write(packet); err != nil {
		return err
	}
	buf := make([]byte, 4096)
	for {
		n, err := conn.Read(buf)
		if err != nil {
			return err
		}
		var m dnsmessage.Message
		if m.Unpack(buf[:n]) != nil || m.ID != id || !m.Response {
			continue // an answer to another query
		}
		if m.RCode != dnsmessage.RCodeSuccess {
			return fmt.Errorf("%s answered %s for %s", server, m.RCode, name)
		}
		for _, a := range m.Answers {
			if a.Header.Type == qtype {
				return nil
			}
		}
		return fmt.Errorf("%s returned %w of type %s for %s", server, errNoAddress, qtype, name)
	}
}
