package lxdhost

import (
	"context"
	"os/exec"
	"slices"
	"time"
)

// scope runs a daemon in a unit of its own, with the same PID. SIGPWR makes the daemon stop its instances.
var scope = []string{
	"systemd-run", "--quiet", "--scope", "--collect", "--description", "Host of Pleiad's devbox",
	"--property", "KillSignal=SIGPWR", "--property", "After=lxcfs.service", "--",
}

// stoppedWithMachine returns a command that runs a daemon so that the machine's shutdown stops its instances. Otherwise
// systemd would wait 90 seconds for them, and then kill them. Without systemd, it returns the daemon's own command.
func stoppedWithMachine(ctx context.Context, daemon ...string) []string {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()

	probe := slices.Concat(scope, []string{"true"})
	if exec.CommandContext(ctx, probe[0], probe[1:]...).Run() != nil {
		return daemon
	}

	return slices.Concat(scope, daemon)
}
