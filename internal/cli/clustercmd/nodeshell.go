package clustercmd

import (
	"context"
	"errors"
	"os"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/remoteshell"
)

// sizeInterval is how often the size of the terminal is read. Windows has no signal for a change.
const sizeInterval = 250 * time.Millisecond

func nodeShell(s *kit.Session) *cobra.Command {
	c := onNode(s, "shell", "Run a root shell or a command on a node", func(ctx context.Context, api *client.Client, node *types.VM, command []string) error {
		run := func(sh remoteshell.Session) error {
			sh.Command, sh.Stdin, sh.Stdout, sh.Stderr = command, s.Env.Stdin, s.Env.Stdout, s.Env.Stderr
			exitCode, err := sh.Run(ctx, api.Nodes, node.ClusterID, node.ID)
			if err == nil && exitCode != 0 {
				return kit.RemoteExit(exitCode)
			}
			return err
		}
		in, inIsTerminal := descriptorOfTerminal(s.Env.Stdin)
		out, outIsTerminal := descriptorOfTerminal(s.Env.Stdout)
		if inIsTerminal && outIsTerminal {
			return runInTerminal(ctx, in, out, run)
		}
		return run(remoteshell.Session{})
	})
	c.Use, c.Args = "shell ID|NAME [COMMAND...]", kit.Args(1, 257)
	c.Long = `Open a root shell on a node, or run a command there and end with its exit code. Put -- before a
command that has flags. Only the cluster's owners may do this, and no secrets are masked.

The audit log records the session and the name of the program, but not its arguments or what you type.`
	c.Example = `  pleiad node shell demo-worker-0
  pleiad node shell db-server-0 -- df -h
  pleiad node shell db-server-0 -- cat /etc/os-release > os-release`
	return c
}

func descriptorOfTerminal(stream any) (fd int, ok bool) {
	f, isFile := stream.(*os.File)
	if !isFile {
		return 0, false
	}
	return int(f.Fd()), term.IsTerminal(int(f.Fd()))
}

// runInTerminal passes all keys to the node, including Ctrl-C, and tells it the size of the window.
func runInTerminal(ctx context.Context, in, out int, run func(remoteshell.Session) error) (err error) {
	before, err := term.MakeRaw(in)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, term.Restore(in, before)) }()

	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	first, resized := sizeOf(out), make(chan types.ConsoleSize)
	watcher.Go(func() {
		for told, ticks := first, time.Tick(sizeInterval); ctx.Err() == nil; {
			var tell chan<- types.ConsoleSize
			size := sizeOf(out)
			if size != told {
				tell = resized
			}
			select {
			case tell <- size:
				told = size
			case <-ticks:
			case <-ctx.Done():
			}
		}
	})
	return run(remoteshell.Session{NodeShellQuery: types.NodeShellQuery{Terminal: &first}, Resized: resized})
}

// sizeOf returns the usual size for a terminal that does not know its own.
func sizeOf(fd int) types.ConsoleSize {
	cols, rows, err := term.GetSize(fd)
	if err != nil || cols == 0 || rows == 0 {
		cols, rows = 80, 24
	}
	return types.ConsoleSize{Cols: uint16(cols), Rows: uint16(rows)}
}
