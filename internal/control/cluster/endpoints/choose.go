package endpoints

import (
	"cmp"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// maxSilence allows for two missed heartbeats.
const maxSilence = 25 * time.Second

// candidate is a control plane node that can receive its cluster's address.
type candidate struct {
	vm *model.VM
	// serves is set if the node last reported that it has the address, and receives if the host delivers it there.
	serves, receives bool
	silence          time.Duration
}

func (c candidate) works() bool { return c.serves && c.silence < maxSilence }

// choose returns the node that should receive the address. The address stays where it is while that node
// works, so that a failure interrupts connections only once. It also stays if no node works, because the
// server may be the one that is cut off.
func choose(all []candidate) (_ candidate, found bool) {
	working := slices.DeleteFunc(slices.Clone(all), func(c candidate) bool { return !c.works() })
	if len(working) == 0 {
		working = slices.DeleteFunc(slices.Clone(all), func(c candidate) bool { return !c.receives })
	}
	if len(working) == 0 {
		return candidate{}, false
	}
	if i := slices.IndexFunc(working, func(c candidate) bool { return c.receives }); i >= 0 {
		return working[i], true
	}
	return slices.MinFunc(working, func(a, b candidate) int { return cmp.Compare(a.silence, b.silence) }), true
}
