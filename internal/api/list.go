package api

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strconv"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

const (
	defaultPageSize = 100
	maxPageSize     = 100
	scanSize        = 500 // objects read at a time when a filter has no index
)

// cursor is the content of a page link. It includes the filters, so that a client only
// has to follow the link.
type cursor struct {
	Path   string            `json:"p"`
	Filter map[string]string `json:"f,omitempty"`
	Size   int               `json:"s"`
	After  string            `json:"a"`
}

func (c cursor) link() string {
	b, err := json.Marshal(c)
	if err != nil { // cannot happen for strings and a number
		panic(err)
	}
	return c.Path + "?pageLink=" + base64.RawURLEncoding.EncodeToString(b)
}

// parsePage reads the query of a list that can be filtered by the given fields.
func parsePage(path string, query url.Values, filters []string) (cursor, error) {
	c := cursor{Path: path, Filter: map[string]string{}, Size: defaultPageSize}
	for name, values := range query {
		if !slices.Contains(filters, name) && name != "pageSize" && name != "pageLink" {
			return c, model.Errorf(model.CodeInvalidQueryParams, "unknown query parameter %s", model.Clip(name)).
				With("parameter", model.Clip(name))
		}
		if len(values) > 1 {
			return c, model.Errorf(model.CodeInvalidQueryParams, "%s is given %d times", name, len(values)).With("parameter", name)
		}
	}
	for _, name := range filters {
		// An empty name does filter: a client that deletes what it finds must not find everything.
		if value := query.Get(name); value != "" || name == "name" && query.Has(name) {
			c.Filter[name] = value
		}
	}
	if link := query.Get("pageLink"); link != "" {
		b, err := base64.RawURLEncoding.DecodeString(link)
		var linked cursor
		if err != nil || json.Unmarshal(b, &linked) != nil || !linked.validFor(path, filters) {
			return c, model.Errorf(model.CodePageExpired, "the page link is not valid for this list").With("pageLink", model.Clip(link)).
				WithAction("list again from the first page")
		}
		c = linked
	}
	if raw := query.Get("pageSize"); raw != "" {
		size, err := strconv.Atoi(raw)
		if err != nil || size < 1 || size > maxPageSize {
			return c, model.Errorf(model.CodeInvalidPageSize, "pageSize must be 1 to %d (was %q)", maxPageSize, model.Clip(raw)).
				With("pageSize", model.Clip(raw)).With("minPageSize", "1").With("maxPageSize", strconv.Itoa(maxPageSize))
		}
		c.Size = size
	}
	return c, nil
}

// validFor reports whether a cursor sent by a client belongs to the list at path.
func (c cursor) validFor(path string, filters []string) bool {
	for name := range c.Filter {
		if !slices.Contains(filters, name) {
			return false
		}
	}
	return c.Path == path && c.Size >= 1 && c.Size <= maxPageSize && validID(c.After)
}

// page returns one page of a list. parent holds the filters that follow from the path,
// e.g. the tenant of its projects.
func (n *noun[T]) page(ctx context.Context, from objects, c cursor, parent map[string]string) (page encodedPage[T], err error) {
	filter := maps.Clone(c.Filter)
	if filter == nil {
		filter = map[string]string{}
	}
	maps.Copy(filter, parent)
	same, err := n.comparisonFor(ctx, from, filter)
	if err != nil {
		return page, err
	}
	// Fetch one extra object to find out whether there is a next page.
	found, err := n.matchingBy(ctx, from, filter, same, c.After, c.Size+1)
	if err != nil {
		return page, err
	}
	for _, object := range found[:min(len(found), c.Size)] {
		shown, err := n.presentRelated(ctx, from, object)
		if err != nil {
			return page, err
		}
		fits, err := page.add(&shown)
		if err != nil {
			return page, err
		}
		if !fits {
			break
		}
	}
	if len(found) > page.count {
		c.After = n.id(found[page.count-1])
		page.nextLink = c.link()
	}
	return page, nil
}

// indexOrder lists the filters whose index should be used first, the most selective first.
var indexOrder = []string{"entityId", "name", "clusterId", "hostId", "projectId", "tenantId", "tag", "entityKind", "kind", "state"}

// matching returns up to limit objects that match filter and have an id greater than after.
// It omits those that the caller may not find.
func (n *noun[T]) matching(ctx context.Context, from objects, filter map[string]string, after string, limit int) ([]*T, error) {
	return n.matchingBy(ctx, from, filter, exactly, after, limit)
}

// matchingBy is like matching, with a comparison for the filters that have no index.
func (n *noun[T]) matchingBy(ctx context.Context, from objects, filter map[string]string, same comparison, after string, limit int) ([]*T, error) {
	source := n.source(from)
	q := Query{After: after, Limit: limit}
	for _, field := range indexOrder {
		if value, ok := filter[field]; ok && source.Indexed(field) {
			q.Index, q.Value = field, value
			delete(filter, field)
			break
		}
	}
	caller, note := rightsOf(ctx), noteOf(ctx)
	if len(filter) > 0 || !caller.all {
		q.Limit = scanSize
	}
	var found []*T
	for {
		scanned, err := source.List(ctx, q)
		if err != nil {
			return nil, err
		}
		for _, object := range scanned {
			note.scanned++
			if n.matches(object, filter, same) && caller.allows(ctx, policy.Find, n.placeOf(object)) {
				found = append(found, object)
			}
			if len(found) == limit {
				return found, nil
			}
		}
		if len(scanned) < q.Limit {
			return found, nil
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		q.After = n.id(scanned[len(scanned)-1])
	}
}

func (n *noun[T]) matches(object *T, filter map[string]string, same comparison) bool {
	for field, value := range filter {
		if !slices.ContainsFunc(n.filters[field](object), func(has string) bool { return same(has, value) }) {
			return false
		}
	}
	return true
}
