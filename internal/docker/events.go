package docker

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/moby/moby/api/types/events"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/store"
)

// reconnectPause is the time between two attempts to follow the events of a machine.
const reconnectPause = 2 * time.Second

// eventStream merges the events of a project's containers. Each Engine remembers its last ones, so
// none is missed while the stream connects to a new machine.
type eventStream struct {
	*request
	wanted spec.Filters
	// until is zero if the stream lasts.
	since, until time.Time
	merged       chan events.Message
}

func streamEvents(ctx context.Context, q *request) (err error) {
	s := eventStream{request: q, since: q.Clock(), merged: make(chan events.Message)}
	if s.wanted, err = q.filters("type", "event", "container", "image", "label", "scope"); err != nil {
		return err
	}
	for name, t := range map[string]*time.Time{"since": &s.since, "until": &s.until} {
		if text := q.query.Get(name); text != "" {
			if *t, err = spec.ParseTime(text, q.Clock()); err != nil {
				return err
			}
		}
	}
	q.w.Header().Set("Content-Type", "application/json")
	if err := q.flush(); err != nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go s.collect(ctx) // the loop below waits for it
	for event := range s.merged {
		if spec.EventMeets(event, s.wanted) && json.NewEncoder(q).Encode(event) != nil {
			stop()
		}
	}
	return nil
}

// collect follows the present containers and the new ones, and finally closes merged.
func (s eventStream) collect(ctx context.Context) {
	defer close(s.merged)
	var followers sync.WaitGroup
	defer followers.Wait()
	following := map[string]bool{}
	follow := func(c *spec.Container) {
		if c != nil && c.ProjectID == s.projectID && c.ID != "" && !following[c.ID] && s.wanted.HasLabels(c.Labels) {
			following[c.ID] = true
			followers.Go(func() { s.follow(ctx, c) })
		}
	}
	watching := ctx
	if !s.until.IsZero() {
		var cancel context.CancelFunc
		watching, cancel = context.WithDeadline(ctx, s.until)
		defer cancel()
	}
	changes := containers.Watch(watching, s.Store, store.WatchOptions{})
	for _, c := range inProject(s.Store, containers, s.projectID) {
		follow(c)
	}
	for change := range changes {
		follow(change.New)
	}
}

// follow passes on the events of one container while it exists.
func (s eventStream) follow(ctx context.Context, c *spec.Container) {
	since := s.since
	if c.CreatedTime >= since.UnixMilli() { // all its events count, whatever its machine's clock says
		since = time.Unix(1, 0)
	}
	for {
		since = s.read(ctx, c, since)
		_, gone := containers.Get(s.Store, c.MachineID)
		if isOver := !s.until.IsZero() && s.until.Before(s.Clock()); gone != nil || isOver || !retry.Pause(ctx, reconnectPause) {
			return
		}
	}
}

// read passes on events until the connection ends, and returns the time from which to continue.
func (s eventStream) read(ctx context.Context, c *spec.Container, since time.Time) time.Time {
	query := url.Values{"since": {engineTime(since)}}
	if !s.until.IsZero() {
		query.Set("until", engineTime(s.until))
	}
	resp, err := s.engineOf(c.MachineID).send(ctx, http.MethodGet, "/events?"+query.Encode(), nil, nil)
	if err != nil {
		return since
	}
	defer resp.Body.Close()
	lines := bufio.NewScanner(resp.Body)
	for lines.Buffer(nil, maxBody); lines.Scan(); {
		var event events.Message
		if json.Unmarshal(lines.Bytes(), &event) != nil || event.Actor.ID != c.ID || event.Actor.Attributes == nil {
			continue
		}
		event.Actor.Attributes["image"], since = c.Image, time.Unix(0, event.TimeNano+1)
		s.merged <- event
	}
	return since
}

func engineTime(t time.Time) string { return fmt.Sprintf("%d.%09d", t.Unix(), t.Nanosecond()) }
