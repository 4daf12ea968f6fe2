package compat_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/api/compat"
)

// field is a field of one of Photon's types.
type field struct {
	owner, name, kind string
	required          bool
}

// fields holds the fields of all types, and records which of them occurred in answers.
type fields struct {
	all []field
	// zeroes says that clients read a missing field as its zero value, even if it is
	// required.
	zeroes bool
	seen   map[string]bool // keys are "type.field", and "type" for each type that occurred
}

func readFields(t testing.TB, name string) *fields {
	f := &fields{seen: map[string]bool{}}
	for _, l := range lines(t, name) {
		f.all = append(f.all, field{l[0], l[1], l[2], l[3] == "required"})
	}
	if len(f.all) < 200 {
		t.Fatalf("got %d fields, want at least 200", len(f.all))
	}
	return f
}

// of returns the fields of a type. It returns nil for a type without fields.
func (f *fields) of(name string) []field {
	name = strings.TrimPrefix(name, "*")
	var of []field
	for _, one := range f.all {
		if one.owner == name {
			of = append(of, one)
		}
	}
	return of
}

// check records the fields of an answer, and returns an error for each field with the
// wrong type.
func (f *fields) check(answers string, v any) (faults []string) {
	if name, ok := strings.CutPrefix(answers, "list of "); ok {
		list, _ := v.(map[string]any)["items"].([]any)
		return f.checkAll(name, list)
	}
	if name, ok := elementType(answers); ok {
		list, _ := v.([]any)
		return f.checkAll(name, list)
	}
	answers = strings.TrimPrefix(answers, "*")
	of := f.of(answers)
	object, ok := v.(map[string]any)
	if !ok || len(of) == 0 {
		return nil
	}
	f.seen[answers] = true
	for _, one := range of {
		value, ok := object[one.name]
		if !ok || value == nil {
			continue
		}
		f.seen[answers+"."+one.name] = true
		if !f.fits(one.kind, value) {
			faults = append(faults, fmt.Sprintf("%s.%s: got %v, want %s", answers, one.name, value, one.kind))
			continue
		}
		faults = append(faults, f.check(one.kind, value)...)
	}
	return faults
}

func (f *fields) checkAll(name string, list []any) (faults []string) {
	for _, item := range list {
		faults = append(faults, f.check(name, item)...)
	}
	return faults
}

// elementType returns the element type of a list type in Java or Go.
func elementType(kind string) (string, bool) {
	for _, form := range [][2]string{{"List<", ">"}, {"Set<", ">"}, {"[]", ""}} {
		if name, ok := strings.CutPrefix(kind, form[0]); ok {
			return strings.TrimSuffix(name, form[1]), true
		}
	}
	return "", false
}

// fits reports whether a JSON value matches a type in Java or Go.
func (f *fields) fits(kind string, value any) bool {
	_, isList := elementType(kind)
	switch {
	case isList:
		_, ok := value.([]any)
		return ok
	case strings.HasPrefix(kind, "Map<String, String>"), kind == "map[string]string":
		values, ok := value.(map[string]any)
		for _, v := range values {
			if _, text := v.(string); !text {
				return false
			}
		}
		return ok
	case strings.HasPrefix(kind, "Map<"), strings.HasPrefix(kind, "map["), kind == "Entity", len(f.of(kind)) > 0:
		_, ok := value.(map[string]any)
		return ok
	case slices.Contains([]string{"int", "Integer", "long", "Long", "Date", "double", "int64", "float64"}, kind):
		_, ok := value.(float64)
		return ok
	case kind == "boolean" || kind == "Boolean" || kind == "bool":
		_, ok := value.(bool)
		return ok
	case kind == "Object" || kind == "interface{}":
		return true
	}
	_, ok := value.(string) // a text, a link or an enumeration
	return ok
}

// omitted lists the required fields that answers do not contain, with the reason.
var omitted = map[string]string{
	"Host.password": "Answers never contain passwords.",
	"NetworkConfiguration.networkManagerAddress":  noNSX,
	"NetworkConfiguration.networkManagerUsername": noNSX,
	"NetworkConfiguration.networkManagerPassword": noNSX,
	"NetworkConfiguration.networkZoneId":          noNSX,
	"NetworkConfiguration.networkTopRouterId":     noNSX,
	"NetworkConfiguration.edgeClusterId":          noNSX,
	"NetworkConfiguration.ipRange":                noNSX,
	"NetworkConfiguration.floatingIpRange":        noNSX,
}

const noNSX = "Omitted, since Pleiad does not use NSX and sdnEnabled is false."

// unsupported lists the required fields that answers do not contain yet.
var unsupported = []string{"AttachedDisk.id"}

// table returns the fields of all types that occurred in answers, as rows of the
// documentation. missing lists the required fields that did not occur.
func (f *fields) table() (rows, missing []string) {
	for _, one := range f.all {
		if !f.seen[one.owner] {
			continue
		}
		state, note := works, ""
		if !f.seen[one.owner+"."+one.name] {
			name := one.owner + "." + one.name
			switch {
			case omitted[name] != "":
				state, note = refused, omitted[name]
			case slices.Contains(unsupported, name):
				state = notYet
			case one.required && !f.zeroes:
				missing = append(missing, name)
			default:
				if state, note = "omitted", "Optional; not set in the tests."; one.required {
					note = "Not set in the tests. The client accepts that."
				}
			}
		}
		rows = append(rows, fmt.Sprintf("| %s | `%s` | `%s` | %s | %s |", one.owner, one.name, one.kind, state, note))
	}
	return rows, missing
}

// openAPI holds the parts of Pleiad's OpenAPI document that the tests use.
type openAPI struct {
	Paths      map[string]map[string]struct{ Summary string } `json:"paths"`
	Components struct {
		Schemas map[string]struct {
			Properties map[string]json.RawMessage `json:"properties"`
		} `json:"schemas"`
	} `json:"components"`
}

func readOpenAPI(w *world) (document openAPI) {
	r := w.send("GET", "/v1/openapi.json", nil)
	if err := json.Unmarshal([]byte(r.text), &document); err != nil {
		w.t.Fatal(err)
	}
	return document
}

// additive returns the routes and the fields that Photon does not have, as rows of the
// documentation.
func (f *fields) additive(document openAPI) (routes, own []string) {
	photon := map[string]bool{}
	for _, version := range []string{"0.9.1", "1.1.1", "1.2.1"} {
		for _, r := range compat.Rows(version) {
			photon[r.Method+" /v1"+strings.TrimPrefix(r.Path, "/v1")] = true
		}
	}
	for path, methods := range document.Paths {
		for method, o := range methods {
			if method = strings.ToUpper(method); !photon[method+" "+path] {
				routes = append(routes, fmt.Sprintf("| %s | `%s` | additive | %s |", method, path, o.Summary))
			}
		}
	}
	slices.Sort(routes)
	theirs := map[string]string{}
	for name, ours := range sameAs {
		theirs[ours] = name
	}
	for ours, schema := range document.Components.Schemas {
		name := cmp.Or(theirs[ours], ours)
		of := f.of(name)
		var more []string
		for property := range schema.Properties {
			if !slices.ContainsFunc(of, func(one field) bool { return one.name == property }) {
				more = append(more, "`"+property+"`")
			}
		}
		if slices.Sort(more); len(of) > 0 && len(more) > 0 {
			own = append(own, fmt.Sprintf("| %s | additive | %s |", name, strings.Join(more, " ")))
		}
	}
	slices.Sort(own)
	return routes, own
}

// specs returns the fields of request bodies, as rows of the documentation.
func (f *fields) specs(document openAPI) (rows []string) {
	for _, one := range f.all {
		ours := one.owner
		if other, ok := sameAs[ours]; ok {
			ours = other
		}
		if !strings.HasSuffix(one.owner, "Spec") && !strings.HasSuffix(one.owner, "Operation") && !slices.Contains(otherBodies, one.owner) {
			continue
		}
		schema, ok := document.Components.Schemas[ours]
		if !ok {
			continue // Pleiad does not support the endpoints that use this type
		}
		state := works
		note := fieldNotes[one.owner+"."+one.name]
		if _, ok := schema.Properties[one.name]; !ok && note == "" {
			state = notYet
		}
		rows = append(rows, fmt.Sprintf("| %s | `%s` | `%s` | %s | %s |", one.owner, one.name, one.kind, state, note))
	}
	return rows
}

// otherBodies lists the types of request bodies whose names do not end in Spec or Operation.
var otherBodies = []string{"ResourceTicketReservation", "VmMetadata", "Tag"}

// fieldNotes are notes on fields of requests.
var fieldNotes = map[string]string{
	"ClusterCreateSpec.slaveBatchExpansionSize":  "No effect: all workers are created at once.",
	"ClusterCreateSpec.workerBatchExpansionSize": "No effect: all workers are created at once.",
	"ClusterCreateSpec.type":                     "Only KUBERNETES and SWARM are supported.",
	"ClusterCreateSpec.extendedProperties":       "dns, gateway, netmask and the addresses of etcd nodes are validated and stored, but the nodes use the settings of their subnet.",
	"FlavorCreateSpec.cost":                      "storage.TAG counts like any other key, since datastores have no tags.",
	"Tag.id":                                     "Ignored.", "Tag.kind": "Ignored.", "Tag.selfLink": "Ignored.",
}

// sameAs maps Photon's types to Pleiad's types with other names.
var sameAs = map[string]string{"AvailabilityZoneCreateSpec": "ZoneCreateSpec", "VmCreateSpec": "VMCreateSpec", "Vm": "VM", "VmMetadata": "VMMetadata", "VmDiskOperation": "VMDiskOperation", "AvailabilityZone": "Zone", "ApiError": "Error"}
