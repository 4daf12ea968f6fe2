package client

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"time"

	"github.com/pleiad/pleiad/client/types"
)

// Tasks is the client for tasks.
type Tasks struct {
	reader[types.Task]
	c *Client
}

// List lists tasks. The filters are entityId, entityKind and state.
func (k Tasks) List(ctx context.Context, filters ...Filter) ([]types.Task, error) {
	return all[types.Task](ctx, k.c, at("tasks"), filters...)
}

// Timeline returns the steps of a task, and what the nodes of its cluster did in that time.
func (k Tasks) Timeline(ctx context.Context, id string) (*types.Timeline, error) {
	return get[types.Timeline](ctx, k.c, at("tasks", id, "timeline"))
}

// Cancel ends a running task, and returns the task that undoes its work.
func (k Tasks) Cancel(ctx context.Context, id string) (*types.Task, error) {
	return k.c.create(ctx, at("tasks", id, "cancel"), nil)
}

// Wait waits until a task has ended and returns it. changed may be nil; it is
// called for each change. If the task failed, the error is its first cause, a *types.Error.
func (k Tasks) Wait(ctx context.Context, id string, changed func(types.Task)) (*types.Task, error) {
	var last types.Task
	err := k.Follow(ctx, id, func(t types.Task) error {
		last = t
		if changed != nil {
			changed(t)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if last.State != types.TaskError {
		return &last, nil
	}
	for _, step := range last.Steps {
		if step.State == types.TaskError && len(step.Errors) > 0 {
			return &last, &step.Errors[0]
		}
	}
	return &last, types.Errorf(types.CodeInternalError, "task %s (%s) failed without a reason", last.ID, last.Operation)
}

const (
	pollInterval = time.Second
	// outageLimit is how long Follow retries while no server can be reached, so that
	// it survives a restart of the server or a failover.
	outageLimit = 2 * time.Minute
	// streamTimeout is how long an event stream may be silent. The server sends a
	// comment every 15 seconds.
	streamTimeout = 45 * time.Second
	maxEvent      = 4 << 20 // bytes
)

// Follow calls changed with the task, and again after each change, and returns nil
// when the task has ended. It retries if the server is unreachable for a while. It
// returns early if the server refuses or changed returns an error.
func (k Tasks) Follow(ctx context.Context, id string, changed func(types.Task) error) error {
	f := follower{changed: changed}
	lastAnswer := time.Now()
	streaming := true // false once a stream delivers nothing, e.g. because a proxy buffers it
	for {
		var err error
		if streaming {
			before := f.updates
			err = k.stream(ctx, id, f.update)
			streaming = f.updates > before || err != nil
		}
		if !f.done && !refused(err) && ctx.Err() == nil {
			// There is no stream, or it ended before the task did: poll.
			var t *types.Task
			if t, err = k.Get(ctx, id); err == nil {
				lastAnswer = time.Now()
				f.update(t)
			}
		}
		switch {
		case f.done:
			return f.err
		case ctx.Err() != nil:
			return ctx.Err()
		case refused(err), err != nil && time.Since(lastAnswer) > outageLimit:
			return err
		}
		select {
		case <-time.After(pollInterval):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// refused reports whether the server refused the request, so that a retry is pointless.
func refused(err error) bool {
	var answer *ResponseError
	return errors.As(err, &answer) && answer.Status < http.StatusInternalServerError && answer.Status != http.StatusTooManyRequests
}

// follower calls changed for each update that differs from the one before.
type follower struct {
	changed func(types.Task) error
	last    types.Task
	updates int
	done    bool  // the task has ended, or changed has failed
	err     error // returned by changed
}

// update receives the current task and reports whether to continue.
func (f *follower) update(t *types.Task) bool {
	if f.updates++; f.updates == 1 || !reflect.DeepEqual(f.last, *t) {
		f.last = *t
		f.err = f.changed(*t)
	}
	f.done = f.err != nil || t.State.Finished()
	return !f.done
}

// stream calls update for each event of a task until update returns false or the stream ends.
func (k Tasks) stream(ctx context.Context, id string, update func(*types.Task) bool) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watchdog := time.AfterFunc(streamTimeout, cancel)
	defer watchdog.Stop()
	response, err := k.c.open(ctx, request{
		method: http.MethodGet, path: at("tasks", id, "events"), header: http.Header{"Accept": {"text/event-stream"}},
	})
	if err != nil {
		return err
	}
	defer response.Body.Close()
	lines := bufio.NewScanner(response.Body)
	lines.Buffer(nil, maxEvent)
	for lines.Scan() {
		watchdog.Reset(streamTimeout)
		data, ok := bytes.CutPrefix(lines.Bytes(), []byte("data: "))
		if !ok { // the event's name, a blank line or a comment
			continue
		}
		t := new(types.Task)
		if err := json.Unmarshal(data, t); err != nil {
			return fmt.Errorf("decode an event of task %s: %w", id, err)
		}
		if !update(t) {
			return nil
		}
	}
	return lines.Err()
}
