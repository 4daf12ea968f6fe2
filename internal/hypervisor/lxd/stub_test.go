package lxd_test

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/model"
)

type object = map[string]any

// refusal is an error that a stub returns.
type refusal struct {
	status  int
	message string
}

// stub plays a version of a daemon that Debian does not have.
type stub struct {
	mu sync.Mutex
	// server and environment are the answer to GET /1.0.
	server, environment object
	// answers has the answer to "METHOD PATH", or a func(body object) any that returns it.
	answers map[string]any
	target  hypervisor.Target
}

const (
	stubID       = "0b6b9e3e-0000-4000-8000-000000000001"
	stubInstance = "/1.0/instances/pleiad-" + stubID
)

// newStub returns a trusting daemon with a pool, a bridge and an image. release is such as "lxd 6.9".
func newStub(t *testing.T, release string, extensions ...string) *stub {
	t.Helper()
	name, version, _ := strings.Cut(release, " ")
	s := &stub{environment: object{"server": name, "server_version": version, "kernel_version": "6.8.0", "driver": "lxc | qemu"}}
	s.server = object{"api_version": "1.0", "auth": "trusted", "api_extensions": append(extensions, "resources"), "environment": s.environment}
	bridge := object{"name": "br0", "type": "bridge"}
	s.answers = map[string]any{
		"GET /1.0": s.server, "GET /1.0/resources": object{}, "GET /1.0/warnings": nil, "GET /1.0/operations": nil,
		"GET /1.0/networks": []object{bridge}, "GET /1.0/networks/br0": bridge,
		"GET /1.0/storage-pools":                   []object{{"name": "default", "driver": "dir"}},
		"GET /1.0/storage-pools/default/resources": object{}, "GET /1.0/storage-pools/other/resources": object{},
		"GET /1.0/images/aliases/pleiad-image": object{"target": "abc"},
		"GET /1.0/images/abc":                  object{"properties": object{"pleiad.disk-size": "1"}},
		"POST /1.0/instances": func(body object) any {
			body["status_code"] = lxdapi.Stopped
			s.answers["GET "+stubInstance] = body
			return nil
		},
		"PATCH " + stubInstance: func(body object) any {
			maps.Copy(s.config(), body["config"].(object))
			return nil
		},
	}
	listener := httptest.NewTLSServer(s)
	t.Cleanup(listener.Close)
	s.target = hypervisor.Target{
		Address: listener.Listener.Addr().String(), Fingerprint: pki.Fingerprint(listener.Certificate().Raw),
		Metadata: map[string]string{"isolation": "container"},
	}
	return s
}

func (s *stub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	answer, ok := s.answers[r.Method+" "+r.URL.Path]
	if !ok {
		answer = refusal{http.StatusNotFound, "not found"}
	}
	if f, ok := answer.(func(object) any); ok {
		var body object
		_ = json.NewDecoder(r.Body).Decode(&body) // some requests have none
		answer = f(body)
	}
	envelope := object{"type": "sync", "metadata": answer}
	if refused, ok := answer.(refusal); ok {
		w.WriteHeader(refused.status)
		envelope = object{"type": "error", "error": refused.message}
	}
	_ = json.NewEncoder(w).Encode(envelope)
}

// config returns the configuration of the instance.
func (s *stub) config() object { return s.answers["GET "+stubInstance].(object)["config"].(object) }

func (s *stub) createNode(t *testing.T, networks ...model.VMNetwork) error {
	t.Helper()
	_, err := connect(t, s.target).CreateVM(t.Context(), hypervisor.VMSpec{
		ID: stubID, Name: "node", ImageID: "image", Node: true, UserData: []byte("#cloud-config\n{}"), Networks: networks,
	})
	return err
}

// expect checks the first finding of a check. An empty severity means that there is none.
func (s *stub) expect(t *testing.T, check string, severity model.Severity, text string) {
	t.Helper()
	report, err := lxd.Connector{}.Inspect(t.Context(), s.target)
	var got model.Finding
	if i := slices.IndexFunc(report.Findings, func(f model.Finding) bool { return f.Check == check }); i >= 0 {
		got = report.Findings[i]
	}
	if err != nil || got.Severity != severity || !strings.Contains(got.Message+" "+got.Action, text) {
		t.Errorf("%v: got finding %+v, error %v; want %s with %q", s.environment, got, err, severity, text)
	}
}
