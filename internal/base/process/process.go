// Package process starts programs that keep running after the command that started them,
// and stops them later. It never confuses them with other processes that got the same PID.
//
// A Process is plain data that can be stored in a file. Its methods are safe for
// concurrent use.
package process

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Process identifies a process by its PID and start time, because the kernel reuses PIDs.
type Process struct {
	PID   int    `json:"pid"`
	Start uint64 `json:"start"`
}

// Start starts a program in the background and appends its output to a file.
func Start(log string, env []string, argv ...string) (Process, error) {
	out, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return Process{}, err
	}
	defer out.Close()
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = append(os.Environ(), env...)
	cmd.Dir = "/" // the caller's directory may be deleted or unmounted
	cmd.Stdout, cmd.Stderr = out, out
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return Process{}, err
	}
	p := Process{PID: cmd.Process.Pid}
	_, p.Start, err = stat(p.PID)
	if err != nil {
		return Process{}, errors.Join(err, cmd.Process.Kill(), cmd.Wait())
	}
	return p, cmd.Process.Release()
}

// Find returns the process that currently has the PID.
func Find(pid int) (Process, error) {
	_, start, err := stat(pid)
	return Process{pid, start}, err
}

// stat returns the state and the start time from /proc/PID/stat.
func stat(pid int) (state byte, start uint64, err error) {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, 0, err
	}
	// The command's name in brackets may contain anything, so parse only what follows it.
	i := bytes.LastIndexByte(data, ')')
	fields := strings.Fields(string(data[i+1:]))
	if i < 0 || len(fields) < 20 {
		return 0, 0, fmt.Errorf("unexpected content of /proc/%d/stat", pid)
	}
	start, err = strconv.ParseUint(fields[19], 10, 64)
	return fields[0][0], start, err
}

// Alive reports whether the process is running. A zombie is not.
func (p Process) Alive() bool {
	if p.PID <= 0 {
		return false
	}
	state, start, err := stat(p.PID)
	return err == nil && start == p.Start && state != 'Z' && state != 'X'
}

// Stop sends sig to the process, and SIGKILL if it has not exited after the grace period.
func (p Process) Stop(ctx context.Context, sig syscall.Signal, grace time.Duration) error {
	fd, err := unix.PidfdOpen(p.PID, 0)
	if errors.Is(err, unix.ESRCH) || errors.Is(err, unix.EINVAL) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("open process %d: %w", p.PID, err)
	}
	defer unix.Close(fd)
	// The descriptor always refers to the same process. The check after opening it rules out
	// another process with the same PID.
	if !p.Alive() {
		p.reap()
		return nil
	}
	if deadline, ok := ctx.Deadline(); ok {
		grace = min(grace, time.Until(deadline)/2)
	}
	for _, try := range []struct {
		sig  syscall.Signal
		wait time.Duration
	}{{sig, grace}, {syscall.SIGKILL, 10 * time.Second}} {
		if err := unix.PidfdSendSignal(fd, try.sig, nil, 0); err != nil && !errors.Is(err, unix.ESRCH) {
			return fmt.Errorf("signal process %d: %w", p.PID, err)
		}
		if waitExit(fd, try.wait) {
			p.reap()
			return nil
		}
	}
	return fmt.Errorf("process %d does not exit", p.PID)
}

// waitExit waits until the process of a pidfd has exited, and reports whether it has.
func waitExit(fd int, timeout time.Duration) bool {
	for end := time.Now().Add(timeout); ; {
		left := max(time.Until(end), 0)
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, int(left.Milliseconds()))
		if n > 0 {
			return true
		}
		if !errors.Is(err, unix.EINTR) || left == 0 {
			return false
		}
	}
}

// reap waits for the process if it is our child, so that it does not remain as a zombie.
func (p Process) reap() {
	_, _ = syscall.Wait4(p.PID, nil, syscall.WNOHANG, nil)
}

// Children returns the direct children of the process.
func (p Process) Children() []Process {
	var found []Process
	tasks, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", p.PID))
	if err != nil {
		return nil
	}
	for _, t := range tasks {
		data, err := os.ReadFile(t)
		if err != nil {
			continue
		}
		for _, f := range strings.Fields(string(data)) {
			pid, err := strconv.Atoi(f)
			if err != nil {
				continue
			}
			if _, start, err := stat(pid); err == nil {
				found = append(found, Process{pid, start})
			}
		}
	}
	return found
}

// WaitFor polls ready until it returns true or an error, or the timeout expires.
func WaitFor(ctx context.Context, what string, timeout time.Duration, ready func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		ok, err := ready()
		if ok || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait for %s: %w", what, ctx.Err())
		case <-tick.C:
		}
	}
}
