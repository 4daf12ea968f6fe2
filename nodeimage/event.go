package nodeimage

import (
	"fmt"
	"sync"
	"time"
)

// State is what an Event says about its step.
type State string

// States of a step. A step reports Started once, Progress any number of times,
// and then exactly one of Cached, Done and Failed.
const (
	Started  State = "STARTED"
	Progress State = "PROGRESS"
	// Cached means that the result of an earlier build was reused.
	Cached State = "CACHED"
	Done   State = "DONE"
	Failed State = "FAILED"
)

// Event reports the progress of one step of a build.
type Event struct {
	// Step is the name of the step: "base", "component etcd", "node", "qcow2".
	Step  string
	State State
	// Elapsed is the time since the step started. In a Cached event it is the
	// time that the earlier build took.
	Elapsed time.Duration
	// Detail is one line of text for people: the current activity with its
	// counts ("compiled 312 of 1250 packages"), or the error.
	Detail string
	// Size is the size of the step's result in bytes. It is 0 until the step ends.
	Size int64
}

// progressInterval limits how often a step reports progress, because some
// tools print thousands of lines.
const progressInterval = 200 * time.Millisecond

// reporter passes events to the listener, one at a time.
type reporter struct {
	mu     sync.Mutex
	listen func(Event)
}

func (r *reporter) send(e Event) {
	if r.listen == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.listen(e)
}

func (r *reporter) start(name, detail string) *step {
	now := time.Now()
	r.send(Event{Step: name, State: Started, Detail: detail})
	return &step{reporter: r, name: name, start: now}
}

// step is a running step. Its methods may be called concurrently.
type step struct {
	reporter *reporter
	name     string
	start    time.Time

	mu   sync.Mutex
	last time.Time
}

// phase reports that a new activity begins. Unlike progress it is never dropped,
// since the next report may be minutes away.
func (s *step) phase(detail string) { s.report(detail, true) }

// progress reports the progress of the current activity. It drops reports that follow the last
// one too closely.
func (s *step) progress(detail string) { s.report(detail, false) }

func (s *step) downloaded(bytes int64) { s.progress(fmt.Sprintf("downloaded %d MiB", bytes>>20)) }

func (s *step) report(detail string, always bool) {
	s.mu.Lock()
	now := time.Now()
	send := always || now.Sub(s.last) >= progressInterval
	if send {
		s.last = now
	}
	s.mu.Unlock()
	if send {
		s.reporter.send(Event{Step: s.name, State: Progress, Elapsed: now.Sub(s.start), Detail: detail})
	}
}

// end reports the outcome of the step.
func (s *step) end(e entry, cached bool, err error) {
	ev := Event{Step: s.name, State: Done, Elapsed: time.Since(s.start), Size: e.Size}
	switch {
	case err != nil:
		ev.State, ev.Size, ev.Detail = Failed, 0, err.Error()
	case cached:
		ev.State, ev.Elapsed = Cached, time.Duration(e.Seconds*float64(time.Second))
	}
	s.reporter.send(ev)
}
