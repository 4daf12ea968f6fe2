package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Timeouts of the parts of a step.
const (
	defaultTimeout = 60 * time.Second  // commands and probes without a timeout of their own
	serviceTimeout = 120 * time.Second // longer than systemd's timeout, so that systemd reports the reason
	guardTimeout   = 30 * time.Second  // Command.Unless
	flushTimeout   = 30 * time.Second
	systemctlQuick = 30 * time.Second // daemon-reload and enable
)

// parallelWrites is the number of files that a step writes at once. They share flushes to the disk.
const parallelWrites = 32

// unitDirs contain systemd's unit files. After a change there, systemd must reload them.
var unitDirs = []string{"/etc/systemd/system/", "/run/systemd/system/", "/usr/local/lib/systemd/system/", "/usr/lib/systemd/system/", "/lib/systemd/system/"}

// executor runs steps on the machine. Paths in plans are relative to root, except for programs.
type executor struct {
	root   string
	runner Runner
	client *Client
	// ownsDisk is false in a container, whose root file system also has its neighbors' data.
	ownsDisk bool
}

func (x *executor) perform(ctx context.Context, s plan.Step, cleanup bool) outcome {
	var o outcome
	switch {
	case s.Files != nil:
		o.err = x.files(ctx, s.Files)
	case s.Command != nil:
		o = x.command(ctx, s.Command, cleanup)
	case s.Service != nil:
		o = x.service(ctx, s.Service)
	case s.Probe != nil:
		o.err = x.probe(ctx, s.Probe)
	case s.Transfer != nil && s.Transfer.From != nil:
		o = x.uploadOutput(ctx, s.Transfer)
	case s.Transfer != nil:
		o.err = x.client.transfer(ctx, s.Transfer, x.path(s.Transfer.Path))
	}
	if o.err == nil {
		x.flush(ctx, s)
		return o
	}
	if ctx.Err() != nil {
		return outcome{err: errCutOff}
	}
	o.logTail = x.logs(ctx, s, o.logTail)
	return o
}

// flush writes the files of a step's programs to the disk. Otherwise a power cut could keep the record
// that the step is done, and lose its work.
func (x *executor) flush(ctx context.Context, s plan.Step) {
	if ranPrograms := s.Command != nil || s.Service != nil; ranPrograms && x.ownsDisk {
		// A slow or full disk must not make the step run again.
		_, _ = x.run(ctx, flushTimeout, Cmd{Argv: []string{"sync", "--file-system", "/etc", "/var/lib"}})
	}
}

func (x *executor) path(p string) string { return filepath.Join(x.root, p) }

func (x *executor) files(ctx context.Context, files []plan.File) error {
	var writers errgroup.Group
	writers.SetLimit(parallelWrites)
	units := false
	for _, f := range files {
		writers.Go(func() error { return x.file(ctx, f) })
		for _, dir := range unitDirs {
			units = units || strings.HasPrefix(f.Path, dir)
		}
	}
	if err := writers.Wait(); err != nil || !units {
		return err
	}
	// Reload even if no file changed: a crash may have prevented the reload after the last change.
	_, err := x.run(ctx, systemctlQuick, Cmd{Argv: []string{"systemctl", "daemon-reload"}})
	return err
}

func (x *executor) file(ctx context.Context, f plan.File) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	mode, err := strconv.ParseUint(f.Mode, 8, 32)
	if err != nil {
		return fmt.Errorf("%s: mode: %w", f.Path, err)
	}
	if _, err = writeFile(x.path(f.Path), f.Content, fileMode(mode)); err != nil || f.Owner == "" {
		return err
	}
	return setOwner(x.path(f.Path), f.Owner)
}

// command runs a command, unless a guard says that it is already done. The guards run before the
// cleanup, because an interrupted command may have done all its work.
func (x *executor) command(ctx context.Context, c *plan.Command, cleanup bool) outcome {
	if c.Creates != "" {
		if _, err := os.Lstat(x.path(c.Creates)); err == nil {
			return outcome{}
		}
	}
	if len(c.Unless) > 0 {
		// If the guard fails for any reason, run the command, which reports what is wrong.
		if _, err := x.run(ctx, guardTimeout, Cmd{Argv: c.Unless, Env: c.Env}); err == nil {
			return outcome{}
		} else if ctx.Err() != nil {
			return outcome{err: ctx.Err()}
		}
	}
	timeout := seconds(c.TimeoutSeconds)
	if cleanup && len(c.Cleanup) > 0 {
		out, err := x.run(ctx, timeout, Cmd{Argv: c.Cleanup, Env: c.Env})
		if err != nil {
			return failed(fmt.Errorf("cleanup before another attempt: %w", err), out)
		}
	}
	out, err := x.run(ctx, timeout, Cmd{Argv: c.Argv, Env: c.Env, Stdin: c.Stdin})
	if err != nil {
		return failed(err, out)
	}
	var o outcome
	if c.Report {
		o.output = out.Stdout
	}
	return o
}

func (x *executor) service(ctx context.Context, v *plan.Service) outcome {
	if v.Enable {
		if out, err := x.enable(ctx, v.Unit); err != nil {
			return failed(err, out)
		}
	}
	action := map[string]string{"started": "start", "restarted": "restart", "stopped": "stop"}[v.State]
	out, err := x.run(ctx, serviceTimeout, Cmd{Argv: []string{"systemctl", action, v.Unit}})
	if err != nil {
		return failed(err, out)
	}
	return outcome{}
}

// enable matters only at the next boot, so systemd need not reload its units. It would still do that
// twice to update a package's SysV script, which only a service without a unit file needs.
func (x *executor) enable(ctx context.Context, unit string) (Output, error) {
	argv := []string{"systemctl", "enable", "--no-reload", unit}
	if out, err := x.run(ctx, systemctlQuick, Cmd{Argv: argv, Env: []string{"SYSTEMCTL_SKIP_SYSV=1"}}); err == nil {
		return out, nil
	}
	return x.run(ctx, systemctlQuick, Cmd{Argv: argv})
}

// failed returns the outcome of a program that failed with this output.
func failed(err error, out Output) outcome {
	return outcome{err: err, detail: plan.Cause(out.Tail), logTail: out.Tail}
}

// run runs a program with a timeout. The error contains the program's name but not its arguments,
// which may be secret.
func (x *executor) run(ctx context.Context, timeout time.Duration, c Cmd) (Output, error) {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	out, err := x.runner.Run(limited, c)
	if err == nil {
		return out, nil
	}
	name := filepath.Base(c.Argv[0])
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		return out, fmt.Errorf("%s: timed out after %s", name, timeout)
	}
	return out, fmt.Errorf("%s: %w", name, err)
}

func seconds(n int) time.Duration {
	if n == 0 {
		return defaultTimeout
	}
	return time.Duration(n) * time.Second
}
