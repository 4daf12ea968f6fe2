package idp

import "sync/atomic"

// Source has the providers that apply at the moment. A request calls Current once, so that a
// reload cannot remove a provider halfway through it.
type Source interface {
	Current() Providers
}

// Current implements Source for providers that never change.
func (p Providers) Current() Providers { return p }

// Reloadable is a Source whose providers can be replaced. It is safe for concurrent use, and its
// zero value has no providers.
type Reloadable struct{ current atomic.Pointer[Providers] }

// Current implements Source.
func (r *Reloadable) Current() Providers {
	if p := r.current.Load(); p != nil {
		return *p
	}
	return Providers{}
}

// Replace makes later requests use other providers.
func (r *Reloadable) Replace(p Providers) { r.current.Store(&p) }
