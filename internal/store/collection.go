package store

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/store/jsoncopy"
)

// Schema defines how the objects of a collection are stored and found.
type Schema[T any] struct {
	// ID returns the object's id, unique in the collection.
	ID func(*T) string
	// Version of the stored format; 0 means 1. Increase it when old values need Upgrade.
	Version int
	// Unique defines the collection's unique keys by name. Each function returns an object's
	// key, or "" if it has none. Use Key to compose a key from several parts.
	Unique map[string]func(*T) string
	// Index defines the collection's indexes by name. Each function returns the values under
	// which an object is listed. Empty strings are ignored.
	Index map[string]func(*T) []string
	// Names says whether names may differ only in case.
	Names NameRule
	// Leased objects are deleted when the session they were written under ends (Tx.Under).
	// They have no unique keys and no indexes, and a Tx must not rely on a list of them:
	// etcd does not update these when a lease ends.
	Leased bool
	// Author records in a new object on whose behalf it is created. It is optional.
	Author func(v *T, user string)
	// Complete fills in fields of a new object from other objects. It is optional.
	Complete func(tx *Tx, v *T)
	// Upgrade converts the JSON of an older version to the current one. A replica stops when
	// it reads a newer version than it knows.
	Upgrade func(version int, raw []byte) ([]byte, error)
}

// Collection contains all objects of one type. Declare it as a package-level variable.
type Collection[T any] struct {
	sch      *schema
	id       func(*T) string
	author   func(*T, string)
	complete func(*Tx, *T)
	names    NameRule
	name     func(*T) string // nil for NamesAreExact
}

// schema is a Schema without its type parameter, for the cache and transactions.
type schema struct {
	name    string
	version int
	decode  func([]byte) (any, error)
	upgrade func(int, []byte) ([]byte, error)
	unique  func(any) []string // as "name/key"
	index   func(any) []string // as "name/value"
	uniques map[string]bool    // names of the unique keys
	indexes map[string]bool
	leased  bool

	// decodeExactly is like decode, but fails on unknown fields.
	decodeExactly func([]byte) (v any, ok bool)
}

// registry contains all collections of the program, as Open has to decode every object it
// loads. It is written only during package initialisation.
var registry = map[string]*schema{}

// NewCollection declares a collection. The name is part of the stored keys. Call it only to
// initialise package-level variables. It panics if the name is invalid or already in use.
func NewCollection[T any](name string, s Schema[T]) *Collection[T] {
	if registry[name] != nil || name == "" || strings.Contains(name, "/") {
		panic("store: bad or repeated collection name " + name)
	}
	if s.Leased && len(s.Unique)+len(s.Index) > 0 {
		panic("store: leased collection " + name + " has unique keys or indexes")
	}
	sch := &schema{name: name, version: max(s.Version, 1), upgrade: s.Upgrade, leased: s.Leased,
		uniques: map[string]bool{}, indexes: map[string]bool{}}
	sch.decode = func(raw []byte) (any, error) {
		v := new(T)
		if err := json.Unmarshal(raw, v); err != nil {
			return nil, err
		}
		return v, nil
	}
	sch.decodeExactly = func(raw []byte) (any, bool) {
		v, d := new(T), json.NewDecoder(bytes.NewReader(raw))
		d.DisallowUnknownFields()
		return v, d.Decode(v) == nil
	}
	nameOf := s.indexNames()
	uniqueNames, indexNames := slices.Sorted(maps.Keys(s.Unique)), slices.Sorted(maps.Keys(s.Index))
	for _, n := range uniqueNames {
		sch.uniques[n] = true
	}
	for _, n := range indexNames {
		sch.indexes[n] = true
	}
	sch.unique = func(v any) (keys []string) {
		for _, n := range uniqueNames {
			if key := s.Unique[n](v.(*T)); key != "" {
				keys = append(keys, n+"/"+key)
			}
		}
		return keys
	}
	sch.index = func(v any) (keys []string) {
		for _, n := range indexNames {
			for _, value := range s.Index[n](v.(*T)) {
				if key := n + "/" + value; value != "" && !slices.Contains(keys, key) {
					keys = append(keys, key)
				}
			}
		}
		return keys
	}
	registry[name] = sch
	return &Collection[T]{sch: sch, id: s.ID, author: s.Author, complete: s.Complete, names: s.Names, name: nameOf}
}

// Key composes a unique key from parts that may contain any characters; different parts
// never give the same key. It returns "" if the last part is empty, so an object without a
// name has no key.
func Key(parts ...string) string {
	if len(parts) == 0 || parts[len(parts)-1] == "" {
		return ""
	}
	escaped := make([]string, len(parts))
	for i, p := range parts {
		escaped[i] = url.PathEscape(p)
	}
	return strings.Join(escaped, "/")
}

// Reader is a source of objects: a *Store, whose objects are shared and must not be
// modified, or a *Tx, which returns copies and adds what was read to the conditions of its
// commit.
type Reader interface {
	get(sch *schema, id string) (any, error)
	find(sch *schema, unique string) (id string)
	list(sch *schema, q Query) ([]any, string, error)
	count(sch *schema, q Query) int
}

// Query selects objects of a collection, sorted by id.
type Query struct {
	Index, Value string // both empty selects all objects
	After        string // only objects with a greater id: the token that List returned for the next page
	Limit        int    // maximum number of objects; 0 means no limit
}

func (q Query) key() string {
	if q.Index == "" {
		return ""
	}
	return q.Index + "/" + q.Value
}

func (c *Collection[T]) check(q Query) error {
	if q.Index != "" && !c.sch.indexes[q.Index] {
		return fmt.Errorf("store: %s have no index %q", c.sch.name, q.Index)
	}
	return nil
}

// Get returns the object with that id. The error wraps ErrNotFound if there is none.
func (c *Collection[T]) Get(r Reader, id string) (*T, error) {
	v, err := r.get(c.sch, id)
	if err != nil {
		return nil, err
	}
	if v == nil {
		return nil, missingError{c.sch, id}
	}
	return v.(*T), nil
}

// missingError formats its text only on demand, because most callers expect it.
type missingError objectKey

func (e missingError) Error() string {
	return fmt.Sprintf("store: %s %q: %v", e.sch.name, e.id, ErrNotFound)
}

func (missingError) Unwrap() error { return ErrNotFound }

// Find returns the object that holds a unique key, as composed by its schema.
// The error wraps ErrNotFound if there is none.
func (c *Collection[T]) Find(r Reader, unique, key string) (*T, error) {
	if !c.sch.uniques[unique] {
		return nil, fmt.Errorf("store: %s have no unique key %q", c.sch.name, unique)
	}
	id := r.find(c.sch, unique+"/"+key)
	if id == "" {
		return nil, fmt.Errorf("store: %s with %s %q: %w", c.sch.name, unique, key, ErrNotFound)
	}
	return c.Get(r, id)
}

// List returns the objects that match, and a token for Query.After to get the next page,
// empty on the last page. An object that exists throughout appears on exactly one page.
// With a Tx, each returned object adds to the size of the transaction.
func (c *Collection[T]) List(r Reader, q Query) (page []*T, next string, err error) {
	if err := c.check(q); err != nil {
		return nil, "", err
	}
	values, next, err := r.list(c.sch, q)
	if err != nil {
		return nil, "", err
	}
	page = make([]*T, len(values))
	for i, v := range values {
		page[i] = v.(*T)
	}
	return page, next, nil
}

// Count returns the number of objects with the query's index value. It ignores After and
// Limit. With a Tx, the count is protected like a list, but costs only one condition.
func (c *Collection[T]) Count(r Reader, q Query) (int, error) {
	if err := c.check(q); err != nil {
		return 0, err
	}
	return r.count(c.sch, q), nil
}

// Create writes a new object. The error wraps ErrExists if the id exists, and is a
// *TakenError if another object holds one of its unique keys.
func (c *Collection[T]) Create(tx *Tx, v *T) error {
	id := c.id(v)
	old, err := tx.current(c.sch, id)
	if err != nil {
		return err
	}
	if old != nil {
		return fmt.Errorf("store: %s %q: %w", c.sch.name, id, ErrExists)
	}
	return c.Put(tx, v)
}

// Put writes an object, whether it exists or not. It does nothing if the stored object is
// equal. The error is a *TakenError if another object holds one of its unique keys.
func (c *Collection[T]) Put(tx *Tx, v *T) error {
	id := c.id(v)
	if id == "" {
		return fmt.Errorf("store: %s: object without an id", c.sch.name)
	}
	if c.author != nil && tx.author != "" {
		old, err := tx.current(c.sch, id)
		if err != nil {
			return err
		}
		if old == nil {
			c.author(v, tx.author)
		}
	}
	if c.complete != nil && tx.peek(c.sch, id) == nil {
		c.complete(tx, v)
	}
	if err := c.checkNewName(tx, v); err != nil {
		return err
	}
	raw, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("store: %s %q: %w", c.sch.name, id, err)
	}
	st := &state{raw: raw, unique: c.sch.unique(v), index: c.sch.index(v)}
	if copied, ok := jsoncopy.Of(v); ok {
		st.val = copied
	}
	if c.sch.leased {
		if tx.lease == 0 {
			return fmt.Errorf("store: %s %q is leased, but the transaction has no session", c.sch.name, id)
		}
		st.lease = tx.lease
	}
	return tx.set(c.sch, id, st)
}

// Delete deletes an object and releases its unique keys. The error wraps ErrNotFound if there
// is none.
func (c *Collection[T]) Delete(tx *Tx, id string) error {
	old, err := tx.current(c.sch, id)
	if err != nil {
		return err
	}
	if old == nil {
		return fmt.Errorf("store: %s %q: %w", c.sch.name, id, ErrNotFound)
	}
	return tx.set(c.sch, id, nil)
}

// Created returns the sorted ids of the objects that a transaction has created so far.
func (c *Collection[T]) Created(tx *Tx) (ids []string) {
	for k, st := range tx.own.writes {
		if k.sch == c.sch && st != nil && tx.before(k) == nil {
			ids = append(ids, k.id)
		}
	}
	slices.Sort(ids)
	return ids
}

// open decrypts and decodes the value of an object's key (without prefix).
func (sch *schema) open(s Sealer, key string, sealed []byte) (any, error) {
	v, _, err := sch.openWhole(s, key, sealed)
	return v, err
}

// openWhole is like open. It also returns the object's JSON if that has unknown fields.
func (sch *schema) openWhole(s Sealer, key string, sealed []byte) (v any, stored []byte, err error) {
	version, raw, err := unseal(s, key, sealed)
	if err != nil {
		return nil, nil, err
	}
	switch {
	case version > sch.version:
		return nil, nil, fmt.Errorf("written by a newer version of pleiad (schema version %d, this one supports %d): upgrade this server",
			version, sch.version)
	case version < sch.version && sch.upgrade == nil:
		return nil, nil, errors.New("written by an older version of pleiad that cannot be upgraded")
	case version < sch.version:
		if raw, err = sch.upgrade(version, raw); err != nil {
			return nil, nil, fmt.Errorf("upgrade from schema version %d: %w", version, err)
		}
	default:
		if v, ok := sch.decodeExactly(raw); ok {
			return v, nil, nil
		}
		stored = raw
	}
	v, err = sch.decode(raw)
	return v, stored, err
}
