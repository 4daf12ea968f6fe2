package api

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"maps"
	"math"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// flavorFields has the kind of flavor that a field names, with keys like those of sizes.
var flavorFields = map[string]string{
	"flavor": model.FlavorVM, "vmFlavor": model.FlavorVM,
	"masterVmFlavor": model.FlavorVM, "workerVmFlavor": model.FlavorVM, "etcdVmFlavor": model.FlavorVM,
	"diskFlavor": model.FlavorEphemeralDisk, "AttachedDiskCreateSpec.flavor": model.FlavorEphemeralDisk,
	"DiskCreateSpec.flavor": model.FlavorPersistentDisk,
}

// lowerCaseFields name add-ons and roles of nodes, whose names have no capitals.
var lowerCaseFields = map[string]bool{"addOns": true, "enable": true, "disable": true, "ClusterResizeOperation.role": true}

// inLowerCase converts a string, or the strings in a list.
func inLowerCase(v any) any {
	switch v := v.(type) {
	case string:
		return strings.ToLower(v)
	case []any:
		return mapped(v, inLowerCase)
	}
	return v
}

// forField returns a table's entry for a field of the schema at ref.
func forField[T any](table map[string]T, ref, field string) T {
	if entry, ok := table[path.Base(ref)+"."+field]; ok {
		return entry
	}
	return table[field]
}

// bodySchema returns the schema of an operation's JSON body, or nil.
func bodySchema(op *huma.Operation) *huma.Schema {
	if op.RequestBody == nil || op.RequestBody.Content["application/json"] == nil {
		return nil
	}
	return op.RequestBody.Content["application/json"].Schema
}

// respell rewrites a request before huma validates it, so that services see one spelling of each
// keyword, flavor and whole number. It leaves invalid values for huma to report.
func respell(s *server, op *huma.Operation, r *http.Request) error {
	if err := respellQuery(op, r.URL); err != nil {
		return err
	}
	schema := bodySchema(op)
	if schema == nil {
		return nil
	}
	var body any
	decoder := json.NewDecoder(r.Body)
	decoder.UseNumber()
	if err := decoder.Decode(&body); err != nil {
		return err
	}
	sp := speller{schemas: s.huma.OpenAPI().Components.Schemas, flavors: flavors.source(s.objects)}
	body, err := sp.respell(r.Context(), "", schema, body)
	if err != nil {
		return err
	}
	text, err := json.Marshal(body)
	r.Body = io.NopCloser(bytes.NewReader(text))
	return err
}

func respellQuery(op *huma.Operation, u *url.URL) error {
	if u.RawQuery == "" {
		return nil
	}
	// URL.Query would drop a malformed filter, and the list would have all objects.
	query, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		return model.Errorf(model.CodeInvalidQueryParams, "the query is malformed: %v", err).
			WithAction("encode its values, such as %s for a percent sign and %s for a semicolon", "%25", "%3B")
	}
	for _, p := range op.Parameters {
		if p.In == "query" && p.Schema != nil {
			for i, text := range query[p.Name] {
				query[p.Name][i] = respellParameter(p.Schema, text)
			}
		}
	}
	u.RawQuery = query.Encode()
	return nil
}

func respellParameter(s *huma.Schema, text string) string {
	switch s.Type {
	case huma.TypeBoolean:
		if on, err := input.Bool(text); err == nil {
			return strconv.FormatBool(on)
		}
	case huma.TypeInteger:
		if n, err := input.Count(text); err == nil {
			return strconv.FormatInt(n, 10)
		}
	}
	return keywordOf(s, text)
}

// keywordOf returns the value of a schema's enum that text spells, or else text.
func keywordOf(s *huma.Schema, text string) string {
	var known []string
	for _, v := range s.Enum {
		if word, ok := v.(string); ok {
			known = append(known, word)
		}
	}
	if len(known) > 0 {
		if word, err := input.Keyword(text, known...); err == nil {
			return word
		}
	}
	return text
}

// speller walks a decoded body and its schema side by side.
type speller struct {
	schemas huma.Registry
	flavors Source[model.Flavor]
}

// respell returns the new value for v. at is its path, for errors.
func (sp speller) respell(ctx context.Context, at string, s *huma.Schema, v any) (_ any, err error) {
	switch v := v.(type) {
	case string:
		return keywordOf(s, v), nil
	case json.Number:
		const exact = 1 << 53 // a float64 has every whole number below this
		if n, err := v.Float64(); err == nil && s.Type == huma.TypeInteger && n == math.Trunc(n) && math.Abs(n) < exact {
			return int64(n), nil
		}
	case []any:
		for i := 0; s.Items != nil && i < len(v) && err == nil; i++ {
			v[i], err = sp.respell(ctx, at+"["+strconv.Itoa(i)+"]", s.Items, v[i])
		}
	case map[string]any:
		err = sp.respellObject(ctx, at, s, v)
	}
	return v, err
}

func (sp speller) respellObject(ctx context.Context, at string, s *huma.Schema, object map[string]any) (err error) {
	ref := s.Ref
	if ref != "" {
		s = sp.schemas.SchemaFromRef(ref)
	}
	// Huma ignores extensions, so this limit is checked on the way.
	if limit, ok := s.Extensions[maxBytesKey].(int); ok && textBytes(object) > limit {
		return model.Errorf(model.CodeInvalidEntity, "%s must have at most %d bytes in total (was %d)", subject(at), limit, textBytes(object))
	}
	for _, field := range slices.Sorted(maps.Keys(object)) {
		of, isMap := s.AdditionalProperties.(*huma.Schema)
		if !isMap {
			of = s.Properties[field]
		}
		if of == nil {
			continue
		}
		switch name, isText := object[field].(string); {
		case !isMap && isText && forField(flavorFields, ref, field) != "":
			object[field], err = sp.flavorNamed(ctx, forField(flavorFields, ref, field), name)
		case !isMap && forField(lowerCaseFields, ref, field):
			object[field] = inLowerCase(object[field])
		default:
			object[field], err = sp.respell(ctx, at+"."+model.Clip(field), of, object[field])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// flavorNamed returns the name as the only flavor that has it in any case spells it. Objects refer to
// flavors by name, so they must store the exact one.
func (sp speller) flavorNamed(ctx context.Context, kind, name string) (string, error) {
	all, err := sp.flavors.List(ctx, Query{Limit: math.MaxInt32})
	var spellings []string
	for _, f := range all {
		if f.Kind == kind && strings.EqualFold(f.Name, name) {
			spellings = append(spellings, f.Name)
		}
	}
	if len(spellings) == 1 {
		return spellings[0], err
	}
	return name, err
}

// textBytes returns the size of all keys and strings in a map and the maps in it.
func textBytes(object map[string]any) (total int) {
	for key, v := range object {
		total += len(key)
		switch v := v.(type) {
		case string:
			total += len(v)
		case map[string]any:
			total += textBytes(v)
		}
	}
	return total
}

// subject names the part of a body at a path.
func subject(at string) string {
	if at == "" {
		return "the body"
	}
	return strings.TrimPrefix(at, ".")
}
