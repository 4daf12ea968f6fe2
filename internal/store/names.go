package store

import (
	"slices"
	"strings"
)

// NameRule says how a collection treats names that differ only in case. The name is the unique key
// or the index called "name".
//
// The rule uses an index and no unique key, because earlier releases have stored such pairs. Their
// servers can share the store: they only fail to refuse a new pair.
type NameRule int

const (
	// NamesAreExact suits names that another system chooses.
	NamesAreExact NameRule = iota
	// NamesIgnoreCase makes Put refuse a new name that another object has in any case, unless Tx.OnNamesake accepts it.
	NamesIgnoreCase
	// NamesIgnoreCaseOnRequest leaves the refusal to callers of CheckName. It suits collections in
	// which Pleiad also creates objects, whose names must never be refused.
	NamesIgnoreCaseOnRequest
	// NamesAlwaysIgnoreCase is NamesIgnoreCase without the exception. It suits names that people grant rights to.
	NamesAlwaysIgnoreCase
)

const (
	nameKey   = "name"
	nameIndex = "nameInAnyCase"
)

// indexNames adds the index that a NameRule needs. It returns the function for an object's name.
func (s *Schema[T]) indexNames() (name func(*T) string) {
	if s.Names == NamesAreExact {
		return nil
	}
	if name = s.Unique[nameKey]; name == nil {
		listed := s.Index[nameKey]
		name = func(v *T) string { return listed(v)[0] }
	}
	if s.Index == nil {
		s.Index = map[string]func(*T) []string{}
	}
	s.Index[nameIndex] = func(v *T) []string { return []string{strings.ToLower(name(v))} }
	return name
}

// named returns the objects whose name is key in any case.
func (c *Collection[T]) named(r Reader, key string) ([]*T, error) {
	if c.name == nil || key == "" {
		return nil, nil
	}
	all, _, err := c.List(r, Query{Index: nameIndex, Value: strings.ToLower(key)})
	return all, err
}

// FindName is like Find with the unique key "name". If no object has that key, it returns the only
// one whose key differs in case.
func (c *Collection[T]) FindName(r Reader, key string) (*T, error) {
	all, err := c.named(r, key)
	switch {
	case err != nil:
		return nil, err
	case len(all) == 1:
		return all[0], nil
	}
	return c.Find(r, nameKey, key)
}

// Namesakes returns the objects whose name differs from that of v only in case.
func (c *Collection[T]) Namesakes(r Reader, v *T) ([]*T, error) {
	if c.name == nil {
		return nil, nil
	}
	key := c.name(v)
	all, err := c.named(r, key)
	return slices.DeleteFunc(all, func(other *T) bool { return c.name(other) == key || c.id(other) == c.id(v) }), err
}

// CheckName returns a *TakenError if v has namesakes. With a Tx, it also keeps new ones out until the commit.
func (c *Collection[T]) CheckName(r Reader, v *T) error {
	others, err := c.Namesakes(r, v)
	if err != nil || len(others) == 0 {
		return err
	}

	taken := &TakenError{Collection: c.sch.name, Unique: nameKey, Key: c.name(others[0]), Holder: c.id(others[0])}
	if tx, ok := r.(*Tx); ok && tx.onNamesake != nil && c.names != NamesAlwaysIgnoreCase {
		return tx.onNamesake(taken)
	}
	return taken
}

// checkNewName applies NamesIgnoreCase. An object that keeps its name is never refused.
func (c *Collection[T]) checkNewName(tx *Tx, v *T) error {
	if c.names != NamesIgnoreCase && c.names != NamesAlwaysIgnoreCase {
		return nil
	}
	old, err := tx.current(c.sch, c.id(v))
	if err != nil || old != nil && slices.Contains(old.unique, nameKey+"/"+c.name(v)) {
		return err
	}
	return c.CheckName(tx, v)
}
