package api

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"reflect"
	"strings"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// Tasks is the service that manages tasks.
type Tasks interface {
	// WatchTask calls changed with the current task, and again after each change, from
	// one goroutine. It returns nil when the task has ended, or the error of changed or ctx.
	WatchTask(ctx context.Context, id string, changed func(model.Task) error) error
	// CancelTask ends a running task, and returns the task that undoes its work.
	CancelTask(ctx context.Context, id string) (*model.Task, error)
	// TaskTimeline returns the steps of a task, and what the nodes of its cluster did in that time.
	TaskTimeline(ctx context.Context, task *model.Task) (model.Timeline, error)
}

var tasks = &noun[model.Task]{
	description: description{tag: "tasks", kind: "task", path: "/v1/tasks", notFound: model.CodeTaskNotFound},
	source: func(from objects) Source[model.Task] {
		return withQueries{stored(store.Tasks, "entityId", "state", "projectId", "tenantId")(from), vmSource(from)}
	},
	head:  func(v *model.Task) head { return head{&v.ID, &v.Kind, &v.SelfLink, "", nil, nil} },
	place: taskPlace,
	filters: map[string]func(*model.Task) []string{
		"state":      value(func(v *model.Task) string { return string(v.State) }),
		"kind":       value(func(v *model.Task) string { return v.Entity.Kind }), // Photon's name for entityKind in lists of a project
		"entityId":   value(func(v *model.Task) string { return v.Entity.ID }),
		"entityKind": value(func(v *model.Task) string { return v.Entity.Kind }),
		"projectId":  value(func(v *model.Task) string { return v.ProjectID }),
		"tenantId":   value(func(v *model.Task) string { return v.TenantID }),
	},
	complete: func(v *model.Task) {
		orEmpty(&v.Steps)
		if v.Operation == model.GetMKSTicket && time.Since(time.UnixMilli(v.EndTime)) > model.TicketLife {
			v.ResourceProperties = nil // the ticket has expired
		}
	},
}

// resultTime is how long users can read a finished task just because they asked for it. They
// need that after deleting the object that gave them their role.
const resultTime = 5 * time.Minute

func taskPlace(t *model.Task) place {
	at := place{tenantID: t.TenantID, projectID: t.ProjectID, personal: t.Operation == model.GetMKSTicket}
	switch t.Entity.Kind {
	case "cluster":
		at.clusterID = t.Entity.ID
	case "vm":
		at.vmID = t.Entity.ID
	}
	if t.RequestedBy != "" && (!t.State.Finished() || time.Since(time.UnixMilli(t.EndTime)) < resultTime) {
		at.bindings = []model.RoleBinding{policy.Bind(t.RequestedBy, model.RoleViewer)}
	}
	return at
}

// withQueries adds the tasks that are not stored, with just enough fields to check permissions.
type withQueries struct {
	Source[model.Task]
	vms Source[model.VM]
}

func (s withQueries) Get(ctx context.Context, id string) (*model.Task, error) {
	vm, isQuery := strings.CutPrefix(id, model.NetworksTaskPrefix)
	if !isQuery {
		return s.Source.Get(ctx, id)
	}
	if _, err := s.vms.Get(ctx, vm); err != nil {
		return nil, err
	}
	return &model.Task{ID: id, Entity: model.Entity{ID: vm, Kind: "vm"}}, nil
}

// currentTask returns a stored task, or repeats the query of one that is not stored.
func currentTask(ctx context.Context, s *server, id string) (*model.Task, error) {
	t, err := tasks.get(ctx, s.objects, id)
	if err == nil && strings.HasPrefix(id, model.NetworksTaskPrefix) {
		return s.VMs.VMNetworks(ctx, t.Entity.ID)
	}
	return t, err
}

func taskRoutes(s *server) {
	list(s, tasks.op("listTasks", "GET /v1/tasks", "List tasks"), tasks, "entityId", "entityKind", "state")
	huma.Register(s.huma, tasks.op("getTask", "GET /v1/tasks/{id}", "Show a task"), func(ctx context.Context, in *byID) (*answer[model.Task], error) {
		return answerTask(ctx, s)(currentTask(ctx, s, in.ID))
	})
	eventsRoute(s, tasks.op("followTask", "GET /v1/tasks/{id}/events", "Follow a task"))
	timelineRoute(s, tasks.op("getTaskTimeline", "GET /v1/tasks/{id}/timeline", "Show where the time of a task went"))
	cancelRoute(s)
}

func timelineRoute(s *server, o huma.Operation) {
	huma.Register(s.huma, o, func(ctx context.Context, in *byID) (*answer[model.Timeline], error) {
		t, err := currentTask(ctx, s, in.ID)
		if err != nil {
			return nil, httpError{s.userError(ctx, err)}
		}
		line, err := s.Tasks.TaskTimeline(ctx, t)
		return answered(ctx, s, line, err)
	})
}

// stream is the output of an operation that writes its own answer.
type stream struct{ Body func(huma.Context) }

// keepAlive is the interval between the comments that keep a silent event stream open.
const keepAlive = 15 * time.Second

func eventsRoute(s *server, o huma.Operation) {
	o.Description = "Server-sent events named task. The first contains the current task, the others the task after each change. " +
		"The stream ends when the task ends. If it ends earlier, because the server stops or the token expires, follow the task again."
	taskSchema := s.huma.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[model.Task](), true, "Task")
	o.Responses = map[string]*huma.Response{"200": {
		Description: "The task after each change.",
		Content:     map[string]*huma.MediaType{"text/event-stream": {Schema: taskSchema}},
	}}
	o = withRoute(o, func(rt *route) { rt.stream = true })
	huma.Register(s.huma, o, func(ctx context.Context, in *byID) (*stream, error) {
		t, err := currentTask(ctx, s, in.ID)
		if err != nil {
			return nil, httpError{s.userError(ctx, err)}
		}
		return &stream{func(c huma.Context) {
			r, w := humago.Unwrap(c)
			follow(ctx, s, w, t, func() bool {
				_, err := reauthorize(s, r)
				return err == nil
			})
		}}, nil
	})
}

// follow writes the changes of a task until the task ends, the client disconnects or is no
// longer allowed to see it, or the server stops.
func follow(ctx context.Context, s *server, w http.ResponseWriter, first *model.Task, allowed func() bool) {
	id := first.ID
	var watch sync.WaitGroup
	defer watch.Wait()
	ctx, release := s.untilStopping(ctx)
	defer release()
	changes := make(chan model.Task)
	watch.Go(func() {
		defer close(changes)
		send := func(t model.Task) error {
			select {
			case changes <- t:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		if strings.HasPrefix(id, model.NetworksTaskPrefix) {
			_ = send(*first) // an error means that the stream has ended
			return
		}
		if err := s.Tasks.WatchTask(ctx, id, send); err != nil && ctx.Err() == nil {
			s.log.Error("cannot follow a task", "request", requestID(ctx), "task", id, "error", err)
		}
	})

	w.Header().Set("Content-Type", "text/event-stream")
	w.WriteHeader(http.StatusOK)
	events := eventWriter{w, http.NewResponseController(w)}
	beat := time.NewTicker(keepAlive)
	defer beat.Stop()
	err := events.send(": following")
	for err == nil {
		select {
		case t, more := <-changes:
			if !more || !allowed() {
				return
			}
			err = events.task(&t)
		case <-beat.C:
			if !allowed() {
				return
			}
			err = events.send(": keep-alive")
		case <-ctx.Done():
			return
		}
	}
}

// eventWriter writes server-sent events. It returns an error if the client has
// disconnected or stopped reading.
type eventWriter struct {
	w    io.Writer
	conn *http.ResponseController
}

func (e eventWriter) task(t *model.Task) error {
	b, err := json.Marshal(tasks.present(t))
	if err != nil {
		return err
	}
	return e.send("event: task\ndata: " + string(b))
}

func (e eventWriter) send(event string) error {
	if err := e.conn.SetWriteDeadline(time.Now().Add(stallTimeout)); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return err
	}
	if _, err := io.WriteString(e.w, event+"\n\n"); err != nil {
		return err
	}
	return e.conn.Flush()
}
