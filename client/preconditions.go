package client

import (
	"maps"
	"net/http"

	"github.com/pleiad/pleiad/client/types"
)

// IfVersion returns a client whose change fails with [types.CodeVersionConflict] unless the object still has
// this ResourceVersion. The object is the one whose id the method takes first. An empty version is an error.
//
// The result shares the connections and the login of c, so it costs little, and needs no Close.
func (c *Client) IfVersion(resourceVersion string) *Client {
	return c.with(types.VersionHeader, `"`+resourceVersion+`"`)
}

// WithIdempotencyKey returns a client for one change that is safe to repeat. For 24 hours, the same call
// with the same key returns the task of the first, also in another process. Choose a random key for each change.
//
// The result shares the connections and the login of c, so it costs little, and needs no Close.
func (c *Client) WithIdempotencyKey(key string) *Client {
	return c.with(types.IdempotencyKeyHeader, key)
}

func (c *Client) with(header, value string) *Client {
	derived := &Client{connection: c.connection, preconditions: map[string]string{}, previewed: c.previewed}
	maps.Copy(derived.preconditions, c.preconditions)
	derived.preconditions[header] = value
	derived.newNouns()
	return derived
}

func (c *Client) addPreconditions(r *http.Request) {
	if r.Method == http.MethodGet {
		return
	}
	for header, value := range c.preconditions {
		r.Header.Set(header, value)
	}
}
