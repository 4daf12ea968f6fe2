package cli

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

// TestTaskView checks the drawing of a task in each state.
func TestTaskView(t *testing.T) {
	events := convert.To[[]types.Task](createTask("fail"))
	v := &kit.TaskView{Label: "fail", Task: events[0], Started: map[int]time.Time{}}
	now := time.Unix(1000, 0)
	check := func(frame int, want ...string) {
		t.Helper()
		if got := v.Render(now, frame); strings.Join(got, "\n") != strings.Join(want, "\n") {
			t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
	check(0, "CREATE_CLUSTER fail",
		" ✔ Reserve quota and capacity    0.0s",
		" · Join the other nodes")
	v.Show(events[1])
	check(1, "CREATE_CLUSTER fail",
		" ✔ Reserve quota and capacity    0.0s",
		" ⠙ Join the other nodes          0.0s  1 of 2 nodes joined")
	now = now.Add(3100 * time.Millisecond)
	check(2, "CREATE_CLUSTER fail",
		" ✔ Reserve quota and capacity    0.0s",
		" ⠹ Join the other nodes          3.1s  1 of 2 nodes joined")
	v.Show(events[2])
	check(3, "CREATE_CLUSTER fail",
		" ✔ Reserve quota and capacity    0.0s",
		" ✘ Join the other nodes         11.2s")
}

// TestInterruptedFollowing checks that an interrupt tells the user how to follow or cancel the task.
func TestInterruptedFollowing(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	s := kit.NewSession(Env{
		Stdin: strings.NewReader(""), Stdout: &strings.Builder{}, Stderr: &strings.Builder{},
		Getenv: func(name string) string { return c.env[name] },
	})
	defer s.Close()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	task := convert.To[types.Task](createTask("ready")[0])
	_, err := s.Tasks.Follow(ctx, task, "ready")
	if err == nil || !strings.Contains(err.Error(), "pleiad task monitor "+task.ID) || !strings.Contains(err.Error(), "pleiad task cancel "+task.ID) {
		t.Errorf("got %v, want an error that names \"pleiad task monitor\" and \"pleiad task cancel\"", err)
	}
}
