package store

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/pleiad/pleiad/internal/version"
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

// markerKey exists while a restore is incomplete. Like leased keys, it does not count as
// content of the store.
const markerKey = "restoring"

// Contents counts what the store contains now, including everything committed before the
// call. It reads all values.
func (s *Store) Contents(ctx context.Context) (Contents, error) {
	c := Contents{Objects: map[string]int{}, Sealed: map[KeyID]int{}}
	rev, err := s.pairs(ctx, 0, "", func(p Pair) error {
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

// Export calls fn with every pair of the store at a revision that Contents returned. The mark
// comes first, so that an older release refuses it before a value that it takes for corrupt. The
// others are sorted by key. Export must finish before etcd compacts that revision; an embedded
// etcd keeps revisions for ten minutes.
func (s *Store) Export(ctx context.Context, at Revision, fn func(Pair) error) error {
	if _, err := s.pairs(ctx, int64(at), markKeys, fn); err != nil {
		return err
	}
	_, err := s.pairs(ctx, int64(at), "", func(p Pair) error {
		if p.isMark() {
			return nil
		}
		return fn(p)
	})
	return err
}

// pairs calls fn with the pairs whose keys start with under.
func (s *Store) pairs(ctx context.Context, rev int64, under string, fn func(Pair) error) (int64, error) {
	from := s.etcd.prefix + under
	return s.etcd.scan(ctx, rev, from, clientv3.GetPrefixRangeEnd(from), func(kv *mvccpb.KeyValue) error {
		p := Pair{strings.TrimPrefix(string(kv.Key), s.etcd.prefix), kv.Value}
		if kv.Lease != 0 || p.Key == markerKey {
			return nil
		}
		return fn(p)
	})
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
