package node

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// authority is a certificate authority.
type authority struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

var serial = big.NewInt(1)

func newAuthority(t *testing.T) *authority {
	t.Helper()
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(t)
	serial.Add(serial, big.NewInt(1))
	tmpl := &x509.Certificate{
		SerialNumber: new(big.Int).Set(serial), Subject: pkix.Name{CommonName: "test CA"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(20 * 365 * 24 * time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	der := must(x509.CreateCertificate(rand.Reader, tmpl, tmpl, &key.PublicKey, key))(t)
	return &authority{cert: must(x509.ParseCertificate(der))(t), key: key}
}

func (a *authority) pem() string { return certPEM(a.cert.Raw) }

func (a *authority) issue(t *testing.T, name string, pub any, life time.Duration) *x509.Certificate {
	t.Helper()
	serial.Add(serial, big.NewInt(1))
	tmpl := &x509.Certificate{
		SerialNumber: new(big.Int).Set(serial), Subject: pkix.Name{CommonName: name},
		NotBefore: time.Now(), NotAfter: time.Now().Add(life),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, DNSNames: []string{"controller-1", "controller-2"},
	}
	der := must(x509.CreateCertificate(rand.Reader, tmpl, a.cert, pub, a.key))(t)
	return must(x509.ParseCertificate(der))(t)
}

// serverCertificate returns a new server certificate, followed by the certificates in chain.
func (a *authority) serverCertificate(t *testing.T, chain ...*authority) tls.Certificate {
	t.Helper()
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(t)
	c := tls.Certificate{Certificate: [][]byte{a.issue(t, "controller", &key.PublicKey, 20*365*24*time.Hour).Raw}, PrivateKey: key}
	for _, x := range chain {
		c.Certificate = append(c.Certificate, x.cert.Raw)
	}
	return c
}

// serverTLS returns the configuration of a server that does not ask for client certificates.
func (a *authority) serverTLS(t *testing.T) *tls.Config {
	t.Helper()
	return &tls.Config{Certificates: []tls.Certificate{a.serverCertificate(t)}}
}

func certPEM(der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

// must returns the value, or fails the test if there was an error.
func must[T any](v T, err error) func(t *testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// memory is a network of pipes, so that an agent and its controllers can run in a
// synctest bubble. Listeners are identified by host name.
type memory struct {
	mu        sync.Mutex
	listeners map[string]*memoryListener
}

type memoryListener struct {
	conns chan net.Conn
	done  chan struct{}
	once  sync.Once
}

func (m *memory) listen(host string) net.Listener {
	l := &memoryListener{conns: make(chan net.Conn), done: make(chan struct{})}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.listeners == nil {
		m.listeners = map[string]*memoryListener{}
	}
	m.listeners[host] = l
	return l
}

func (m *memory) dial(ctx context.Context, _, address string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	m.mu.Lock()
	l := m.listeners[host]
	m.mu.Unlock()
	if l == nil {
		return nil, errors.New("connection to " + host + " refused")
	}
	here, there := bufferedPipe()
	select {
	case l.conns <- there:
		return here, nil
	case <-l.done:
		err = errors.New("connection to " + host + " refused")
	case <-ctx.Done():
		err = ctx.Err()
	}
	return nil, errors.Join(err, here.Close(), there.Close())
}

func (l *memoryListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.done:
		return nil, net.ErrClosed
	}
}
func (l *memoryListener) Close() error   { l.once.Do(func() { close(l.done) }); return nil }
func (l *memoryListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }

// controller is a test controller with the real rules: a token is valid for one
// registration until it expires, and all other requests require the node's certificate.
type controller struct {
	t  *testing.T
	ca *authority
	// next is accepted for client certificates, so that a test can make it ca. formerCA is
	// added to the CAs of a renewal.
	next     *authority
	formerCA string
	// certLife is the lifetime of the certificates it issues.
	certLife time.Duration

	mu          sync.Mutex
	requests    int
	tokens      map[string]time.Time // tokens and their expiry
	node        map[string]string    // node ids by token
	enrolled    map[string]plan.Enrollment
	lose        int    // number of registration responses to drop
	planBody    []byte // the current plan; nil for none
	planHash    string
	planChanged chan struct{}
	down        bool // answer 503
	reports     []plan.Report
	reported    chan struct{}
	beats       []wire.Heartbeat
	serials     map[string]bool // serial numbers of the client certificates seen
	answer      wire.Answer
	slow        time.Duration // delay before a report is read

	linksRefused int
}

func newController(t *testing.T) *controller {
	return &controller{
		t: t, ca: newAuthority(t), next: newAuthority(t), certLife: 365 * 24 * time.Hour,
		tokens: map[string]time.Time{}, node: map[string]string{}, enrolled: map[string]plan.Enrollment{},
		planChanged: make(chan struct{}), reported: make(chan struct{}), serials: map[string]bool{},
	}
}

// serve starts the controller on a listener.
func (c *controller) serve(l net.Listener, cert tls.Certificate) *httptest.Server {
	s := &httptest.Server{Listener: l, Config: &http.Server{Handler: c, ErrorLog: log.New(io.Discard, "", 0)}}
	s.TLS = c.tlsConfig(cert)
	s.StartTLS()
	return s
}

func (c *controller) tlsConfig(cert tls.Certificate) *tls.Config {
	pool := x509.NewCertPool()
	pool.AddCert(c.ca.cert)
	pool.AddCert(c.next.cert)
	return &tls.Config{Certificates: []tls.Certificate{cert}, ClientAuth: tls.VerifyClientCertIfGiven, ClientCAs: pool}
}

func (c *controller) allow(token, node string, life time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.tokens[token], c.node[token] = time.Now().Add(life), node
}

// give serves a new plan.
func (c *controller) give(p plan.Plan) { c.giveRaw(must(json.Marshal(p))(c.t), p.Hash()) }

func (c *controller) giveRaw(body []byte, hash string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.planBody, c.planHash = body, hash
	close(c.planChanged)
	c.planChanged = make(chan struct{})
}

func (c *controller) do(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

// await waits for a report that ok accepts, starting with the last one received.
func (c *controller) await(ok func(plan.Report) bool) plan.Report {
	c.t.Helper()
	limit := time.After(time.Hour)
	for {
		c.mu.Lock()
		next := c.reported
		if n := len(c.reports); n > 0 && ok(c.reports[n-1]) {
			defer c.mu.Unlock()
			return c.reports[n-1]
		}
		c.mu.Unlock()
		select {
		case <-next:
		case <-limit:
			c.mu.Lock()
			defer c.mu.Unlock()
			c.t.Fatalf("timed out waiting for a report; the last of %d: %+v", len(c.reports), c.reports[max(0, len(c.reports)-1):])
		}
	}
}

func (c *controller) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	c.requests++
	down, slow := c.down, c.slow
	c.mu.Unlock()
	if r.URL.Path == wire.PathReport && slow > 0 {
		<-time.After(slow)
	}
	if down {
		http.Error(w, "down for maintenance", http.StatusServiceUnavailable)
		return
	}
	if r.URL.Path == wire.PathRegister {
		c.register(w, r)
		return
	}
	if r.TLS == nil || len(r.TLS.PeerCertificates) == 0 || time.Now().After(r.TLS.PeerCertificates[0].NotAfter) {
		answerError(w, model.Errorf(model.CodeMissingAuthToken, "no certificate"))
		return
	}
	leaf := r.TLS.PeerCertificates[0]
	node := leaf.Subject.CommonName
	c.mu.Lock()
	defer c.mu.Unlock()
	c.serials[leaf.SerialNumber.String()] = true
	switch r.URL.Path {
	case wire.PathRenew:
		var req wire.RenewRequest
		decode(c.t, r, &req)
		csr := parseCSR(c.t, req.CSR)
		answerJSON(w, wire.Credentials{Certificate: certPEM(c.ca.issue(c.t, node, csr.PublicKey, c.certLife).Raw), CA: c.formerCA + c.ca.pem()})
	case wire.PathPlan:
		c.plan(w, r)
	case wire.PathLink: // see linker
		c.linksRefused++
		answerError(w, model.Errorf(model.CodeNotFound, "unknown path"))
	case wire.PathReport:
		var rep plan.Report
		decode(c.t, r, &rep)
		if rep.NodeID != node {
			c.t.Errorf("got a report of node %s from node %s", rep.NodeID, node)
		}
		c.reports = append(c.reports, rep)
		close(c.reported)
		c.reported = make(chan struct{})
		answerJSON(w, c.answer)
	case wire.PathHeartbeat:
		var h wire.Heartbeat
		decode(c.t, r, &h)
		c.beats = append(c.beats, h)
		answerJSON(w, c.answer)
	default:
		c.t.Errorf("got a request to unknown path %s", r.URL.Path)
	}
}

func (c *controller) register(w http.ResponseWriter, r *http.Request) {
	var req wire.RegisterRequest
	decode(c.t, r, &req)
	csr := parseCSR(c.t, req.CSR)
	sum := sha256.Sum256(csr.RawSubjectPublicKeyInfo)
	key := hex.EncodeToString(sum[:])
	c.mu.Lock()
	defer c.mu.Unlock()
	node, known := c.node[req.Token]
	before, again := c.enrolled[node]
	switch {
	case !known:
		answerError(w, model.Errorf(model.CodeInvalidAuthToken, "unknown token"))
	case again && before.KeyHash != key:
		answerError(w, model.Errorf(model.CodeInvalidRegistered, "the token was already used with another key"))
	case !again && time.Now().After(c.tokens[req.Token]):
		answerError(w, model.Errorf(model.CodeExpiredAuthToken, "the token has expired").WithAction("recreate the node"))
	default:
		if !again || req.Certificate != "" {
			before = plan.Enrollment{NodeID: node, KeyHash: key, Certificate: c.ca.issue(c.t, node, csr.PublicKey, c.certLife).Raw}
			c.enrolled[node] = before
		}
		if c.lose > 0 {
			c.lose--
			panic(http.ErrAbortHandler)
		}
		answerJSON(w, wire.Credentials{Certificate: certPEM(before.Certificate), CA: c.ca.pem()})
	}
}

// plan releases the lock while it waits for a new plan.
func (c *controller) plan(w http.ResponseWriter, r *http.Request) {
	hold, err := time.ParseDuration(r.URL.Query().Get(wire.QueryWait))
	if err != nil {
		c.t.Errorf("wait: %v", err)
	}
	limit := time.After(hold)
	for c.planBody == nil || c.planHash == r.URL.Query().Get(wire.QueryHash) {
		changed := c.planChanged
		c.mu.Unlock()
		over := false
		select {
		case <-changed:
		case <-limit:
			over = true
		case <-r.Context().Done():
			over = true
		}
		c.mu.Lock()
		if over {
			w.WriteHeader(http.StatusNoContent)
			return
		}
	}
	body := c.planBody
	c.mu.Unlock()
	_, _ = w.Write(body) // fails if the node has disconnected
	c.mu.Lock()
}

func decode(t *testing.T, r *http.Request, v any) {
	if err := json.NewDecoder(r.Body).Decode(v); err != nil {
		t.Errorf("%s: %v", r.URL.Path, err)
	}
}

func parseCSR(t *testing.T, text string) *x509.CertificateRequest {
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		t.Error("the certificate request is not PEM")
		panic(http.ErrAbortHandler)
	}
	csr := must(x509.ParseCertificateRequest(block.Bytes))(t)
	if err := csr.CheckSignature(); err != nil {
		t.Errorf("certificate request: %v", err)
	}
	return csr
}

func answerJSON(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(v) // fails if the node has disconnected
}

func answerError(w http.ResponseWriter, e *model.Error) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(e.Code.Status())
	_ = json.NewEncoder(w).Encode(e)
}
