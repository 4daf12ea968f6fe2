package api

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
)

// withoutLimit returns the paths of the strings, lists and maps in a schema that can have any size.
// counted says that a map around the schema limits its text.
func withoutLimit(schemas huma.Registry, at string, s *huma.Schema, counted bool) (paths []string) {
	if s.Ref != "" {
		for field, of := range schemas.SchemaFromRef(s.Ref).Properties {
			paths = append(paths, withoutLimit(schemas, at+"."+field, of, false)...)
		}
		return paths
	}
	limited := true
	switch values, isMap := s.AdditionalProperties.(*huma.Schema); {
	case s.Type == huma.TypeString:
		limited = counted || s.MaxLength != nil || s.Enum != nil
	case s.Type == huma.TypeArray:
		limited, paths = s.MaxItems != nil, withoutLimit(schemas, at+"[]", s.Items, false)
	case isMap:
		limited, paths = counted || s.MaxProperties != nil && s.Extensions[maxBytesKey] != nil, withoutLimit(schemas, at+"{}", values, true)
	case s.Type == "":
		limited = counted
	case s.Type == huma.TypeObject:
		limited = false
	}
	if !limited {
		paths = append(paths, at)
	}
	return paths
}

func TestEveryRequestFieldHasALimit(t *testing.T) {
	document, bodies := newFixture(t).api.huma.OpenAPI(), 0
	for _, item := range document.Paths {
		for _, op := range []*huma.Operation{item.Post, item.Put, item.Patch, item.Delete} {
			if op == nil || bodySchema(op) == nil {
				continue
			}
			bodies++
			for _, path := range withoutLimit(document.Components.Schemas, op.OperationID, bodySchema(op), false) {
				t.Errorf("got no limit for %s, want one in its struct tag or in sizes", path)
			}
		}
	}
	if bodies == 0 {
		t.Error("got no request bodies to check")
	}
}

func TestSizesAreEnforcedAndExplained(t *testing.T) {
	f := newFixture(t)
	var labels []string
	for i := range 51 {
		labels = append(labels, fmt.Sprintf(`"l%d":""`, i))
	}
	const clusters, cluster = "/v1/projects/project/clusters", `{"name":"a","type":"KUBERNETES",`
	long := strings.Repeat("x", 70_000)
	for _, c := range []struct{ path, body, want string }{
		{clusters, cluster + `"extendedProperties":{"note":"` + long + `"}}`, "extendedProperties must have at most 65536 bytes in total (was 70004)"},
		{clusters, cluster + `"addOnValues":{"a":{"` + long + `":""}}}`, "addOnValues must have at most 65536 bytes in total (was 70001)"},
		{clusters, cluster + `"version":"` + strings.Repeat("名", 256) + `"}`, "version must have at most 255 characters (was 256)"},
		{"/v1/clusters/cluster/pools", `{"name":"a","labels":{` + strings.Join(labels, ",") + `}}`, "labels must have at most 50 entries (was 51)"},
		{"/v1/auth/tokens", `{"ttlSeconds":99999999999}`, "ttlSeconds must be at most 31622400 (was 99999999999)"},
		{"/v1/webhooks", `{"name":"a","url":"https://example.com","secret":"` + long + `"}`, "secret must have at most 256 characters"},
		{"/v1/webhooks", `{"name":"a","url":"https://example.com","secret":"` + long[:300] + `"}`, "secret must have at most 256 characters (was 300)"},
	} {
		if e := f.refused(f.do("POST", c.path, "admin", c.body), http.StatusBadRequest, model.CodeInvalidEntity); e.Message != c.want {
			t.Errorf("got %q, want %q", e.Message, c.want)
		}
	}
}

func TestLargeObjectsAreListedInSmallPages(t *testing.T) {
	f := newFixture(t)
	source := memory[model.Flavor]{id: flavors.id}
	for i := range 7 {
		// Each takes six times its size in JSON, so the first alone is larger than a page.
		source.items = append(source.items, &model.Flavor{ID: fmt.Sprint(i), Tags: []string{strings.Repeat("\x01", 900_000/(i+1))}})
	}
	f.api.objects.overrides = append([]Override{ReadFrom(source)}, f.api.objects.overrides...)
	if ids, pages := walk(f, "/v1/flavors"); strings.Join(ids, "") != "0123456" || pages != 4 {
		t.Errorf("got %v on %d pages, want all 7 on 4", ids, pages)
	}
}
