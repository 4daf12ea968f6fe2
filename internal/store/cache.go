package store

import (
	"slices"
	"strings"
	"sync"
)

// cache is the in-memory copy of all objects at one revision.
type cache struct {
	mu      sync.RWMutex
	rev     int64
	tables  map[*schema]*table
	seals   inUse
	waiters []waiter
	subs    map[*subscription]struct{}
}

type waiter struct {
	rev int64
	ch  chan struct{}
}

// table holds the objects of one collection. Its lists are sorted by id.
type table struct {
	sch     *schema
	byID    map[string]*entry
	all     []*entry
	indexed map[string][]*entry // key: "name/value"
	unique  map[string]string   // "name/key" to the id of the holder
}

// entry is one object. All lists share it, so an update that does not move the object
// between lists leaves them alone.
type entry struct {
	id  string
	val any
	mod int64 // revision of its last change
	// stored is the object's JSON if it has fields that this program does not know.
	stored []byte
}

// change is the new state of an object, as read from etcd.
type change struct {
	sch    *schema
	id     string
	val    any // nil when deleted
	mod    int64
	stored []byte // as in entry
}

func newCache() *cache {
	return &cache{tables: map[*schema]*table{}, subs: map[*subscription]struct{}{}}
}

func newTables() map[*schema]*table {
	tables := make(map[*schema]*table, len(registry))
	for _, sch := range registry {
		tables[sch] = &table{sch: sch, byID: map[string]*entry{}, indexed: map[string][]*entry{}, unique: map[string]string{}}
	}
	return tables
}

func (t *table) list(key string) []*entry {
	if key == "" {
		return t.all
	}
	return t.indexed[key]
}

func (t *table) setList(key string, list []*entry) {
	switch {
	case key == "":
		t.all = list
	case len(list) == 0:
		delete(t.indexed, key)
	default:
		t.indexed[key] = list
	}
}

func position(list []*entry, id string) (int, bool) {
	return slices.BinarySearchFunc(list, id, func(e *entry, id string) int { return strings.Compare(e.id, id) })
}

// after returns the part of a list that follows id.
func after(list []*entry, id string) []*entry {
	if id == "" {
		return list
	}
	i, found := position(list, id)
	if found {
		i++
	}
	return list[i:]
}

// apply applies a change and returns the previous value, or nil.
func (t *table) apply(c change) any {
	e := t.byID[c.id]
	var old any
	var had, has []string // the object's lists before and after the change
	if e != nil {
		old = e.val
		had = append(t.sch.index(old), "")
		for _, u := range t.sch.unique(old) {
			if t.unique[u] == c.id { // otherwise another object claimed it in the same commit
				delete(t.unique, u)
			}
		}
	}
	if c.val != nil {
		has = append(t.sch.index(c.val), "")
		for _, u := range t.sch.unique(c.val) {
			t.unique[u] = c.id
		}
		if e == nil {
			e = &entry{id: c.id}
			t.byID[c.id] = e
		}
		e.val, e.mod, e.stored = c.val, c.mod, c.stored
	} else {
		delete(t.byID, c.id)
	}
	for _, key := range had {
		if !slices.Contains(has, key) {
			list := t.list(key)
			if i, found := position(list, c.id); found {
				t.setList(key, slices.Delete(list, i, i+1))
			}
		}
	}
	for _, key := range has {
		if !slices.Contains(had, key) {
			list := t.list(key)
			i, _ := position(list, c.id)
			t.setList(key, slices.Insert(list, i, e))
		}
	}
	return old
}

// advance applies changes and moves the cache to revision rev.
func (c *cache) advance(changes []change, seals inUse, rev int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if seals.rev != 0 {
		c.seals = seals
	}
	for _, ch := range changes {
		old := c.tables[ch.sch].apply(ch)
		c.publish(ch, old)
	}
	c.moveTo(rev)
}

// loaded is the content of the store at one revision.
type loaded struct {
	tables map[*schema]*table
	seals  inUse
	rev    int64
}

// replace replaces the cache's content and notifies subscribers of the differences.
func (c *cache) replace(l loaded) {
	c.mu.Lock()
	defer c.mu.Unlock()
	old, tables, rev := c.tables, l.tables, l.rev
	c.tables, c.seals = tables, l.seals
	for sch, t := range old {
		for _, e := range t.all {
			if tables[sch].byID[e.id] == nil {
				c.publish(change{sch: sch, id: e.id, mod: rev}, e.val)
			}
		}
	}
	for sch, t := range tables {
		for _, e := range t.all {
			var before *entry
			if old[sch] != nil {
				before = old[sch].byID[e.id]
			}
			switch {
			case before == nil:
				c.publish(change{sch: sch, id: e.id, val: e.val, mod: e.mod}, nil)
			case before.mod != e.mod:
				c.publish(change{sch: sch, id: e.id, val: e.val, mod: e.mod}, before.val)
			}
		}
	}
	c.moveTo(rev)
}

func (c *cache) publish(ch change, old any) {
	for sub := range c.subs {
		sub.add(ch, old)
	}
}

func (c *cache) moveTo(rev int64) {
	c.rev = max(c.rev, rev)
	c.waiters = slices.DeleteFunc(c.waiters, func(w waiter) bool {
		if w.rev > c.rev {
			return false
		}
		close(w.ch)
		return true
	})
}

// reached returns a channel that is closed once the cache is at revision rev.
func (c *cache) reached(rev int64) <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	ch := make(chan struct{})
	if rev <= c.rev {
		close(ch)
	} else {
		c.waiters = append(c.waiters, waiter{rev, ch})
	}
	return ch
}

// forget removes a channel that reached returned.
func (c *cache) forget(reached <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiters = slices.DeleteFunc(c.waiters, func(w waiter) bool { return w.ch == reached })
}

func (c *cache) revision() Revision {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return Revision(c.rev)
}

// sealing returns the key in use.
func (c *cache) sealing() inUse {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.seals
}

func (c *cache) get(sch *schema, id string) any {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if e := c.tables[sch].byID[id]; e != nil {
		return e.val
	}
	return nil
}

func (c *cache) find(sch *schema, unique string) string {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.tables[sch].unique[unique]
}

func (c *cache) list(sch *schema, q Query) (page []any, next string) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	rest := after(c.tables[sch].list(q.key()), q.After)
	if q.Limit > 0 && len(rest) > q.Limit {
		rest = rest[:q.Limit]
		next = rest[q.Limit-1].id
	}
	page = make([]any, len(rest))
	for i, e := range rest {
		page[i] = e.val
	}
	return page, next
}

func (c *cache) count(sch *schema, q Query) int {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return len(c.tables[sch].list(q.key()))
}
