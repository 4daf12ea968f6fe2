package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/pleiad/pleiad/client"
	api "github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/manifest/local"
)

// noun is what the resource and the data source of a kind share.
type noun struct {
	*pleiad
	kind manifest.Kind
}

func (n noun) typeName() string {
	return "pleiad_" + strings.ToLower(strings.ReplaceAll(n.kind.Noun(), " ", "_"))
}

func (n noun) fields() map[string]*manifest.Field { return fieldsOf(n.kind.Type()) }

// only returns the attributes of some fields.
func (n noun) only(a attributes, match func(*manifest.Field) bool) attributes {
	chosen := attributes{}
	for name, f := range n.fields() {
		if match(f) {
			chosen[name] = a[name]
		}
	}
	return chosen
}

func identifies(f *manifest.Field) bool { return f.Identifies }

// encode returns a file's text for the attributes that are set and known. In place of a secret, it has a reference,
// under which secrets has the value.
func (n noun) encode(a attributes) (file []byte, secrets map[string]string) {
	content, secrets := tree{"kind": n.kind}, map[string]string{}
	for name, f := range n.fields() {
		if a[name].IsNull() || !a[name].IsFullyKnown() {
			continue
		}
		if content[f.Key] = toJSON(a[name]); isSecret(f) {
			content[f.Key] = conceal(name, content[f.Key], secrets)
		}
	}
	file, _ = json.Marshal(content) // toJSON returns only what JSON has
	return file, secrets
}

func conceal(name string, content any, secrets map[string]string) tree {
	entries, isMap := content.(tree)
	if !isMap {
		secrets[name] = content.(string)
		return tree{"env": name}
	}
	for key, entry := range entries {
		entries[key] = conceal(name+"."+key, entry, secrets)
	}
	return entries
}

// placeInFile matches the start of an error of manifest.Read, up to the end of its first key.
var placeInFile = regexp.MustCompile(`(?m)^resource:1: \w+`)

// document reads attributes with the same rules as a file.
func (n noun) document(a attributes) (manifest.Document, error) {
	file, secrets := n.encode(a)
	sources, err := manifest.Read("resource", file)
	if err != nil {
		return nil, errors.New(placeInFile.ReplaceAllStringFunc(err.Error(), func(place string) string { return nameOf(strings.Fields(place)[1]) }))
	}
	d := sources[0].Document
	manifest.EachSecret(d, func(field string, s *manifest.Secret) {
		var unreadable error
		if s.Value, unreadable = local.DecodeSecret(field, []byte(secrets[s.Env])); unreadable != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", s.Env, unreadable))
		}
	})
	return d, err
}

func (n noun) key(a attributes) (manifest.Key, error) {
	d, err := n.document(n.only(a, identifies))
	if err != nil {
		return manifest.Key{}, err
	}
	return d.Key(), nil
}

func idOf(key manifest.Key) tftypes.Value { return text(cmp.Or(key.Path(), key.Kind.Noun())) }

// observed returns the attributes of a document that the server has written in JSON.
func (n noun) observed(document string, t tftypes.Type) (attributes, error) {
	var content tree
	err := json.Unmarshal([]byte(document), &content)
	a := attributes{}
	for name, f := range n.fields() {
		if isObserved(f) {
			a[name] = fromJSON(t.(tftypes.Object).AttributeTypes[name], content[f.Key])
		}
	}
	return a, err
}

// find returns the attributes of an export of an object.
func (n noun) find(ctx context.Context, key manifest.Key, t tftypes.Type) (attributes, error) {
	export, err := n.client.Files.Export(ctx, client.Filter{Field: "kind", Value: string(n.kind)}, client.Filter{Field: "name", Value: key.Path()})
	if err != nil {
		return nil, err
	}
	found := input.Find(export.Documents, key.Path(), func(d api.ExportedDocument) string { return d.Path })
	switch {
	case found == nil && len(export.Warnings) > 0:
		return nil, errors.New(export.Warnings[0])
	case found == nil && len(export.Documents) > 0:
		return nil, fmt.Errorf("there is no %s; did you mean %s?", key, export.Documents[0].Path)
	case found == nil:
		return nil, fmt.Errorf(`there is no %s, or you have no role on it; "pleiad export" shows what there is`, key)
	}
	sources, err := manifest.Read("export", []byte(found.YAML))
	if len(sources) == 0 { // otherwise, a later server has only added fields
		return nil, err
	}
	a, err := n.observed(manifest.Encode(sources[0].Document), t)
	a[attrID], a[attrObjectID] = idOf(sources[0].Key()), text(found.ObjectID)
	return a, err
}

// outputs describes what the server decides about an object.
func (n noun) outputs() map[string]string {
	all := map[string]string{attrID: "Its path, such as acme/web/shop.", attrObjectID: "Its id in the API."}
	switch n.kind {
	case manifest.KindCluster:
		all["endpoint"] = "URL of its API."
	case manifest.KindVM:
		all["address"] = "Address of its first interface, if Pleiad has assigned one."
	default:
	}
	return all
}

// readOutputs adds the outputs of an object to its attributes.
func (n noun) readOutputs(ctx context.Context, a attributes) error {
	switch id := a.text(attrObjectID); n.kind {
	case manifest.KindCluster:
		cl, err := n.client.Clusters.Get(ctx, id)
		if err != nil {
			return err
		}
		a["endpoint"] = text(cl.Endpoint)
	case manifest.KindVM:
		vm, err := n.client.VMs.Get(ctx, id)
		if err != nil || len(vm.Networks) == 0 {
			return err
		}
		a["address"] = text(vm.Networks[0].IPAddress)
	default:
	}
	return nil
}
