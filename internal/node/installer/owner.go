package installer

import (
	"maps"
	"slices"
	"strings"
	"time"
)

const (
	// ownerLabel marks every object that the installer creates. Its value is the add-on's name.
	ownerLabel = "pleiad.io/add-on"
	// fieldManager is the name under which the API server records the installer's fields.
	fieldManager = "pleiad-addons"
	// annotationBundle is on the Gateway API's definitions, and on the policies that come with them.
	annotationBundle = "gateway.networking.k8s.io/bundle-version"
)

// live is an object as the cluster has it. Only Deployments and StatefulSets are read with their spec.
type live struct {
	Metadata struct {
		Namespace, Name, UID string
		Generation           int
		CreationTimestamp    time.Time
		Labels, Annotations  map[string]string
		ManagedFields        []managedFields
	}
	Spec struct{ Replicas *int }
}

// managedFields lists the fields that one client has set. A field moves to the client that changes it.
type managedFields struct {
	Manager, Subresource string
	FieldsV1             map[string]any
}

// ownFields returns the fields that still have the values that the installer gave them, or nil.
func (l *live) ownFields() map[string]any {
	for _, m := range l.Metadata.ManagedFields {
		if m.Manager == fieldManager {
			return m.FieldsV1
		}
	}
	return nil
}

// edits returns the fields that others have set, apart from the status.
func (l *live) edits() (edits []map[string]any) {
	for _, m := range l.Metadata.ManagedFields {
		if m.Manager != fieldManager && m.Subresource != "status" {
			edits = append(edits, m.FieldsV1)
		}
	}
	return edits
}

// isDefinition reports whether an object defines a type. Users may bring their own version of it.
func isDefinition(r ref, annotations map[string]string) bool {
	return r.Kind == "CustomResourceDefinition" || annotations[annotationBundle] != ""
}

// redefined reports whether someone else has installed a version of a definition.
func (l *live) redefined() bool {
	namesVersion := func(annotation string) bool { return strings.HasSuffix(annotation, "version") }
	return slices.ContainsFunc(l.edits(), func(fields map[string]any) bool {
		annotations := slices.Collect(maps.Keys(field(fields, "f:metadata", "f:annotations")))
		return field(fields, "f:spec")["f:versions"] != nil || slices.ContainsFunc(annotations, namesVersion)
	})
}

// owner decides which objects belong to an add-on.
type owner struct {
	name      string
	inventory inventory
}

// owns reports whether the add-on may change and delete an object.
func (w owner) owns(r ref, l *live) bool {
	if isDefinition(r, l.Metadata.Annotations) && l.redefined() {
		return false
	}
	if mark, ok := l.Metadata.Labels[ownerLabel]; ok {
		return mark == w.name
	}
	// An older installer set no mark, or someone has removed it.
	switch {
	case len(l.Metadata.ManagedFields) == 0: // it is only a name, so only the inventory can tell
	case l.ownFields() == nil:
		return false
	case len(l.edits()) == 0 || r == inventoryRef(w.name) || isKept(r, l.Metadata.Annotations):
		return true // inventories do not list these last two
	}
	// Older installers also overwrote users' objects. These are older than the inventory.
	return slices.ContainsFunc(w.inventory.Objects, r.same) && !l.Metadata.CreationTimestamp.Before(w.inventory.created)
}
