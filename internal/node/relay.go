package node

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/wire"
)

const (
	// BackupSocket is where the agent relays requests for backups and change logs to the controllers,
	// so that a kind's scripts need neither the node's key nor the controllers' addresses.
	BackupSocket = "/run/pleiad-backup/socket"
	// backupGroup may use the socket, if the image has such a group. Otherwise only root may.
	backupGroup = "pleiad-backup"
)

// listenForScripts opens a socket, and returns the function that serves it until ctx ends.
func listenForScripts(ctx context.Context, path string, c *Client, log *slog.Logger) func() {
	listener, err := openSocket(ctx, path)
	if err != nil { // all other work can continue
		return func() { log.Warn("cannot open the socket for backups", "error", err) }
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+wire.PathBackup+"{id}", c.relay)
	mux.HandleFunc(wire.PathChanges, c.relay)
	server := &http.Server{Handler: mux, ReadHeaderTimeout: requestTimeout}
	return func() {
		defer context.AfterFunc(ctx, func() { _ = server.Close() })()
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			log.Warn("the socket for backups has failed", "error", err)
		}
	}
}

// openSocket leaves the control of access to the socket's directory.
func openSocket(ctx context.Context, path string) (net.Listener, error) {
	dir := filepath.Dir(path)
	if err := os.RemoveAll(dir); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, err
	}
	if group, err := user.LookupGroup(backupGroup); err == nil {
		id, _ := strconv.Atoi(group.Gid) // always a number on Linux
		if err := os.Chown(dir, -1, id); err != nil {
			return nil, err
		}
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "unix", path)
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, 0o666); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	return listener, nil
}

// relay tries one controller after the other, because each has a disk of its own. The script sets the deadline.
func (c *Client) relay(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, wire.MaxChanges))
	if err != nil {
		refuseScript(w, err)
		return
	}
	answer := &startedWriter{Writer: w}
	var failures []error
	for _, base := range c.controllers() {
		req, err := http.NewRequestWithContext(r.Context(), r.Method, base+r.URL.EscapedPath(), bytes.NewReader(body))
		if err == nil {
			req.Header.Set("Content-Type", r.Header.Get("Content-Type"))
			err = c.stream(base, req, answer)
		}
		if err == nil {
			return
		}
		if answer.started {
			panic(http.ErrAbortHandler)
		}
		failures = append(failures, err)
	}
	refuseScript(w, errors.Join(failures...))
}

// refuseScript answers with the first refusal of a controller in err, if there is one.
func refuseScript(w http.ResponseWriter, err error) {
	cause, refused := errors.AsType[*model.Error](err)
	if !refused {
		cause = model.Errorf(model.CodeInternalError, "%v", err)
	}
	w.WriteHeader(cause.Code.Status())
	_ = json.NewEncoder(w).Encode(cause) // the script may have given up
}

type startedWriter struct {
	io.Writer
	started bool
}

func (w *startedWriter) Write(p []byte) (int, error) {
	w.started = true
	return w.Writer.Write(p)
}
