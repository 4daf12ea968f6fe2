package store

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/pleiad/pleiad/internal/store/jsoncopy"
)

// Tx is a transaction. It sees the in-memory cache with its own writes on top, and with
// those of earlier transactions in the same commit. It must not be used after the
// function it was passed to has returned.
type Tx struct {
	cache  *cache
	batch  *layer // earlier transactions in the same commit
	own    *layer
	lease  clientv3.LeaseID // for objects in leased collections; 0 means none
	author string
	// onNamesake is nil if namesakes are refused.
	onNamesake func(taken error) error
}

// Under attaches the objects that the transaction puts in leased collections to a session.
func (t *Tx) Under(x *Session) { t.lease = x.lease.Lease() }

// OnBehalfOf names the user that the transaction works for; see Schema.Author.
func (t *Tx) OnBehalfOf(user string) { t.author = user }

// OnNamesake lets decide say what a name that differs from another only in case leads to; see NameRule.
func (t *Tx) OnNamesake(decide func(taken error) error) { t.onNamesake = decide }

// state is an object as a transaction sees it. A nil *state means that there is no object.
type state struct {
	val           any    // shared with the cache; nil if only decoding raw can produce it
	raw           []byte // JSON, created from val on demand
	unique, index []string
	lease         clientv3.LeaseID // 0 means none
	original      *original        // nil unless the stored object has unknown fields
}

func (st *state) json() ([]byte, error) {
	if st.raw == nil {
		raw, err := json.Marshal(st.val)
		if err != nil {
			return nil, fmt.Errorf("store: %w", err)
		}
		st.raw = raw
	}
	return st.raw, nil
}

type objectKey struct {
	sch *schema
	id  string
}

func (k objectKey) String() string { return "o/" + k.sch.name + "/" + k.id }

// read is an object as it was first read, with the revision of its last change (0 if it
// does not exist). The commit requires that revision to be unchanged.
type read struct {
	state *state
	mod   int64
}

// layer collects the reads and writes of one or more transactions. Strings are etcd keys
// without the prefix.
type layer struct {
	reads  map[objectKey]read
	free   map[string]bool  // unique keys that were not in the store
	lists  map[string]int64 // version keys of lists, with the revision at which the list was read
	writes map[objectKey]*state
	claims map[string]string // unique keys, with the id of their new holder; "" releases the key
	moved  map[string]bool   // version keys of the lists that change
	frees  bool              // it helps to free space
}

func newLayer() *layer {
	return &layer{reads: map[objectKey]read{}, free: map[string]bool{}, lists: map[string]int64{},
		writes: map[objectKey]*state{}, claims: map[string]string{}, moved: map[string]bool{}}
}

// Frees marks a transaction that helps to free space, so that it may use some of the space
// reserved by Options.MinFree. Deletions can always use that space, and so can fenced
// transactions, which continue work that was already accepted.
func (t *Tx) Frees() { t.own.frees = true }

// absorb adds the reads of l to b and, if commit is set, its writes.
func (b *layer) absorb(l *layer, commit bool) {
	maps.Copy(b.reads, l.reads)
	maps.Copy(b.free, l.free)
	for key, rev := range l.lists {
		if _, ok := b.lists[key]; !ok { // the earlier revision is the stricter condition
			b.lists[key] = rev
		}
	}
	if commit {
		maps.Copy(b.writes, l.writes)
		maps.Copy(b.claims, l.claims)
		maps.Copy(b.moved, l.moved)
		b.frees = b.frees || l.frees
	}
}

// size returns the number of etcd operations that the layer needs, and its approximate
// size in bytes. etcd limits conditions and writes separately, so the larger number counts.
func (l *layer) size() (ops, bytes int) {
	const perKey = 120 // bytes for a key, its condition and encryption
	ops = max(len(l.reads)+len(l.free)+len(l.lists), len(l.writes)+len(l.claims)+len(l.moved))
	bytes = perKey * (len(l.reads) + len(l.free) + len(l.lists) + len(l.writes) + len(l.claims) + len(l.moved))
	for key := range l.claims {
		bytes += 2 * len(key) // it may be in a condition as well
	}
	for _, st := range l.writes {
		if st != nil {
			bytes += len(st.raw)
		}
	}
	return ops, bytes
}

// listKey returns the version key of a list, which is rewritten whenever an object joins
// or leaves the list. A key per list would remain after the list is gone, so the lists of
// an index share 256 keys, at the price of a rare unnecessary retry.
func listKey(sch *schema, indexKey string) string {
	name, value, ok := strings.Cut(indexKey, "/")
	if !ok {
		return "g/" + sch.name + "/"
	}
	h := fnv.New32a()
	h.Write([]byte(value))
	return fmt.Sprintf("g/%s/%s/%02x", sch.name, name, byte(h.Sum32()))
}

// current returns the object as the transaction sees it, and records the read.
func (t *Tx) current(sch *schema, id string) (*state, error) {
	k := objectKey{sch, id}
	for _, l := range []*layer{t.own, t.batch} {
		if st, ok := l.writes[k]; ok {
			return st, nil
		}
	}
	t.cache.mu.RLock()
	defer t.cache.mu.RUnlock()
	return t.read(sch, id, t.cache.tables[sch].byID[id]), nil
}

// read records that the cache holds e (nil for no object) under this id. If the object was
// read before, it returns the earlier state: all reads of an object in one commit see the same
// state. The caller must hold the cache's lock.
func (t *Tx) read(sch *schema, id string, e *entry) *state {
	k := objectKey{sch, id}
	for _, l := range []*layer{t.own, t.batch} {
		if r, ok := l.reads[k]; ok {
			return r.state
		}
	}
	var r read
	if e != nil {
		r = read{&state{val: e.val, unique: sch.unique(e.val), index: sch.index(e.val)}, e.mod}
		if e.stored != nil {
			r.state.original = &original{stored: e.stored, known: e.val}
		}
	}
	t.own.reads[k] = r
	return r.state
}

// before returns what an object that the transaction has written was at its start.
func (t *Tx) before(k objectKey) *state {
	if st, ok := t.batch.writes[k]; ok {
		return st
	}
	return cmp.Or(t.own.reads[k].state, t.batch.reads[k].state)
}

// copyOf returns a copy of an object, or nil if st is nil.
func copyOf(sch *schema, st *state) (any, error) {
	if st == nil {
		return nil, nil
	}
	if st.val != nil {
		if v, ok := jsoncopy.Of(st.val); ok {
			return v, nil
		}
	}
	raw, err := st.json()
	if err != nil {
		return nil, err
	}
	return sch.decode(raw)
}

func (t *Tx) get(sch *schema, id string) (any, error) {
	st, err := t.current(sch, id)
	if err != nil {
		return nil, err
	}
	return copyOf(sch, st)
}

// find returns the id of the object that holds a unique key, or "". Either result becomes a
// condition of the commit.
func (t *Tx) find(sch *schema, unique string) string {
	key := "u/" + sch.name + "/" + unique
	for _, l := range []*layer{t.own, t.batch} {
		if id, ok := l.claims[key]; ok {
			return id
		}
	}
	t.cache.mu.RLock()
	defer t.cache.mu.RUnlock()
	table := t.cache.tables[sch]
	id := table.unique[unique]
	if id == "" {
		t.own.free[key] = true
	} else {
		t.read(sch, id, table.byID[id])
	}
	return id
}

// written returns the objects of a collection that the transaction has written.
func (t *Tx) written(sch *schema) map[string]*state {
	w := map[string]*state{}
	for _, l := range []*layer{t.batch, t.own} {
		for k, st := range l.writes {
			if k.sch == sch {
				w[k.id] = st
			}
		}
	}
	return w
}

func (st *state) listed(key string) bool {
	return st != nil && (key == "" || slices.Contains(st.index, key))
}

// watchList makes the commit conditional on the list being unchanged. The caller must hold the
// cache's lock.
func (t *Tx) watchList(sch *schema, key string) {
	lk := listKey(sch, key)
	if _, ok := t.own.lists[lk]; !ok {
		t.own.lists[lk] = t.cache.rev
	}
}

func (t *Tx) list(sch *schema, q Query) (page []any, next string, err error) {
	written := t.written(sch)
	found := map[string]*state{}
	for id, st := range written {
		if st.listed(q.key()) && id > q.After {
			found[id] = st
		}
	}
	t.cache.mu.RLock()
	t.watchList(sch, q.key())
	stored := 0
	for _, e := range after(t.cache.tables[sch].list(q.key()), q.After) {
		if q.Limit > 0 && stored > q.Limit {
			break
		}
		if _, ok := written[e.id]; !ok {
			stored++
			found[e.id] = nil // read below, if it is on the page
		}
	}
	ids := slices.Sorted(maps.Keys(found))
	if q.Limit > 0 && len(ids) > q.Limit {
		ids = ids[:q.Limit]
		next = ids[q.Limit-1]
	}
	for _, id := range ids {
		if found[id] == nil {
			found[id] = t.read(sch, id, t.cache.tables[sch].byID[id])
		}
	}
	t.cache.mu.RUnlock()
	for _, id := range ids {
		v, err := copyOf(sch, found[id])
		if err != nil {
			return nil, "", err
		}
		if v != nil { // otherwise an earlier read found no object, and the commit will fail
			page = append(page, v)
		}
	}
	return page, next, nil
}

func (t *Tx) count(sch *schema, q Query) int {
	written := t.written(sch)
	t.cache.mu.RLock()
	defer t.cache.mu.RUnlock()
	t.watchList(sch, q.key())
	table := t.cache.tables[sch]
	n := len(table.list(q.key()))
	for id, st := range written {
		before := false
		if e := table.byID[id]; e != nil {
			before = q.key() == "" || slices.Contains(sch.index(e.val), q.key())
		}
		switch after := st.listed(q.key()); {
		case after && !before:
			n++
		case before && !after:
			n--
		}
	}
	return n
}

// set writes an object, or deletes it if st is nil.
func (t *Tx) set(sch *schema, id string, st *state) error {
	old, err := t.current(sch, id)
	if err != nil {
		return err
	}
	if st == nil {
		t.own.frees = true
	}
	was, is := old, st
	if was == nil {
		was = &state{}
	}
	if is == nil {
		is = &state{}
	}
	if old != nil && st != nil {
		before, err := old.json()
		if err != nil {
			return err
		}
		if bytes.Equal(before, st.raw) {
			return nil
		}
		st.original = old.original
	}
	for _, u := range is.unique {
		if holder := t.find(sch, u); holder != "" && holder != id {
			name, key, _ := strings.Cut(u, "/")
			return &TakenError{Collection: sch.name, Unique: name, Key: key, Holder: holder}
		}
	}
	for _, u := range was.unique {
		if !slices.Contains(is.unique, u) {
			t.own.claims["u/"+sch.name+"/"+u] = ""
		}
	}
	for _, u := range is.unique {
		if !slices.Contains(was.unique, u) {
			t.own.claims["u/"+sch.name+"/"+u] = id
		}
	}
	if (old == nil) != (st == nil) {
		t.own.moved[listKey(sch, "")] = true
	}
	for _, key := range slices.Concat(was.index, is.index) {
		if !slices.Contains(was.index, key) || !slices.Contains(is.index, key) {
			t.own.moved[listKey(sch, key)] = true
		}
	}
	t.own.writes[objectKey{sch, id}] = st
	return nil
}
