package restic

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"sync"
	"time"
)

// The methods in this file run restic on the server.

// Init creates the repository.
func (s *Session) Init(ctx context.Context) error {
	return s.run(ctx, nil, io.Discard, "init", "--repository-version", "2")
}

// BackUpStream stores what write writes as one file. If write fails, there is no snapshot.
func (s *Session) BackUpStream(ctx context.Context, l Label, write func(io.Writer) error, report *Report) error {
	err := s.run(ctx, write, report, append(l.BackupArgs(), "--stdin", "--stdin-filename", l.Name)...)
	if err == nil && report.Snapshot == "" {
		return errors.New("restic has not reported a snapshot")
	}
	return err
}

// Dump writes the file of BackUpStream. It fails at the first damaged part.
func (s *Session) Dump(ctx context.Context, snapshot, name string, w io.Writer) error {
	return s.run(ctx, nil, w, "dump", snapshot, "/"+name)
}

// Try fails unless restic can load the repository's index and a snapshot.
func (s *Session) Try(ctx context.Context, snapshot string) error {
	return s.run(ctx, nil, io.Discard, "ls", snapshot, "/.")
}

// TakeBack deletes the index files and the snapshots that the session has added. One that restic cannot read would make it
// refuse the whole repository.
func (s *Session) TakeBack(ctx context.Context) (err error) {
	s.mu.Lock()
	added := slices.Clone(s.added)
	s.mu.Unlock()

	for _, key := range slices.Backward(added) {
		if err := s.Files.Delete(ctx, key); err != nil {
			return err
		}
	}
	return nil
}

// Snapshot is a part of a backup.
type Snapshot struct {
	ID   string   `json:"id"`
	Tags []string `json:"tags"`
}

// Snapshots lists those of the repository.
func (s *Session) Snapshots(ctx context.Context) (all []Snapshot, _ error) {
	var out bytes.Buffer
	if err := s.run(ctx, nil, &out, "snapshots", "--json"); err != nil {
		return nil, err
	}

	err := json.Unmarshal(out.Bytes(), &all)
	return all, err
}

// Prune deletes snapshots, and the data that no other one needs.
func (s *Session) Prune(ctx context.Context, snapshots []string) error {
	const perCommand = 500

	for some := range slices.Chunk(snapshots, perCommand) {
		if err := s.run(ctx, nil, io.Discard, append([]string{"forget"}, some...)...); err != nil {
			return err
		}
	}
	return s.run(ctx, nil, io.Discard, "prune")
}

// Check verifies that all files of all snapshots exist, and reads a sample of them.
func (s *Session) Check(ctx context.Context) error {
	return s.run(ctx, nil, io.Discard, "check", "--read-data-subset", "1%")
}

// run starts restic with a listener of its own on loopback. input may be nil.
func (s *Session) run(ctx context.Context, input func(io.Writer) error, output io.Writer, args ...string) error {
	ctx, release := s.Within(ctx)
	defer release()

	if imitate := s.gateway.Imitation; imitate != nil {
		return imitate(ctx, s.Location(&url.URL{Scheme: "http", Host: "localhost"}), args, input, output)
	}

	address, stop, err := s.gateway.listen(ctx)
	if err != nil {
		return err
	}
	defer stop()

	work, err := s.gateway.newWorkDir()
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(work) }() // Clean finds what is left

	var complaint Complaint
	out := &watchedWriter{to: output, failed: release}
	cmd := exec.CommandContext(ctx, s.Program.Path, args...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = out, &complaint, dieWithServer()
	cmd.Env = []string{"RESTIC_REPOSITORY=" + s.Location(address), "RESTIC_PASSWORD=" + s.Password, "RESTIC_PROGRESS_FPS=0.5",
		"RESTIC_CACHE_DIR=" + work, "TMPDIR=" + work}

	inputErr, err := feed(cmd, input)
	switch _, exited := errors.AsType[*exec.ExitError](err); {
	case out.err != nil:
		return out.err
	case s.life.Err() == nil && ctx.Err() != nil:
		return context.Cause(ctx)
	case s.life.Err() == nil && inputErr != nil:
		return inputErr
	case exited, s.life.Err() != nil:
		return s.Explain(complaint.String())
	}
	return err
}

// feed runs a command. If its input fails first, it kills the command, which would take the end of the input for success.
func feed(cmd *exec.Cmd, input func(io.Writer) error) (inputErr, _ error) {
	runtime.LockOSThread() // see dieWithServer
	defer runtime.UnlockOSThread()

	if input == nil {
		return nil, cmd.Run()
	}

	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}

	in := &watchedWriter{to: stdin, failed: func() {}}
	if inputErr = input(in); inputErr != nil && in.err == nil {
		_ = cmd.Process.Kill() // it may have ended
		return inputErr, cmd.Wait()
	}

	closeErr := stdin.Close()
	return nil, cmp.Or(cmd.Wait(), inputErr, closeErr)
}

// watchedWriter remembers its first error, because those who get it wrap it in their own.
type watchedWriter struct {
	to     io.Writer
	failed func()
	err    error
}

func (w *watchedWriter) Write(p []byte) (int, error) {
	n, err := w.to.Write(p)
	if err != nil && w.err == nil {
		w.err = err
		w.failed()
	}
	return n, err
}

func (g *Gateway) listen(ctx context.Context) (_ *url.URL, stop func(), _ error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, nil, err
	}

	var serving sync.WaitGroup
	server := &http.Server{Handler: g, ReadHeaderTimeout: time.Minute}
	serving.Go(func() { _ = server.Serve(listener) }) // restic reports a listener that fails

	return &url.URL{Scheme: "http", Host: listener.Addr().String()}, func() {
		_ = server.Close()
		serving.Wait()
	}, nil
}

func (g *Gateway) newWorkDir() (string, error) {
	if err := os.MkdirAll(g.WorkDir, 0o700); err != nil {
		return "", err
	}
	return os.MkdirTemp(g.WorkDir, "")
}

// Clean deletes the temporary files of a server that was killed. Call it before the first session.
func (g *Gateway) Clean() error { return os.RemoveAll(g.WorkDir) }
