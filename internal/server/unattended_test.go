//go:build linux

package server

import (
	"log/slog"
	"strings"
	"sync"
	"testing"
)

func TestMachineApprovedInAdvance(t *testing.T) {
	r := newRack(t, []byte("root"))
	r.admin.cannot("machine token --label site=a", "add --approve")
	r.admin.cannot("machine token --user-data", "does not have the package")

	token, m := r.token(" --approve --label site=a"), r.machine(11)
	_, err := m.Join(t.Context(), r.url, token, "rented")
	check(t, err)
	r.admin.does("machine show rented", "PENDING") // until it connects

	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		if err := m.Machine.Run(t.Context(), slog.New(slog.DiscardHandler)); err != nil {
			t.Error(err)
		}
	})
	eventually(t, "the machine is a host", func() bool { return strings.Contains(r.admin.does("host list", ""), "READY") })
	r.admin.does("host show rented", "site=a")
	r.refuses(r.machine(12), token, "second", "already been used")
}
