package yamlfile

import (
	"encoding/json"
	"fmt"

	"github.com/pleiad/pleiad/internal/input"
)

// schema is the part of JSON Schema, draft 7, that editors need.
type schema struct {
	Schema      string             `json:"$schema,omitempty"`
	Ref         string             `json:"$ref,omitempty"`
	Title       string             `json:"title,omitempty"`
	Type        []string           `json:"type,omitempty"`
	Enum        []string           `json:"enum,omitempty"`
	Pattern     string             `json:"pattern,omitempty"`
	Minimum     json.Number        `json:"minimum,omitempty"`
	Maximum     json.Number        `json:"maximum,omitempty"`
	MaxLength   json.Number        `json:"maxLength,omitempty"`
	Items       *schema            `json:"items,omitempty"`
	AnyOf       []*schema          `json:"anyOf,omitempty"`
	Properties  map[string]*schema `json:"properties,omitempty"`
	Additional  any                `json:"additionalProperties,omitempty"` // false, or a schema
	Description string             `json:"description,omitempty"`
	Required    []string           `json:"required,omitempty"`
	Definitions definitions        `json:"definitions,omitempty"`
}

type definitions map[string]*schema

// Schema returns the JSON Schema of a registered format. It has the usual spelling of each key and keyword.
func Schema(name string) ([]byte, error) {
	if formats[name] == nil {
		return nil, fmt.Errorf("this program does not read %s", name)
	}
	d := definitions{}
	return d.complete(name, d.object(ShapeOf(formats[name])))
}

// complete returns the document whose top is root.
func (d definitions) complete(name string, root *schema) ([]byte, error) {
	root.Schema, root.Title, root.Definitions = "http://json-schema.org/draft-07/schema#", name, d
	text, err := json.MarshalIndent(root, "", "  ")
	return append(text, '\n'), err
}

func (d definitions) object(s *Shape) *schema {
	object := &schema{Type: []string{"object"}, Properties: map[string]*schema{}, Additional: false}
	for key, field := range s.Keys {
		object.Properties[key] = d.describe(field)
	}
	return object
}

func (d definitions) describe(s *Shape) *schema {
	var forms []*schema
	single := s.Rule
	switch {
	case s.Items != nil:
		forms, single = append(forms, &schema{Type: []string{"array"}, Items: d.describe(s.Items)}), s.Items.Rule
	case s.Entry != nil:
		forms = append(forms, &schema{Type: []string{"object"}, Additional: d.describe(s.Entry)})
	case len(s.Keys) > 0:
		forms = append(forms, d.object(s))
	}
	if s.KeysSuffice {
		forms = append(forms, &schema{Type: []string{"array", "string"}})
	}
	if single != nil {
		forms = append(forms, schemaOf(*single))
	}
	described := &schema{AnyOf: forms}
	if len(forms) == 1 {
		described = forms[0]
	}
	if s.Name == "" {
		return described
	}
	d[s.Name] = described
	return &schema{Ref: "#/definitions/" + s.Name}
}

func schemaOf(r input.Rule) *schema {
	switch {
	case len(r.Choices) > 0:
		return &schema{Enum: r.Choices}
	case r.Type == input.TypeBool:
		return &schema{Type: []string{"boolean"}}
	case r.Type == input.TypeDuration:
		return &schema{Type: []string{"string"}, Pattern: "^[0-9]"}
	case r.IsNumeric(): // a string has a unit
		return &schema{Type: []string{"number", "string"}, Pattern: "^-?[0-9]", Minimum: json.Number(r.Min), Maximum: json.Number(r.Max)}
	case r.Type == input.TypeList:
		return &schema{Type: []string{"string", "number", "boolean", "array"}}
	}
	return &schema{Type: []string{"string", "number", "boolean"}, MaxLength: json.Number(r.Max)}
}
