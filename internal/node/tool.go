package node

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/endpoint"
	"github.com/pleiad/pleiad/internal/node/wire"
)

const toolUsage = `usage:
  pleiad-agent backup ID
  pleiad-agent changes put NAME FILE | has NAME | mark TIME POSITION | close [TIME] | await | get NAME
  pleiad-agent endpoint serve | left`

const (
	changesTimeout = 10 * time.Minute
	// backupTimeout is the longest timeout of a step.
	backupTimeout = 24 * time.Hour
)

// Tool is the command with which a kind's scripts use BackupSocket. docs/reference/kind-data.md explains it.
// It also runs package endpoint.
type Tool struct {
	Socket   string
	Out, Err io.Writer
}

// Run returns the exit status: 1 for a file that does not exist, and 2 for any other failure.
func (t Tool) Run(ctx context.Context, args []string) int {
	err := t.run(ctx, args)
	if err == nil {
		return 0
	}
	missing := errors.Is(err, model.ErrorOf(model.CodeBackupNotFound))
	if !missing || args[0] == "backup" { // scripts expect that a log does not have a file
		_, _ = fmt.Fprintln(t.Err, "error:", err)
	}
	if missing {
		return 1
	}
	return 2
}

func (t Tool) run(ctx context.Context, args []string) error {
	switch strings.Join(args, " ") {
	case "endpoint serve":
		return endpoint.Node{Log: slog.New(slog.NewTextHandler(t.Out, nil))}.Serve(ctx)
	case "endpoint left":
		return endpoint.Node{}.CheckLeft(ctx)
	}

	if len(args) == 2 && args[0] == "backup" {
		ctx, cancel := context.WithTimeout(ctx, backupTimeout)
		defer cancel()
		return t.call(ctx, http.MethodGet, wire.PathBackup+url.PathEscape(args[1]), nil, t.Out)
	}
	ctx, cancel := context.WithTimeout(ctx, changesTimeout)
	defer cancel()
	is := func(verb string, operands int) bool {
		return len(args) == 2+operands && args[0] == "changes" && args[1] == verb
	}
	switch {
	case is("put", 2):
		return t.put(ctx, args[2], args[3])
	case is("has", 1):
		return t.call(ctx, http.MethodGet, wire.PathChangesSaved+url.PathEscape(args[2]), nil, io.Discard)
	case is("mark", 2):
		return t.post(ctx, wire.PathChangesMark, args[2], args[3])
	case is("close", 0):
		return t.call(ctx, http.MethodPost, wire.PathChangesClose, strings.NewReader("{}"), io.Discard)
	case is("close", 1):
		return t.post(ctx, wire.PathChangesClose, args[2], "")
	case is("await", 0):
		return t.await(ctx)
	case is("get", 1):
		return t.call(ctx, http.MethodGet, wire.PathChangesFile+url.PathEscape(args[2]), nil, t.Out)
	}
	return errors.New(toolUsage)
}

// put takes a file, because it could not tell whether the writer of a pipe has failed.
func (t Tool) put(ctx context.Context, name, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	return t.call(ctx, http.MethodPut, wire.PathChangesFile+url.PathEscape(name), file, io.Discard)
}

// post sends a wire.Mark.
func (t Tool) post(ctx context.Context, path, text, position string) error {
	at, err := input.Time(text, time.Now())
	if err != nil {
		return err
	}
	body, err := json.Marshal(wire.Mark{Time: at.UnixMilli(), Position: position})
	if err != nil {
		return err
	}
	return t.call(ctx, http.MethodPost, path, bytes.NewReader(body), io.Discard)
}

// await prints the position of the last mark, once the log reaches the target of the restore.
func (t Tool) await(ctx context.Context) error {
	var answer bytes.Buffer
	ask := func() error { return t.call(ctx, http.MethodGet, wire.PathChangesMark, nil, &answer) }
	err := ask()
	for errors.Is(err, model.ErrorOf(model.CodeConcurrentTask)) && retry.Pause(ctx, time.Second) {
		err = ask()
	}
	if err != nil {
		return err
	}
	var last wire.Mark
	if err := json.Unmarshal(answer.Bytes(), &last); err != nil {
		return err
	}
	_, err = fmt.Fprintln(t.Out, last.Position)
	return err
}

func (t Tool) call(ctx context.Context, method, path string, body io.Reader, answer io.Writer) error {
	req, err := http.NewRequestWithContext(ctx, method, "http://agent"+path, body)
	if err != nil {
		return err
	}
	if method == http.MethodPost {
		req.Header.Set("Content-Type", "application/json")
	}
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", t.Socket)
	}
	return copyAnswer(&http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}, req, answer)
}
