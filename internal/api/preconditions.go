package api

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/control/base/preconditions"
	controltasks "github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
)

// maxKeyLength limits an idempotency key, in bytes.
const maxKeyLength = 255

// conditionalRoute reads the headers that make a change conditional.
type conditionalRoute struct {
	// kind is that of the object in the path, or "" if there is none with a version.
	kind                 string
	answersTask, hasJSON bool
}

// withPreconditions adds the headers If-Match and Idempotency-Key to an operation.
func withPreconditions(s *server, op *huma.Operation, next http.HandlerFunc) http.HandlerFunc {
	route := conditionalRoute{kind: versionedKind(s, op.Path), answersTask: answersTask(op), hasJSON: bodySchema(op) != nil}
	route.document(op)
	return func(w http.ResponseWriter, r *http.Request) {
		ctx := r.Context()
		wanted := &noteOf(ctx).preconditions
		if err := route.read(r, wanted); err != nil {
			s.refuse(w, r, err)
			return
		}
		earlier, err := wanted.Check(s.Store)
		if err != nil { // a copy of the request may have changed the version just after the key was looked up
			earlier, err = overtaken(ctx, s, err)
		}
		switch {
		case err != nil:
			s.refuse(w, r, err)
		case earlier != nil:
			noteOf(ctx).entry.Detail = repeatedDetail
			auditTask(ctx, s, earlier)
			writeJSON(w, op.DefaultStatus, tasks.present(earlier))
		default:
			next(w, r.WithContext(controltasks.Guarded(ctx, wanted)))
		}
	}
}

// repeatedDetail tells an auditor that an entry stands for no further change.
const repeatedDetail = "repeats an earlier request, without effect"

// overtaken returns the task of a copy of the request that was faster, or a conflict, or else the request's own failure.
func overtaken(ctx context.Context, s *server, failure error) (*model.Task, error) {
	earlier, err := noteOf(ctx).preconditions.Check(s.Store)
	if earlier == nil {
		return nil, cmp.Or(err, failure)
	}
	noteOf(ctx).entry.Detail = repeatedDetail
	return earlier, nil
}

func versionedKind(s *server, route string) string {
	for kind, n := range s.locators {
		if preconditions.HasVersion(kind) && strings.HasPrefix(route, n.describe().path+"/{id}") {
			return kind
		}
	}
	return ""
}

func answersTask(op *huma.Operation) bool {
	content := op.Responses[strconv.Itoa(op.DefaultStatus)].Content["application/json"]
	return content != nil && path.Base(content.Schema.Ref) == "Task"
}

func (c conditionalRoute) document(op *huma.Operation) {
	header := func(name, description string) {
		op.Parameters = append(op.Parameters, &huma.Param{Name: name, In: "header", Description: description, Schema: &huma.Schema{Type: huma.TypeString}})
	}
	header(model.IdempotencyKeyHeader, "Unique text. Repeating the request with it has no further effect.")
	if c.kind != "" {
		header(model.VersionHeader, "The resourceVersion that the "+c.kind+" must have.")
	}
}

func (c conditionalRoute) read(r *http.Request, into *preconditions.Request) (err error) {
	if into.Match, err = c.match(r); err != nil {
		return err
	}
	into.Key, err = c.key(r)
	return err
}

// match refuses a header that it cannot honor. Ignoring it would silently leave the user unprotected.
func (c conditionalRoute) match(r *http.Request) (*preconditions.Match, error) {
	values := r.Header.Values(model.VersionHeader)
	text := strings.Join(values, ",")
	if len(values) == 0 || text == "*" {
		return nil, nil
	}
	if c.kind == "" {
		return nil, model.Errorf(model.CodeInvalidEntity, "the path of this request names no object that has a resourceVersion").
			WithAction("remove the header %s", model.VersionHeader)
	}
	versions := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(`, "`, r) })
	if len(versions) == 0 {
		return nil, model.Errorf(model.CodeInvalidEntity, "the header %s is empty", model.VersionHeader).
			WithAction("send the resourceVersion of the %s, or remove the header", c.kind)
	}
	return &preconditions.Match{Object: model.Entity{Kind: c.kind, ID: r.PathValue("id")}, Versions: versions}, nil
}

func (c conditionalRoute) key(r *http.Request) (*preconditions.Key, error) {
	values := r.Header.Values(model.IdempotencyKeyHeader)
	if len(values) == 0 {
		return nil, nil
	}
	text := strings.Trim(values[0], `"`)
	if len(values) > 1 || text == "" || len(text) > maxKeyLength {
		return nil, model.Errorf(model.CodeInvalidEntity, "the header %s must appear once, with 1 to %d bytes", model.IdempotencyKeyHeader, maxKeyLength).
			WithAction("send a random text such as a UUID, or remove the header")
	}
	request := r.Method + " " + r.URL.RequestURI() + "\n"
	if c.hasJSON { // respell has sorted its keys
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return nil, err
		}
		r.Body, request = io.NopCloser(bytes.NewReader(body)), request+string(body)
	}
	return &preconditions.Key{Text: text, User: rightsOf(r.Context()).Subject, Request: request, AnswersTask: c.answersTask, Time: time.Now().UnixMilli()}, nil
}
