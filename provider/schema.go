package main

import (
	"reflect"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/pleiad/pleiad/internal/rules/manifest"
)

// These attributes are no fields of documents.
const (
	attrID       = "id"
	attrObjectID = "object_id"
	// attrAppliedAt lets a plan show a change that no other attribute has, such as a new secret.
	attrAppliedAt = "applied_at"
)

// These are fields of documents.
const (
	attrName          = "name"
	attrDeleteVolumes = "delete_volumes"
	// attrSHA256 is the only one that the provider fills in.
	attrSHA256 = "sha256"
)

var secretType = reflect.TypeFor[manifest.Secret]()

func isSecret(f *manifest.Field) bool {
	return f.Type == secretType || f.Type.Kind() == reflect.Map && f.Type.Elem() == secretType
}

// isObserved reports whether the server says what an object has in a field.
func isObserved(f *manifest.Field) bool { return !f.Instruction && !isSecret(f) }

// fieldsOf returns the fields of a struct that are attributes, by name.
func fieldsOf(t reflect.Type) map[string]*manifest.Field {
	all := map[string]*manifest.Field{}
	for _, f := range manifest.FieldsOf(t) {
		if !f.Internal {
			all[nameOf(f.Key)] = f
		}
	}
	return all
}

func schemaOf(t reflect.Type) map[string]schema.Attribute {
	all := map[string]schema.Attribute{}
	for name, f := range fieldsOf(t) {
		all[name] = attributeOf(f, f.Type)
	}
	return all
}

// attributeOf describes a field, or a part of it that has the type t. Only sha256 is computed, so an attribute
// that is not set leaves the object alone, and no default of the server ever shows as a change.
func attributeOf(f *manifest.Field, t reflect.Type) schema.Attribute {
	required, doc, secret := f.Required, f.Tag.Get("doc"), isSecret(f)
	switch k := t.Kind(); {
	case k == reflect.Pointer:
		return attributeOf(f, t.Elem())
	case k == reflect.String, t == secretType:
		return schema.StringAttribute{Required: required, Optional: !required, Description: doc, WriteOnly: secret, Sensitive: secret, Computed: f.Key == attrSHA256}
	case k == reflect.Bool:
		return schema.BoolAttribute{Required: required, Optional: !required, Description: doc}
	case k == reflect.Struct:
		return schema.SingleNestedAttribute{Required: required, Optional: !required, Description: doc, Attributes: schemaOf(t)}
	case k == reflect.Map, k == reflect.Slice:
		return collectionOf(f, t)
	}
	return schema.NumberAttribute{Required: required, Optional: !required, Description: doc}
}

func collectionOf(f *manifest.Field, t reflect.Type) schema.Attribute {
	required, doc, secret := f.Required, f.Tag.Get("doc"), isSecret(f)
	element := attributeOf(f, t.Elem())
	nested, isNested := element.(schema.SingleNestedAttribute)
	switch object := (schema.NestedAttributeObject{Attributes: nested.Attributes}); {
	case isNested && t.Kind() == reflect.Map:
		return schema.MapNestedAttribute{Required: required, Optional: !required, Description: doc, NestedObject: object}
	case isNested:
		return schema.ListNestedAttribute{Required: required, Optional: !required, Description: doc, NestedObject: object}
	case t.Kind() == reflect.Map:
		return schema.MapAttribute{Required: required, Optional: !required, Description: doc, ElementType: element.GetType(), WriteOnly: secret, Sensitive: secret}
	}
	return schema.ListAttribute{Required: required, Optional: !required, Description: doc, ElementType: element.GetType()}
}
