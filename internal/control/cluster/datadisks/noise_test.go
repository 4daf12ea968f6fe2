package datadisks_test

import (
	"context"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/kind/diskspace"
	"github.com/pleiad/pleiad/internal/node/call"
	"github.com/pleiad/pleiad/internal/store"
)

// awaitClearing answers the next call of the only node, which must ask it to clear its disk.
func (w *world) awaitClearing() *call.Conn {
	w.T.Helper()
	ctx, cancel := context.WithTimeout(w.T.Context(), controltest.Timeout)
	defer cancel()

	node := w.node("master")
	for len(w.s.Calls.Pending(node.ID)) == 0 { // a call is not in the store, so no watch sees it
		if !retry.Pause(ctx, 10*time.Millisecond) {
			w.T.Fatalf("got no call of node %s, want one to clear its disk", node.Name)
		}
	}

	near, far := net.Pipe()
	w.s.Calls.Answer(node.ID, w.s.Calls.Pending(node.ID)[0].ID, near)
	conn := call.NewConn(far)
	w.T.Cleanup(conn.Close)

	disk := list(w, store.Disks)[0]
	first, err := conn.Receive()
	if want := []string{"sh", "-c", diskspace.ClearScript, "sh", disk.Volume, "false"}; err != nil || !slices.Equal(first.Request.Argv, want) {
		w.T.Fatalf("got %+v and error %v, want the request to clear %s", first.Request, err, disk.Volume)
	}
	if attachedTo(get(w, store.VMs, node.ID)) != nil || !disk.Noisy {
		w.T.Errorf("got the disk %+v, want it to be new and unattached until the node has cleared it", disk)
	}

	return conn
}

func TestNoisyDiskIsClearedOnceBeforeItsUse(t *testing.T) {
	t.Parallel()
	w := &world{World: controltest.New(t, nil)}
	facts := sim.DefaultFacts(64, 64*controltest.GiB, 1<<40)
	facts.NoisyDisks = true
	w.Fleet.AddHost("cloud", facts)
	w.start()
	w.SetUp(w.s, controltest.Memory(40), "cloud")

	end := func(conn *call.Conn, exitCode int) {
		t.Helper()
		if err := conn.Send(call.Frame{End: &call.End{ExitCode: exitCode}}); err != nil {
			t.Fatal(err)
		}
	}

	task, err := w.beginCreate(0)
	w.awaitClearing().Close() // the agent restarts
	end(w.awaitClearing(), 1)

	w.awaitClearing()
	w.Stop()
	w.start()
	end(w.awaitClearing(), 0)
	w.Done(task, err)

	// The successor gets the same disk. Nobody answers a call now, so one would hold up the upgrade.
	before := w.settled(1)
	w.Done(w.upgrade())
	if after := w.settled(1); !slices.Equal(before, after) || get(w, store.Disks, after[0]).Noisy {
		t.Errorf("got the disks %v, want %v, which is no longer new", after, before)
	}
}
