package machine

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/model"
)

// line is a connection of a machine, which has one to each address of the server.
type line struct {
	*link.Client
	machine *model.Machine
	// number is higher for later connections.
	number int
}

// switchboard has the open lines. The zero value is ready for use.
type switchboard struct {
	mu      sync.Mutex
	lines   map[string][]*line // by the machine's name in lower case, the newest last
	calls   int
	arrived chan struct{} // closed when a machine calls
}

func (s *switchboard) add(l *line) (remove func()) {
	name := strings.ToLower(l.machine.Name)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lines == nil {
		s.lines = map[string][]*line{}
	}
	s.calls++
	l.number, s.lines[name] = s.calls, append(s.lines[name], l)
	if s.arrived != nil {
		close(s.arrived)
		s.arrived = nil
	}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.lines[name] = slices.DeleteFunc(s.lines[name], func(other *line) bool { return other == l }); len(s.lines[name]) == 0 {
			delete(s.lines, name)
		}
	}
}

// await returns a machine's newest line as soon as its number is above after, or nil when ctx ends.
func (s *switchboard) await(ctx context.Context, name string, after int) *line {
	for {
		newest, arrived := s.newest(strings.ToLower(name))
		if newest != nil && newest.number > after {
			return newest
		}
		select {
		case <-arrived:
		case <-ctx.Done():
			return nil
		}
	}
}

func (s *switchboard) newest(name string) (l *line, arrived <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.arrived == nil {
		s.arrived = make(chan struct{})
	}
	if all := s.lines[name]; len(all) > 0 {
		l = all[len(all)-1]
	}
	return l, s.arrived
}
