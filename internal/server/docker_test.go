package server

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
)

// dockerUser sends requests with the files of "project docker-env".
type dockerUser struct {
	t      *testing.T
	url    string
	client *http.Client
}

func enableSwarms(t *testing.T, admin *person) {
	content, err := io.ReadAll(controltest.KindImage(t, "SWARM", "v26.1.5", controltest.Queue, "QUEUE\n", "SWARM\n", "consumer", "worker"))
	check(t, err)
	admin.does("-n image create -n swarm "+save(t, content), "")
}

func newDockerUser(t *testing.T, p *person, project string) dockerUser {
	t.Helper()
	var shown struct{ Variables map[string]string }
	check(t, json.Unmarshal([]byte(p.does("project docker-env "+project+" -o json", "")), &shown))
	dir := shown.Variables["DOCKER_CERT_PATH"]
	own, err1 := tls.LoadX509KeyPair(filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem"))
	cas, err2 := os.ReadFile(filepath.Join(dir, "ca.pem"))
	check(t, errors.Join(err1, err2))
	if left := time.Until(own.Leaf.NotAfter); left > time.Hour {
		t.Errorf("got a certificate for %s, want at most an hour", left)
	}
	config := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{own}}
	config.RootCAs.AppendCertsFromPEM(cas)
	transport := &http.Transport{TLSClientConfig: config}
	t.Cleanup(transport.CloseIdleConnections)
	return dockerUser{t, strings.Replace(shown.Variables["DOCKER_HOST"], "tcp", "https", 1), &http.Client{Transport: transport}}
}

func (d dockerUser) send(line, body string) *http.Response {
	d.t.Helper()
	method, target, _ := strings.Cut(line, " ")
	r, err := http.NewRequestWithContext(d.t.Context(), method, d.url+target, strings.NewReader(body))
	check(d.t, err)
	resp, err := d.client.Do(r)
	check(d.t, err)
	return resp
}

func (d dockerUser) gets(line, body string, status int, text string) {
	d.t.Helper()
	resp := d.send(line, body)
	defer resp.Body.Close()
	if got, err := io.ReadAll(resp.Body); err != nil || resp.StatusCode != status || !strings.Contains(string(got), text) {
		d.t.Errorf("%s: got %d %s, %v; want %d with %q", line, resp.StatusCode, got, err, status, text)
	}
}

func TestWhoMayUseADockerEndpoint(t *testing.T) {
	w := newTeam(t)
	carl, vera := w.member("carl", "contributor"), w.member("vera", "viewer")
	carl.cannot("project docker-env web --tenant acme", "SWARM, which is not enabled")
	enableSwarms(t, w.admin)
	vera.cannot("project docker-env web --tenant acme", "role contributor on project web")
	w.admin.does("-n tenant create rival -l vm=1", "")
	w.admin.does("-n project create theirs -p 100 --tenant rival", "")
	carl.cannot("project docker-env theirs --tenant rival", "rival")

	d, rival := newDockerUser(t, carl, "web --tenant acme"), newDockerUser(t, w.admin, "theirs --tenant rival")
	d.gets("POST /v1.41/networks/create", `{"Name":"shop"}`, http.StatusCreated, "")
	d.gets("POST /v1.45/volumes/create", `{"Name":"data"}`, http.StatusCreated, "")
	w.admin.does("audit list --user carl", `dockerCreateNetwork +project/web +201 +shop`)
	rival.gets("GET /networks/shop", "", http.StatusNotFound, "No such network")
	rival.gets("DELETE /volumes/data", "", http.StatusNotFound, "no such volume")
	d.gets("GET /v1.46/info", "", http.StatusBadRequest, "Maximum supported API version is 1.45")
	for _, other := range []string{"GET /v1/tenants", "GET /node/v1/plan", "POST /v1/auth/tokens"} {
		d.gets(other, "", http.StatusBadRequest, "only a part of Docker's API")
	}

	w.admin.does("-n deployment pause", "")
	d.gets("GET /volumes/data", "", http.StatusOK, "")
	d.gets("DELETE /volumes/data", "", http.StatusForbidden, "paused")
	w.admin.does("-n deployment resume", "")

	following := d.send("GET /events", "")
	defer following.Body.Close()
	w.admin.does("access grant carl viewer project/web", "")
	w.admin.does("access revoke carl contributor project/web", "")
	_, _ = io.ReadAll(following.Body) // it ends with the role
	d.gets("GET /containers/json", "", http.StatusForbidden, "role contributor")
	w.admin.does("access grant carl contributor project/web", "")
	d.gets("GET /_ping", "", http.StatusOK, "OK")
	carl.does("target logout", "")
	d.gets("GET /_ping", "", http.StatusUnauthorized, "docker-env")

	anonymous := rival.client.Transport.(*http.Transport).Clone()
	anonymous.TLSClientConfig.Certificates, anonymous.DisableKeepAlives = nil, true
	dockerUser{t, rival.url, &http.Client{Transport: anonymous}}.gets("GET /v1.45/containers/json", "", http.StatusNotFound, "unknown path")
}

// The server asks browsers for no certificate, but must ask Docker's clients at the same name.
func TestDockerEndpointWithACompanyCertificate(t *testing.T) {
	t.Parallel()
	fleet, o := sim.New(), Options{Advertise: []string{"localhost"}}
	defer fleet.Close()
	company := withCompany(t, &o, "localhost")
	r := startWith(t, fleet, o)
	r.url = byName(r.url)
	admin := r.createCluster(t, fleet)
	enableSwarms(t, admin)
	newDockerUser(t, admin, "web").gets("GET /_ping", "", http.StatusOK, "OK")

	browser := &tls.Config{RootCAs: company.Pool(), NextProtos: []string{"h2", "http/1.1"}}
	browser.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		return nil, errors.New("the browser was asked for a certificate")
	}
	check(t, handshake(t, r.url, browser))
}
