package api

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/pleiad/pleiad/internal/base/mask"
	"github.com/pleiad/pleiad/internal/control/cluster/nodeaccess"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

// NodeAccess is the service that reaches into nodes.
type NodeAccess interface {
	Logs(ctx context.Context, clusterID, node string, q model.NodeLogQuery, emit func(string) error) error
	Shell(ctx context.Context, clusterID, node string, shell nodeaccess.Shell) (exitCode int, _ error)
	Collect(ctx context.Context, clusterID string, into nodeaccess.Collector) error
	Masker(clusterID string) (mask.Masker, error)
}

const plainText = "text/plain; charset=utf-8"

type nodeLogInput struct {
	NodePath
	Unit   string `query:"unit" maxLength:"256" doc:"A systemd unit, or one of the node's units. Default: the whole journal."`
	Lines  int    `query:"lines" minimum:"0" maximum:"100000" doc:"Number of lines from the end. Default: 200, or the maximum with since."`
	Since  string `query:"since" maxLength:"64" doc:"Leave out the lines before this time, such as 2026-10-01T12:00:00Z or 2h."`
	Follow bool   `query:"follow" doc:"Continue with new lines."`
}

func nodeLogRoute(s *server) {
	o := clusters.op("getNodeLogs", "GET /v1/clusters/{id}/nodes/{node}/logs", "Read the log of a node, with the cluster's secrets masked")
	o.Description += " If the log fails after it has begun, the server aborts the connection."
	o.Responses = map[string]*huma.Response{"200": {
		Description: "The lines.", Content: map[string]*huma.MediaType{"text/plain": {Schema: &huma.Schema{Type: huma.TypeString}}},
	}}
	huma.Register(s.huma, withRoute(o, func(rt *route) { rt.stream = true }), func(ctx context.Context, in *nodeLogInput) (*stream, error) {
		q, err := in.query(ctx, s)
		if err != nil {
			return nil, httpError{s.userError(ctx, err)}
		}
		return &stream{func(c huma.Context) {
			r, w := humago.Unwrap(c)
			streamFromNodes(s, w, r, plainText, func(ctx context.Context, out *progressWriter) error {
				return s.NodeAccess.Logs(ctx, in.ID, in.Node, q, out.send)
			})
		}}, nil
	})
}

func (in *nodeLogInput) query(ctx context.Context, s *server) (model.NodeLogQuery, error) {
	q := model.NodeLogQuery{Unit: input.Word(in.Unit), Lines: in.Lines, Follow: in.Follow}
	if err := in.admit(ctx, s); err != nil {
		return q, err
	}
	if q.Unit != "" {
		noteOf(ctx).entry.Detail += ", unit " + model.Clip(q.Unit)
	}
	if in.Since == "" {
		return q, nil
	}
	since, err := input.Time(in.Since, time.Now())
	if err != nil {
		return q, model.Errorf(model.CodeInvalidQueryParams, "since: %v", err).With("parameter", "since")
	}
	q.SinceTime = since.UnixMilli()
	return q, nil
}

// streamFromNodes serves an answer that keeps nodes busy. It counts as one of the user's consoles, and
// ends when the user loses the permission.
func streamFromNodes(s *server, w http.ResponseWriter, r *http.Request, contentType string, write func(context.Context, *progressWriter) error) {
	release, err := s.limits.admitConsole(noteOf(r.Context()))
	if err != nil {
		s.refuse(w, r, err)
		return
	}
	defer release()
	ctx, stop := s.untilStopping(r.Context())
	defer stop()
	ctx, end := context.WithCancelCause(ctx)
	var watcher sync.WaitGroup
	watched := withOwnNote(r)
	watcher.Go(func() { end(every(ctx, consoleRecheck, func() error { return stillAllowed(s, watched) })) })
	out := newProgressWriter(w, contentType)
	err = write(ctx, out)
	end(nil)
	watcher.Wait()
	switch {
	case err == nil:
	case out.started:
		panic(http.ErrAbortHandler) // the client must notice that the answer is incomplete
	case errors.Is(err, errStopping):
		s.refuse(w, r, model.Errorf(model.CodeStoreUnavailable, "%v", err).WithAction("try again"))
	default:
		s.refuse(w, r, err)
	}
}

// withOwnNote returns a copy of a request that another goroutine may use.
func withOwnNote(r *http.Request) *http.Request {
	return r.WithContext(context.WithValue(r.Context(), noteKey{}, new(*noteOf(r.Context()))))
}

type nodeShellInput struct {
	NodePath
	TerminalQuery
	Command  []string `query:"command,explode" maxItems:"256" doc:"A program and its arguments, each in a parameter of its own. Default: a login shell."`
	Terminal bool     `query:"terminal" default:"true" doc:"Whether the program gets a terminal."`
}

func nodeShellRoute(s *server) {
	o := consoleOperation(s, clusters.op("openNodeShell", "GET /v1/clusters/{id}/nodes/{node}/shell", "Run a shell or a command on a node, as root"))
	o.Description += " Without a terminal, an empty binary message ends the input."
	huma.Register(s.huma, o, func(ctx context.Context, in *nodeShellInput) (*stream, error) {
		if err := in.admit(ctx, s); err != nil {
			return nil, httpError{s.userError(ctx, err)}
		}
		if len(in.Command) > 0 { // its arguments could be secrets
			noteOf(ctx).entry.Detail += ", program " + model.Clip(mask.New(nil).Text(in.Command[0]))
		}
		return openConsole(ctx, s, in.TerminalQuery, "closeNodeShell", func(ctx context.Context, c *console, t hypervisor.Terminal) error {
			shell := nodeaccess.Shell{Terminal: t, Command: in.Command}
			if !in.Terminal {
				shell.Stderr = stderrOf{c}
				c.unattended.Store(true)
			}
			exitCode, err := s.NodeAccess.Shell(ctx, in.ID, in.Node, shell)
			if err == nil {
				c.exitCode = &exitCode
			}
			return err
		})
	})
}

// stderrOf writes the standard error of a console's program.
type stderrOf struct{ console *console }

func (w stderrOf) Write(p []byte) (int, error) {
	return len(p), w.console.send(model.ConsoleMessage{Stderr: p})
}
