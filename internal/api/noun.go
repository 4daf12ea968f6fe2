package api

import (
	"context"
	"errors"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/control/base/preconditions"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// entry is a noun with the function that registers its routes.
type entry struct {
	noun   locator
	routes func(*server)
}

// noun describes one type of object: how the API reads, filters and shows them.
type noun[T any] struct {
	description
	// source returns where the objects are read from.
	source func(objects) Source[T]
	// head returns the fields that all nouns have.
	head func(*T) head
	// place says whose an object is. If it is nil, the objects belong to the system.
	place func(*T) place
	// outline returns what a caller sees who may find an object but not view it. Only nouns
	// that contain others need it.
	outline func(*T) *T
	// filters are the fields that lists can be filtered by, with their values.
	filters map[string]func(*T) []string
	// complete prepares a copy of a stored object for the answer: missing lists become
	// empty ones, and secrets are removed. It must not change what the copy points to.
	// It is optional.
	complete func(*T)
	// relate adds information from other objects. It is optional.
	relate func(context.Context, objects, *T) error
	// conditions is nil for a noun that has none.
	conditions func(*T) *[]model.Condition
}

// description is the part of a noun that does not depend on its type.
type description struct {
	tag      string     // heading in the OpenAPI document
	kind     string     // Photon's word for the noun
	path     string     // objects are served at path/{id}
	notFound model.Code // error code for an unknown id
}

func (d description) describe() description { return d }

// op describes an operation that the OpenAPI document lists under this noun.
func (d description) op(id, pattern string, summary string) huma.Operation {
	return operation(id, pattern, d.tag, summary)
}

// missing returns the error for an unknown id.
func (d description) missing(id string) *model.Error {
	return model.Errorf(d.notFound, "there is no %s with id %q", d.kind, model.Clip(id)).With("id", model.Clip(id)).
		WithAction("check the id; the %s may have been deleted", d.kind)
}

// head points to the fields that all nouns have. kind is nil for flavors, whose Kind field
// instead says what the flavor is for.
type head struct {
	id, kind, selfLink *string
	name               string
	warnings           *[]string // nil for a noun without names
	version            *string   // nil for a noun without Meta
}

func headOf(m *model.Meta) head {
	return head{&m.ID, &m.Kind, &m.SelfLink, m.Name, &m.Warnings, &m.ResourceVersion}
}

func (n *noun[T]) id(v *T) string { return *n.head(v).id }

// present returns a copy of a stored object for the answer.
func (n *noun[T]) present(v *T) T {
	out := *v
	h := n.head(&out)
	*h.selfLink = n.path + "/" + *h.id
	if h.kind != nil {
		*h.kind = n.kind
	}
	if n.complete != nil {
		n.complete(&out)
	}
	return out
}

// presentRelated is like present, and adds information from other objects.
func (n *noun[T]) presentRelated(ctx context.Context, from objects, v *T) (T, error) {
	if n.outline != nil && !rightsOf(ctx).allows(ctx, policy.View, n.placeOf(v)) {
		return n.present(n.outline(v)), nil
	}
	out := n.present(v)
	if version := n.head(&out).version; version != nil {
		*version = preconditions.VersionOf(v)
	}
	err := n.warnOfNamesakes(from, &out)
	if err == nil && n.relate != nil {
		err = n.relate(ctx, from, &out)
	}
	n.showDrift(from, &out)
	return out, err
}

// find returns the object with an id as it is shown to users.
func (n *noun[T]) find(ctx context.Context, from objects, id string) (T, error) {
	found, err := n.get(ctx, from, id)
	if err != nil {
		return *new(T), err
	}
	return n.presentRelated(ctx, from, found)
}

// get returns the object with an id as it is stored.
func (n *noun[T]) get(ctx context.Context, from objects, id string) (*T, error) {
	if !validID(id) {
		return nil, n.missing(id)
	}
	found, err := n.source(from).Get(ctx, id)
	if errors.Is(err, ErrNotFound) {
		return nil, n.missing(id)
	}
	return found, err
}

func (n *noun[T]) locate(ctx context.Context, from objects, id string) (place, error) {
	found, err := n.get(ctx, from, id)
	if err != nil {
		return place{}, err
	}
	return n.placeOf(found), nil
}

func (n *noun[T]) placeOf(v *T) (at place) {
	if n.place != nil {
		at = n.place(v)
	}
	h := n.head(v)
	at.noun, at.id, at.name = n.kind, *h.id, h.name
	return at
}

// value adapts the getter of a single-valued field for use as a filter.
func value[T any](field func(*T) string) func(*T) []string {
	return func(v *T) []string { return []string{field(v)} }
}

// orEmpty replaces a nil list with an empty one, since answers never contain null.
func orEmpty[T any](list *[]T) {
	if *list == nil {
		*list = []T{}
	}
}
