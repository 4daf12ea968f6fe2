package kit

import (
	"errors"
	"log/slog"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
)

// commandLog is the log that --log-file enables. It discards messages until it is opened.
type commandLog struct{ file *os.File }

func (l *commandLog) open(path string) (err error) {
	l.file, err = os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	return err
}

func (l *commandLog) close() {
	if l.file != nil {
		_ = l.file.Close()
	}
}

// Logger returns a logger that writes to --log-file, if that is set.
func (l *commandLog) Logger() *slog.Logger {
	if l.file == nil {
		return slog.New(slog.DiscardHandler)
	}
	return slog.New(slog.NewTextHandler(l.file, nil))
}

// RecordExit logs the end of a command, without its arguments because they may be secrets.
func (l *commandLog) RecordExit(c *cobra.Command, elapsed time.Duration, code int, err error) {
	attrs := []any{"command", c.CommandPath(), "exit", code, "elapsed", elapsed.Round(time.Millisecond)}
	if err != nil {
		attrs = append(attrs, "error", err)
	}
	var refused *client.ResponseError
	if errors.As(err, &refused) {
		attrs = append(attrs, "status", refused.Status, "request", refused.RequestID)
	}
	l.Logger().Info("command", attrs...)
}
