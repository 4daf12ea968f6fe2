package kit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	watchInterval = 2 * time.Second
	// watchIdleShare keeps a list that takes long from keeping the server busy: the pause is at least that many times as long.
	watchIdleShare = 5
)

// AddWatchFlags gives --watch to each command below parent that lists something.
func AddWatchFlags(s *Session, parent *cobra.Command) {
	for _, c := range parent.Commands() {
		AddWatchFlags(s, c)

		lists := strings.HasPrefix(c.Name(), "list") || slices.Contains([]string{"alerts", "history", "status", "tasks"}, c.Name())
		if !lists || c.HasSubCommands() {
			continue
		}

		watches := c.Flags().BoolP("watch", "w", false, "print it again whenever it changes, until you press Ctrl-C")
		run := c.RunE
		c.RunE = func(c *cobra.Command, args []string) error {
			if !*watches {
				return run(c, args)
			}
			return watch(c.Context(), s, func() error { return run(c, args) })
		}
	}
}

// watch runs a command again and again, and shows its output when that has changed. It outlasts an outage of the server.
func watch(ctx context.Context, s *Session, run func() error) error {
	out := s.Out.W
	defer func() { s.Out.W = out }()
	show := watchDisplay(s, out)

	for shown, isFirst := "", true; ; isFirst = false {
		var text bytes.Buffer
		s.Out.W = &text
		start := time.Now()
		err := run()

		switch {
		case ctx.Err() != nil:
			return nil
		case err == nil, errors.Is(err, ErrUnhealthy):
		case isFirst, isRefusal(err):
			return err
		case s.Out.Format == FormatTable:
			text.Reset()
			fmt.Fprintf(&text, "Error: %s\nTrying again.\n", OneLine(err.Error()))
		default:
			text.Reset()
			text.WriteString(shown)
			_, _ = fmt.Fprintln(s.Env.Stderr, "Warning:", OneLine(err.Error()))
		}

		if text.String() != shown {
			if err := show(text.String(), isFirst); err != nil {
				return err
			}
			shown = text.String()
		}
		if !retry.Pause(ctx, max(watchInterval, watchIdleShare*time.Since(start))) {
			return nil
		}
	}
}

// isRefusal reports whether the server has answered, and would answer the same again.
func isRefusal(err error) bool {
	refusal, answered := errors.AsType[*client.ResponseError](err)
	return answered && refusal.Status < http.StatusInternalServerError && refusal.Status != http.StatusTooManyRequests
}

// watchDisplay returns a function that replaces the last output on a terminal, and follows it anywhere else.
func watchDisplay(s *Session, out io.Writer) func(text string, isFirst bool) error {
	size, isTerminal := Terminal(out)
	if !isTerminal || s.Out.Format != FormatTable {
		separator := map[format]string{FormatTable: "\n", FormatBare: "\n", formatYAML: "---\n"}[s.Out.Format]
		return func(text string, isFirst bool) error {
			if !isFirst {
				text = separator + text
			}
			_, err := io.WriteString(out, text)
			return err
		}
	}

	p := &painter{out: out, size: size}
	return func(text string, _ bool) error {
		lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
		if _, height := size(); height > 2 && len(lines) >= height {
			lines = append(lines[:height-2], "… and "+model.Count(len(lines)-height+2, "more line"))
		}

		p.render = func(time.Time, int) []string { return lines }
		p.draw()
		return nil
	}
}
