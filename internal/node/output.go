package node

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"

	"github.com/pleiad/pleiad/internal/node/wire"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// uploadOutput uploads a backup while its command writes it. The command runs again for each
// controller that it must try.
func (x *executor) uploadOutput(ctx context.Context, t *plan.Transfer) outcome {
	var failures []error
	for _, base := range x.client.controllers() {
		command, err := x.uploadOutputTo(ctx, base, t)
		if command.err != nil || err == nil {
			return command
		}
		failures = append(failures, err)
	}
	return outcome{err: errors.Join(failures...)}
}

// uploadOutputTo returns a failure of the command if that ended the upload, and otherwise the upload's error.
func (x *executor) uploadOutputTo(ctx context.Context, base string, t *plan.Transfer) (outcome, error) {
	timeout := seconds(t.TimeoutSeconds)
	ctx, cancel := context.WithTimeout(ctx, timeout+defaultTimeout) // the command's own timeout has the better message
	defer cancel()
	running, stop := context.WithCancel(ctx)
	defer stop()
	r, w, err := os.Pipe()
	if err != nil {
		return outcome{}, err
	}
	defer func() { _ = r.Close() }()
	body := &commandOutput{pipe: r, stop: stop, ended: make(chan struct{})}
	go func() {
		defer close(body.ended)
		if out, err := x.run(running, timeout, Cmd{Argv: t.From.Argv, Env: t.From.Env, Stdin: t.From.Stdin, Stdout: w}); err != nil {
			body.result = failed(err, out)
			_ = r.Close() // a child may still hold the other end
		}
		_ = w.Close()
	}()

	req, err := http.NewRequestWithContext(ctx, http.MethodPut, base+wire.PathBackup+url.PathEscape(t.BackupID), body)
	if err == nil {
		err = x.client.stream(base, req, io.Discard)
	}
	stop()
	<-body.ended
	if errors.Is(body.result.err, context.Canceled) {
		return outcome{}, cmp.Or(err, body.result.err)
	}
	return body.result, err
}

// commandOutput ends with an error unless its command succeeds, so that no controller takes a part for the whole.
type commandOutput struct {
	pipe   io.Reader
	stop   func()
	ended  chan struct{}
	result outcome // valid once ended is closed
}

func (c *commandOutput) Read(p []byte) (int, error) {
	n, err := c.pipe.Read(p)
	if err != nil {
		<-c.ended
		err = cmp.Or(c.result.err, err)
	}
	return n, err
}

// Close stops the command. net/http calls it when the request has ended, and may then wait for Read.
func (c *commandOutput) Close() error {
	c.stop()
	return nil
}
