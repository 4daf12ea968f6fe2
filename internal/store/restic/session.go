package restic

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store/blob"
)

// Path is where a Gateway serves the repository of a session.
const Path = "/node/v1/repository/"

// patience is how long requests to the storage may fail without one that succeeds. restic alone would try for a quarter of an hour.
const patience = 20 * time.Second

// Access is what a session may do. Each value includes the ones before it.
type Access int

// Values of Access.
const (
	Read Access = iota
	// Append adds backups. It cannot delete or change a file.
	Append
	Own
)

// Grant describes a session.
type Grant struct {
	Files    blob.Store
	Folder   string
	Password string
	Access   Access
	// Reserve is asked before a file is stored, and Confirm before one is deleted. An error ends the session. Both are optional.
	Reserve func(size int64) error
	Confirm func(context.Context) error
}

// Gateway serves the open sessions. Its zero value has none.
type Gateway struct {
	Engine
	// WorkDir has restic's temporary files on this machine.
	WorkDir string

	sessions sync.Map // of *Session, by token
}

// Session is one job's access to a repository.
type Session struct {
	Grant
	Program Program

	gateway *Gateway
	token   string
	life    context.Context
	end     context.CancelCauseFunc
	// sent and stored count bytes.
	sent, stored atomic.Int64
	// failingSince is nil while the storage works.
	failingSince atomic.Pointer[time.Time]
	// serving is held for reading by each request.
	serving sync.RWMutex

	mu    sync.Mutex
	locks map[string][]byte
	// added has the new index files and snapshots.
	added []string
}

var errClosed = errors.New("the session is closed")

// Open starts a session, which the caller must close.
func (g *Gateway) Open(ctx context.Context, grant Grant) (*Session, error) {
	program, err := g.Find(ctx)
	if err != nil {
		return nil, err
	}

	s := &Session{Grant: grant, Program: program, gateway: g, token: rand.Text(), locks: map[string][]byte{}}
	s.life, s.end = context.WithCancelCause(ctx)
	g.sessions.Store(s.token, s)
	return s, nil
}

// Close returns once no request can change the repository any more.
func (s *Session) Close() {
	s.end(errClosed)

	s.serving.Lock()
	defer s.serving.Unlock()
	s.gateway.sessions.Delete(s.token)
}

// Seal leaves the session only Read access, once its running requests have ended.
func (s *Session) Seal() {
	s.serving.Lock()
	defer s.serving.Unlock()
	s.Access = Read
}

// Within returns a context that also ends if the session fails.
func (s *Session) Within(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(s.life, func() { cancel(context.Cause(s.life)) })
	return ctx, func() {
		stop()
		cancel(nil)
	}
}

// Failure returns what has ended the session before it was closed, or nil. It can name the storage.
func (s *Session) Failure() error {
	if cause := context.Cause(s.life); !errors.Is(cause, errClosed) {
		return cause
	}
	return nil
}

// Stored returns how many bytes the session has added to the repository.
func (s *Session) Stored() int64 { return s.stored.Load() }

// Sent returns how many bytes restic has read from the repository.
func (s *Session) Sent() int64 { return s.sent.Load() }

// Location returns the value of RESTIC_REPOSITORY for a server with the gateway. It is a secret.
func (s *Session) Location(server *url.URL) string {
	return "rest:" + (&url.URL{Scheme: server.Scheme, Host: server.Host, User: url.UserPassword("job", s.token), Path: Path}).String()
}

// note takes the outcome of a request to the storage.
func (s *Session) note(err error) {
	if err == nil {
		s.failingSince.Store(nil)
		return
	}

	s.failingSince.CompareAndSwap(nil, new(time.Now()))
	since := s.failingSince.Load()
	if _, isFinal := errors.AsType[*model.Error](err); isFinal || since != nil && time.Since(*since) >= patience {
		s.end(err)
	}
}

// damagePattern matches what restic says of files that are not as it has written them.
var damagePattern = regexp.MustCompile(`ciphertext verification failed|(invalid|wrong) data returned|not found in (repository|index)|` +
	`no key found|no matching ID|repository contains errors|is too (small|short)|Unknown blob|unexpected EOF|packs from index missing`)

func damaged(what string) *model.Error {
	return model.Errorf(model.CodeBackupDamaged, "the backup's files are damaged: %s", what).
		WithAction("choose another backup; the next one starts afresh")
}

// Explain returns why restic has failed, given the end of its standard error.
func (s *Session) Explain(complaint string) error {
	if s.life.Err() != nil {
		return context.Cause(s.life)
	}

	complaint = model.Printable(strings.ReplaceAll(complaint, s.token, "***"))
	if found := damagePattern.FindString(complaint); found != "" {
		return damaged("restic reports: " + found)
	}
	return model.Errorf(model.CodeBackupFailed, "%s", cmp.Or(plan.Cause(causeIn(complaint)), "restic has ended without a message")).
		WithAction("try again")
}

// causeIn returns restic's first complaint about a file, because its last line only counts them.
func causeIn(complaint string) string {
	for line := range strings.Lines(complaint) {
		if strings.HasPrefix(line, "ignoring error for") {
			return strings.TrimPrefix(line, "ignoring ")
		}
	}
	return complaint
}
