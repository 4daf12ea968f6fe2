package docker

import (
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestMatch(t *testing.T) {
	for line, want := range map[string][2]string{
		"GET /_ping":                            {"GET /_ping", ""},
		"GET /v1.41/containers/json":            {"GET /containers/json", ""},
		"GET /v1.45/containers/json/json":       {"GET /containers/*/json", "json"},
		"GET /images/a.example:5000/b/c:1/json": {"GET /images/*/json", "a.example:5000/b/c:1"},
		"DELETE /images/a/json":                 {"DELETE /images/*", "a/json"},
		"GET /networks/":                        {"GET /networks", ""},
		"POST /containers//start":               {unknown.Pattern, ""},
		"GET /v1/projects":                      {unknown.Pattern, ""},
	} {
		method, target, _ := strings.Cut(line, " ")
		if route, name := match(httptest.NewRequestWithContext(t.Context(), method, target, nil)); [2]string{route.Pattern, name} != want {
			t.Errorf("%s: got %q for %q, want %q", line, route.Pattern, name, want)
		}
	}
}

func TestChangesAreAudited(t *testing.T) {
	harmless := []string{"POST /containers/*/resize", "POST /containers/*/wait", "POST /exec/*/start", "POST /exec/*/resize", "POST /build/prune"}
	for _, r := range routes {
		isRead := strings.HasPrefix(r.Pattern, "GET") || strings.HasPrefix(r.Pattern, "HEAD")
		if !isRead && r.Operation == "" && !slices.Contains(harmless, r.Pattern) {
			t.Errorf("%s has no operation for the audit log", r.Pattern)
		}
	}
}

func TestVersions(t *testing.T) {
	for version, want := range map[string]string{"1.41": "", "1.45": "", "1.40": "too old", "0.99": "too old", "1.46": "too new", "2.0": "too new", "1.99999999999999999999": "too new"} {
		if _, rest, err := splitVersion("/v" + version + "/info"); rest != "/info" || (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %q and %v, want /info and %q", version, rest, err, want)
		}
	}
	if checkEngine(&model.NodeImage{Version: "v20.10.24"}) == nil || checkEngine(&model.NodeImage{Version: "v26.1.5"}) != nil {
		t.Error("got Docker 20.10 accepted or 26 refused, want the opposite")
	}
}
