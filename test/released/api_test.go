package released

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// These types are the part of OpenAPI that programs depend on.
type (
	document struct {
		Paths      map[string]map[string]operation
		Components struct{ Schemas map[string]*schema }
	}
	operation struct {
		OperationID string
		Security    []json.RawMessage
		Parameters  []struct {
			Name, In string
			Required bool
			Schema   *schema
		}
		RequestBody content
		Responses   map[string]content
	}
	content struct {
		Required bool
		Content  map[string]struct{ Schema *schema }
	}
	schema struct {
		Ref                  string `json:"$ref"`
		Type                 any    // a name, or a list of them
		Format, Pattern      string
		Default              any
		Properties           map[string]*schema
		Required             []string
		Items                *schema
		AdditionalProperties json.RawMessage // a schema or a boolean
		Enum                 []any

		Minimum, Maximum, MinLength, MaxLength, MinItems, MaxItems, MaxProperties json.Number
	}
)

// direction says whether clients send or receive a value.
type direction string

const (
	sent     direction = "request"
	received direction = "response"
)

// apiReader turns a document into facts.
type apiReader struct {
	document
	facts surface
}

// openAPI returns the routes and the types in the document that the server offers.
func (s *installation) openAPI(t *testing.T) surface {
	t.Helper()
	r := apiReader{facts: surface{}}
	check(t, json.Unmarshal(s.request(t, "GET", "/v1/openapi.json", "", "").body, &r.document))
	for route, methods := range r.Paths {
		for method, o := range methods {
			r.addOperation(strings.ToUpper(method)+" "+route, o)
		}
	}
	return r.facts
}

func (r apiReader) addOperation(route string, o operation) {
	r.facts.add(route, "operation %s", o.OperationID)
	var required string
	if len(o.Security) > 0 {
		required += " required=token"
	}
	for _, p := range o.Parameters {
		if p.Required {
			required += " required=" + p.Name
		}
		r.addValue(route, p.In+" "+p.Name, p.Schema, sent)
	}
	if o.RequestBody.Required {
		required += " required=body"
	}
	r.facts.add(route, "request%s%s", limitsMark, required)
	for media, c := range o.RequestBody.Content {
		r.addValue(route, "body "+media, c.Schema, sent)
	}
	for status, response := range o.Responses {
		if len(response.Content) == 0 {
			r.facts.add(route, "answer %s", status)
		}
		for media, c := range response.Content {
			r.addValue(route, "answer "+status+" "+media, c.Schema, received)
		}
	}
}

// addValue adds the facts about a value and its parts. A named type is a subject of its own.
func (r apiReader) addValue(subject, name string, s *schema, d direction) {
	if s == nil {
		r.facts.add(subject, "%s", name)
		return
	}
	if s.Ref != "" {
		typeName := path.Base(s.Ref)
		r.facts.add(subject, "%s: %s", name, typeName)
		if named := fmt.Sprintf("type %s in a %s", typeName, d); r.facts[named] == nil {
			r.addValue(named, ".", r.Components.Schemas[typeName], d)
		}
		return
	}
	r.facts.add(subject, "%s: %s", name, strings.TrimSpace(fmt.Sprint(s.Type, " ", s.Format)))
	if d == sent {
		r.facts.add(subject, "%s%s%s", name, limitsMark, s.limits())
		if s.Default != nil {
			r.facts.add(subject, "%s defaults to %v", name, s.Default)
		}
	}
	prefix := strings.TrimSuffix(name, ".") + "."
	for field, value := range s.Properties {
		r.addValue(subject, prefix+field, value, d)
		if d == received && slices.Contains(s.Required, field) {
			r.facts.add(subject, "%s is always present", prefix+field)
		}
	}
	if s.Items != nil {
		r.addValue(subject, name+"[]", s.Items, d)
	}
	if values := new(schema); json.Unmarshal(s.AdditionalProperties, values) == nil {
		r.addValue(subject, prefix+"*", values, d)
	}
}

// limits returns what restricts a value in a request, in the form that noStricter compares.
func (s *schema) limits() string {
	var values []string
	for _, v := range s.Enum {
		values = append(values, fmt.Sprint(v))
	}
	limits := map[string]json.Number{
		"minimum": s.Minimum, "maximum": s.Maximum, "minLength": s.MinLength, "maxLength": s.MaxLength,
		"minItems": s.MinItems, "maxItems": s.MaxItems, "maxProperties": s.MaxProperties,
		"pattern": json.Number(s.Pattern), "enum": json.Number(strings.Join(values, "|")),
	}
	var text string
	for _, name := range slices.Sorted(maps.Keys(limits)) {
		if limits[name] != "" {
			text += fmt.Sprintf(" %s=%s", name, limits[name])
		}
	}
	for _, field := range slices.Sorted(slices.Values(s.Required)) {
		text += " required=" + field
	}
	return text
}

// otherRoutes returns the routes that the server has and its document omits: those of nodes,
// add-ons and Photon's clients. The requests have no token, so they change nothing.
func (s *installation) otherRoutes(t *testing.T, patterns []string, documented surface) surface {
	t.Helper()
	facts, parameter := surface{}, regexp.MustCompile(`\{[^}]*\}`)
	for _, pattern := range patterns {
		method, route, _ := strings.Cut(pattern, " ")
		for _, route := range []string{route, "/v1" + route} { // Photon's table omits the prefix
			if documented[method+" "+route] != nil {
				continue
			}
			switch status := s.request(t, method, parameter.ReplaceAllString(route, "x"), "", "").status; status {
			case http.StatusNotFound, http.StatusMethodNotAllowed:
			case http.StatusTooManyRequests:
				t.Fatalf("%s %s: got status %d, which hides whether the route exists", method, route, status)
			default:
				facts.add(route, "%s", method)
			}
		}
	}
	return facts
}

// metrics returns the type and the labels of each metric.
func (s *installation) metrics(t *testing.T) surface {
	t.Helper()
	_, err := io.WriteString(s.toProbe, "measure\n")
	check(t, err)
	s.answerOfProbe(t)
	facts, metric, label := surface{}, "", regexp.MustCompile(`(\w+)="(?:[^"\\]|\\.)*"`)
	for line := range strings.Lines(string(s.request(t, "GET", "/metrics", "", s.token).body)) {
		if words := strings.Fields(line); strings.HasPrefix(line, "# TYPE ") {
			metric = words[2]
			facts.add(metric, "type %s", words[3])
		} else if line[0] != '#' {
			for _, m := range label.FindAllStringSubmatch(line, -1) {
				facts.add(metric, "label %s", m[1])
			}
		}
	}
	return facts
}
