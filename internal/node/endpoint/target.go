package endpoint

import (
	"net/http"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

const (
	// peerPath is model.TargetCheckPath for the cluster's own nodes, whose requests say nothing about a load balancer.
	peerPath = "/peer"

	// longestInterval is the longest time between two checks of a load balancer.
	longestInterval = 90 * time.Second
	// A load balancer drops a target after two or three failed checks. It may check from several places at once.
	dropAfterChecks, dropAfter = 4, 10 * time.Second
)

// target answers the health checks of a control plane node. It is safe for concurrent use.
type target struct {
	now func() time.Time

	mu      sync.Mutex
	serves  bool
	checked time.Time
	// refusals counts the checks since the node has stopped serving, and refused is the time of the first.
	refusals int
	refused  time.Time
}

func (t *target) setServing(serves bool) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.serves = serves; serves {
		t.refusals = 0
	}
}

func (t *target) state() plan.TargetState {
	t.mu.Lock()
	defer t.mu.Unlock()

	checked := t.now().Sub(t.checked) < longestInterval
	noticed := t.refusals >= dropAfterChecks && t.checked.Sub(t.refused) >= dropAfter

	return plan.TargetState{Serves: t.serves, Checked: checked, Dropped: !t.serves && (noticed || !checked)}
}

func (t *target) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	t.mu.Lock()
	defer t.mu.Unlock()

	switch r.URL.Path {
	case model.TargetCheckPath:
		t.noteCheck()
	case peerPath:
	default:
		http.Error(w, "ask for "+model.TargetCheckPath, http.StatusNotFound)
		return
	}

	if !t.serves {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
}

func (t *target) noteCheck() {
	t.checked = t.now()
	if t.serves {
		return
	}

	if t.refusals++; t.refusals == 1 {
		t.refused = t.checked
	}
}
