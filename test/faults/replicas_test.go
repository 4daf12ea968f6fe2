package faults

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"syscall"
	"testing"

	"github.com/pleiad/pleiad/client/types"
)

// users is the number of concurrent users.
const users = 4

var quick = flag.Bool("quick", false, "inject only the hardest faults")

// TestFaultsUnderLoad injects and repairs one fault at a time while users work, and logs their
// longest wait. No task may fail, and the store must match the hosts afterwards.
func TestFaultsUnderLoad(t *testing.T) {
	in := install(t)
	in.waitForShardOwners()
	in.waitForImageCopies()
	l := startLoad(in, users)
	t.Logf("without faults: no user waited longer than %v", l.waitForTasks(4))

	victim := in.servers[0]
	for _, f := range []struct {
		name           string
		inject, repair func()
		gone           bool // the other servers should report the victim as gone
		hard           bool
	}{
		{"kill -9 of a server", func() { _ = victim.kill(syscall.SIGKILL) }, func() { victim.start() }, true, false},
		{"kill -9 of a server and an etcd member", func() {
			_ = victim.kill(syscall.SIGKILL)
			_ = in.etcd[0].kill(syscall.SIGKILL)
		}, func() {
			in.etcd[0].start()
			victim.start()
		}, true, true},
		{"graceful shutdown of a server", func() {
			if err := victim.kill(syscall.SIGTERM); err != nil {
				t.Errorf("after SIGTERM: got %v, want a clean exit", err)
			}
		}, func() { victim.start() }, true, false},
		{"a server cut off from etcd", func() { victim.disconnect(toEtcd) }, func() { victim.reconnect(toEtcd) }, true, true},
		{"a server cut off from the hosts", func() { victim.disconnect(toHosts) }, func() { victim.reconnect(toHosts) }, false, false},
		{"a server cut off from users and nodes", func() { victim.disconnect(toUsers) }, func() { victim.reconnect(toUsers) }, false, false},
	} {
		if *quick && !f.hard {
			continue
		}
		f.inject()
		t.Logf("%s: no user waited longer than %v", f.name, l.waitForTasks(4))
		if f.gone {
			in.waitUntilGone(victim)
		}
		f.repair()
		in.waitUntilServing(victim)
		in.waitForShardOwners()
		t.Logf("%s, repaired: no user waited longer than %v", f.name, l.waitForTasks(2))
		victim = in.servers[(slices.Index(in.servers, victim)+1)%servers]
	}
	for i, m := range in.etcd {
		if *quick {
			break // one of the faults above has killed a member
		}
		_ = m.kill(syscall.SIGKILL)
		t.Logf("kill -9 of etcd member %d: no user waited longer than %v", i, l.waitForTasks(3))
		m.start()
		t.Logf("etcd member %d is back: no user waited longer than %v", i, l.waitForTasks(1))
	}
	l.finish()
	in.waitForShardOwners()
	in.audit()
}

// waitUntilGone waits until the other servers report s as gone.
func (in *installation) waitUntilGone(s *serverProcess) {
	in.t.Helper()
	c := in.client(0)
	in.poll(s.url+" to be reported as gone", func(ctx context.Context) bool {
		all, err := c.Replicas.List(ctx)
		return err == nil && slices.ContainsFunc(all, func(r types.Replica) bool {
			return slices.Contains(r.Endpoints, s.url) && r.State == types.ReplicaGone && r.LastSeenTime > 0
		})
	})
}

// waitForImageCopies waits until every server has the image's file.
func (in *installation) waitForImageCopies() {
	in.t.Helper()
	c := in.client(0)
	in.poll("the image file to reach every server", func(ctx context.Context) bool {
		img, err := c.Images.Get(ctx, in.image)
		return err == nil && len(img.Replicas) == servers
	})
}

// TestReadAfterWriteAcrossServers checks that a write on one server is immediately visible on
// the others, even to clients that share no state.
func TestReadAfterWriteAcrossServers(t *testing.T) {
	in := install(t)
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	limits := []types.QuotaLineItem{{Key: "vm.memory", Value: 1, Unit: types.UnitGB}}
	for round := range 20 {
		at := func(n int) *serverProcess { return in.servers[(round+n)%servers] }
		first, second, third := in.clientFor(at(0).url), in.clientFor(at(1).url), in.clientFor(at(2).url)
		name := fmt.Sprint("tenant-", round)
		task, err := first.Tenants.Create(ctx, types.TenantCreateSpec{Name: name})
		if err != nil {
			t.Fatal(err)
		}
		id := task.Entity.ID
		if got, err := second.Tenants.Get(ctx, id); err != nil || got.Name != name {
			t.Fatalf("tenant on another server: got %+v, %v, want name %q", got, err, name)
		}
		if _, err := third.ResourceTickets.Create(ctx, id, types.ResourceTicketCreateSpec{Name: "gold", Limits: limits}); err != nil {
			t.Fatal(err)
		}
		if tickets, err := first.ResourceTickets.List(ctx, id); err != nil || len(tickets) != 1 {
			t.Fatalf("tickets on another server: got %+v, %v, want 1 ticket", tickets, err)
		}
		if _, err := second.Tenants.Delete(ctx, id); err != nil {
			t.Fatal(err)
		}
		if _, err := third.Tenants.Get(ctx, id); err == nil {
			t.Fatal("got a tenant that another server deleted, want an error")
		}
	}
	// The image was uploaded to the first server only.
	in.waitForImageCopies()
	in.rotateCA()
}

// rotateCA starts a rotation on one server and finishes it on another, while the third is down.
// Afterwards all must serve users and new nodes with the new CA.
func (in *installation) rotateCA() {
	t := in.t
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	first, second := in.clientFor(in.servers[0].url), in.clientFor(in.servers[1].url)
	if _, err := first.System.StartCARotation(ctx); err != nil {
		t.Fatal(err)
	}
	status, err := second.System.CA(ctx)
	if err != nil || status.NextFingerprint == "" {
		t.Fatalf("on another server: got %+v, %v, want the next CA", status, err)
	}
	_ = in.servers[2].kill(syscall.SIGTERM)
	if _, err := second.System.FinishCARotation(ctx, types.CAFinishOperation{}); err != nil {
		t.Fatal(err)
	}
	in.fingerprint = status.NextFingerprint
	in.servers[2].start()
	for _, s := range in.servers {
		in.waitUntilServing(s)
	}
	l := startLoad(in, servers)
	l.waitForTasks(1)
	l.finish()
}
