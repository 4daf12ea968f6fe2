package api

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite testdata/openapi.json")

// openAPI holds the parts of the document that the tests check.
type openAPI struct {
	OpenAPI string `json:"openapi"`
	Paths   map[string]map[string]struct {
		OperationID string                      `json:"operationId"`
		Summary     string                      `json:"summary"`
		Security    []map[string][]string       `json:"security"`
		RequestBody json.RawMessage             `json:"requestBody"`
		Parameters  []struct{ Name, In string } `json:"parameters"`
		Responses   map[string]struct {
			Content map[string]struct{ Schema map[string]any }
		} `json:"responses"`
	} `json:"paths"`
	Components struct {
		Schemas map[string]json.RawMessage `json:"schemas"`
	} `json:"components"`
}

// The document is under version control, so that reviews show each change of the API.
func TestOpenAPIGolden(t *testing.T) {
	f := newFixture(t)
	golden := filepath.Join("testdata", "openapi.json")
	got := f.do("GET", "/v1/openapi.json", "", nil)
	if *update {
		if err := os.WriteFile(golden, []byte(got.text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if got.text != string(want) {
		t.Errorf("the OpenAPI document has changed: run \"go test ./internal/api -update\" and check git diff")
	}
	if ct := got.Header.Get("Content-Type"); ct != "application/openapi+json" {
		t.Errorf("got content type %s, want application/openapi+json", ct)
	}
	if text := f.do("GET", "/v1/openapi.yaml", "", nil).text; !strings.Contains(text, "operationId: createCluster\n") {
		t.Errorf("the YAML document does not contain createCluster: %.300s", text)
	}
}

// undocumented matches the document itself, and the endpoints that OpenID Connect specifies.
var undocumented = regexp.MustCompile(`^/v1/(openapi|session/|kubectl/)`)

// The document describes every route under /v1 with its security, parameters and bodies,
// and contains all schemas that it refers to.
func TestOpenAPIIsComplete(t *testing.T) {
	f := newFixture(t)
	text := f.do("GET", "/v1/openapi.json", "", nil).text
	var doc openAPI
	if err := json.Unmarshal([]byte(text), &doc); err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(doc.OpenAPI, "3.1.") {
		t.Errorf("got OpenAPI version %s, want 3.1", doc.OpenAPI)
	}
	ids, count := map[string]bool{}, 0
	for _, row := range table {
		method, path, _ := strings.Cut(row.pattern, " ")
		if !strings.HasPrefix(path, "/v1/") || undocumented.MatchString(path) {
			continue
		}
		count++
		o, ok := doc.Paths[path][strings.ToLower(method)]
		if !ok || o.OperationID == "" || o.Summary == "" || ids[o.OperationID] {
			t.Errorf("%s: operation %q is missing, has no summary or is not unique", row.pattern, o.OperationID)
			continue
		}
		ids[o.OperationID] = true
		if secured := len(o.Security) > 0; secured != (row.allowed != anyone) {
			t.Errorf("%s: got security %v", row.pattern, o.Security)
		}
		if hasBody := len(o.RequestBody) > 0; hasBody != (row.body != "" || uploads(row.pattern)) {
			t.Errorf("%s: got request body %s", row.pattern, o.RequestBody)
		}
		if hasID := strings.Contains(string(mustJSON(t, o.Parameters)), `"Name":"id"`); hasID != strings.Contains(path, "{id}") {
			t.Errorf("%s: got parameters %v", row.pattern, o.Parameters)
		}
		success := strconv.Itoa(successOf(row.pattern))
		if strings.HasSuffix(path, "/console") || strings.HasSuffix(path, "/shell") {
			success = "101"
		}
		if len(o.Responses[success].Content) != 1 && success != "204" {
			t.Errorf("%s: got responses %v", row.pattern, o.Responses)
		}
		failure := o.Responses["default"].Content["application/json"].Schema["$ref"]
		if failure != "#/components/schemas/Error" {
			t.Errorf("%s: got error schema %v, want Error", row.pattern, failure)
		}
	}
	documented := 0
	for _, methods := range doc.Paths {
		documented += len(methods)
	}
	if documented != count {
		t.Errorf("got %d operations in the document, want %d as in the table", documented, count)
	}
	for _, ref := range regexp.MustCompile(`#/components/schemas/([^"]+)`).FindAllStringSubmatch(text, -1) {
		if doc.Components.Schemas[ref[1]] == nil {
			t.Errorf("the document has no schema %s", ref[1])
		}
	}
	for _, name := range []string{
		"Tenant", "ResourceTicket", "Project", "Flavor", "Image", "Zone", "Host", "Datastore", "Subnet", "Deployment", "VM", "Cluster", "Task", "Step", "Error",
		"TenantCreateSpec", "ResourceTicketCreateSpec", "ProjectCreateSpec", "FlavorCreateSpec", "ZoneCreateSpec", "HostCreateSpec", "SubnetCreateSpec",
		"ClusterConfigurationSpec", "ClusterCreateSpec", "TokenCreateSpec", "Token", "Info", "SystemStatus", "DeploymentSize", "AuthInfo",
	} {
		if doc.Components.Schemas[name] == nil {
			t.Errorf("the document has no schema %s", name)
		}
	}
	if doc.Components.Schemas["Secret"] != nil {
		t.Error("the document has a schema of secrets, so a route returns them")
	}
}

func mustJSON(t *testing.T, v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return b
}
