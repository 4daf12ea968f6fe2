package installer

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

// watch is an object whose change calls for another run of Apply. With neither Fingerprint nor
// Obstacle, the object only has to exist.
type watch struct {
	Object ref
	// Fingerprint is that of an object of the add-on, when it was applied.
	Fingerprint string `json:",omitempty"`
	// Obstacle is the identity of someone else's object, when the add-on was refused because of it.
	Obstacle string `json:",omitempty"`
}

func watchOwn(o object, l *live) watch {
	if isDefinition(o.ref, o.annotations) { // users may upgrade it
		return watch{Object: o.ref}
	}
	return watch{Object: o.ref, Fingerprint: l.fingerprint(o.ref)}
}

// change says what has happened to the object, or returns "". l is nil if it does not exist.
func (w watch) change(l *live) string {
	switch {
	case w.Obstacle != "" && (l == nil || l.identity() != w.Obstacle):
		return "may no longer be in the way"
	case l == nil:
		return "is missing"
	case w.Fingerprint != "" && l.fingerprint(w.Object) != w.Fingerprint:
		return "has been changed"
	}
	return ""
}

// drift describes the changes since the add-on was last applied, or returns "".
func (s *survey) drift(ctx context.Context, res result) (string, error) {
	var changes []string
	for _, w := range res.Watches {
		l, err := s.find(ctx, w.Object)
		if err != nil {
			return "", err
		}
		if change := w.change(l); change != "" {
			changes = append(changes, w.Object.String()+" "+change)
		}
	}
	if changes == nil {
		return "", nil
	}
	// The number tells a mishap from its repetition, even if no check saw the repair in between.
	return fmt.Sprintf("%s (after run %d of the installer)", model.ClipBytes(enumerate(changes), maxMessage), res.Run), nil
}

// fingerprint changes when someone changes or removes a field that the installer has set and that
// is not meant for users. The API server then takes the field off the installer's list, so there
// is no need to compare values, which the server defaults and webhooks rewrite.
func (l *live) fingerprint(r ref) string {
	adjustable := [][]string{{"f:metadata", "f:annotations", "f:" + defaultAnnotations[r.Kind]}}
	if r.hasReplicas() && l.Metadata.Annotations[annotationFixed] != "true" {
		adjustable = append(adjustable, []string{"f:spec", "f:replicas"})
	}
	for container := range field(l.ownFields(), managedContainers...) {
		adjustable = append(adjustable, slices.Concat(managedContainers, []string{container, "f:resources"}))
	}
	fixed := l.ownFields()
	for _, path := range adjustable {
		fixed = without(fixed, path)
	}
	return hash(fixed, l.stopped())
}

// identity changes when an object is replaced, or when its labels or its spec change.
func (l *live) identity() string {
	return hash(l.Metadata.UID, l.Metadata.Generation, l.Metadata.Labels)
}

// without returns a copy of nested JSON objects without one field, and without parents that this leaves empty.
func without(m map[string]any, path []string) map[string]any {
	child, ok := m[path[0]].(map[string]any)
	if !ok {
		return m
	}
	m = maps.Clone(m)
	delete(m, path[0])
	if len(path) > 1 {
		if rest := without(child, path[1:]); len(rest) > 0 {
			m[path[0]] = rest
		}
	}
	return m
}

// hash relies on package fmt, which prints maps in the order of their keys.
func hash(values ...any) string {
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendln(nil, values...)))
}
