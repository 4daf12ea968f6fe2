package vms

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

// scriptedLog returns one tail after another.
type scriptedLog struct {
	hypervisor.Driver
	tails []string
}

func (l *scriptedLog) ConsoleTail(context.Context, string, int) (tail string, _ error) {
	if len(l.tails) == 0 {
		return "", io.EOF
	}
	tail, l.tails = l.tails[0], l.tails[1:]
	return tail, nil
}

func TestFollowLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var screen strings.Builder
		log := &scriptedLog{tails: []string{"", "ab", "ab", "abcd", "cdef", "reboot"}}
		err := followLog(t.Context(), log, "vm", hypervisor.Terminal{Output: &screen, Opened: func(model.ConsoleMode) {}})
		if want := "abcdefreboot"; screen.String() != want || err != io.EOF {
			t.Errorf("got %q, %v; want %q and the driver's error", &screen, err, want)
		}
	})
}
