package server

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/text/encoding/unicode"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/auth/idp/idptest"
	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/server/localserver"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/testutil/porttest"
)

func newCompanyCA(t *testing.T) *pki.Authority {
	t.Helper()
	ca, err := pki.NewAuthority("Company", pki.AuthorityValidity, time.Now().AddDate(-3, 0, 0), rand.Reader)
	check(t, err)
	return ca
}

func issueFor(t *testing.T, ca *pki.Authority, at time.Time, names ...string) pki.Pair {
	t.Helper()
	pair, err := ca.Issue(pki.Leaf{CommonName: "company", Server: true, DNSNames: names}, at, rand.Reader)
	check(t, err)
	return pair
}

func save(t *testing.T, content ...[]byte) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "file")
	check(t, os.WriteFile(file, slices.Concat(content...), 0o600))
	return file
}

// withCompany gives the options a certificate of a new CA, and returns that CA.
func withCompany(t *testing.T, o *Options, names ...string) *pki.Authority {
	t.Helper()
	ca := newCompanyCA(t)
	pair := issueFor(t, ca, time.Now(), names...)
	o.TLSCert, o.TLSKey = save(t, pair.Certificate, ca.Certificate()), save(t, pair.Key)
	return ca
}

func supervise(o *Options) <-chan *Running {
	running := make(chan *Running, 1)
	o.Supervise = func(_ context.Context, r *Running) { running <- r }
	return running
}

func byName(url string) string { return strings.Replace(url, "127.0.0.1", "localhost", 1) }

func handshake(t *testing.T, url string, config *tls.Config) error {
	conn, err := (&tls.Dialer{Config: config}).DialContext(t.Context(), "tcp", strings.TrimPrefix(url, "https://"))
	if err == nil {
		err = conn.Close()
	}
	return err
}

func ownCA(t *testing.T, r *running) *x509.CertPool {
	t.Helper()
	shown, err := client.FetchCertificate(t.Context(), r.url)
	check(t, err)
	roots := x509.NewCertPool()
	roots.AddCert(shown.CA)
	return roots
}

// People and machines all use the name localhost, which the company's certificate has.
func TestEveryoneSharesOneNameWithACompanyCertificate(t *testing.T) {
	t.Parallel()
	ctx, fleet, booted := t.Context(), sim.New(), make(chan []byte, 1)
	defer fleet.Close()
	fleet.Agent = func(ctx context.Context, _ string, spec hypervisor.VMSpec) {
		select {
		case booted <- spec.UserData:
		case <-ctx.Done():
		}
	}
	endpoint, _ := startEtcd(t)
	o := Options{Advertise: []string{"localhost"}, EtcdEndpoints: []string{endpoint}, SealKey: filepath.Join(t.TempDir(), "seal.key")}
	company := withCompany(t, &o, "localhost")
	r := startWith(t, fleet, o)
	byAddress := r.url
	r.url = byName(r.url)

	r.createCluster(t, fleet) // with "target set --fingerprint"

	check(t, handshake(t, r.url, &tls.Config{RootCAs: company.Pool()})) // a browser
	unpinned, err := client.New(client.Options{Endpoints: []string{r.url}, RootCAs: company.Pool()})
	check(t, err)
	defer unpinned.Close()
	check(t, unpinned.System.Available(ctx))

	check(t, handshake(t, byAddress, &tls.Config{RootCAs: ownCA(t, r)}))                           // any program, by address
	check(t, handshake(t, r.url, &tls.Config{RootCAs: ownCA(t, r), MinVersion: tls.VersionTLS13})) // as the storage driver connects

	boot, err := bootstrap.ParseUserData(<-booted)
	check(t, err)
	if !slices.Equal(boot.ControllerURLs, []string{r.url}) {
		t.Fatalf("got controllers %v, want %s", boot.ControllerURLs, r.url)
	}
	csr, key, err := pki.NewRequest()
	check(t, err)
	agent, err := node.NewClient(boot, nil)
	check(t, err)
	defer agent.Close()
	credentials, err := agent.Register(ctx, wire.RegisterRequest{Token: boot.Token, CSR: string(csr)})
	check(t, err)
	certificate, err := tls.X509KeyPair([]byte(credentials.Certificate), key)
	check(t, err)
	agent.Use(certificate, ownCA(t, r))
	_, err = agent.Heartbeat(ctx, wire.Heartbeat{NodeID: boot.NodeID})
	check(t, err)

	o.Logger = slog.New(slog.DiscardHandler)
	at, err := o.storeOptions()
	check(t, err)
	st, err := store.Open(ctx, at)
	check(t, err)
	defer st.Close()
	id, err := loadIdentity(ctx, st, time.Now)
	check(t, err)
	if _, err := (peers{id, "another"}).ImageFile(ctx, []string{r.url}, "none"); !errors.Is(err, model.ErrorOf(model.CodeImageNotFound)) {
		t.Errorf("a replica got %v, want the answer ImageNotFound", err)
	}
}

func TestKubeconfigTrustsBothCertificates(t *testing.T) {
	t.Parallel()
	s, o := newSite(t), Options{Logger: slog.New(slog.DiscardHandler)}
	s.admin.does("access grant bob viewer project/web", "")
	withCompany(t, &o, "localhost")
	check(t, (<-s.running).Reload(o))
	for _, s.url = range []string{s.url, byName(s.url)} {
		s.gets(signInAs("bob"), "^201")
		var file api.Kubeconfig
		check(t, json.Unmarshal(s.gets("POST /v1/clusters/"+s.cluster+"/kubeconfig", "^201"), &file))
		value := func(key string) string { return regexp.MustCompile(key + ": (.*)").FindStringSubmatch(file.Content)[1] }
		bundle, err := base64.StdEncoding.DecodeString(value("idp-certificate-authority-data"))
		check(t, err)
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(bundle)
		kubectl := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}
		_, err = oidc.NewProvider(oidc.ClientContext(s.ctx, kubectl), value("idp-issuer-url"))
		check(t, err)
	}
}

// With a port for people, programs that cannot say which CA they want keep Pleiad's on the first one.
func TestCompanyCertificateOnItsOwnPort(t *testing.T) {
	t.Parallel()
	o := Options{TLSListen: porttest.Loopback(t)}
	company, running := withCompany(t, &o, "localhost"), supervise(&o)
	r, people := start(t, o), byName("https://"+o.TLSListen)
	check(t, handshake(t, byName(r.url), &tls.Config{RootCAs: ownCA(t, r)}))
	check(t, handshake(t, people, &tls.Config{RootCAs: company.Pool(), MinVersion: tls.VersionTLS13}))
	if link := (<-running).SetupLink; !strings.HasPrefix(link, people+"/setup#") {
		t.Errorf("got the link %s, want one to %s", link, people)
	}
	r.url = people
	r.person(t).does("auth show", "") // pins Pleiad's CA
}

func TestReload(t *testing.T) {
	t.Parallel()
	directory := idptest.StartLDAP(t)
	directory.AddUser("bob")
	o := Options{}
	supervised := supervise(&o)
	r := start(t, o)
	running, b, own := <-supervised, r.browser(t), ownCA(t, r)
	b.gets(signInAs("bob@corp"), "^401")
	expect := func(ca *pki.Authority) {
		t.Helper()
		b.gets("GET /v1/auth", `"name":"corp"`)
		b.gets(signInAs("bob@corp"), "^201")
		check(t, handshake(t, r.url, &tls.Config{RootCAs: ca.Pool(), ServerName: "a.pleiad.test"}))
		check(t, handshake(t, r.url, &tls.Config{RootCAs: own, ServerName: "a.pleiad.test", NextProtos: []string{types.OwnCAProtocol, "h2"}}))
	}

	o.Logger, o.IdentityProviders = slog.New(slog.DiscardHandler), save(t, []byte(directory.Config))
	first := withCompany(t, &o, "*.pleiad.test")
	check(t, running.Reload(o))
	expect(first)

	second := withCompany(t, &o, "a.pleiad.test")
	badProviders, badKey := o, o
	badProviders.IdentityProviders = save(t, []byte("ldpa: {}"))
	badKey.IdentityProviders, badKey.TLSKey = "", save(t, first.Pair().Key)
	for want, bad := range map[string]Options{"ldpa: unknown key": badProviders, "does not match": badKey} {
		if err := running.Reload(bad); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		expect(first)
	}
	check(t, running.Reload(o))
	expect(second)
	b.gets("GET /v1/session", "corp:bob")

	check(t, running.Reload(Options{}))
	b.gets(signInAs("bob@corp"), "^401")
	check(t, handshake(t, r.url, &tls.Config{RootCAs: own, ServerName: "a.pleiad.test"}))
}

func TestBadSettingsCreateNothing(t *testing.T) {
	taken, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	check(t, err)
	defer taken.Close()
	ca, now := newCompanyCA(t), time.Now()
	with := func(p pki.Pair) Options { return Options{TLSCert: save(t, p.Certificate), TLSKey: save(t, p.Key)} }
	good := issueFor(t, ca, now, "a.test")
	forClients, err := ca.Issue(pki.Leaf{CommonName: "a", Client: true}, now, rand.Reader)
	check(t, err)
	forAddress, err := ca.Issue(pki.Leaf{CommonName: "a", Server: true, IPs: []netip.Addr{netip.IPv6Loopback()}}, now, rand.Reader)
	check(t, err)
	secondPort := with(good)
	secondPort.TLSListen = taken.Addr().String()
	for want, o := range map[string]Options{
		"already in use; stop.*set listen":     {Listen: taken.Addr().String()},
		"already in use; stop.*set tls-listen": secondPort,
		"listen must have the form":            {Listen: "9443"},
		"does not match the key":               with(pki.Pair{Certificate: good.Certificate, Key: forClients.Key}),
		"expired at":                           with(issueFor(t, ca, now.AddDate(-2, 0, 0), "a.test")),
		"not valid before":                     with(issueFor(t, ca, now.AddDate(0, 0, 1), "a.test")),
		"not for servers":                      with(forClients),
		"only IP addresses":                    with(forAddress),
		"there is no certificate":              with(pki.Pair{Certificate: good.Key, Key: good.Certificate}),
		"contains no private key":              with(pki.Pair{Certificate: good.Certificate}),
		"has a passphrase":                     with(pki.Pair{Certificate: good.Certificate, Key: regexp.MustCompile(`(EC )?PRIVATE`).ReplaceAll(good.Key, []byte("ENCRYPTED PRIVATE"))}),
		"both tls-cert and tls-key":            {TLSCert: save(t, good.Certificate)},
		"identity providers in":                {IdentityProviders: save(t, []byte("x: y"))},
	} {
		o.DataDir, o.Logger = filepath.Join(t.TempDir(), "data"), slog.New(slog.DiscardHandler)
		if o.Listen == "" {
			o.Listen = "127.0.0.1:0"
		}
		ctx, cancel := context.WithCancel(t.Context())
		o.Ready = func(string, string) { cancel() }
		if err := Run(ctx, o); err == nil || !regexp.MustCompile(want).MatchString(err.Error()) {
			t.Errorf("got %v, want %s", err, want)
		}
		cancel()
		if _, err := os.Stat(o.DataDir); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s: the server created its data directory", want)
		}
	}
}

func TestCertificateFilesAsPeopleSaveThem(t *testing.T) {
	ca := newCompanyCA(t)
	pair := issueFor(t, ca, time.Now(), "a.test")
	all := string(slices.Concat(pair.Certificate, ca.Certificate(), pair.Key))
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(all)
	check(t, err)
	for name, content := range map[string]string{
		"BOM and CRLF": "\ufeff" + strings.ReplaceAll(all, "\n", "\r\n"),
		"UTF-16":       utf16,
		"root first":   "Bag Attributes\n" + string(slices.Concat(pair.Key, ca.Certificate(), pair.Certificate)),
	} {
		file := save(t, []byte(content))
		c, err := (&Options{TLSCert: file, TLSKey: file}).loadCompanyCertificate(time.Now())
		if err != nil || !c.covers("a.test") || len(c.Certificate.Certificate) != 2 {
			t.Errorf("%s: got %v, want the certificate for a.test and its CA", name, err)
		}
	}
}

func TestSetupLinkAndLocalServer(t *testing.T) {
	t.Parallel()
	o := Options{DataDir: t.TempDir(), Advertise: []string{"localhost"}}
	env := map[string]string{"PLEIAD_SERVER_CONFIG": save(t, []byte("listen: x\ndata-dir: "+o.DataDir))}
	find := func() (localserver.Server, error) {
		return localserver.Find(func(name string) string { return env[name] })
	}
	if _, err := find(); !errors.Is(err, localserver.ErrNone) {
		t.Errorf("before the first start: got %v, want ErrNone", err)
	}
	supervised := supervise(&o)
	r := start(t, o)
	want := localserver.Server{URL: r.url, PublicURL: byName(r.url), Fingerprint: r.fingerprint, TokenFile: filepath.Join(r.dir, "admin.token")}
	want.SealKey = filepath.Join(r.dir, "seal.key")
	if got, err := find(); got != want || err != nil {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	first := <-supervised
	saved, err := os.ReadFile(first.SetupLinkFile)
	check(t, err)
	info, err := os.Stat(first.SetupLinkFile)
	check(t, err)
	token, found := strings.CutPrefix(first.SetupLink, want.PublicURL+"/setup#")
	if !found || string(saved) != first.SetupLink+"\n" || info.Mode().Perm() != 0o600 {
		t.Fatalf("got the link %s, and %q with mode %s; want the same link to %s with mode 0600", first.SetupLink, saved, info.Mode(), want.PublicURL)
	}
	r.browser(t).gets(`POST /v1/setup {"token":"`+token+`","name":"ada","password":"`+idptest.Password+`"}`, "^201")
	check(t, r.stop())
	start(t, o)
	link := (<-supervised).SetupLink
	if _, err := os.Stat(first.SetupLinkFile); link != "" || !errors.Is(err, os.ErrNotExist) {
		t.Errorf("with an administrator: got the link %q and a file (%v), want neither", link, err)
	}
}
