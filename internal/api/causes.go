package api

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// Causes is the service that keeps the causes of internal errors.
type Causes interface {
	// Explain records err, and returns an InternalError with a reference to it.
	Explain(err error) *model.Error
	// Cause returns the text behind a reference, or "".
	Cause(reference string) string
}

// noteRights remembers what the answer may tell the caller.
func (n *note) noteRights(caller *rights) {
	n.administrator, n.operator = caller.all, caller.onSystem(policy.Change)
}

// internalError returns what every caller may know about an error that is not meant for users.
func (s *server) internalError(ctx context.Context, err error) *model.Error {
	e := model.AsError(err)
	if s.Causes != nil {
		e = s.Causes.Explain(err)
	}
	return e.With("requestId", requestID(ctx))
}

// revealCauses adds the causes of internal errors to JSON that goes to an administrator. It works
// on the encoded answer, because messages are copied into the tasks and conditions of every noun.
// Each document and each event is written at once.
func (s *server) revealCauses(n *note, header http.Header, body []byte) []byte {
	media, _, _ := strings.Cut(header.Get("Content-Type"), ";")
	isJSON := media == "application/json" || media == "text/event-stream"
	if !n.administrator || s.Causes == nil || !isJSON || header.Get("Content-Length") != "" {
		return body
	}
	return model.RevealCauses(body, func(reference string) string {
		quoted, _ := json.Marshal(s.Causes.Cause(reference)) // a string cannot fail
		return string(quoted[1 : len(quoted)-1])
	})
}

// adviceFor adapts an error's next action to the caller: operators need not ask an operator.
func (n *note) adviceFor(e *model.Error) string {
	if !n.operator {
		return e.Action
	}
	return strings.ReplaceAll(e.Action, "ask an operator to ", "")
}
