package api

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/pleiad/pleiad/internal/api/page"
	"github.com/pleiad/pleiad/internal/control/base/changes"
	"github.com/pleiad/pleiad/internal/model"
	conditions "github.com/pleiad/pleiad/internal/rules/health"
)

// The event stream keeps a client's copy of the objects up to date. The server remembers a hash
// of each item that the client has, and sends the items whose hash has changed. The id of an event
// holds a digest of these hashes for each noun. When the client reconnects, any replica can tell
// from that id which nouns it must send again, without keeping a log.

// Watcher is the service that reports changes.
type Watcher interface {
	Watch(ctx context.Context, send func(changes.Batch) error) error
}

// Changes is the data of an event named objects.
type Changes struct {
	Kind   string        `json:"kind"`
	Reset  bool          `json:"reset,omitempty" doc:"A snapshot begins, which replaces all objects of this kind."`
	Put    []encodedItem `json:"put,omitempty"`
	Delete []string      `json:"delete,omitempty" doc:"Ids of objects that were deleted, or that the caller may no longer see."`
	Synced bool          `json:"synced,omitempty" doc:"The client now has all objects of this kind."`
}

type encodedItem struct{ json.RawMessage }

const itemsPerEvent = 500

// eventsInput is the input of the event stream.
type eventsInput struct {
	Kinds    []string `query:"kinds" doc:"Kinds of objects to send. Default: all."`
	InHeader string   `header:"Last-Event-ID" doc:"Resumes a stream. Only kinds that have changed are sent again."`
	InQuery  string   `query:"lastEventId" doc:"Like Last-Event-ID, for clients that cannot set headers."`
}

func eventRoutes(s *server) {
	o := operation("followObjects", "GET /v1/events", systemTag, "Follow all objects that you may see")
	o.Description = "Server-sent events. Those named objects contain a snapshot, and then the changes. session contains the Session, " +
		"usage announces new measurements, and ping follows the snapshot and repeats every ten seconds."
	schemas := s.huma.OpenAPI().Components.Schemas
	schemas.RegisterTypeAlias(reflect.TypeFor[encodedItem](), reflect.TypeFor[Item]())
	o.Responses = map[string]*huma.Response{"200": {
		Description: "The changes of one kind of object.",
		Content:     map[string]*huma.MediaType{"text/event-stream": {Schema: schemas.Schema(reflect.TypeFor[Changes](), true, "")}},
	}}
	huma.Register(s.huma, withRoute(o, func(rt *route) { rt.stream = true }), func(ctx context.Context, in *eventsInput) (*stream, error) {
		mirrors, err := newMirrors(mapped(in.Kinds, func(kind string) string { return kindNamed(s, kind) }), cmp.Or(in.InHeader, in.InQuery))
		if err != nil {
			return nil, httpError{s.userError(ctx, err)}
		}
		return &stream{func(c huma.Context) {
			r, w := humago.Unwrap(c)
			(&subscriber{server: s, request: r, mirrors: mirrors}).serve(ctx, w)
		}}, nil
	})
}

// mirror is what a client has of one noun.
type mirror struct {
	feed
	hashes map[string]uint64 // by id; nil before the snapshot
	digest uint64            // all hashes XORed; before the snapshot, what the client says it has
	// stale has the clusters that the client has with a stale condition or a problem.
	stale map[string]bool
	// trimAt is the size at which the mirror is compared with a new snapshot, to drop old tasks.
	trimAt int
}

func newMirrors(kinds []string, lastEventID string) (all []*mirror, _ error) {
	var known []string
	for _, f := range feeds {
		kind := f.describe().kind
		if known = append(known, kind); len(kinds) == 0 || slices.Contains(kinds, kind) {
			var text string
			text, lastEventID, _ = strings.Cut(lastEventID, ".")
			digest, _ := strconv.ParseUint(text, 36, 64) // a wrong digest only causes a snapshot
			all = append(all, &mirror{feed: f, digest: digest})
		}
	}
	for _, kind := range kinds {
		if !slices.Contains(known, kind) {
			return nil, model.Errorf(model.CodeInvalidQueryParams, "kinds must be among %s (was %q)", strings.Join(known, ", "), model.Clip(kind))
		}
	}
	return all, nil
}

// observedTimes matches the times at which conditions were confirmed. They advance with every
// heartbeat, which is not worth an event.
var observedTimes = regexp.MustCompile(`,"observedTime":\d+`)

// set notes the client's new item, which may be nil, and reports whether it had another one.
func (m *mirror) set(id string, item json.RawMessage) (changed bool) {
	old := m.hashes[id]
	delete(m.stale, id)
	if item == nil {
		delete(m.hashes, id)
	} else {
		if m.describe().kind == clusters.kind {
			item = observedTimes.ReplaceAll(item, nil)
			if bytes.Contains(item, unknownStatus) || bytes.Contains(item, firstProblem) {
				m.stale[id] = true
			}
		}
		sum := sha256.Sum256(item)
		m.hashes[id] = binary.BigEndian.Uint64(sum[:])
	}
	m.digest ^= old ^ m.hashes[id]
	return old != m.hashes[id]
}

// unknownStatus is in each encoded cluster for which health.HasUnknown is true.
var unknownStatus = []byte(`"status":"` + conditions.Unknown + `"`)

// firstProblem is in each encoded cluster that is not healthy.
var firstProblem = []byte(`"problem":"`)

func (m *mirror) empty() { m.hashes, m.stale, m.digest = map[string]uint64{}, map[string]bool{}, 0 }

// subscriber is the state of one event stream.
type subscriber struct {
	server  *server
	request *http.Request
	out     eventWriter
	session Session
	mirrors []*mirror
}

var errDisconnected = errors.New("the client has disconnected")

func (c *subscriber) serve(ctx context.Context, w http.ResponseWriter) {
	ctx, release := c.server.untilStopping(ctx)
	defer release()
	c.out = eventWriter{w, http.NewResponseController(w)}
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no") // for nginx
	if page.Accepts(c.request, "gzip") {
		w.Header().Set("Content-Encoding", "gzip")
		packed, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // the level is valid
		defer packed.Close()
		c.out.w = flushedGzip{packed}
	}
	err := c.server.Watcher.Watch(ctx, func(b changes.Batch) error { return c.update(ctx, b) })
	if err != nil && ctx.Err() == nil && !errors.Is(err, errDisconnected) && !errors.As(err, new(*model.Error)) {
		c.server.log.ErrorContext(ctx, "cannot follow objects", "request", requestID(ctx), "error", err)
	}
}

// flushedGzip compresses each write at once.
type flushedGzip struct{ w *gzip.Writer }

func (f flushedGzip) Write(p []byte) (int, error) {
	n, err := f.w.Write(p)
	return n, cmp.Or(err, f.w.Flush())
}

// update sends what a batch means for the caller, with the rights that they have now.
func (c *subscriber) update(ctx context.Context, b changes.Batch) error {
	caller, err := reauthorize(c.server, c.request)
	if err != nil {
		return err
	}
	ctx = context.WithValue(ctx, rightsKey{}, caller)
	session, err := sessionOf(ctx, c.server, caller)
	if err == nil && !reflect.DeepEqual(session, c.session) {
		c.session, b.All = session, true // the caller's groups may have changed
		err = c.send("session", session)
	}
	for _, m := range c.mirrors {
		switch kind := m.describe().kind; {
		case err != nil:
			return err
		case m.hashes == nil:
			err = c.snapshot(ctx, m)
		case b.All, b.Measured && kind == hosts.kind, len(m.hashes) > m.trimAt:
			err = c.compareAll(ctx, m, slices.Collect(maps.Keys(b.IDs[kind])))
		case b.Tick && kind == clusters.kind:
			err = c.compare(ctx, m, slices.AppendSeq(c.unconfirmed(ctx, m), maps.Keys(b.IDs[kind])), Changes{})
		default:
			err = c.compare(ctx, m, slices.Sorted(maps.Keys(b.IDs[kind])), Changes{})
		}
	}
	if err == nil && b.Measured {
		err = c.send("usage", struct{}{})
	}
	if err == nil && b.Tick {
		err = c.send("ping", struct{}{})
	}
	return err
}

// unconfirmed returns the client's clusters that have a stale condition or a problem, or had one when
// they were sent. Only those can change without a change of their own record.
func (c *subscriber) unconfirmed(ctx context.Context, m *mirror) (ids []string) {
	from := c.server.objects
	for id := range m.hashes {
		cl, err := clusters.source(from).Get(ctx, id)
		if m.stale[id] || err == nil && from.observer != nil && isInDoubt(from.observer.Observe(cl)) {
			ids = append(ids, id)
		}
	}
	return ids
}

func isInDoubt(cl model.Cluster) bool {
	return conditions.HasUnknown(cl) || cl.Health != nil && cl.Health.Status != model.HealthHealthy
}

func (c *subscriber) candidates(ctx context.Context, m *mirror) ([]string, error) {
	ids, err := m.candidates(ctx, c.server.objects)
	m.trimAt = len(ids) + itemsPerEvent
	slices.Sort(ids)
	return ids, err
}

// snapshot sends all objects of a noun, unless the client already has exactly these.
func (c *subscriber) snapshot(ctx context.Context, m *mirror) error {
	ids, err := c.candidates(ctx, m)
	if err != nil {
		return err
	}
	noteOf(ctx).scanned += len(ids)
	if claimed := m.digest; claimed != 0 {
		m.empty()
		for _, id := range ids {
			item, err := m.item(ctx, c.server, id)
			if err != nil {
				return err
			}
			m.set(id, item)
		}
		if m.digest == claimed {
			return c.compare(ctx, m, nil, Changes{Synced: true})
		}
	}
	m.empty()
	return c.compare(ctx, m, ids, Changes{Reset: true, Synced: true})
}

// compareAll makes the client's objects those of a new snapshot, plus those that have just changed.
func (c *subscriber) compareAll(ctx context.Context, m *mirror, changed []string) error {
	ids, err := c.candidates(ctx, m)
	if err != nil {
		return err
	}
	var gone []string
	for id := range m.hashes {
		if _, found := slices.BinarySearch(ids, id); !found && !slices.Contains(changed, id) {
			m.set(id, nil)
			gone = append(gone, id)
		}
	}
	return c.compare(ctx, m, append(ids, changed...), Changes{Delete: gone})
}

// compare sends the objects that differ from the client's, in addition to what is in e.
func (c *subscriber) compare(ctx context.Context, m *mirror, ids []string, e Changes) error {
	e.Kind = m.describe().kind
	for _, id := range ids {
		switch item, err := m.item(ctx, c.server, id); {
		case err != nil:
			return err
		case !m.set(id, item):
		case item == nil:
			e.Delete = append(e.Delete, id)
		default:
			e.Put = append(e.Put, encodedItem{item})
		}
		if len(e.Put) == itemsPerEvent {
			rest := Changes{Kind: e.Kind, Synced: e.Synced}
			e.Synced = false
			if err := c.sendChanges(e); err != nil {
				return err
			}
			e = rest
		}
	}
	if len(e.Put)+len(e.Delete) == 0 && !e.Synced {
		return nil
	}
	return c.sendChanges(e)
}

// sendChanges copies the encoded items into the event. json.Marshal would parse them again, which
// takes longer than encoding them.
func (c *subscriber) sendChanges(e Changes) error {
	put := e.Put
	e.Put = nil
	text, err := json.Marshal(e)
	if err != nil {
		return err
	}
	if len(put) > 0 {
		items := make([][]byte, len(put))
		for i, item := range put {
			items[i] = item.RawMessage
		}
		text = fmt.Appendf(bytes.TrimSuffix(text, []byte("}")), `,"put":[%s]}`, bytes.Join(items, []byte(",")))
	}
	return c.sendEncoded("objects", text)
}

func (c *subscriber) send(name string, data any) error {
	text, err := json.Marshal(data)
	if err != nil {
		return err
	}
	return c.sendEncoded(name, text)
}

func (c *subscriber) sendEncoded(name string, text []byte) error {
	digests := make([]string, len(c.mirrors))
	for i, m := range c.mirrors {
		digests[i] = strconv.FormatUint(m.digest, 36)
	}
	if c.out.send(fmt.Sprintf("event: %s\nid: %s\ndata: %s", name, strings.Join(digests, "."), text)) != nil {
		return errDisconnected
	}
	return nil
}
