package store

import (
	"slices"
	"strings"
)

// Replacement is an object before and after a transaction. New is nil if the object is deleted. Callers must not modify either.
type Replacement[T any] struct{ Old, New *T }

// Replaced returns the objects that a transaction has changed or deleted so far, sorted by id. It reads nothing more.
func (c *Collection[T]) Replaced(tx *Tx) (all []Replacement[T], _ error) {
	for k, st := range tx.own.writes {
		if k.sch != c.sch || tx.before(k) == nil {
			continue
		}

		old, err := c.valueOf(tx.before(k))
		if err != nil {
			return nil, err
		}
		now, err := c.valueOf(st)
		if err != nil {
			return nil, err
		}
		all = append(all, Replacement[T]{old, now})
	}

	slices.SortFunc(all, func(a, b Replacement[T]) int { return strings.Compare(c.id(a.Old), c.id(b.Old)) })
	return all, nil
}

// valueOf returns the object of a state, which may be nil, and copies it only if it must be decoded.
func (c *Collection[T]) valueOf(st *state) (*T, error) {
	if st != nil && st.val != nil {
		return st.val.(*T), nil
	}

	decoded, err := copyOf(c.sch, st)
	v, _ := decoded.(*T)
	return v, err
}
