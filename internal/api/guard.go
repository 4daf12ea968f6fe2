package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// MaxBody is the maximum size of a JSON body in bytes. It does not apply to uploads.
const MaxBody = 1 << 20

const (
	bodyTimeout    = 30 * time.Second // to read a JSON body
	requestTimeout = 60 * time.Second // for an operation
	answerTimeout  = 90 * time.Second // from the start of the request to the end of the answer
	stallTimeout   = 60 * time.Second // for a stream or an upload without progress
)

// route says how the API guards a route.
type route struct {
	pattern   string // set by handle
	rule             // set by handle
	operation string // id in the OpenAPI document
	// maxBody is the maximum size of a JSON body in bytes; 0 for a route without one.
	maxBody int64
	// stream exempts the route from deadlines. Its handler extends them as data moves.
	stream bool
	// quiet routes are called all the time, so their requests are logged at debug level.
	quiet bool
	// stale allows the route to be served from a stale cache. Routes that are not for users always
	// allow this.
	stale bool
	// whilePaused allows a change while the system is paused.
	whilePaused bool
	// readOnly marks a POST that changes nothing. It counts as a read, and is not audited.
	readOnly bool
	// audited marks a GET that is audited although its permission is not among auditedReads.
	audited bool
}

// handle registers a guarded route.
func (s *server) handle(pattern string, rt route, h http.HandlerFunc) {
	rt.pattern, rt.rule = pattern, ruleOf(pattern)
	s.routes = append(s.routes, rt)
	s.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		noteOf(r.Context()).route = rt
		r, err := s.admit(rt, w, r)
		if err != nil {
			s.refuse(w, r, err)
			return
		}
		if !rt.stream {
			ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
			defer cancel()
			r = r.WithContext(ctx)
		}
		h(w, r)
	})
}

// admit checks the caller's permission and reads the body if it is JSON.
func (s *server) admit(rt route, w http.ResponseWriter, r *http.Request) (*http.Request, error) {
	if rt.stream {
		setDeadlines(w, time.Time{}, time.Time{})
	}
	ctx, err := s.identify(rt, r)
	if err != nil {
		return r, err
	}
	r = r.WithContext(ctx)
	if rt.maxBody > 0 {
		body, err := readJSON(w, r, rt.maxBody)
		if err != nil {
			return r, err
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		r.Header.Set("Content-Type", "application/json") // the spelling that huma expects
	}
	if !rt.stream {
		// While the operation runs, net/http reads from the connection to notice when the client
		// disconnects. It would mistake an expired deadline for a disconnect.
		_ = http.NewResponseController(w).SetReadDeadline(time.Time{})
	}
	return r, nil
}

// refusePaused refuses changes while the system is paused.
func (s *server) refusePaused(rt route, r *http.Request) error {
	if rt.whilePaused || isRead(r) {
		return nil
	}
	d, err := theDeployment(r.Context(), s.objects)
	if err != nil || d == nil || d.State != model.StatePaused {
		return err
	}
	return model.Errorf(model.CodeSystemPaused, "the system is paused: it accepts no changes").
		WithAction("ask an operator to run 'pleiad deployment resume'")
}

// setDeadlines sets the deadlines to read the rest of a request and to write the answer.
// The zero time means none. Some tests use connections without deadlines, so errors are ignored.
func setDeadlines(w http.ResponseWriter, read, write time.Time) {
	conn := http.NewResponseController(w)
	_ = conn.SetReadDeadline(read)
	_ = conn.SetWriteDeadline(write)
}

// readJSON reads a body of at most limit bytes and checks that it is one JSON document.
func readJSON(w http.ResponseWriter, r *http.Request, limit int64) ([]byte, error) {
	if ct := r.Header.Get("Content-Type"); ct != "" {
		if media, _, err := mime.ParseMediaType(ct); err != nil || media != "application/json" {
			return nil, model.Errorf(model.CodeInvalidEntity, "Content-Type must be application/json (was %q)", model.Clip(ct))
		}
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, limit))
	var tooLarge *http.MaxBytesError
	switch {
	case errors.As(err, &tooLarge):
		return nil, model.Errorf(model.CodeRequestTooLarge, "the body is larger than the limit of %d bytes", limit).
			With("limit", fmt.Sprint(limit))
	case errors.As(err, new(*model.Error)): // package compat has refused the body
		return nil, err
	case err != nil:
		return nil, model.Errorf(model.CodeInvalidJSON, "the body was truncated after %d bytes", len(body))
	case len(bytes.TrimSpace(body)) == 0:
		return nil, model.Errorf(model.CodeInvalidJSON, "the body is empty, but must be a JSON object")
	}
	if err := checkComplexity(body); err != nil { // before input.JSON collects the keys
		return nil, err
	}
	text, err := input.LenientJSON(body, tolerance(r.Context()))
	switch {
	case err != nil:
		return nil, model.Errorf(model.CodeInvalidJSON, "the body is not JSON: %v", err)
	case !bytes.Equal(text, body): // its tokens could not be counted in the other encoding
		return text, checkComplexity(text)
	}
	return text, nil
}

// unmarshal is like json.Unmarshal, but returns readable errors. The body is valid JSON,
// so the only possible errors are values that do not fit their field.
func unmarshal(data []byte, v any) error {
	err := json.Unmarshal(data, v)
	var misfit *json.UnmarshalTypeError
	if !errors.As(err, &misfit) {
		return err
	}
	number, isNumber := strings.CutPrefix(misfit.Value, "number ")
	switch {
	case misfit.Field == "":
		return fmt.Errorf("contains a %s that is out of range", model.Clip(misfit.Value))
	case isNumber:
		return fmt.Errorf(".%s must not be out of range (was %s)", misfit.Field, model.Clip(number))
	}
	return fmt.Errorf(".%s has the wrong type (was a JSON %s)", misfit.Field, misfit.Value)
}

// refuse answers with an error. Errors that are not meant for users are logged and
// answered as InternalError.
func (s *server) refuse(w http.ResponseWriter, r *http.Request, err error) {
	writeError(w, s.userError(r.Context(), err))
}

// decline answers a request that only Photon supports. Callers without a valid token do
// not learn the reason.
func (s *server) decline(w http.ResponseWriter, r *http.Request, e *model.Error) {
	rt := route{pattern: r.Pattern, rule: anyUser}
	noteOf(r.Context()).route = rt
	if _, err := s.admit(rt, w, r); err != nil {
		s.refuse(w, r, err)
		return
	}
	s.refuse(w, r, e)
}

// userError returns the error to show to a user.
func (s *server) userError(ctx context.Context, err error) *model.Error {
	noteOf(ctx).entry.Error = model.AsError(err).Code
	var e *model.Error
	if errors.As(err, &e) {
		shown := *e
		if shown.Action = noteOf(ctx).adviceFor(e); e.Data == nil {
			shown.Data = map[string]string{}
		}
		return &shown
	}
	id := requestID(ctx)
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		s.log.WarnContext(ctx, "request abandoned", "request", id, "error", err)
		if errors.Is(err, context.Canceled) { // nobody reads the answer
			return model.AsError(err).With("requestId", id)
		}
	} else {
		s.log.ErrorContext(ctx, "internal error", "request", id, "error", err)
	}
	return s.internalError(ctx, err)
}

// adapter registers huma's operations as routes.
type adapter struct{ s *server }

func (a adapter) Handle(op *huma.Operation, handler func(huma.Context)) {
	rt := op.Metadata[routeKey].(route)
	if body := bodySchema(op); body != nil {
		limitSizes(a.s.huma.OpenAPI().Components.Schemas, body)
	}
	serve := func(w http.ResponseWriter, r *http.Request) { handler(humago.NewContext(op, r, w)) }
	if changes := op.Method != http.MethodGet && !rt.readOnly; changes && ruleOf(op.Method+" "+op.Path).audience == user {
		serve = withPreconditions(a.s, op, forbidLosses(a.s, op.Method+" "+op.Path, serve))
	}
	a.s.handle(op.Method+" "+op.Path, rt, func(w http.ResponseWriter, r *http.Request) {
		if err := respell(a.s, op, r); err != nil {
			a.s.refuse(w, r, err)
			return
		}
		serve(w, r)
	})
}

func (a adapter) ServeHTTP(w http.ResponseWriter, r *http.Request) { a.s.mux.ServeHTTP(w, r) }
