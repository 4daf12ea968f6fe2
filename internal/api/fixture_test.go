package api

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"math/big"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// fakeTokens is an Authenticator that accepts two fixed tokens. The user is an auditor.
type fakeTokens struct{ *calls }

func (fakeTokens) Authenticate(_ context.Context, token string) (model.Caller, error) {
	switch token {
	case "admin":
		return model.Caller{Subject: "administrator", Admin: true}, nil
	case "user":
		return model.Caller{Subject: "ada"}, nil
	case "expired":
		return model.Caller{}, model.Errorf(model.CodeExpiredAuthToken, "the token has expired")
	default:
		return model.Caller{}, model.Errorf(model.CodeInvalidAuthToken, "the token is invalid")
	}
}

func (fakeTokens) IssueToken(_ context.Context, _ model.Caller, s model.TokenCreateSpec) (model.Token, error) {
	if s.Subject == "" {
		return model.Token{}, errors.New("no subject")
	}
	return model.Token{AccessToken: "new", Subject: s.Subject, ExpiresTime: 1}, nil
}

// fakeBackups writes text as the backup, and then returns err.
type fakeBackups struct {
	text string
	err  error
}

func (s *fakeBackups) Backup(_ context.Context, w io.Writer) error {
	_, err := io.WriteString(w, s.text)
	return errors.Join(err, s.err)
}

func (s *fakeBackups) SealKeys(context.Context) (model.SealKeys, error) {
	return model.SealKeys{InUse: "00000001"}, s.err
}

// fakeNodes is a fake of Nodes that knows one token.
type fakeNodes struct {
	mu      sync.Mutex
	reports []plan.Report
	plan    *plan.Plan
}

func (a *fakeNodes) Register(_ context.Context, token string, csr []byte) (certificate, ca []byte, err error) {
	if token != "once" {
		return nil, nil, model.Errorf(model.CodeInvalidAuthToken, "the token is invalid")
	}
	return append([]byte("signed "), csr...), []byte("ca"), nil
}

func (a *fakeNodes) Readmit(context.Context, []byte, []byte) (certificate, ca []byte, err error) {
	return nil, nil, model.Errorf(model.CodeInvalidAuthToken, "the certificate is invalid")
}

func (a *fakeNodes) Renew(_ context.Context, id string, csr []byte) (certificate, ca []byte, err error) {
	return []byte("renewed " + id + " " + string(csr)), []byte("ca"), nil
}

func (a *fakeNodes) Plan(ctx context.Context, id, hash string, wait time.Duration) (*plan.Plan, error) {
	if a.plan != nil && a.plan.Hash() != hash {
		return a.plan, nil
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	<-ctx.Done()
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return nil, nil
	}
	return nil, ctx.Err()
}

func (a *fakeNodes) Report(_ context.Context, _ string, r plan.Report) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.reports = append(a.reports, r)
	return nil
}

func (a *fakeNodes) PlanHash(string) (string, error) { return "", nil }

func (a *fakeNodes) FollowPlan(string, func()) (stop func()) { return func() {} }

func (a *fakeNodes) Heartbeat(context.Context, string) error { return nil }

func (a *fakeNodes) ControllerURLs(id string) []string { return []string{"https://first-for-" + id} }

// fixture is a server with the objects of testObjects.
type fixture struct {
	*httptest.Server
	client *http.Client
	t      testing.TB
	api    *server
	ops    *calls
	node   *fakeNodes
	log    *bytes.Buffer
	stop   context.CancelFunc
	ca     *authority
}

func newConfig(life context.Context, c *calls, nodes *fakeNodes, log io.Writer) Config {
	return Config{
		Docker: fakeDocker{},
		Services: Services{
			Files: fakeFiles{c}, Previews: fakePage{c}, History: fakePage{c}, Usage: fakePage{c}, Consoles: fakePage{c}, Watcher: fakePage{c}, Browsers: fakePage{c},
			Tenants: fakeTenants{c}, ResourceTickets: fakeTickets{c}, Projects: fakeProjects{c}, Roles: fakeRoles{c},
			Pools: fakePools{c}, WarmPools: fakePools{c}, ClusterBackups: fakeClusterBackups{c}, ChangeLogs: fakeChangeLogs{}, Buckets: fakeBackupStorage{c},
			RestoreTests: fakeClusterBackups{c}, ClusterImports: fakeImports{c},
			ClusterKeys: fakeOperations{c}, Firewalls: fakeOperations{c}, ProjectRules: fakeOperations{c}, Metering: fakeOperations{c},
			ClusterActions: fakeOperations{c}, ClusterLogins: fakeOperations{c}, Upgrades: fakeUpgrades{c}, SBOMs: fakeUpgrades{c},
			ClusterNodes: fakeInside{c}, NodeAccess: fakeInside{c}, Workloads: fakeInside{c}, Calls: fakeInside{c},
			Volumes: fakeVolumes{}, AddOnTokens: fakeVolumes{}, ProviderChecks: fakeProviderChecks{},
			Flavors: fakeFlavors{c}, Images: fakeImages{c}, Zones: fakeZones{c}, Hosts: fakeHosts{c}, Orphans: fakeOrphans{c}, Machines: fakeMachines{c},
			Trials:  fakeMachines{c},
			Subnets: fakeSubnets{c}, Deployments: fakeDeployments{c}, Clusters: fakeClusters{c}, Monitoring: fakeMonitoring{c}, AddOns: fakeClusters{c}, VMs: fakeVMs{c},
			Disks: fakeDisks{c}, Tasks: fakeTasks{c}, Accounts: fakeAccounts{c}, Authority: fakeAuthority{c},
			Protection: fakeProtection{c}, Deleted: fakeDeleted{c}, Observer: fakeObserver{},
			DataBackups: fakeData{c}, DataRestores: fakeData{c}, Repositories: fakeData{c},
			ClusterTypes: fakeClusterTypes{}, SetupLinks: fakeSetup{c}, Prerequisites: fakeSetup{c}, Webhooks: fakeWebhooks{c},
		},
		Overrides: testObjects(),
		Status:    func(context.Context) (model.SystemStatus, error) { return model.SystemStatus{Status: "READY"}, nil },
		Backups:   &fakeBackups{text: "a backup\n"}, Authenticator: fakeTokens{c}, Nodes: nodes,
		NodeFromCertificate: func(c *x509.Certificate) (string, error) {
			if id, ok := strings.CutPrefix(c.Subject.CommonName, "node-"); ok {
				return id, nil
			}
			return "", errors.New("not a node")
		},
		Info:   model.Info{BaseVersion: "1.1.1", FullVersion: "1.1.1+test", NetworkType: "PHYSICAL"},
		Auth:   model.AuthInfo{Enabled: true},
		Logger: slog.New(slog.NewJSONHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug})),
		Life:   life,
	}
}

// lockedWriter makes a writer safe for concurrent use.
type lockedWriter struct {
	mu sync.Mutex
	w  io.Writer
}

func (l *lockedWriter) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.w.Write(p)
}

func newFixture(t testing.TB) *fixture {
	life, stop := context.WithCancel(t.Context())
	f := &fixture{t: t, ops: &calls{}, node: &fakeNodes{}, log: &bytes.Buffer{}, stop: stop, ca: newAuthority(t)}
	f.api = newServer(newConfig(life, f.ops, f.node, &lockedWriter{w: f.log}))
	f.Server = httptest.NewUnstartedServer(f.api.handler())
	f.Server.EnableHTTP2 = true
	f.Server.TLS = &tls.Config{ClientAuth: tls.VerifyClientCertIfGiven, ClientCAs: f.ca.pool}
	f.StartTLS()
	f.client = f.Client()
	t.Cleanup(f.Server.Close)
	return f
}

// reply is an answer with its body.
type reply struct {
	*http.Response
	text string
}

// do sends a request; body may be nil, a string or a reader.
func (f *fixture) do(method, path, token string, body any, header ...string) reply {
	f.t.Helper()
	var r io.Reader
	switch b := body.(type) {
	case string:
		r = strings.NewReader(b)
	case io.Reader:
		r = b
	}
	q, err := http.NewRequest(method, f.URL+path, r)
	if err != nil {
		f.t.Fatal(err)
	}
	if token != "" {
		q.Header.Set("Authorization", "Bearer "+token)
	}
	for i := 0; i < len(header); i += 2 {
		q.Header.Set(header[i], header[i+1])
	}
	response, err := f.client.Do(q)
	if err != nil {
		f.t.Fatalf("%s %s: %v", method, path, err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		f.t.Fatalf("%s %s: %v", method, path, err)
	}
	return reply{response, string(text)}
}

// refused checks that an answer is a complete error, and returns the error.
func (f *fixture) refused(r reply, status int, code model.Code) *model.Error {
	f.t.Helper()
	if r.StatusCode != status {
		f.t.Fatalf("%s %s: status %d, want %d: %s", r.Request.Method, r.Request.URL.Path, r.StatusCode, status, r.text)
	}
	if ct := r.Header.Get("Content-Type"); ct != "application/json" {
		f.t.Errorf("%s %s: the error has content type %q, want application/json", r.Request.Method, r.Request.URL.Path, ct)
	}
	var raw map[string]any
	if err := json.Unmarshal([]byte(r.text), &raw); err != nil {
		f.t.Fatalf("%s %s: got %q, want an error as JSON", r.Request.Method, r.Request.URL.Path, r.text)
	}
	if _, ok := raw["data"].(map[string]any); !ok {
		f.t.Errorf("%s %s: the error has no data: %s", r.Request.Method, r.Request.URL.Path, r.text)
	}
	e := new(model.Error)
	if err := json.Unmarshal([]byte(r.text), e); err != nil {
		f.t.Fatal(err)
	}
	if e.Code != code || e.Message == "" {
		f.t.Fatalf("%s %s: got error %s %q, want code %s", r.Request.Method, r.Request.URL.Path, e.Code, e.Message, code)
	}
	if r.Header.Get("REQUEST-ID") == "" || r.Header.Get("X-API-VERSION") == "" {
		f.t.Errorf("%s %s: got headers %v, want REQUEST-ID and X-API-VERSION", r.Request.Method, r.Request.URL.Path, r.Header)
	}
	return e
}

// parse checks the status of an answer and decodes its body.
func parse[T any](f *fixture, r reply, status int) T {
	f.t.Helper()
	var v T
	if r.StatusCode != status {
		f.t.Fatalf("%s %s: status %d, want %d: %s", r.Request.Method, r.Request.URL.Path, r.StatusCode, status, r.text)
	}
	if err := json.Unmarshal([]byte(r.text), &v); err != nil {
		f.t.Fatalf("%s %s: %v: %s", r.Request.Method, r.Request.URL.Path, err, r.text)
	}
	return v
}

// authority signs the client certificates of nodes.
type authority struct {
	t    testing.TB
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	pool *x509.CertPool
}

func newAuthority(t testing.TB) *authority {
	a := &authority{t: t, pool: x509.NewCertPool()}
	a.key = newKey(t)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "test CA"}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &a.key.PublicKey, a.key)
	if err != nil {
		t.Fatal(err)
	}
	if a.cert, err = x509.ParseCertificate(der); err != nil {
		t.Fatal(err)
	}
	a.pool.AddCert(a.cert)
	return a
}

func newKey(t testing.TB) *ecdsa.PrivateKey {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// issue signs a client certificate.
func (a *authority) issue(commonName string) tls.Certificate {
	key := newKey(a.t)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: commonName},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, &key.PublicKey, a.key)
	if err != nil {
		a.t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}
