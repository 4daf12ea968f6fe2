package controltest

import (
	"bytes"
	"crypto/cipher"
	"encoding/json"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// witness is a Sealer that lets a test observe every version of every object. A watch may merge
// versions, but the store's cache decrypts each one, in revision order.
type witness struct {
	store.Sealer
	OnValue atomic.Pointer[func(key string, plain []byte)]
	gate    atomic.Pointer[gate]
}

func (s *witness) Opening(id store.KeyID) (cipher.AEAD, error) {
	aead, err := s.Sealer.Opening(id)
	return &witnessed{aead, s}, err
}

type witnessed struct {
	cipher.AEAD
	by *witness
}

// Open decrypts a value and passes it to the witness. The header ends with the value's key.
func (a *witnessed) Open(dst, nonce, sealed, header []byte) ([]byte, error) {
	plain, err := a.AEAD.Open(dst, nonce, sealed, header)
	i := bytes.Index(header, []byte("o/"))
	if i < 0 || err != nil {
		return plain, err
	}
	if onValue := a.by.OnValue.Load(); onValue != nil {
		(*onValue)(string(header[i:]), plain)
	}
	if g := a.by.gate.Load(); g != nil {
		g.pass(string(header[i:]), plain)
	}
	return plain, nil
}

// gate keeps the next change to a task, VM, disk, cluster or plan out of the store's cache. The writer
// waits to see its own write, so it is blocked until the gate opens.
type gate struct{ Held, open chan struct{} }

// Hold installs a gate. Its Held channel receives a value when it blocks a change.
func (s *witness) Hold() *gate {
	g := &gate{Held: make(chan struct{}, 1), open: make(chan struct{})}
	s.gate.Store(g)
	return g
}

// Release opens the gate, if there is one.
func (s *witness) Release() {
	if g := s.gate.Swap(nil); g != nil {
		close(g.open)
	}
}

func (g *gate) pass(key string, plain []byte) {
	noun, _, _ := strings.Cut(strings.TrimPrefix(key, "o/"), "/")
	if !slices.Contains([]string{"tasks", "vms", "disks", "clusters", "plans"}, noun) {
		return
	}
	if beginsCopy(plain) {
		return // every new controller restarts the copy, so the move would never finish
	}
	g.Held <- struct{}{} // never blocks: changes arrive one at a time
	<-g.open
}

// beginsCopy reports whether an object is a disk or a VM that records an attempt to copy it.
func beginsCopy(plain []byte) bool {
	var object struct {
		Moving     model.DiskPlace
		Relocation struct{ Move model.VMMove }
	}
	if json.Unmarshal(plain, &object) != nil {
		return false
	}
	move := object.Relocation.Move
	return object.Moving.Volume != "" || move.Other.InstanceID != "" && !move.Settled
}
