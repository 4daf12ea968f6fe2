package api

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// AuditLog records requests.
type AuditLog interface {
	// Begin returns a context whose changes are stored together with the entry.
	Begin(context.Context, *model.AuditEntry) context.Context
	// Record stores the complete entry. It fails if the log has no version of it.
	Record(context.Context, model.AuditEntry) error
}

var auditEntries = &noun[model.AuditEntry]{
	description: description{tag: accessTag, kind: "audit-entry", path: "/v1/audit", notFound: model.CodeAuditEntryNotFound},
	source:      stored(store.AuditEntries),
	head:        func(v *model.AuditEntry) head { return headOf(&v.Meta) },
	complete:    func(v *model.AuditEntry) { v.User = cmp.Or(v.User, v.AttemptedUser) },
	filters: map[string]func(*model.AuditEntry) []string{
		"user":      usersOf,
		"operation": value(func(v *model.AuditEntry) string { return v.Operation }),
		"object":    func(v *model.AuditEntry) []string { return []string{v.Object.ID, v.ObjectName} },
	},
}

// usersOf returns the user of an entry. A failed login has none, so it counts for the name that was
// tried, and for the principal that this name would have in a directory.
func usersOf(e *model.AuditEntry) []string {
	if e.User != "" || e.Operation != "login" {
		return []string{cmp.Or(e.User, e.AttemptedUser)}
	}
	name := strings.ToLower(e.Detail)
	if at := strings.LastIndexByte(name, '@'); at >= 0 {
		return []string{name, policy.User(name[at+1:], name[:at])}
	}
	if provider, user, found := strings.Cut(name, `\`); found {
		return []string{name, policy.User(provider, user)}
	}
	return []string{name}
}

func auditRoutes(s *server) {
	n, filters := auditEntries, []string{"user", "operation", "object"}
	get(s, n.op("getAuditEntry", "GET /v1/audit/{id}", "Show an entry of the audit log"), n)
	o := n.op("listAuditEntries", "GET /v1/audit", "List the audit log, the oldest entry first")
	documentList[model.AuditEntry](s, &o, filters)
	o.Parameters = append(o.Parameters, &huma.Param{Name: "since", In: "query", Description: "Return only entries from this time on.",
		Schema: &huma.Schema{Type: huma.TypeString, Format: "date-time"}})
	filters = append(filters, "since")
	huma.Register(s.huma, o, func(ctx context.Context, in *listing) (*answer[encodedPage[model.AuditEntry]], error) {
		var page encodedPage[model.AuditEntry]
		c, err := parsePage(in.path, in.query, filters)
		if err == nil {
			err = seek(&c)
		}
		if err == nil {
			page, err = n.filtered(ctx, s, c, nil)
		}
		return answered(ctx, s, page, err)
	})
}

// seek turns the filter "since" into a position in the list. An id starts with its time.
func seek(c *cursor) error {
	text, ok := c.Filter["since"]
	if !ok {
		return nil
	}
	delete(c.Filter, "since")
	since, err := input.Time(text, time.Now())
	if err != nil {
		return model.Errorf(model.CodeInvalidQueryParams, "since: %v", err).With("parameter", "since")
	}
	ms := max(since.UnixMilli(), 0)
	c.After = fmt.Sprintf("%08x-%04x", ms>>16, ms&0xffff)
	return nil
}

// beginAudit marks a user's request for the audit log. id is the one in the path.
func beginAudit(ctx context.Context, s *server, caller *rights, id string) context.Context {
	n := noteOf(ctx)
	n.entry.TokenID = caller.TokenID
	if on := n.route.on; on != nil {
		at, _ := on.locate(ctx, caller.from, id) // an unknown object has no name
		n.entry.Object, n.entry.ObjectName = model.Entity{Kind: on.describe().kind, ID: model.Clip(id)}, at.name
	}
	return markAudited(ctx, s)
}

// markAudited returns a context whose changes are stored together with the request's entry.
func markAudited(ctx context.Context, s *server) context.Context {
	n := noteOf(ctx)
	n.audited = true
	if s.Audit == nil {
		return ctx
	}
	n.entry.Operation = "" // a request of Photon's can pass through several routes
	n.describeRequest()
	return s.Audit.Begin(ctx, &n.entry)
}

// describeRequest puts the caller and the operation into the audit entry.
func (n *note) describeRequest() {
	e := &n.entry
	e.User, e.Source, e.RequestID = n.caller, n.source.String(), n.id
	e.Operation = cmp.Or(e.Operation, n.route.operation, n.route.pattern)
}

// auditBody records the detail of a request. It refuses a body whose detail it cannot record in
// full, because padding could hide a grant.
func auditBody(ctx context.Context, body any) error {
	n := noteOf(ctx)
	detail := detailOf(body)
	if detail == nil && n.route.permission == policy.Grant {
		detail = body
	}
	if detail == nil {
		return nil
	}
	const limit = 16 << 10
	text, _ := json.Marshal(detail) // it was decoded from JSON
	if len(text) > limit {
		return model.Errorf(model.CodeRequestTooLarge, "this change must have at most %d bytes to fit into the audit log (was %d)", limit, len(text)).
			WithAction("split it into several requests")
	}
	n.entry.Detail = string(text)

	if update, ok := detail.(model.ClusterUpdateSpec); ok {
		text, _ = json.Marshal(withoutSettingValues(update))
		n.detailIfRefused = string(text)
	}
	return nil
}

// auditTask records the task of a request. If that creates an object, the entry is about it.
func auditTask(ctx context.Context, s *server, t *model.Task) {
	n := noteOf(ctx)
	n.entry.TaskID = t.ID
	if e := &n.entry; n.audited && e.Object.ID != t.Entity.ID {
		if e.Object.ID != "" {
			e.Detail = strings.TrimSpace(fmt.Sprintf("%s %s (%s) %s", e.Object.Kind, e.ObjectName, e.Object.ID, e.Detail))
		}
		e.Object, e.ObjectName = t.Entity, ""
		if on := s.locators[t.Entity.Kind]; on != nil {
			at, _ := on.locate(ctx, s.objects, t.Entity.ID)
			e.ObjectName = at.name
		}
	}
}

// audit records a marked request. It runs before the first byte of the answer is sent, and
// returns the error that must replace the answer if a success cannot be recorded.
func (s *server) audit(ctx context.Context, status int) *model.Error {
	n := noteOf(ctx)
	if !n.audited || s.Audit == nil {
		return nil
	}
	n.describeRequest()
	n.entry.Status = status
	if status >= http.StatusBadRequest {
		n.entry.Detail = cmp.Or(n.detailIfRefused, n.entry.Detail)
	}
	err := s.Audit.Record(ctx, n.entry)
	if err == nil || status >= http.StatusBadRequest {
		return nil
	}
	if full := model.AsError(err); full.Code == model.CodeStorageFull {
		return model.Errorf(full.Code, "cannot record the request in the audit log: %s", full.Message).With("requestId", n.id).WithAction("%s", full.Action)
	}
	return model.Errorf(model.CodeStoreUnavailable, "cannot record the request in the audit log").With("requestId", n.id).
		WithAction("try again, or ask an operator to check the store and its disk")
}
