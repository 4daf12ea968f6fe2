package store

import (
	"context"
	"errors"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// Source reads and watches a store but cannot write to it. Every *Store is one.
type Source interface {
	Reader
	// Upgraded reports whether all servers have this release.
	Upgraded(ctx context.Context) (bool, error)
	source() *Store
}

func (s *Store) source() *Store { return s }

func (s *Store) get(sch *schema, id string) (any, error) { return s.cache.get(sch, id), nil }

func (s *Store) find(sch *schema, unique string) string { return s.cache.find(sch, unique) }

func (s *Store) list(sch *schema, q Query) ([]any, string, error) {
	page, next := s.cache.list(sch, q)
	return page, next, nil
}

func (s *Store) count(sch *schema, q Query) int { return s.cache.count(sch, q) }

// Lookup returns the object with the given id. If there is none, the error is a
// *model.Error with the given code, for the user who named the id.
func Lookup[T any](r Reader, c *Collection[T], id string, missing model.Code) (*T, error) {
	v, err := c.Get(r, id)
	if errors.Is(err, ErrNotFound) {
		noun := strings.ToLower(strings.TrimSuffix(string(missing), "NotFound"))
		return nil, model.Errorf(missing, "there is no %s with the id %q", noun, model.Clip(id)).With("id", model.Clip(id))
	}
	return v, err
}

// IgnoreNotFound returns nil if err wraps ErrNotFound, and err otherwise.
func IgnoreNotFound(err error) error {
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	return err
}
