package machined

import (
	"context"
	"errors"
	"log/slog"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/hypervisor/machine/link"
	"github.com/pleiad/pleiad/internal/model"
)

// helloInterval is how soon a machine learns of a new server or a new CA.
const helloInterval = 30 * time.Second

// service is a running machine.
type service struct {
	*Machine
	log *slog.Logger
	id  atomic.Pointer[identity]
}

// Run starts the node if it should run, and then answers the servers until ctx ends.
func (m *Machine) Run(ctx context.Context, log *slog.Logger) error {
	id, err := m.identity()
	if err != nil {
		return err
	}
	if id.Name == "" {
		return model.Errorf(model.CodeStateError, "this machine has not joined").WithAction("run the command that 'pleiad machine token' prints")
	}
	if err := m.host.Resume(ctx); err != nil {
		log.Error("cannot start the node", "error", err) // a server can try again, or replace it
	}
	s := &service{Machine: m, log: log}
	s.id.Store(&id)
	var links sync.WaitGroup
	defer links.Wait()
	linked := map[string]context.CancelFunc{}
	failures := failureLog{log: log, message: "cannot report to any server"}
	for {
		servers := s.id.Load().Servers
		for url, hangUp := range linked {
			if !slices.Contains(servers, url) {
				hangUp()
				delete(linked, url)
			}
		}
		for _, url := range servers {
			if linked[url] == nil {
				own, hangUp := context.WithCancel(ctx)
				linked[url] = hangUp
				links.Go(func() { s.stayLinked(own, url) })
			}
		}
		changed, err := s.hello(ctx)
		failures.note(ctx, err)
		if !changed && !retry.Pause(ctx, retry.Jitter(helloInterval)) {
			return nil
		}
	}
}

func (s *service) server(url string) server {
	id := s.id.Load()
	return server{url: url, key: id.Key, cas: id.CAs}
}

// hello reports to the first server that answers, and stores what has changed about the servers.
func (s *service) hello(ctx context.Context) (changed bool, failures error) {
	status, err := s.host.Status()
	if err != nil {
		return false, err
	}
	id := *s.id.Load()
	for _, url := range append(slices.Clone(id.Servers), id.JoinedAt) {
		welcome, err := s.server(url).post(ctx, link.PathHello, link.Hello{Inventory: status.Inventory})
		if err != nil {
			failures = errors.Join(failures, err)
			continue
		}
		if reflect.DeepEqual(welcome, id.Welcome) {
			return false, nil
		}
		id.Welcome = welcome
		s.id.Store(&id)
		return true, s.remember(id)
	}
	return false, failures
}

// stayLinked answers one server, and calls it again whenever the connection ends.
func (s *service) stayLinked(ctx context.Context, url string) {
	log := s.log.With("server", url)
	failures := failureLog{log: log, message: "cannot connect"}
	// A server waits only 15 seconds for a machine after it has started.
	backoff := retry.Backoff{First: 500 * time.Millisecond, Limit: 10 * time.Second}
	for {
		err := s.answer(ctx, url, log)
		if failures.note(ctx, err); err == nil {
			backoff.Reset()
		}
		pause := backoff.Next()
		if errors.Is(err, model.ErrorOf(model.CodeInvalidAuthToken)) { // the server would block the address for guessing
			pause = time.Minute
		}
		if !retry.Pause(ctx, pause) {
			return
		}
	}
}

func (s *service) answer(ctx context.Context, url string, log *slog.Logger) error {
	status, err := s.host.Status()
	if err != nil {
		return err
	}
	conn, err := s.server(url).open(ctx, status.Inventory.Interfaces)
	if err != nil {
		return err
	}
	log.Info("connected")
	s.host.Handlers().Serve(ctx, conn)
	log.Info("disconnected")
	return nil
}

// failureLog logs a failure once, until it changes.
type failureLog struct {
	log           *slog.Logger
	message, last string
}

func (f *failureLog) note(ctx context.Context, err error) {
	switch {
	case err == nil:
		f.last = ""
	case err.Error() != f.last && ctx.Err() == nil:
		f.last = err.Error()
		f.log.Warn(f.message, "error", err)
	}
}
