//go:build linux

package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"

	"github.com/coreos/go-systemd/v22/daemon"

	"github.com/pleiad/pleiad/internal/cli/workstation"
	"github.com/pleiad/pleiad/internal/server"
	"github.com/pleiad/pleiad/internal/server/localserver"
)

// service connects a running server to whatever started it: systemd, or a terminal.
type service struct {
	out      io.Writer
	log      *slog.Logger
	hangups  <-chan os.Signal
	settings *serverSettings
}

// run announces the server, and reloads it after each SIGHUP until it stops.
func (s service) run(ctx context.Context, r *server.Running) {
	s.showSetupLink(r)
	s.notify(daemon.SdNotifyReady + "\nSTATUS=serving")
	for {
		select {
		case <-ctx.Done():
			s.notify(daemon.SdNotifyStopping + "\nSTATUS=stopping")
			return
		case <-s.hangups:
			s.notify(daemon.SdNotifyReloading + "\n" + daemon.SdNotifyMonotonicUsec())
			status := "serving"
			if err := s.reload(r); err != nil {
				s.log.Error("cannot reload; the previous identity providers and certificates stay in use", "error", err)
				status = "serving; the last reload failed, see the journal"
			} else {
				s.log.Info("reloaded the identity providers and certificates")
			}
			s.notify(daemon.SdNotifyReady + "\nSTATUS=" + status)
		}
	}
}

func (s service) reload(r *server.Running) error {
	fresh, needRestart, err := s.settings.reread()
	if err != nil {
		return err
	}
	if len(needRestart) > 0 {
		s.log.Warn("some changed settings need a restart", "settings", needRestart)
	}
	fresh.Logger = s.log
	return r.Reload(fresh.Options)
}

// notify does nothing unless systemd has started the server.
func (s service) notify(state string) {
	if _, err := daemon.SdNotify(false, state); err != nil {
		s.log.Warn("cannot notify systemd", "error", err)
	}
}

func (s service) showSetupLink(r *server.Running) {
	switch {
	case r.SetupLink == "":
	case isJournal(s.out): // many people and log collectors can read it
		fmt.Fprintf(s.out, "To create the first administrator, open the one-time link in %s, or run \"sudo %s\".\n", r.SetupLinkFile, setupCommand(r))
	default:
		fmt.Fprintf(s.out, "To create the first administrator, run \"%s\" on this machine, or open this one-time link:\n  %s\n", setupCommand(r), r.SetupLink)
	}
}

// setupCommand returns a command that finds this server from any directory and environment.
func setupCommand(r *server.Running) string {
	dir, err := filepath.Abs(filepath.Dir(r.SetupLinkFile))
	if err != nil || dir == localserver.DefaultDataDir {
		return "pleiad setup"
	}
	return "pleiad setup --data-dir " + workstation.Quote(dir)
}

// isJournal reports whether an output goes to systemd's journal, which names its stream's device and
// inode in the environment. A terminal can inherit that variable from its own service.
func isJournal(w io.Writer) bool {
	file, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	if err != nil {
		return false
	}
	stat := info.Sys().(*syscall.Stat_t)
	return os.Getenv("JOURNAL_STREAM") == fmt.Sprintf("%d:%d", stat.Dev, stat.Ino)
}
