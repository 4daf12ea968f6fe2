package store

import (
	"bytes"
	"sync"
)

// echoes has the objects that this process is committing, so that its watch need not decode
// them when they come back. The zero value is ready.
type echoes struct{ byKey sync.Map }

type echo struct {
	sealed []byte
	val    any
}

// expect notes what a sealed value decodes to.
func (e *echoes) expect(key string, sealed []byte, val any) { e.byKey.Store(key, &echo{sealed, val}) }

// forget drops the writes of a commit. If another commit has the same key, its object is decoded.
func (e *echoes) forget(l *layer) {
	for k := range l.writes {
		e.byKey.Delete(k.String())
	}
}

// recognize returns the object of a sealed value, which then belongs to the caller. It returns nil
// if this process is not committing that value.
func (e *echoes) recognize(key string, sealed []byte) any {
	if found, ok := e.byKey.Load(key); ok && bytes.Equal(found.(*echo).sealed, sealed) && e.byKey.CompareAndDelete(key, found) {
		return found.(*echo).val
	}
	return nil
}
