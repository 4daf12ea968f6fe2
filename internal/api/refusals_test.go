package api

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestBadBodies(t *testing.T) {
	f := newFixture(t)
	const (
		flavorPath  = "/v1/flavors"
		hostPath    = "/v1/deployments/deployment/hosts"
		clusterPath = "/v1/projects/project/clusters"
	)
	for _, c := range []struct {
		name, path, body string
		code             model.Code
		message          string // part of the error's message
	}{
		{"empty", "/v1/tenants", " ", model.CodeInvalidJSON, "empty"},
		{"not JSON", "/v1/tenants", `{"name":`, model.CodeInvalidJSON, "unexpected end"},
		{"position of the error", "/v1/tenants", `{"name" "a"}`, model.CodeInvalidJSON, "at byte 9"},
		{"two documents", "/v1/tenants", `{"name":"a"}{"name":"b"}`, model.CodeInvalidJSON, "not JSON"},
		{"not an object", "/v1/tenants", `["a"]`, model.CodeInvalidEntity, "the body must be an object"},
		{"null", "/v1/tenants", `null`, model.CodeInvalidEntity, "the body must be an object"},
		{"unknown field", "/v1/tenants", `{"name":"a","nmae":"b"}`, model.CodeInvalidEntity, "nmae is not a known field"},
		{"field in wrong case", "/v1/tenants", `{"Name":"a"}`, model.CodeInvalidEntity, "Name is not a known field"},
		{"unknown nested field", "/v1/tenants/tenant/projects", `{"name":"a","resourceTicket":{"name":"t","limits":[{"key":"vm","value":1,"unit":"COUNT","x":1}]}}`,
			model.CodeInvalidEntity, "resourceTicket.limits[0].x is not a known field"},
		{"missing field", "/v1/tenants", `{}`, model.CodeInvalidEntity, "name must be given"},
		{"missing nested field", flavorPath, `{"name":"a","kind":"vm","cost":[{"key":"vm.cpu","value":1}]}`, model.CodeInvalidEntity, "cost[0].unit must be given"},
		{"wrong type", "/v1/tenants", `{"name":7}`, model.CodeInvalidEntity, "name must be a string (was 7)"},
		{"invalid value", flavorPath, `{"name":"a","kind":"disk","cost":[{"key":"vm.cpu","value":1,"unit":"COUNT"}]}`,
			model.CodeInvalidEntity, `kind must be one of vm, ephemeral-disk, persistent-disk (was "disk")`},
		{"empty list", flavorPath, `{"name":"a","kind":"vm","cost":[]}`, model.CodeInvalidEntity, "cost must have at least 1 item"},
		{"null instead of a list", flavorPath, `{"name":"a","kind":"vm","cost":null}`, model.CodeInvalidEntity, "cost must be a list"},
		{"negative number", flavorPath, `{"name":"a","kind":"vm","cost":[{"key":"vm.cpu","value":-1,"unit":"COUNT"}]}`, model.CodeInvalidEntity, "cost[0].value must be at least 0 (was -1)"},
		{"two violations", flavorPath, `{"kind":"disk","cost":[]}`, model.CodeInvalidEntity, `(was "disk"), name must be given`},
		{"fraction", clusterPath, `{"name":"a","type":"KUBERNETES","workerCount":1.5}`, model.CodeInvalidEntity, "workerCount must be an integer (was 1.5)"},
		{"number too large for a float", clusterPath, `{"name":"a","type":"KUBERNETES","workerCount":1e400}`, model.CodeInvalidEntity, "out of range"},
		{"number too large for an integer", clusterPath, `{"name":"a","type":"KUBERNETES","workerCount":1e30}`, model.CodeInvalidEntity, "workerCount must not be"},
		{"long string", hostPath, `{"address":"` + strings.Repeat("x", 300) + `","usageTags":["CLOUD"]}`, model.CodeInvalidEntity, "address must have at most 255 characters"},
		{"unknown usage tag", hostPath, `{"address":"h","usageTags":["NONE"]}`, model.CodeInvalidEntity, `usageTags[0] must be one of MGMT, CLOUD, IMAGE (was "NONE")`},
		{"long lifetime of a token", "/v1/auth/tokens", `{"ttlSeconds":99999999999}`, model.CodeInvalidEntity, "ttlSeconds must be at most"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f.t = t
			e := f.refused(f.do("POST", c.path, "admin", c.body, "Content-Type", "application/json"), http.StatusBadRequest, c.code)
			if !strings.Contains(e.Message, c.message) {
				t.Errorf("got message %q, want it to contain %q", e.Message, c.message)
			}
			if strings.Contains(e.Message, "body.") || strings.Contains(e.Message, "json:") || len(e.Message) > 400 {
				t.Errorf("message %q is too long or contains internal details", e.Message)
			}
		})
	}
	if calls := f.ops.all(); len(calls) != 0 {
		t.Errorf("got calls %v, want none", calls)
	}
}

// Neither answers nor the log contain a password that a client sent.
func TestPasswordsAreHidden(t *testing.T) {
	f := newFixture(t)
	const secret = "hunter2-correct-horse"
	for _, body := range []string{
		`{"password":"` + secret + `"}`,
		`{"address":7,"password":"` + secret + `","usageTags":["CLOUD"]}`,
		`{"address":"h","password":["` + secret + `"],"usageTags":["CLOUD"]}`,
		`{"address":"h","password":"` + strings.Repeat(secret, 300) + `","usageTags":["CLOUD"]}`,
		`{"address":"h","password":{"a":"` + secret + `"},"usageTags":[],"x":1}`,
		`{"address":"h","password":"` + secret,
	} {
		r := f.do("POST", "/v1/deployments/deployment/hosts", "admin", body)
		if r.StatusCode != http.StatusBadRequest || strings.Contains(r.text, secret) {
			t.Errorf("got %d %s, want 400 without the password", r.StatusCode, r.text)
		}
	}
	f.ops.fail = errors.New("cannot log in with " + secret)
	r := f.do("POST", "/v1/deployments/deployment/hosts", "admin", `{"address":"h","password":"x","usageTags":["CLOUD"]}`, "REQUEST-ID", "the-id")
	if e := f.refused(r, http.StatusInternalServerError, model.CodeInternalError); e.Data["requestId"] != "the-id" || strings.Contains(r.text, secret) {
		t.Errorf("got %s, want the request id without the cause", r.text)
	}
	f.Close()
	lines := strings.ReplaceAll(f.log.String(), "cannot log in with "+secret, "") // the log may contain the error of the service
	for _, hidden := range []string{secret, `"admin"`, "Bearer"} {
		if strings.Contains(lines, hidden) {
			t.Errorf("the log contains %q:\n%s", hidden, lines)
		}
	}
	if !strings.Contains(f.log.String(), `"msg":"internal error","request":"the-id"`) {
		t.Errorf("the log does not contain the cause of the internal error:\n%s", f.log)
	}
}

func TestBodySize(t *testing.T) {
	f := newFixture(t)
	pad := func(size int) string {
		const spec = `{"name":"a"}`
		return spec + strings.Repeat(" ", size-len(spec))
	}
	if r := f.do("POST", "/v1/availabilityzones", "admin", pad(MaxBody)); r.StatusCode != http.StatusCreated {
		t.Errorf("body of the maximum size: got %d %.200s, want 201", r.StatusCode, r.text)
	}
	e := f.refused(f.do("POST", "/v1/availabilityzones", "admin", pad(MaxBody+1)), http.StatusRequestEntityTooLarge, model.CodeRequestTooLarge)
	if e.Data["limit"] != "1048576" || !strings.Contains(e.Message, "1048576") {
		t.Errorf("got %+v, want the limit in the message and the data", e)
	}
	// The token is checked before the size.
	f.refused(f.do("POST", "/v1/availabilityzones", "", pad(2*MaxBody)), http.StatusUnauthorized, model.CodeMissingAuthToken)
	if calls := f.ops.all(); len(calls) != 1 {
		t.Errorf("got %d calls, want 1", len(calls))
	}
}

func TestContentType(t *testing.T) {
	f := newFixture(t)
	for _, ct := range []string{"application/json", "application/json; charset=utf-8", "APPLICATION/JSON"} {
		if r := f.do("POST", "/v1/tenants", "admin", `{"name":"a"}`, "Content-Type", ct); r.StatusCode != http.StatusCreated {
			t.Errorf("Content-Type %s: got %d %s, want 201", ct, r.StatusCode, r.text)
		}
	}
	for _, ct := range []string{"text/plain", "application/x-www-form-urlencoded", "application/xml", ";", "application/cbor"} {
		f.refused(f.do("POST", "/v1/tenants", "admin", `{"name":"a"}`, "Content-Type", ct), http.StatusBadRequest, model.CodeInvalidEntity)
	}
	// The answer is JSON whatever the client accepts.
	for _, accept := range []string{"text/html", "application/xml;q=1", "nonsense"} {
		r := f.do("GET", "/v1/tenants", "admin", nil, "Accept", accept)
		if r.StatusCode != http.StatusOK || r.Header.Get("Content-Type") != "application/json" {
			t.Errorf("Accept %s: got %d %s, want 200 application/json", accept, r.StatusCode, r.Header.Get("Content-Type"))
		}
	}
}

func TestAuthorizationHeader(t *testing.T) {
	f := newFixture(t)
	r := f.do("GET", "/v1/tenants", "", nil)
	f.refused(r, http.StatusUnauthorized, model.CodeMissingAuthToken)
	if r.Header.Get("WWW-Authenticate") != "Bearer" {
		t.Errorf("got headers %v, want WWW-Authenticate: Bearer", r.Header)
	}
	for _, header := range []string{"Basic YWRtaW46YWRtaW4=", "Bearer", "Bearer ", "admin"} {
		f.refused(f.do("GET", "/v1/tenants", "", nil, "Authorization", header), http.StatusBadRequest, model.CodeMalformedAuthToken)
	}
	if r := f.do("GET", "/v1/tenants", "", nil, "Authorization", "bearer  admin "); r.StatusCode != http.StatusOK {
		t.Errorf("got %d %s, want 200", r.StatusCode, r.text)
	}
}

func TestTokens(t *testing.T) {
	f := newFixture(t)
	own := parse[model.Token](f, f.do("POST", "/v1/auth/tokens", "user", `{}`), http.StatusCreated)
	other := parse[model.Token](f, f.do("POST", "/v1/auth/tokens", "admin", `{"subject":"ada","ttlSeconds":60}`), http.StatusCreated)
	if own.Subject != "ada" || other.Subject != "ada" {
		t.Errorf("got tokens for %q and %q, want ada", own.Subject, other.Subject)
	}
	f.refused(f.do("POST", "/v1/auth/tokens", "user", `{"subject":"administrator"}`), http.StatusForbidden, model.CodeAccessForbidden)
}

func TestPathsAndMethods(t *testing.T) {
	f := newFixture(t)
	for _, path := range []string{"/", "/v1", "/v1/nothing", "/v1/tenants/tenant/nothing", "/orphans", "/v1//tenants", "/v1/./tenants", "/v2/tenants", "/v1/openapi"} {
		f.refused(f.do("GET", path, "admin", nil), http.StatusNotFound, model.CodeNotFound)
	}
	for _, path := range []string{"/v1/tenants/", "/v1/tenants///", "/v1/tenants/tenant/", "/healthz/"} {
		if r := f.do("GET", path, "admin", nil); r.StatusCode != http.StatusOK {
			t.Errorf("%s: got %d %s, want 200", path, r.StatusCode, r.text)
		}
	}
	for _, c := range []struct{ method, path, allow string }{
		{"PUT", "/v1/tenants", "GET, POST"}, {"DELETE", "/v1/tenants", "GET, POST"}, {"POST", "/v1/tenants/tenant", "GET, DELETE"},
		{"OPTIONS", "/v1/info", "GET"}, {"GET", "/node/v1/register", "POST"}, {"POST", "/healthz", "GET"}, {"BREW", "/v1/tenants", "GET, POST"},
	} {
		r := f.do(c.method, c.path, "", nil)
		f.refused(r, http.StatusMethodNotAllowed, model.CodeInvalidOperation)
		if r.Header.Get("Allow") != c.allow {
			t.Errorf("%s %s: got Allow %q, want %q", c.method, c.path, r.Header.Get("Allow"), c.allow)
		}
	}
	if r := f.do("HEAD", "/v1/tenants", "admin", nil); r.StatusCode != http.StatusOK || r.text != "" {
		t.Errorf("HEAD: got %d %q, want 200 without a body", r.StatusCode, r.text)
	}
}

// Errors of a service reach the client unchanged, with the status of their code.
func TestServiceErrors(t *testing.T) {
	f := newFixture(t)
	f.ops.fail = errors.Join(errors.New("context"), model.Errorf(model.CodeQuotaError, "not enough").
		With("key", "vm.memory").WithAction("ask for less"))
	e := f.refused(f.do("POST", "/v1/projects/project/clusters", "admin", `{"name":"a","type":"KUBERNETES"}`), http.StatusBadRequest, model.CodeQuotaError)
	if e.Message != "not enough" || e.Data["key"] != "vm.memory" || e.Action != "ask for less" {
		t.Errorf("got %+v, want the error of the service", e)
	}
	f.ops.fail = &model.Error{Code: model.CodeStorageFull, Message: "disk full"} // refused checks that the answer has data
	f.refused(f.do("DELETE", "/v1/tenants/tenant", "admin", nil), http.StatusInsufficientStorage, model.CodeStorageFull)
}

func TestPanic(t *testing.T) {
	f := newFixture(t)
	r := f.do("POST", "/v1/tenants", "admin", `{"name":"panic"}`, "REQUEST-ID", "p1")
	e := f.refused(r, http.StatusInternalServerError, model.CodeInternalError)
	if e.Data["requestId"] != "p1" || strings.Contains(r.text, "boom") {
		t.Errorf("got %s, want the request id without the cause", r.text)
	}
	if r := f.do("GET", "/healthz", "", nil); r.StatusCode != http.StatusOK {
		t.Errorf("after a panic: got status %d, want 200", r.StatusCode)
	}
	f.Close()
	if !strings.Contains(f.log.String(), "boom") || !strings.Contains(f.log.String(), "services_test.go") {
		t.Errorf("the log does not contain the cause and the stack of the panic")
	}
}

// A value in the wrong field of egress can be a private key or a password, so errors do
// not repeat it.
func TestEgressSecretsAreHidden(t *testing.T) {
	f := newFixture(t)
	for _, body := range []string{
		`{"egress":"-----BEGIN PRIVATE KEY-----hunter2"}`, `{"egress":{"proxy":"http://u:hunter2@h"}}`,
		`{"egress":{"proxy":{"noProxy":"http://u:hunter2@h"}}}`, `{"egress":{"registryMirrors":["http://u:hunter2@h"]}}`,
	} {
		if r := f.do("PATCH", "/v1/deployments/deployment", "admin", body); r.StatusCode != http.StatusBadRequest || strings.Contains(r.text, "hunter2") {
			t.Errorf("%s: got %d %s, want 400 without the secret", body, r.StatusCode, r.text)
		}
	}
}
