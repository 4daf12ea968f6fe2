package e2e

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/model"
)

// registryName is the name of the company's registry. Only the proxy can resolve it.
const registryName = "registry.company.test"

// testFirstPulls fills the registry, and checks that a Kubernetes cluster that was created with
// the registry's CA and mirror can use it.
func testFirstPulls(t *testing.T, b *box, c *company, ca companyCA, cluster string) {
	nodes := &companyNodes{b: b}
	nodes.add(t, cluster, "crictl pull")
	c.layer = []byte(nodes.on[cluster+"-master-0"](packBusybox))
	c.push(t, "app:1", "app:2", "app:3", "app:4", "app:5")
	c.serveWith(t, ca)
	nodes.checkRegistry(t, c)
}

// testEgress runs a new swarm and an existing Kubernetes cluster in a company network that has
// its own CA, a mandatory proxy, and a registry that also serves as a mirror.
func testEgress(t *testing.T, b *box, c *company, cluster string) {
	restarts := func() map[string]string {
		counts := map[string]string{}
		for line := range strings.Lines(b.kube(t, cluster, "get", "pods", "-A", "-o",
			`jsonpath={range .items[*]}{.metadata.name} {.status.containerStatuses[*].restartCount}{"\n"}{end}`)) {
			pod, count, _ := strings.Cut(strings.TrimSpace(line), " ")
			if strings.Trim(count, "0 ") != "" {
				counts[pod] = count
			}
		}
		return counts
	}
	before := restarts()
	first, second := newCompanyCA(t, "first"), newCompanyCA(t, "second")
	c.serveWith(t, first)
	b.run(t, time.Minute, "deployment", "update", "--trust-bundle", first.file, "--registry-mirror", c.mirror())
	b.refuse(t, "private key", "deployment", "update", "--trust-bundle", first.keyFile)

	b.run(t, 5*time.Minute, "cluster", "create", "-n", "company", "-k", "Swarm", "-s", "1", "-v", "small")
	nodes := &companyNodes{b: b}
	nodes.add(t, "company", "docker pull --quiet")
	nodes.checkRegistry(t, c)
	d := newDocker(t, b, "company")
	d.run(t, "service", "create", "--detach", "--name", "app", "--mode", "global", c.address+"/library/app:1")

	nodes.add(t, cluster, "crictl pull")
	nodes.awaitSettings(t)
	nodes.testCARotation(t, c, first, second)
	eventually(t, "the service runs again", time.Minute, func() (bool, string) {
		out, err := d.try(t, "service", "ls", "--format", "{{.Replicas}}")
		return err == nil && strings.TrimSpace(out) == "1/1", out
	})
	nodes.testProxy(t, c)
	for pod, count := range restarts() {
		if count != before[pod] {
			t.Errorf("pod %s: got restart counts %s, want no new restarts", pod, count)
		}
	}
	b.run(t, 5*time.Minute, "cluster", "delete", "company")
}

// company is a registry and a proxy that listen on the nodes' bridge.
type company struct {
	address string // the registry's TLS address
	plain   string // the registry's plain HTTP address, for uploads
	proxy   string // URL
	cert    atomic.Pointer[tls.Certificate]
	host    netip.Addr
	layer   []byte // the only layer of the images, with busybox

	// account, if set, is what the registry and the proxy demand.
	account atomic.Pointer[model.Account]

	mu   sync.Mutex
	seen []string // requests that the proxy received
}

// companyCA is a CA with its certificate in file. keyFile holds an unrelated private key.
type companyCA struct {
	*pki.Authority
	file, keyFile string
}

func newCompanyCA(t *testing.T, name string) companyCA {
	t.Helper()
	ca, err := pki.NewAuthority(name, time.Hour, time.Now(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := pki.NewKeyPair()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	out := companyCA{ca, filepath.Join(dir, "ca.pem"), filepath.Join(dir, "key.pem")}
	if err := errors.Join(os.WriteFile(out.file, ca.Certificate(), 0o600), os.WriteFile(out.keyFile, pair.Key, 0o600)); err != nil {
		t.Fatal(err)
	}
	return out
}

func newCompany(t *testing.T, b *box) *company {
	t.Helper()
	c := &company{host: b.address.Addr()}
	quiet := log.New(io.Discard, "", 0)
	images := registry.New(registry.Logger(quiet))
	plain := httptest.NewServer(images)
	t.Cleanup(plain.Close)
	c.plain = strings.TrimPrefix(plain.URL, "http://")

	listen := func(s *http.Server, serve func(net.Listener) error) string {
		l, err := net.Listen("tcp", netip.AddrPortFrom(c.host, 0).String())
		if err != nil {
			t.Fatal(err)
		}
		go func() { _ = serve(l) }() // until Close
		t.Cleanup(func() { s.Close() })
		return l.Addr().String()
	}
	secure := &http.Server{Handler: c.guard(images), ErrorLog: quiet, TLSConfig: &tls.Config{
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return c.cert.Load(), nil }}}
	secure.SetKeepAlivesEnabled(false) // each request sees the current certificate
	c.address = listen(secure, func(l net.Listener) error { return secure.ServeTLS(l, "", "") })
	proxy := &http.Server{Handler: http.HandlerFunc(c.connect), ErrorLog: quiet}
	c.proxy = "http://" + listen(proxy, proxy.Serve)
	return c
}

// mirror returns the value of --registry-mirror that makes the registry a mirror of Docker Hub.
func (c *company) mirror() string { return "docker.io=https://" + c.address }

func (c *company) admits(authorization string) bool {
	a := c.account.Load()
	return a == nil || authorization == "Basic "+a.Encoded()
}

func (c *company) guard(registry http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !c.admits(r.Header.Get("Authorization")) {
			w.Header().Set("WWW-Authenticate", `Basic realm="company"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		registry.ServeHTTP(w, r)
	}
}

// connect implements the proxy, which allows connections only to the registry.
func (c *company) connect(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	c.seen = append(c.seen, r.Method+" "+r.Host)
	c.mu.Unlock()
	if !c.admits(r.Header.Get("Proxy-Authorization")) {
		w.WriteHeader(http.StatusProxyAuthRequired)
		return
	}
	if r.Method != http.MethodConnect || r.Host != registryName+":443" {
		http.Error(w, "not here", http.StatusForbidden)
		return
	}
	to, err := net.Dial("tcp", c.address)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	defer to.Close()
	w.WriteHeader(http.StatusOK)
	from, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer from.Close()
	go func() { _, _ = io.Copy(to, buffered); to.Close() }()
	_, _ = io.Copy(from, to)
}

// serveWith gives the registry a certificate signed by ca.
func (c *company) serveWith(t *testing.T, ca companyCA) {
	t.Helper()
	pair, err := ca.Issue(pki.Leaf{CommonName: registryName, DNSNames: []string{registryName}, IPs: []netip.Addr{c.host}, Server: true}, time.Now(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := tls.X509KeyPair(pair.Certificate, pair.Key)
	if err != nil {
		t.Fatal(err)
	}
	c.cert.Store(&certificate)
}

// push uploads an image for each tag. The images have different digests.
func (c *company) push(t *testing.T, tags ...string) {
	t.Helper()
	layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(c.layer)), nil })
	if err != nil {
		t.Fatal(err)
	}
	for _, tag := range tags {
		image, err := mutate.AppendLayers(empty.Image, layer)
		if err != nil {
			t.Fatal(err)
		}
		image, err = mutate.ConfigFile(image, &v1.ConfigFile{OS: "linux", Architecture: "amd64", RootFS: must(image.ConfigFile()).RootFS,
			Config: v1.Config{Cmd: []string{"/usr/bin/busybox", "sleep", "1000000"}, Labels: map[string]string{"tag": tag}}})
		if err != nil {
			t.Fatal(err)
		}
		repository, version, _ := strings.Cut(tag, ":")
		to := "http://" + c.plain + "/v2/library/" + repository
		config, manifest := must(image.RawConfigFile()), must(image.RawManifest())
		for digest, blob := range map[v1.Hash]io.Reader{must(layer.Digest()): must(layer.Compressed()), must(image.ConfigName()): bytes.NewReader(config)} {
			c.send(t, http.MethodPost, to+"/blobs/uploads/?digest="+digest.String(), "application/octet-stream", blob)
		}
		c.send(t, http.MethodPut, to+"/manifests/"+version, string(must(image.MediaType())), bytes.NewReader(manifest))
	}
}

func (c *company) send(t *testing.T, method, url, contentType string, body io.Reader) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, url, body)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", contentType)
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusCreated {
		t.Fatalf("%s %s: %s", method, url, resp.Status)
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// companyNodes runs shell scripts on the nodes of some clusters.
type companyNodes struct {
	b        *box
	clusters []string
	on       map[string]func(script string) string // by node name
}

// add adds the nodes of a cluster. Scripts find the command that pulls an image in $PULL.
func (n *companyNodes) add(t *testing.T, cluster, pull string) {
	t.Helper()
	if n.on == nil {
		n.on = map[string]func(string) string{}
	}
	n.clusters = append(n.clusters, cluster)
	for _, v := range get[[]model.VM](t, n.b, "cluster", "list-vms", cluster) {
		host, instance := n.b.instanceOf(t, v)
		n.on[v.Name] = func(script string) string {
			return n.b.lxc(t, host, "exec", "--env", "PULL="+pull, instance, "--", "sh", "-c", script)
		}
	}
}

// checkRegistry checks that every node can use the registry, both directly and as a mirror.
func (n *companyNodes) checkRegistry(t *testing.T, c *company) {
	t.Helper()
	n.checkPull(t, c.address+"/library/app:1")
	n.checkPull(t, "library/app:2") // a Docker Hub name that only the mirror has
}

// checkPull checks that every node can pull an image.
func (n *companyNodes) checkPull(t *testing.T, image string) {
	t.Helper()
	for node, run := range n.on {
		if out := run("$PULL " + image + " 2>&1 || echo FAILED"); strings.Contains(out, "FAILED") {
			t.Errorf("%s on %s: %s", image, node, out)
		}
	}
}

// awaitSettings waits until all nodes have applied the outbound access settings. The cluster
// must stay READY meanwhile.
func (n *companyNodes) awaitSettings(t *testing.T) {
	t.Helper()
	began := time.Now()
	for _, cluster := range n.clusters {
		eventually(t, "the nodes have applied the settings", 3*time.Minute, func() (bool, string) {
			cl := get[model.Cluster](t, n.b, "cluster", "show", cluster)
			if cl.State != model.ClusterReady {
				t.Errorf("the cluster is %s, want READY", cl.State)
			}
			c := model.ConditionOf(cl.Conditions, "EgressCurrent")
			return c.Status == "True" && time.Since(began) > time.Second, c.Message
		})
	}
	t.Logf("all nodes applied the settings after %.1f s", time.Since(began).Seconds())
}

// testCARotation adds a second CA to the trust bundle, and then removes the first.
func (n *companyNodes) testCARotation(t *testing.T, c *company, first, second companyCA) {
	t.Helper()
	c.serveWith(t, second)
	t.Run("nodes trust two CAs", func(t *testing.T) {
		skipIfQuick(t)
		both := filepath.Join(t.TempDir(), "both.pem")
		check(t, os.WriteFile(both, append(first.Certificate(), second.Certificate()...), 0o600))
		n.b.run(t, time.Minute, "deployment", "update", "--trust-bundle", both)
		n.awaitSettings(t)
		n.checkPull(t, c.address+"/library/app:3")
	})
	n.b.run(t, time.Minute, "deployment", "update", "--trust-bundle", second.file)
	n.awaitSettings(t)
	n.checkPull(t, c.address+"/library/app:4")
	c.serveWith(t, first)
	for node, run := range n.on {
		if out := run("$PULL " + c.address + "/library/app:5 2>&1 || true"); !strings.Contains(out, "certificate signed by unknown authority") {
			t.Errorf("%s still trusts the old CA: %s", node, out)
		}
		// Other programs use the system's trust store.
		if out := run(`openssl s_client -verify_return_error -connect ` + c.address + ` </dev/null >/dev/null 2>&1; echo $?`); out != "1\n" {
			t.Errorf("openssl on %s: got exit status %s, want 1", node, out)
		}
	}
	c.serveWith(t, second)
	for node, run := range n.on {
		if out := run(`openssl s_client -verify_return_error -connect ` + c.address + ` </dev/null >/dev/null 2>&1; echo $?`); out != "0\n" {
			t.Errorf("openssl on %s: got exit status %s, want 0", node, out)
		}
	}
}

// testProxy pulls an image that nodes can reach only through the proxy.
func (n *companyNodes) testProxy(t *testing.T, c *company) {
	t.Helper()
	for _, cluster := range n.clusters {
		n.b.run(t, time.Minute, "cluster", "update", cluster, "--https-proxy", c.proxy)
	}
	n.awaitSettings(t)
	c.mu.Lock()
	c.seen = nil
	c.mu.Unlock()
	n.checkPull(t, registryName+"/library/app:5")
	n.checkPull(t, c.address+"/library/app:5") // addresses in the subnet bypass the proxy
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.seen) < len(n.on) || slices.ContainsFunc(c.seen, func(s string) bool { return s != "CONNECT "+registryName+":443" }) {
		t.Errorf("the proxy got %v, want only CONNECTs to the registry, from every node", c.seen)
	}
}
