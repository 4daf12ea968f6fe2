package client

import (
	"context"
	"fmt"
	"iter"
	"net/url"
	"strings"

	"github.com/pleiad/pleiad/client/types"
)

// Filter selects the objects of a list whose field has the value. The OpenAPI
// document names the filters of each list.
type Filter struct{ Field, Value string }

// Each iterates over a list of the API, such as "/v1/tasks", page after page. It
// stops after the first error.
func Each[T any](ctx context.Context, c *Client, path string, filters ...Filter) iter.Seq2[T, error] {
	query := url.Values{}
	for _, f := range filters {
		if f.Value != "" {
			query.Set(f.Field, f.Value)
		}
	}
	first := path
	if len(query) > 0 {
		first += "?" + query.Encode()
	}
	return func(yield func(T, error) bool) {
		for next := first; next != ""; {
			page, err := get[types.ResourceList[T]](ctx, c, next)
			if err != nil {
				yield(*new(T), err)
				return
			}
			for _, item := range page.Items {
				if !yield(item, nil) {
					return
				}
			}
			// The link must stay on the same server and must not lead back to this page.
			if page.NextPageLink != "" && (!strings.HasPrefix(page.NextPageLink, "/") || page.NextPageLink == next) {
				yield(*new(T), fmt.Errorf("invalid link to the next page: %q", page.NextPageLink))
				return
			}
			next = page.NextPageLink
		}
	}
}

// all returns a complete list. An empty list is not nil.
func all[T any](ctx context.Context, c *Client, path string, filters ...Filter) ([]T, error) {
	items := []T{}
	for item, err := range Each[T](ctx, c, path, filters...) {
		if err != nil {
			return nil, err
		}
		items = append(items, item)
	}
	return items, nil
}
