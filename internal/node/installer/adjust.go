package installer

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
)

const (
	// annotationFixed, in a manifest, keeps users from changing the number of replicas.
	annotationFixed = "pleiad.io/fixed-replicas"
	// annotationSetting records the manifest's value of a field that users may override.
	annotationSetting = "pleiad.io/setting"
)

// defaultAnnotations has, by kind, the annotation that makes a class the default.
var defaultAnnotations = map[string]string{
	"IngressClass":        "ingressclass.kubernetes.io/is-default-class",
	"StorageClass":        "storageclass.kubernetes.io/is-default-class",
	"VolumeSnapshotClass": "snapshot.storage.kubernetes.io/is-default-class",
}

// managedContainers is the path of a workload's containers in its managed fields.
var managedContainers = []string{"f:spec", "f:template", "f:spec", "f:containers"}

func (r ref) hasReplicas() bool { return r.Kind == "Deployment" || r.Kind == "StatefulSet" }

func (l *live) stopped() bool { return l.Spec.Replicas != nil && *l.Spec.Replicas == 0 }

// document is the content of an object, while it is being prepared for the cluster.
type document map[string]any

// prepare returns what to apply for an object: its manifest with the add-on's mark, and with
// users' values in the fields that are meant for them.
func (a *API) prepare(ctx context.Context, addOn string, c claimed) (document, error) {
	content, err := a.adaptClaim(ctx, c.object)
	if err != nil {
		return nil, err
	}
	var d document
	decoder := json.NewDecoder(bytes.NewReader(content))
	decoder.UseNumber()
	if err := decoder.Decode(&d); err != nil {
		return nil, err
	}
	d.ensure("metadata", "labels")[ownerLabel] = addOn
	switch {
	case c.Kind == "Secret":
		d.encodeStringData()
	case c.hasReplicas():
		d.keepReplicas(c)
	case defaultAnnotations[c.Kind] != "":
		err = a.keepDefaultClass(ctx, d, c)
	}
	if err == nil && c.existing != nil {
		err = a.keepResources(ctx, d, c)
	}
	return d, err
}

// ensure returns a nested JSON object, which it adds if necessary.
func (d document) ensure(path ...string) map[string]any {
	m := map[string]any(d)
	for _, name := range path {
		child, ok := m[name].(map[string]any)
		if !ok {
			child = map[string]any{}
			m[name] = child
		}
		m = child
	}
	return m
}

// encodeStringData moves a Secret's stringData into its data. The API server would do the same,
// but would not record who has set the data, so a change would go unnoticed.
func (d document) encodeStringData() {
	for key, value := range field(d, "stringData") {
		if text, ok := value.(string); ok { // the API server refuses other types
			d.ensure("data")[key] = base64.StdEncoding.EncodeToString([]byte(text))
			delete(field(d, "stringData"), key)
		}
	}
	if len(field(d, "stringData")) == 0 {
		delete(d, "stringData")
	}
}

// yield removes a field from the document if a user has changed it since the manifest last did.
// So the later of kubectl and "add-on set" wins.
func (d document) yield(l *live, parent []string, name string) {
	value, ok := field(d, parent...)[name]
	if !ok {
		return
	}
	setting := fmt.Sprint(value)
	d.ensure("metadata", "annotations")[annotationSetting] = setting
	if l == nil {
		return
	}
	managed := l.ownFields()
	for _, step := range parent {
		managed = field(managed, "f:"+step)
	}
	last, recorded := l.Metadata.Annotations[annotationSetting]
	if overridden := managed["f:"+name] == nil; overridden && (!recorded || last == setting) {
		delete(field(d, parent...), name)
	}
}

// keepReplicas keeps a user's number of replicas, unless it is 0.
func (d document) keepReplicas(c claimed) {
	if c.annotations[annotationFixed] == "true" {
		return
	}
	wanted, set := field(d, "spec")["replicas"]
	d.yield(c.existing, []string{"spec"}, "replicas")
	if c.existing != nil && c.existing.stopped() {
		if !set {
			wanted = 1
		}
		d.ensure("spec")["replicas"] = wanted
	}
}

// keepDefaultClass keeps a user's choice of the default class, also if it is a class of their own.
func (a *API) keepDefaultClass(ctx context.Context, d document, c claimed) error {
	key := defaultAnnotations[c.Kind]
	d.yield(c.existing, []string{"metadata", "annotations"}, key)
	annotations := field(d, "metadata", "annotations")
	isDefault := func(l *live) bool { return l != nil && l.Metadata.Annotations[key] == "true" }
	// Each driver has a default snapshot class of its own.
	if annotations[key] != "true" || isDefault(c.existing) || c.Kind == "VolumeSnapshotClass" {
		return nil
	}
	classes, err := a.list(ctx, c.ref, "")
	if slices.ContainsFunc(classes, isDefault) {
		annotations[key] = "false"
	}
	return err
}

// keepResources keeps the requests and limits of each container for which a user has set any.
func (a *API) keepResources(ctx context.Context, d document, c claimed) error {
	for _, container := range containersOf(d) {
		path := slices.Concat(managedContainers, []string{fmt.Sprintf(`k:{"name":%q}`, container["name"]), "f:resources"})
		if !slices.ContainsFunc(c.existing.edits(), func(fields map[string]any) bool { return len(field(fields, path...)) > 0 }) {
			continue
		}
		var existing document
		if err := a.get(ctx, c.ref, &existing); err != nil {
			return err
		}
		for _, other := range containersOf(existing) {
			if other["name"] == container["name"] {
				container["resources"] = other["resources"]
			}
		}
	}
	return nil
}

func containersOf(workload document) (containers []map[string]any) {
	list, _ := field(workload, "spec", "template", "spec")["containers"].([]any)
	for _, item := range list {
		if container, ok := item.(map[string]any); ok {
			containers = append(containers, container)
		}
	}
	return containers
}
