package installer

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sigs.k8s.io/yaml"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// apiServer is a real kube-apiserver with etcd, and without controllers.
type apiServer struct {
	url       string
	transport http.RoundTripper
	// writes counts the requests other than GET.
	writes atomic.Int64
}

func (s *apiServer) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method != http.MethodGet {
		s.writes.Add(1)
	}
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "Bearer test")
	return s.transport.RoundTrip(r)
}

func (s *apiServer) connect() *API {
	api := newAPI(s.url, nil)
	api.client.Transport = s
	return api
}

// builtProgram returns a program from the cache of the image builder.
func builtProgram(t *testing.T, component, name string) string {
	t.Helper()
	cache, _ := os.UserCacheDir() // without one, nothing matches
	found := must(filepath.Glob(filepath.Join(cache, "pleiad/nodeimage", "component-"+component+"@*", "*", name)))
	if len(found) == 0 {
		t.Skipf("needs %s: run `pleiad image build kubernetes` first", name)
	}
	return found[len(found)-1]
}

func freeAddress(t *testing.T) string {
	l := must(new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0"))
	defer l.Close()
	return l.Addr().String()
}

// startProgram runs a program until the test ends.
func startProgram(t *testing.T, program string, args ...string) {
	t.Helper()
	var log bytes.Buffer
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stdout, cmd.Stderr = &log, &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Wait() // the context has killed it
		if t.Failed() {
			t.Logf("the log of %s ends with:\n%s", filepath.Base(program), log.Bytes()[max(0, log.Len()-1000):])
		}
	})
}

func startAPIServer(t *testing.T) *apiServer {
	t.Helper()
	etcd, kubeAPIServer := builtProgram(t, "etcd", "etcd"), builtProgram(t, "kubernetes", "kube-apiserver")
	dir := t.TempDir()
	write := func(name string, data []byte) string {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, name)
	}
	lender := httptest.NewTLSServer(nil) // of a certificate for 127.0.0.1
	lender.Close()
	certificate := write("tls.crt", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: lender.Certificate().Raw}))
	key := write("tls.key", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(lender.TLS.Certificates[0].PrivateKey))}))
	roots := x509.NewCertPool()
	roots.AddCert(lender.Certificate())

	store, address := "http://"+freeAddress(t), freeAddress(t)
	startProgram(t, etcd, "--data-dir", filepath.Join(dir, "etcd"), "--unsafe-no-fsync",
		"--listen-client-urls", store, "--advertise-client-urls", store, "--listen-peer-urls", "http://127.0.0.1:0")
	host, port, _ := strings.Cut(address, ":")
	startProgram(t, kubeAPIServer, "--etcd-servers", store, "--bind-address", host, "--secure-port", port,
		"--advertise-address", host, "--endpoint-reconciler-type", "none", "--service-cluster-ip-range", "10.96.0.0/24",
		"--tls-cert-file", certificate, "--tls-private-key-file", key, "--allow-privileged",
		"--token-auth-file", write("tokens", []byte("test,admin,1,system:masters")),
		"--service-account-issuer", "test", "--service-account-key-file", key, "--service-account-signing-key-file", key)

	s := &apiServer{url: "https://" + address, transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	await(t, func() error {
		return s.connect().do(t.Context(), http.MethodGet, "/api/v1/namespaces/kube-system", nil, &struct{}{})
	})
	return s
}

func await(t *testing.T, try func() error) {
	t.Helper()
	deadline := time.After(3 * time.Minute)
	for err := try(); err != nil; err = try() {
		select {
		case <-time.After(100 * time.Millisecond):
		case <-deadline:
			t.Fatal(err)
		}
	}
}

// user changes objects as kubectl does.
type user struct {
	t   *testing.T
	api *API
}

func (u user) request(method, target, contentType, text string) {
	u.t.Helper()
	req := must(http.NewRequestWithContext(u.t.Context(), method, u.api.url+target, bytes.NewReader(must(yaml.YAMLToJSON([]byte(text))))))
	req.Header.Set("Content-Type", contentType)
	resp, err := u.api.client.Do(req)
	if err != nil {
		u.t.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode >= http.StatusMultipleChoices {
		u.t.Fatalf("%s %s: %s", method, target, must(io.ReadAll(resp.Body)))
	}
}

func (u user) path(r ref) (target string) {
	u.t.Helper()
	await(u.t, func() (err error) { // a new type takes a moment
		target, err = u.api.objectPath(u.t.Context(), r)
		return err
	})
	return target
}

func (u user) create(manifests string) {
	u.t.Helper()
	for _, o := range must(parse([]byte(manifests))) {
		u.request(http.MethodPost, strings.TrimSuffix(u.path(o.ref), "/"+o.Name), "application/json", string(o.content))
	}
}

func (u user) patch(r ref, patch string) {
	u.t.Helper()
	u.request(http.MethodPatch, u.path(r), "application/strategic-merge-patch+json", patch)
}

func (u user) scale(r ref, replicas int) {
	u.t.Helper()
	u.request(http.MethodPatch, u.path(r)+"/scale", "application/merge-patch+json", fmt.Sprintf("spec: {replicas: %d}", replicas))
}

func (u user) delete(r ref) {
	u.t.Helper()
	u.request(http.MethodDelete, u.path(r), "application/json", "{}")
}

// read returns a field of an object as JSON, or "missing". A number selects an item of a list.
func (u user) read(r ref, path ...any) string {
	u.t.Helper()
	var value any
	if err := u.api.get(u.t.Context(), r, &value); isNotFound(err) {
		return "missing"
	} else if err != nil {
		u.t.Fatal(err)
	}
	for _, step := range path {
		switch v := value.(type) {
		case map[string]any:
			value = v[step.(string)]
		case []any:
			value = v[step.(int)]
		}
	}
	return string(must(json.Marshal(value)))
}

func (u user) expect(want string, r ref, path ...any) {
	u.t.Helper()
	if got := u.read(r, path...); got != want {
		u.t.Errorf("%s %v: got %s, want %s", r, path, got, want)
	}
}
