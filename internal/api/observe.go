package api

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"path"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/pleiad/pleiad/internal/api/compat"
	"github.com/pleiad/pleiad/internal/api/page"
	"github.com/pleiad/pleiad/internal/control/base/preconditions"
	"github.com/pleiad/pleiad/internal/docker"
	"github.com/pleiad/pleiad/internal/model"
)

// note collects what the log line and the audit entry of a request need. Only the goroutine
// of the request uses it.
type note struct {
	id     string
	route  route
	caller string
	source netip.Addr
	// administrator and operator say what the caller may do on the system.
	administrator, operator bool
	// entry is recorded if audited is set.
	entry   model.AuditEntry
	audited bool
	// detailIfRefused replaces the entry's detail after an error, unless it is empty.
	detailIfRefused string
	// preconditions are empty unless the request has their headers.
	preconditions preconditions.Request
	// mistakes are those that the request may make, with a warning. The store's goroutine can add one.
	mistakes   []model.Error
	mistakesMu sync.Mutex
	// scanned counts the objects that lists have examined. The caller pays for them afterwards.
	scanned int
	// release returns the request's slot in the caller's limits.
	release func()
}

type noteKey struct{}

func noteOf(ctx context.Context) *note { return ctx.Value(noteKey{}).(*note) }

// requestID returns the id of the request that a context belongs to.
func requestID(ctx context.Context) string {
	if n, ok := ctx.Value(noteKey{}).(*note); ok {
		return n.id
	}
	return ""
}

// handler gives each request an id, routes it, recovers from panics, and then logs and
// counts the request.
func (s *server) handler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		start := time.Now()
		remote, _ := netip.ParseAddrPort(r.RemoteAddr)
		n := &note{id: r.Header.Get("REQUEST-ID"), source: remote.Addr().Unmap(), release: func() {}}
		if !validID(n.id) {
			n.id = rand.Text()
		}
		r = r.WithContext(context.WithValue(withLeniency(r, n), noteKey{}, n))
		out := &recorder{ResponseWriter: w, answering: func(status int) *model.Error {
			n.addWarnings(w.Header())
			return s.audit(r.Context(), status)
		}}
		out.reveal = func(body []byte) []byte { return s.revealCauses(n, w.Header(), body) }
		// The connection may still have the deadlines of an earlier request.
		setDeadlines(out, start.Add(bodyTimeout), start.Add(answerTimeout))
		out.Header().Set("REQUEST-ID", n.id)
		out.Header().Set("X-API-VERSION", s.Info.BaseVersion)
		out.Header().Set("X-Content-Type-Options", "nosniff")
		out.Header().Set("Cache-Control", "no-store")
		defer func() {
			cause := recover()
			n.release()
			if cause != nil && !isAbort(cause) {
				s.log.Error("panic while serving a request", "request", n.id, "route", n.route.pattern,
					"panic", cause, "stack", string(debug.Stack()))
				if out.status == 0 {
					s.refuse(out, r, s.internalError(r.Context(), fmt.Errorf("panic: %v", cause)))
					cause = nil
				}
			}
			s.record(r, n, out, time.Since(start))
			if cause != nil {
				panic(http.ErrAbortHandler) // the answer is incomplete: abort the connection
			}
		}()
		s.dispatch(out, r)
	})
}

func isAbort(cause any) bool {
	err, ok := cause.(error)
	return ok && errors.Is(err, http.ErrAbortHandler)
}

// validID reports whether an id sent by a client is safe to use in logs, answers and
// keys of the store.
func validID(id string) bool {
	return id != "" && len(id) <= 64 && strings.IndexFunc(id, func(c rune) bool {
		return (c < '0' || c > '9') && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && !strings.ContainsRune("-_.:", c)
	}) < 0
}

// methods lists the HTTP methods of routes in the order of the Allow header.
var methods = []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete}

// dispatch finds the route of a request. It ignores trailing slashes.
func (s *server) dispatch(w http.ResponseWriter, r *http.Request) {
	if holder, ok := docker.HolderOf(r); ok && s.Docker != nil {
		serveDocker(s, w, r, holder)
		return
	}
	if trimmed := strings.TrimRight(r.URL.Path, "/"); trimmed != "" && trimmed != r.URL.Path {
		u := *r.URL
		u.Path, u.RawPath = trimmed, strings.TrimRight(u.RawPath, "/")
		r.URL = &u // r is a copy
	}
	if rest, ok := strings.CutPrefix(r.URL.Path, "/resource-tickets//"); ok { // a quirk of Photon's Go client
		r.URL = &url.URL{Path: "/resource-tickets/" + rest, RawQuery: r.URL.RawQuery}
	}
	if r.URL.Path == "/deployments//hosts" { // Photon 0.9.1 if the user names no deployment
		r.URL = &url.URL{Path: "/deployments/" + compat.Deployment + "/hosts", RawQuery: r.URL.RawQuery}
	}
	shown := model.Clip(r.URL.Path)
	// The mux would redirect to the clean path, and clients follow with a GET even if this is a POST.
	if escaped := r.URL.EscapedPath(); path.Clean(escaped) != escaped {
		s.refuse(w, r, model.Errorf(model.CodeNotFound, "unknown path %q", shown))
		return
	}
	if s.isForManual(r) {
		s.serveManual(w, r)
		return
	}
	if name := page.File(s.Page, r); name != "" {
		noteOf(r.Context()).route = route{pattern: "page", quiet: true}
		if err := page.Serve(w, r, s.Page, name); err != nil {
			s.refuse(w, r, err)
		}
		return
	}
	if _, pattern := s.photon.Handler(r); pattern != "" {
		s.photon.ServeHTTP(w, r)
		return
	}
	s.serve(w, r)
}

// serve calls the route of a request, or answers that the path or method is unknown.
func (s *server) serve(w http.ResponseWriter, r *http.Request) {
	if _, pattern := s.mux.Handler(r); pattern != "" {
		s.mux.ServeHTTP(w, r)
		return
	}
	shown := model.Clip(r.URL.Path)
	var allowed []string
	for _, method := range methods {
		probe := *r
		probe.Method = method
		_, photon := s.photon.Handler(&probe)
		_, own := s.mux.Handler(&probe)
		if photon != "" || own != "" {
			allowed = append(allowed, method)
		}
	}
	if len(allowed) == 0 {
		s.refuse(w, r, model.Errorf(model.CodeNotFound, "unknown path %q", shown).
			WithAction("see /v1/openapi.json for all paths"))
		return
	}
	list := strings.Join(allowed, ", ")
	w.Header().Set("Allow", list)
	writeJSON(w, http.StatusMethodNotAllowed, model.Errorf(model.CodeInvalidOperation,
		"%s is not allowed on %q, only %s", model.Clip(r.Method), shown, list))
}

// record writes the log line and counts the request.
func (s *server) record(r *http.Request, n *note, out *recorder, took time.Duration) {
	level := slog.LevelInfo
	switch {
	case out.status >= http.StatusInternalServerError && r.Context().Err() == nil: // otherwise the client has disconnected
		level = slog.LevelError
	case n.route.quiet:
		level = slog.LevelDebug
	}
	name := n.route.pattern
	if name == "" {
		name = "none" // unknown paths must not become labels, or clients could create any number of them
	}
	s.log.Log(r.Context(), level, "request", "request", n.id, "method", r.Method, "path", model.Clip(r.URL.Path),
		"route", name, "status", out.status, "bytes", out.bytes, "duration", took.Round(time.Microsecond),
		"principal", n.caller, "remote", r.RemoteAddr)
	s.metrics.requests.WithLabelValues(name, strconv.Itoa(out.status)).Inc()
	if !n.route.stream {
		s.metrics.seconds.WithLabelValues(name).Observe(took.Seconds())
	}
}

// recorder records the status and the size of an answer.
type recorder struct {
	http.ResponseWriter
	status int
	bytes  int64
	// answering is called once, before anything is sent. If it fails, its error replaces the answer.
	answering func(status int) *model.Error
	withheld  *model.Error
	// reveal adds what only this caller may see to a part of the body.
	reveal func([]byte) []byte
}

func (w *recorder) WriteHeader(status int) {
	if w.status == 0 && (status >= http.StatusOK || status == http.StatusSwitchingProtocols) {
		w.decide(status)
	}
	if w.withheld == nil {
		w.ResponseWriter.WriteHeader(status)
	}
}

// decide records the status, or sends the error that replaces the answer.
func (w *recorder) decide(status int) {
	w.status = status
	if w.withheld = w.answering(status); w.withheld != nil {
		for _, name := range []string{"Set-Cookie", "Location", "Content-Length", "Content-Disposition"} {
			w.Header().Del(name)
		}
		w.status = w.withheld.Code.Status()
		writeError(w.ResponseWriter, w.withheld)
	}
}

func (w *recorder) Write(p []byte) (int, error) {
	if w.status == 0 {
		w.WriteHeader(http.StatusOK)
	}
	if w.withheld != nil {
		return len(p), nil // an error would make the handler abort the connection
	}
	n, err := w.ResponseWriter.Write(w.reveal(p))
	w.bytes += int64(n)
	return min(n, len(p)), err
}

// Hijack keeps a stream from opening after its answer was withheld. A handler that has not answered yet
// is about to switch protocols.
func (w *recorder) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	if w.status == 0 {
		w.decide(http.StatusSwitchingProtocols)
	}
	if w.withheld != nil {
		return nil, nil, w.withheld
	}
	return http.NewResponseController(w.ResponseWriter).Hijack()
}

// Unwrap gives http.ResponseController access to the connection.
func (w *recorder) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// metrics holds the metrics of the API.
type metrics struct {
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
}

func newMetrics(registry *prometheus.Registry) *metrics {
	m := &metrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "pleiad_http_requests_total", Help: "Number of answered requests by route and HTTP status.",
		}, []string{"route", "code"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "pleiad_http_request_duration_seconds",
			Help: "Time to answer a request by route, without streams, uploads and long polls.",
			Buckets: []float64{
				.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 10, 60,
			},
		}, []string{"route"}),
	}
	registry.MustRegister(m.requests, m.seconds)
	return m
}
