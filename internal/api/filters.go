package api

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// otherKindNames maps the words of the command line and of Photon 1.2 to kinds of objects.
var otherKindNames = map[string]string{"disk": "persistent-disk", "zone": "availability-zone", "service": "cluster", "system": "deployment"}

// kindNamed returns the kind of object that text spells, or else text.
func kindNamed(s *server, text string) string {
	if other, ok := otherKindNames[strings.ToLower(text)]; ok {
		return other
	}
	if kind, err := input.Keyword(text, slices.Sorted(maps.Keys(s.locators))...); err == nil {
		return kind
	}
	return text
}

// keywordsOf returns the values that a filter of a noun can have, or nil if it takes any text.
func keywordsOf(s *server, noun, field string) []string {
	switch {
	case field == "state":
		return []string{string(model.TaskQueued), string(model.TaskStarted), string(model.TaskCompleted), string(model.TaskError)}
	case field == "clusterDeleted":
		return []string{"true", "false"}
	case field == "usageTag":
		return []string{"MGMT", "CLOUD", "IMAGE"}
	case field == "kind" && noun == "flavor":
		return []string{model.FlavorVM, model.FlavorEphemeralDisk, model.FlavorPersistentDisk}
	case field == "kind", field == "entityKind":
		return append(slices.Sorted(maps.Keys(s.locators)), "ca", "ephemeral-disk", "iso", "signing-key")
	case field == "operation":
		known := []string{"printSetupLink", "renewSession", "taskFailed", "writeAdminToken"} // these have no route
		for _, rt := range s.routes {
			if rt.operation != "" {
				known = append(known, rt.operation)
			}
		}
		return slices.Compact(slices.Sorted(slices.Values(known)))
	}
	return nil
}

// respellFilters gives keywords and ids their stored spelling, which indexes need. It returns an
// error for a keyword that it does not know.
func respellFilters(s *server, noun string, filter map[string]string) (unknown error) {
	for _, field := range slices.Sorted(maps.Keys(filter)) {
		text, known := filter[field], keywordsOf(s, noun, field)
		if known == nil {
			if strings.HasSuffix(field, "Id") && uuid.Validate(text) == nil {
				filter[field] = strings.ToLower(text)
			}
			continue
		}
		if noun == "task" && field != "state" {
			text = kindNamed(s, text)
		}
		word, err := input.Keyword(text, known...)
		if err != nil {
			unknown = model.Errorf(model.CodeInvalidQueryParams, "%s: %v", field, err).With("parameter", field)
			continue
		}
		filter[field] = word
	}
	return unknown
}

// filtered returns a page of a list whose filters a user has typed.
func (n *noun[T]) filtered(ctx context.Context, s *server, c cursor, parent map[string]string) (encodedPage[T], error) {
	unknown := respellFilters(s, n.kind, c.Filter)
	page, err := n.page(ctx, s.objects, c, parent)
	// A keyword that an object has is known, even if only another release writes it.
	if err == nil && page.count == 0 {
		err = tolerance(ctx)(unknown)
	}
	return page, err
}

// A comparison reports whether an object's value matches that of a filter.
type comparison func(value, wanted string) bool

func exactly(value, wanted string) bool { return value == wanted }

// comparisonFor ignores case, unless an object has exactly the name or the subject in the filter.
// A program that deletes what it finds must not get the object's namesakes.
func (n *noun[T]) comparisonFor(ctx context.Context, from objects, filter map[string]string) (comparison, error) {
	if filter["name"] == "" && filter["subject"] == "" {
		return strings.EqualFold, nil
	}
	found, err := n.matching(ctx, from, maps.Clone(filter), "", 1)
	if len(found) == 0 {
		return strings.EqualFold, err
	}
	return exactly, err
}
