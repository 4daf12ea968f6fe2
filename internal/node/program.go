package node

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/pleiad/pleiad/internal/node/call"
)

const (
	// lastReads empty a full pipe or terminal after a program has ended. The agent cannot read to the
	// end, because the program's children may keep its output open.
	lastReads = 64

	// signalBase plus the number of a signal is the exit code of a program that the signal ended, as in shells.
	signalBase = 128
)

// streams are the standard files of a program, or their other ends. With a terminal, all are the same file.
type streams struct{ in, out, errors *os.File }

func (s streams) isTerminal() bool { return s.in == s.out }

// close works on files that are nil or already closed.
func (s streams) close() { _, _, _ = s.in.Close(), s.out.Close(), s.errors.Close() }

func openPipes() (ours, theirs streams, _ error) {
	var err1, err2, err3 error
	theirs.in, ours.in, err1 = os.Pipe()
	ours.out, theirs.out, err2 = os.Pipe()
	ours.errors, theirs.errors, err3 = os.Pipe()
	return ours, theirs, errors.Join(err1, err2, err3)
}

// program is a process that runs for a call.
type program struct {
	streams
	cmd *exec.Cmd
}

func startProgram(r call.Request) (*program, error) {
	cmd := exec.Command(r.Argv[0], r.Argv[1:]...) //nolint:noctx // serve stops the whole process group
	cmd.Env = append(os.Environ(), "HOME=/root", "USER=root", "LANG=C.UTF-8")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	open := openPipes
	if r.Terminal != nil {
		cmd.Env, cmd.SysProcAttr.Setctty = append(cmd.Env, "TERM=xterm-256color"), true
		open = func() (streams, streams, error) { return openTerminal(*r.Terminal) }
	}
	ours, theirs, err := open()
	defer theirs.close()
	if err == nil {
		cmd.Stdin, cmd.Stdout, cmd.Stderr = theirs.in, theirs.out, theirs.errors
		err = cmd.Start()
	}
	if err != nil {
		ours.close()
		return nil, err
	}
	// If memory runs out, the program must not share the agent's protection. Without it, this changes nothing.
	_ = os.WriteFile("/proc/"+strconv.Itoa(cmd.Process.Pid)+"/oom_score_adj", []byte("0"), 0)
	return &program{streams: ours, cmd: cmd}, nil
}

// take ignores errors, because a program need not read its input.
func (p *program) take(f call.Frame) {
	switch {
	case f.Size != nil && p.isTerminal():
		_ = resizeTerminal(p.in, *f.Size)
	case f.EOF && !p.isTerminal():
		_ = p.in.Close()
	case len(f.Data) > 0:
		_, _ = p.in.Write(f.Data)
	}
}

func (p *program) serve(ctx context.Context, conn *call.Conn) call.End {
	defer p.close()
	var readers sync.WaitGroup
	defer readers.Wait()
	readers.Go(func() { forward(p.out, func(b []byte) error { return conn.Send(call.Frame{Data: b}) }) })
	if !p.isTerminal() {
		readers.Go(func() { forward(p.errors, func(b []byte) error { return conn.Send(call.Frame{Stderr: b}) }) })
	}

	ended := make(chan error, 1)
	go func() { ended <- p.cmd.Wait() }()
	select {
	case err := <-ended:
		if p.cmd.ProcessState == nil { // otherwise the error is only the exit code
			p.close()
			return call.End{Failure: err.Error()}
		}
	case <-ctx.Done():
		p.close() // a shell then hangs up on its jobs
		stopGroup(p.cmd.Process.Pid, ended)
	}
	_, _ = p.out.SetReadDeadline(time.Now()), p.errors.SetReadDeadline(time.Now()) // wakes the readers, unless the files are closed

	if status, ok := p.cmd.ProcessState.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return call.End{ExitCode: signalBase + int(status.Signal())}
	}
	return call.End{ExitCode: p.cmd.ProcessState.ExitCode()}
}

// forward sends everything that the program has written, however slowly the controller receives.
func forward(from *os.File, send func([]byte) error) {
	buffer := make([]byte, call.MaxData)
	n, err := from.Read(buffer)
	for ; n > 0; n, err = from.Read(buffer) {
		if send(buffer[:n]) != nil {
			return
		}
	}
	if !errors.Is(err, os.ErrDeadlineExceeded) { // the deadline says that the program has ended
		return
	}
	for range lastReads {
		err := control(from, func(fd int) (err error) {
			n, err = syscall.Read(fd, buffer) // does not wait
			return err
		})
		if err != nil || n == 0 || send(buffer[:n]) != nil {
			return
		}
	}
}
