package compat

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// Deployment is the id of the deployment, which the paths of 1.2.1 do not contain.
const Deployment = "default"

// New returns a mux with the endpoints of Photon that differ from Pleiad's. It passes
// requests on to next. refuse answers a request that Pleiad does not support.
func New(next http.Handler, refuse func(http.ResponseWriter, *http.Request, *model.Error)) *http.ServeMux {
	mux := http.NewServeMux()
	for _, e := range endpoints {
		method, path, _ := strings.Cut(e.pattern, " ")
		if e.versions&old != 0 {
			mux.Handle(e.pattern, e.handler(&unprefixed, "/v1"+path, next, refuse))
		}
		if e.versions&v12 != 0 && !e.isIdentical() {
			mux.Handle(method+" /v1"+path, e.handler(&prefixed, "/v1"+path, next, refuse))
		}
	}
	return mux
}

// isIdentical reports whether Pleiad has the same endpoint as 1.2.1.
func (e endpoint) isIdentical() bool {
	return e.route == "" && e.request == nil && e.response == nil && e.refusal == "" && !e.advises
}

// handler serves an endpoint in a dialect. It forwards requests to e.route, or to path if e.route is empty.
func (e endpoint) handler(d *dialect, path string, next http.Handler, refuse func(http.ResponseWriter, *http.Request, *model.Error)) http.Handler {
	// Pleiad's own clients share the other paths under /v1, and print the next action themselves.
	advises := d == &unprefixed || e.route != "" || e.refusal != "" || e.advises
	if e.route != "" {
		path = e.route
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked, body := r.URL.Path, e.bodyOf(r)
		out := &answer{ResponseWriter: w, edit: func(o object) object {
			if advises {
				withAdvice(o)
			}
			return d.translate(o, asked, e.responseTo(r.Host, body.fields))
		}}
		if e.refusal != "" {
			refuse(out, r, e.refuse())
			out.end()
			return
		}
		r = withPath(r, path)
		if isJSON(r.Header) && r.Body != nil && r.Body != http.NoBody {
			r.Body, r.ContentLength = body, -1
		}
		next.ServeHTTP(out, r)
		if out.status == http.StatusOK && e.status != 0 {
			out.status = e.status
		}
		out.end()
	})
}

// responseTo returns the endpoint's own edit of its answer to a request, which a client has sent to host.
func (e endpoint) responseTo(host string, request object) func(object) object {
	return func(o object) object {
		if e.response != nil {
			o = e.response(o)
		}
		if e.addsAddress {
			withAddress(o, host)
		}
		for _, field := range e.echoes {
			o[field] = request[field]
		}
		return o
	}
}

// withPath returns the request rewritten to a new path, keeping its id. The id comes from the
// client, so it is escaped to remain one segment of the path.
func withPath(r *http.Request, path string) *http.Request {
	id := r.PathValue("id")
	out := r.Clone(r.Context())
	out.URL.Path = strings.Replace(path, "{id}", id, 1)
	out.URL.RawPath = strings.Replace(path, "{id}", strings.ReplaceAll(url.PathEscape(id), ".", "%2E"), 1)
	return out
}

// refuse returns the error for an unsupported endpoint.
func (e endpoint) refuse() *model.Error {
	code := e.code
	if code == "" {
		code = model.CodeInvalidOperation
	}
	return model.Errorf(code, "%s", e.refusal).WithAction("see /manual/reference/photon-compatibility on the server for alternatives")
}
