package api

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"

	base "github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// A request with this header of RFC 7240 gets a refusal for the mistakes that others only get a warning for.
const (
	headerPrefer   = "Prefer"
	strictHandling = "handling=strict"
)

// maxMistakes limits the warnings of a request.
const maxMistakes = 8

// withLeniency returns the context of a request. Its note collects the mistakes that it may make.
func withLeniency(r *http.Request, n *note) context.Context {
	preferences := strings.ToLower(strings.Join(r.Header.Values(headerPrefer), ","))
	if strings.Contains(strings.NewReplacer(" ", "", `"`, "").Replace(preferences), strictHandling) {
		return base.Lenient(r.Context(), nil)
	}
	return base.Lenient(r.Context(), n.noteMistake)
}

func tolerance(ctx context.Context) func(error) error { return base.Tolerance(ctx) }

func (n *note) noteMistake(mistake error) {
	warning := model.Errorf(model.CodeInvalidEntity, "%v", mistake)
	if taken, ok := errors.AsType[*store.TakenError](mistake); ok {
		warning = model.Errorf(model.CodeNameTaken, "the name differs only in case from that of %s in %s", taken.Holder, taken.Collection).
			WithAction("use the exact name or the id, and replace one of them")
	} else if known, ok := errors.AsType[*model.Error](mistake); ok {
		warning = known
	}

	n.mistakesMu.Lock()
	defer n.mistakesMu.Unlock()
	isKnown := slices.ContainsFunc(n.mistakes, func(e model.Error) bool { return e.Message == warning.Message }) // transactions can repeat
	if !isKnown && len(n.mistakes) < maxMistakes {
		n.mistakes = append(n.mistakes, *warning)
	}
}

func (n *note) warnings() []model.Error {
	n.mistakesMu.Lock()
	defer n.mistakesMu.Unlock()
	return slices.Clone(n.mistakes)
}

// addWarnings puts the mistakes of a request into the header of its answer, in the form that Kubernetes uses too.
func (n *note) addWarnings(h http.Header) {
	for _, w := range n.warnings() {
		h.Add("Warning", "299 - "+strconv.QuoteToASCII(w.Message))
	}
}

// withWarnings returns a task with the mistakes of its request in the first step.
func (n *note) withWarnings(t model.Task) model.Task {
	if all := n.warnings(); len(all) > 0 && len(t.Steps) > 0 {
		t.Steps = slices.Clone(t.Steps)
		t.Steps[0].Warnings = slices.Concat(t.Steps[0].Warnings, all)
	}
	return t
}
