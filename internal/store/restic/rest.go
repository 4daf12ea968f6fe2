package restic

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// listType is the version of the protocol whose lists have sizes.
	listType = "application/vnd.x.restic.rest.v2"
	// maxFile is above the largest pack that restic writes.
	maxFile = 256 << 20
	// maxLocks and maxLock limit the memory of a session.
	maxLocks, maxLock = 16, 4 << 10
	// requestTimeout limits the transfer of one file.
	requestTimeout = 15 * time.Minute
)

// requestPath matches the configuration, a folder, or a file, whose name is the SHA-256 of its content.
// The API removes a slash at the end.
var requestPath = regexp.MustCompile(`^(?:|config|(data|index|keys|locks|snapshots)(?:/([0-9a-f]{64})?)?)$`)

// refusal is an answer that says nothing about the storage.
type refusal int

func (r refusal) Error() string { return http.StatusText(int(r)) }

// ServeHTTP serves the session whose token is the request's password.
func (g *Gateway) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_, token, _ := r.BasicAuth()
	found, open := g.sessions.Load(token)

	err, status := error(refusal(http.StatusUnauthorized)), http.StatusBadGateway
	if open {
		err = found.(*Session).serve(w, r)
	}
	if refused, ok := errors.AsType[refusal](err); ok {
		status = int(refused)
	}

	if err != nil { // the error itself could name the storage
		http.Error(w, http.StatusText(status), status)
	}
}

// request is for a folder if name is empty.
type request struct {
	*Session
	w            http.ResponseWriter
	r            *http.Request
	folder, name string
}

func (s *Session) serve(w http.ResponseWriter, r *http.Request) error {
	s.serving.RLock()
	defer s.serving.RUnlock()
	if s.life.Err() != nil {
		return refusal(http.StatusUnauthorized)
	}

	match := requestPath.FindStringSubmatch(strings.TrimPrefix(r.URL.Path, Path))
	if match == nil {
		return refusal(http.StatusNotFound)
	}

	ctx, release := s.Within(r.Context())
	defer release()
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	defer interruptAfter(ctx, w)()

	q := request{s, w, r, match[1], match[2]}
	if match[0] == "config" {
		q.name = "config"
	}

	err := q.dispatch(ctx)
	if _, refused := errors.AsType[refusal](err); !refused && r.Context().Err() == nil && q.folder != "locks" {
		s.note(err)
	}
	return err
}

// interruptAfter keeps a client that stalls from holding a request beyond ctx.
func interruptAfter(ctx context.Context, w http.ResponseWriter) (stop func()) {
	done := make(chan struct{})
	prevent := context.AfterFunc(ctx, func() {
		defer close(done)
		conn := http.NewResponseController(w)
		_ = errors.Join(conn.SetReadDeadline(time.Now()), conn.SetWriteDeadline(time.Now())) // the connection may be closed already
	})

	return func() {
		if !prevent() {
			<-done
		}
	}
}

func (q request) dispatch(ctx context.Context) error {
	reads := q.r.Method == http.MethodGet || q.r.Method == http.MethodHead
	addsBackup := q.r.Method == http.MethodPost && slices.Contains([]string{"data", "index", "snapshots"}, q.folder)

	switch {
	case q.folder == "locks":
		return q.lock()
	case reads && q.name != "":
		return q.get(ctx)
	case reads && q.folder != "":
		return q.list(ctx)
	case q.Access == Read, q.Access == Append && !addsBackup:
		return refusal(http.StatusForbidden)
	case q.name == "": // restic creates the folders
		return nil
	case q.r.Method == http.MethodPost:
		return q.put(ctx)
	case q.r.Method == http.MethodDelete:
		return q.delete(ctx)
	}
	return refusal(http.StatusMethodNotAllowed)
}

// key returns the place of the file in restic's layout for disks and buckets.
func (q request) key() string {
	if q.folder == "data" {
		return path.Join(q.Folder, q.folder, q.name[:2], q.name)
	}
	return path.Join(q.Folder, q.folder, q.name)
}

type listed struct {
	Name string `json:"name"`
	Size int64  `json:"size"`
}

func (q request) list(ctx context.Context) error {
	entries, err := q.Files.Walk(ctx, path.Join(q.Folder, q.folder))
	if err != nil {
		return err
	}

	all := []listed{}
	for _, e := range entries {
		if name := path.Base(e.Name); !strings.HasPrefix(name, ".") {
			all = append(all, listed{name, e.Size})
		}
	}
	return q.answer(all)
}

func (q request) answer(all []listed) error {
	q.w.Header().Set("Content-Type", listType)
	return json.NewEncoder(q.w).Encode(all)
}

func (q request) get(ctx context.Context) error {
	file, err := q.Files.Open(ctx, q.key())
	if errors.Is(err, fs.ErrNotExist) {
		if q.Access != Own || q.r.Method == http.MethodGet { // "init" asks whether the repository exists
			q.end(damaged(fmt.Sprintf("%.20s is missing", path.Join(q.folder, q.name))))
		}
		return refusal(http.StatusNotFound)
	}
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()

	q.w.Header().Set("Content-Type", "application/octet-stream")
	http.ServeContent(q.w, q.r, "", time.Time{}, counted{file, &q.sent})
	return nil
}

type counted struct {
	io.ReadSeeker
	total *atomic.Int64
}

func (c counted) Read(p []byte) (int, error) {
	n, err := c.ReadSeeker.Read(p)
	c.total.Add(int64(n))
	return n, err
}

func (q request) put(ctx context.Context) error {
	size := q.r.ContentLength
	if size <= 0 || size > maxFile {
		return refusal(http.StatusBadRequest)
	}
	if q.Reserve != nil {
		if err := q.Reserve(size); err != nil {
			return err
		}
	}

	content := &verified{from: q.r.Body, left: size, sum: sha256.New(), want: q.name}
	existed, err := q.exists(ctx)
	if err == nil {
		err = q.Files.PutSized(ctx, q.key(), size, content)
	}
	if content.failed.Load() {
		return refusal(http.StatusBadRequest)
	}
	if err != nil {
		return err
	}

	q.stored.Add(size)
	if q.folder != "data" && !existed {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.added = append(q.added, q.key())
	}
	return nil
}

// exists keeps a session from claiming an earlier index or snapshot, which TakeBack would delete.
func (q request) exists(ctx context.Context) (bool, error) {
	if q.folder == "data" {
		return false, nil
	}

	file, err := q.Files.Open(ctx, q.key())
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return true, file.Close()
}

// verified withholds the end of a file whose content does not fit its name. So no upload can change a file.
type verified struct {
	from   io.Reader
	left   int64
	sum    hash.Hash
	want   string
	failed atomic.Bool
}

func (v *verified) Read(p []byte) (int, error) {
	if v.left == 0 && !v.failed.Load() {
		return 0, io.EOF
	}

	n, err := v.from.Read(p[:min(int64(len(p)), v.left)])
	v.sum.Write(p[:n])
	v.left -= int64(n)

	cutShort := v.left > 0 && err != nil
	changed := v.left == 0 && v.want != "config" && hex.EncodeToString(v.sum.Sum(nil)) != v.want
	if cutShort || changed {
		v.failed.Store(true)
		return 0, errors.New("the content does not fit the name")
	}
	return n, nil
}

func (q request) delete(ctx context.Context) error {
	if q.Confirm != nil {
		if err := q.Confirm(ctx); err != nil {
			q.end(err)
			return err
		}
	}
	return q.Files.Delete(ctx, q.key())
}

func (q request) lock() error {
	content, err := io.ReadAll(io.LimitReader(q.r.Body, maxLock))
	if err != nil {
		return err
	}

	q.mu.Lock()
	defer q.mu.Unlock()

	switch held, exists := q.locks[q.name]; {
	case q.name == "":
		all := []listed{}
		for name, held := range q.locks {
			all = append(all, listed{name, int64(len(held))})
		}
		return q.answer(all)
	case q.r.Method == http.MethodPost && len(q.locks) < maxLocks:
		q.locks[q.name] = content
	case !exists:
		return refusal(http.StatusNotFound)
	case q.r.Method == http.MethodDelete:
		delete(q.locks, q.name)
	default:
		http.ServeContent(q.w, q.r, "", time.Time{}, bytes.NewReader(held))
	}
	return nil
}
