package api

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	securityScheme = "token"
	routeKey       = "route" // key in an operation's metadata
)

// operation describes an operation for huma. pattern is "METHOD /path".
func operation(id, pattern, tag, summary string) huma.Operation {
	method, path, _ := strings.Cut(pattern, " ")
	o := huma.Operation{
		OperationID: id, Method: method, Path: path, Summary: summary, Tags: []string{tag},
		Description: ruleOf(pattern).note(),
		// Over HTTP/1.1, the default of five seconds would cancel every operation that takes longer.
		BodyReadTimeout: -1,
		// The API reads, limits and parses bodies before huma sees them.
		MaxBodyBytes: -1,
		Metadata:     map[string]any{routeKey: route{operation: id}},
	}
	if ruleOf(pattern).audience == user {
		o.Security = []map[string][]string{{securityScheme: {}}}
	}
	return o
}

// withRoute changes the route of an operation.
func withRoute(o huma.Operation, change func(*route)) huma.Operation {
	rt := o.Metadata[routeKey].(route)
	change(&rt)
	o.Metadata[routeKey] = rt
	return o
}

func withBody(o huma.Operation) huma.Operation {
	return withRoute(o, func(rt *route) { rt.maxBody = MaxBody })
}

func whilePaused(o huma.Operation) huma.Operation {
	return withRoute(o, func(rt *route) { rt.whilePaused = true })
}

// withStatusOK makes a change answer 200 instead of 201, as Photon does for a few.
func withStatusOK(o huma.Operation) huma.Operation {
	o.DefaultStatus = http.StatusOK
	return o
}

// admitBody notes the body of a change for the audit log, and checks the objects that it names.
func admitBody(ctx context.Context, body any) error {
	if err := auditBody(ctx, body); err != nil {
		return err
	}
	return rightsOf(ctx).requireReferences(ctx, body)
}

// answer is the output of an operation whose body is JSON.
type answer[T any] struct{ Body T }

// Input types of operations. They differ in which parts of the request they read.
type (
	byID struct {
		ID string `path:"id"`
	}
	withSpec[S any] struct{ Body S }

	byIDWithSpec[S any] struct {
		ID   string `path:"id"`
		Body S
	}
)

// read serves a request that has no parameters, and starts no task.
func read[T any](s *server, o huma.Operation, get func(context.Context) (T, error)) {
	huma.Register(s.huma, o, func(ctx context.Context, _ *struct{}) (*answer[T], error) {
		v, err := get(ctx)
		return answered(ctx, s, v, err)
	})
}

// get serves one object.
func get[T any](s *server, o huma.Operation, n *noun[T]) {
	huma.Register(s.huma, o, func(ctx context.Context, in *byID) (*answer[T], error) {
		found, err := n.find(ctx, s.objects, in.ID)
		return answered(ctx, s, found, err)
	})
}

// create serves a POST that creates an object from a spec.
func create[S any](s *server, o huma.Operation, do func(context.Context, S) (*model.Task, error)) {
	o.DefaultStatus = http.StatusCreated
	huma.Register(s.huma, withBody(o), func(ctx context.Context, in *withSpec[S]) (*answer[model.Task], error) {
		if err := admitBody(ctx, in.Body); err != nil {
			return answerTask(ctx, s)(nil, err)
		}
		return answerTask(ctx, s)(do(ctx, in.Body))
	})
}

// trigger serves a POST that has neither an object nor a spec.
func trigger(s *server, o huma.Operation, do func(context.Context) (*model.Task, error)) {
	o.DefaultStatus = http.StatusCreated
	huma.Register(s.huma, o, func(ctx context.Context, _ *struct{}) (*answer[model.Task], error) {
		return answerTask(ctx, s)(do(ctx))
	})
}

// change serves an operation on an object that needs a spec.
func change[T, S any](s *server, o huma.Operation, n *noun[T], do func(context.Context, string, S) (*model.Task, error)) {
	o.DefaultStatus = cmp.Or(o.DefaultStatus, http.StatusCreated)
	huma.Register(s.huma, withBody(o), func(ctx context.Context, in *byIDWithSpec[S]) (*answer[model.Task], error) {
		if !validID(in.ID) {
			return answerTask(ctx, s)(nil, n.missing(in.ID))
		}
		if err := admitBody(ctx, in.Body); err != nil {
			return answerTask(ctx, s)(nil, err)
		}
		return answerTask(ctx, s)(do(ctx, in.ID, in.Body))
	})
}

// act serves an operation on an object that needs no spec, such as a DELETE.
func act[T any](s *server, o huma.Operation, n *noun[T], do func(context.Context, string) (*model.Task, error)) {
	o.DefaultStatus = http.StatusCreated
	huma.Register(s.huma, o, func(ctx context.Context, in *byID) (*answer[model.Task], error) {
		if !validID(in.ID) {
			return answerTask(ctx, s)(nil, n.missing(in.ID))
		}
		return answerTask(ctx, s)(do(ctx, in.ID))
	})
}

// names adapts an operation that takes a slice of names to the {"items": [...]} body that
// Photon's clients send.
func names(do func(context.Context, string, []string) (*model.Task, error)) func(context.Context, string, model.ResourceList[string]) (*model.Task, error) {
	return func(ctx context.Context, id string, list model.ResourceList[string]) (*model.Task, error) {
		return do(ctx, id, list.Items)
	}
}

// answered converts the result of a function to the result of an operation.
func answered[T any](ctx context.Context, s *server, v T, err error) (*answer[T], error) {
	if err != nil {
		return nil, httpError{s.userError(ctx, err)}
	}
	return &answer[T]{v}, nil
}

// answerTask returns a function that converts the result of a service's method to the
// result of an operation.
func answerTask(ctx context.Context, s *server) func(*model.Task, error) (*answer[model.Task], error) {
	return func(t *model.Task, err error) (*answer[model.Task], error) {
		if err != nil {
			t, err = overtaken(ctx, s, err)
		}
		if err != nil {
			return answered(ctx, s, model.Task{}, err)
		}
		auditTask(ctx, s, t)
		return answered(ctx, s, noteOf(ctx).withWarnings(tasks.present(t)), nil)
	}
}

// listing is the input of a list. It holds the whole query, so that the API can refuse
// unknown parameters with Photon's error codes.
type listing struct {
	id, path string
	query    url.Values
}

// Resolve implements huma.Resolver.
func (l *listing) Resolve(c huma.Context) []error {
	u := c.URL()
	l.id, l.path, l.query = c.Param("id"), u.Path, u.Query()
	return nil
}

// list serves the objects of a noun. Clients can filter them by the given fields.
func list[T any](s *server, o huma.Operation, n *noun[T], filters ...string) {
	documentList[T](s, &o, filters)
	huma.Register(s.huma, o, func(ctx context.Context, in *listing) (*answer[encodedPage[T]], error) {
		page, err := listed(ctx, s, n, in, filters, nil)
		return answered(ctx, s, page, err)
	})
}

// listIn serves the objects of a noun whose field contains the id of a parent object.
// An empty field selects all objects.
func listIn[P, T any](s *server, o huma.Operation, parent *noun[P], field string, n *noun[T], filters ...string) {
	documentList[T](s, &o, filters)
	o.Parameters = append(o.Parameters, &huma.Param{Name: "id", In: "path", Required: true, Schema: &huma.Schema{Type: huma.TypeString}})
	huma.Register(s.huma, o, func(ctx context.Context, in *listing) (*answer[encodedPage[T]], error) {
		if _, err := parent.find(ctx, s.objects, in.id); err != nil {
			return answered(ctx, s, encodedPage[T]{}, err)
		}
		of := map[string]string{}
		if field != "" {
			of[field] = in.id
		}
		page, err := listed(ctx, s, n, in, filters, of)
		return answered(ctx, s, page, err)
	})
}

func listed[T any](ctx context.Context, s *server, n *noun[T], in *listing, filters []string, parent map[string]string) (encodedPage[T], error) {
	c, err := parsePage(in.path, in.query, filters)
	if err != nil {
		return encodedPage[T]{}, err
	}
	return n.filtered(ctx, s, c, parent)
}

func documentList[T any](s *server, o *huma.Operation, filters []string) {
	documentPage[T](s)
	text := func() *huma.Schema { return &huma.Schema{Type: huma.TypeString} }
	for _, name := range filters {
		o.Parameters = append(o.Parameters, &huma.Param{Name: name, In: "query", Schema: text(), Description: "Return only objects with this " + name + ", in any case."})
	}
	lowest, highest := float64(1), float64(maxPageSize)
	o.Parameters = append(o.Parameters,
		&huma.Param{Name: "pageSize", In: "query", Description: "Maximum number of objects per page. A page of large objects has fewer.",
			Schema: &huma.Schema{Type: huma.TypeInteger, Minimum: &lowest, Maximum: &highest, Default: defaultPageSize}},
		&huma.Param{Name: "pageLink", In: "query", Schema: text(), Description: "Page to return, taken from nextPageLink. It includes the filters."})
}
