package store

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/pleiad/pleiad/internal/base/version"
)

// Pair is a key without the store's prefix, and its value as stored in etcd: objects are
// encrypted.
type Pair struct {
	Key   string
	Value []byte
}

// Contents summarises what a store contains at one revision.
type Contents struct {
	Revision Revision
	// Pairs is the number of keys.
	Pairs int
	// Objects is the number of objects per collection.
	Objects map[string]int
	// Sealed is the number of values encrypted with each key.
	Sealed map[KeyID]int
}

// markerKey exists while a restore is incomplete.
const markerKey = "restoring"

// tickKey is in the range that servers watch; see backend.tick. Like leased keys, it does not count
// as content of the store.
const tickKey = "p/tick"

// Snapshot is everything in a store at one revision.
type Snapshot struct {
	Contents
	// All starts with the mark, so that an older release refuses it before a value that it takes
	// for corrupt. The other pairs are sorted by key.
	All []Pair
}

// Contents counts what the store contains now, including everything committed before the
// call. It reads all values.
func (s *Store) Contents(ctx context.Context) (Contents, error) {
	return despiteCompaction(func() (Contents, error) { return s.etcd.contents(ctx, func(Pair) {}) })
}

// Snapshot returns what the store contains now. It is in memory, so a slow reader does not depend
// on how long etcd keeps that revision. A full store has snapshots too.
func (s *Store) Snapshot(ctx context.Context) (Snapshot, error) { return s.etcd.snapshot(ctx) }

func (b *backend) snapshot(ctx context.Context) (Snapshot, error) {
	return despiteCompaction(func() (s Snapshot, err error) {
		s.Contents, err = b.contents(ctx, func(p Pair) {
			if p.isMark() {
				s.All = slices.Insert(s.All, 0, p)
			} else {
				s.All = append(s.All, p)
			}
		})
		return s, err
	})
}

// contents counts all pairs, and passes each to visit.
func (b *backend) contents(ctx context.Context, visit func(Pair)) (Contents, error) {
	c := Contents{Objects: map[string]int{}, Sealed: map[KeyID]int{}}
	rev, err := b.scan(ctx, 0, b.prefix, clientv3.GetPrefixRangeEnd(b.prefix), func(kv *mvccpb.KeyValue) error {
		p := Pair{strings.TrimPrefix(string(kv.Key), b.prefix), kv.Value}
		if p.Key == markerKey {
			return fmt.Errorf("%w: wait until it completes, or run it again if it was interrupted", ErrRestoring)
		}
		if kv.Lease != 0 || p.Key == tickKey {
			return nil
		}
		visit(p)
		c.Pairs++
		if collection, ok := p.collection(); ok {
			c.Objects[collection]++
		} else if p.Key != sealKey && !p.isMark() {
			return nil
		}
		id, err := sealedWith(p.Value)
		if err != nil {
			return fmt.Errorf("store: %s: %w", p.Key, err)
		}
		c.Sealed[id]++
		return nil
	})
	c.Revision = Revision(rev)
	return c, err
}

// In returns an object of a snapshot. The error wraps ErrNotFound if there is none.
func (c *Collection[T]) In(snapshot Snapshot, s Sealer, id string) (*T, error) {
	key := objectKey{c.sch, id}.String()
	i := slices.IndexFunc(snapshot.All, func(p Pair) bool { return p.Key == key })
	if i < 0 {
		return nil, fmt.Errorf("store: %s: %w", key, ErrNotFound)
	}
	v, err := c.sch.open(s, key, snapshot.All[i].Value)
	if err != nil {
		return nil, fmt.Errorf("store: %s: %w", key, err)
	}
	return v.(*T), nil
}

// collection returns the collection that an object's key belongs to; ok is false for other keys.
func (p Pair) collection() (name string, ok bool) {
	rest, ok := strings.CutPrefix(p.Key, "o/")
	name, _, _ = strings.Cut(rest, "/")
	return name, ok && !p.isMark()
}

func (p Pair) isMark() bool { return strings.HasPrefix(p.Key, markKeys) }

// Check returns an error if this program could not use a store with this pair: because the
// sealing key is missing, the value is corrupt, or a newer version wrote it.
func (p Pair) Check(s Sealer) error {
	if err := checkMark(p.Key, version.Number); err != nil {
		return err
	}
	if err := p.check(s); err != nil {
		return fmt.Errorf("store: %s: %w", p.Key, err)
	}
	return nil
}

func (p Pair) check(s Sealer) error {
	if p.Key == sealKey {
		return checkSealed(s, p.Value)
	}
	if p.isMark() {
		_, _, err := unseal(s, p.Key, p.Value)
		return err
	}
	if strings.HasPrefix(p.Key, "u/") || strings.HasPrefix(p.Key, "g/") {
		return nil
	}
	name, ok := p.collection()
	if !ok {
		return errors.New("unknown kind of key: a newer version of pleiad may have written it")
	}
	if sch := registry[name]; sch != nil {
		_, err := sch.open(s, p.Key, p.Value)
		return err
	}
	_, _, err := unseal(s, p.Key, p.Value) // the store ignores collections of a newer version
	return err
}

// Sealed returns the encrypted pair of an object, to add it to a store during a restore. The
// collection must have no unique keys.
func (c *Collection[T]) Sealed(s Sealer, v *T) (Pair, error) {
	if len(c.sch.uniques) > 0 {
		return Pair{}, fmt.Errorf("store: %s have unique keys", c.sch.name)
	}
	k := objectKey{c.sch, c.id(v)}
	raw, err := (&state{val: v}).json()
	if err != nil {
		return Pair{}, err
	}
	value, err := seal(s, k.String(), c.sch.version, raw)
	return Pair{k.String(), value}, err
}
