package datadisks

import (
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

func TestNext(t *testing.T) {
	const now = int64(1_800_000_000_000)
	ago := func(d time.Duration) int64 { return now - d.Milliseconds() }
	silentFor := func(d time.Duration) *obstacle { return &obstacle{host: "h1", silent: true, since: ago(d)} }
	failed := func(code model.Code, d time.Duration) *model.Task {
		return &model.Task{State: model.TaskError, EndTime: ago(d), Steps: []model.Step{{Errors: []model.Error{{Code: code}}}}}
	}
	alone := func(s *situation) { s.nodes = nil }
	shard := func(s *situation, n *node) {
		for _, other := range s.nodes {
			other.disk.Data.Sharded = true
		}
		n.disk.Data.Sharded, n.obstacle = true, silentFor(lostAfter)
	}
	for _, c := range []struct {
		name    string
		change  func(s *situation, n *node)
		action  action
		trouble model.Code
	}{
		{"a free disk", func(*situation, *node) {}, attach, ""},
		{"no disk", func(_ *situation, n *node) { n.disk = nil }, create, ""},
		{"a VM that is being created", func(_ *situation, n *node) { n.vm.State = model.VMCreating }, none, ""},
		{"a predecessor", func(_ *situation, n *node) { n.disk.VMs = []string{"old"} }, none, ""},
		{"a blank disk elsewhere", func(_ *situation, n *node) { n.disk.Blank = true }, create, ""},
		{"a short silence", func(_ *situation, n *node) { n.obstacle = silentFor(time.Second) }, none, ""},
		{"a lost host", func(_ *situation, n *node) { n.obstacle = silentFor(lostAfter) }, create, ""},
		{"a lost host that has the successor too", func(_ *situation, n *node) { n.obstacle, n.hostSilent = silentFor(lostAfter), true }, none, ""},
		{"a lost host and no peer", func(s *situation, n *node) { alone(s); n.obstacle = silentFor(lostAfter) }, none, model.CodeHostUnreachable},
		{"a lost host and a silent peer", func(s *situation, n *node) {
			s.nodes[0].hostSilent, n.obstacle = true, silentFor(lostAfter)
		}, none, model.CodeHostUnreachable},
		{"a lost host and a peer of another group", func(s *situation, n *node) {
			s.nodes[0].vm.Pool, n.obstacle = "workers", silentFor(lostAfter)
		}, none, model.CodeHostUnreachable},
		{"a lost host and a peer that has never served", func(s *situation, n *node) {
			s.nodes[0].disk.Data.Empty, n.obstacle = true, silentFor(lostAfter)
		}, none, model.CodeHostUnreachable},
		{"a lost host and a peer with data from before a restore", func(s *situation, n *node) {
			s.generation, n.obstacle = 1, silentFor(lostAfter)
		}, none, model.CodeHostUnreachable},
		{"a lost share", shard, create, ""},
		{"a lost share and a second one", func(s *situation, n *node) {
			s.nodes = append(s.nodes, node{vm: &model.VM{}, disk: &model.Disk{State: model.DiskDetached}})
			shard(s, n)
		}, none, model.CodeHostUnreachable},
		{"a new orphan", func(_ *situation, n *node) { n.obstacle = &obstacle{since: ago(lostAfter)} }, none, ""},
		{"an orphan that stays", func(_ *situation, n *node) { n.obstacle = &obstacle{since: ago(heldFor)} }, none, model.CodeStateError},
		{"a disk that is gone", func(_ *situation, n *node) { n.attaching = failed(model.CodeDiskNotFound, 0) }, create, ""},
		{"the only disk is gone", func(s *situation, n *node) { alone(s); n.attaching = failed(model.CodeDiskNotFound, 0) }, none, model.CodeDiskNotFound},
		{"a VM that is gone", func(_ *situation, n *node) { n.attaching = failed(model.CodeVMNotFound, 0) }, none, model.CodeVMNotFound},
		{"a failure before the pause", func(_ *situation, n *node) { n.attaching = failed(model.CodeHypervisorError, maxPause) }, attach, ""},
		{"a failure during the task", func(s *situation, n *node) {
			s.taskStart, n.attaching = ago(time.Hour), failed(model.CodeHypervisorError, maxPause)
		}, none, model.CodeHypervisorError},
		{"a failure before the task", func(s *situation, n *node) {
			s.taskStart, n.attaching = now, failed(model.CodeHypervisorError, time.Second)
		}, attach, ""},
	} {
		peer := node{vm: &model.VM{Meta: model.Meta{ID: "peer"}}, disk: &model.Disk{State: model.DiskAttached, VMs: []string{"peer"}}}
		s := situation{now: now, nodes: []node{peer}}
		n := node{vm: &model.VM{Meta: model.Meta{ID: "new"}, State: model.VMStarted}, disk: &model.Disk{State: model.DiskDetached}}
		c.change(&s, &n)
		got := s.next(n)
		var trouble model.Code
		if got.trouble != nil {
			trouble = got.trouble.Code
		}
		if got.action != c.action || trouble != c.trouble || (got.waiting == "") == (trouble == "") {
			t.Errorf("%s: got %+v, want action %d and either trouble %q or a reason to wait", c.name, got, c.action, c.trouble)
		}
	}
}
