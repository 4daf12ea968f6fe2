package faults

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

// load simulates users who keep creating, resizing and deleting clusters. Each has a client
// for all servers. None of their tasks may fail.
type load struct {
	in    *installation
	stop  chan struct{}
	users sync.WaitGroup

	mu          sync.Mutex
	done        []int         // tasks completed, by user
	changed     chan struct{} // closed and replaced when done changes
	updated     []time.Time   // time of the last task update, by user
	longestWait time.Duration // longest gap between two updates; waitForTasks resets it
}

func startLoad(in *installation, users int) *load {
	l := &load{in: in, stop: make(chan struct{}), done: make([]int, users), changed: make(chan struct{}), updated: make([]time.Time, users)}
	for n := range users {
		c := in.client(n)
		l.users.Go(func() {
			for round := 0; ; round++ {
				select {
				case <-l.stop:
					return
				default:
				}
				if err := l.cycle(in.t.Context(), c, n, fmt.Sprintf("user%d-%d", n, round)); err != nil {
					in.t.Errorf("user %d, round %d: %v", n, round, err)
					return
				}
			}
		})
	}
	return l
}

// finish stops the users after their current cycle.
func (l *load) finish() {
	close(l.stop)
	l.users.Wait()
}

func (l *load) recordUpdate(user int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if before := l.updated[user]; !before.IsZero() {
		l.longestWait = max(l.longestWait, now.Sub(before))
	}
	l.updated[user] = now
}

// waitForTasks waits until each user has completed that many more tasks. It returns the
// longest time that a user waited for a task update.
func (l *load) waitForTasks(tasks int) time.Duration {
	l.in.t.Helper()
	l.mu.Lock()
	var goal []int
	for _, n := range l.done {
		goal = append(goal, n+tasks)
	}
	l.longestWait = 0
	l.mu.Unlock()
	limit := time.After(waitTimeout)
	for {
		l.mu.Lock()
		changed, reached := l.changed, true
		for n, count := range l.done {
			reached = reached && count >= goal[n]
		}
		longestWait := l.longestWait
		l.mu.Unlock()
		if reached {
			return longestWait
		}
		select {
		case <-changed:
		case <-limit:
			l.in.t.Fatalf("timed out after %s waiting for %d more tasks per user: got %v, want %v", waitTimeout, tasks, l.done, goal)
		}
		if l.in.t.Failed() {
			l.in.t.FailNow()
		}
	}
}

func (l *load) recordCompletion(user int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.done[user]++
	close(l.changed)
	l.changed = make(chan struct{})
}

// cycle creates, resizes and deletes one cluster.
func (l *load) cycle(ctx context.Context, c *client.Client, user int, name string) error {
	wait := func(id string) error {
		ctx, cancel := context.WithTimeout(ctx, waitTimeout)
		defer cancel()
		if _, err := c.Tasks.Wait(ctx, id, func(types.Task) { l.recordUpdate(user) }); err != nil {
			return err
		}
		l.recordCompletion(user)
		return nil
	}
	one := 1
	var cluster string
	id, err := applyOnce(ctx, func(ctx context.Context) (string, error) {
		t, err := c.Clusters.Create(ctx, l.in.project, types.ClusterCreateSpec{Name: name, Type: "KUBERNETES", WorkerCount: &one})
		if err != nil {
			return "", err
		}
		cluster = t.Entity.ID
		return t.ID, nil
	}, func(ctx context.Context) (string, bool, error) {
		all, err := c.Clusters.List(ctx, l.in.project)
		for _, cl := range all {
			if cl.Name == name {
				cluster = cl.ID
				id, err := lastTask(ctx, c, cl.ID, "CREATE_CLUSTER")
				return id, true, err
			}
		}
		return "", false, err
	})
	if err == nil {
		err = wait(id)
	}
	if err != nil {
		return fmt.Errorf("create: %w", err)
	}
	for _, workers := range []int{2, 1} {
		id, err := applyOnce(ctx, func(ctx context.Context) (string, error) {
			t, err := c.Clusters.Resize(ctx, cluster, types.ClusterResizeOperation{NewWorkerCount: &workers})
			if err != nil {
				return "", err
			}
			return t.ID, nil
		}, func(ctx context.Context) (string, bool, error) {
			cl, err := c.Clusters.Get(ctx, cluster)
			if err != nil || cl.WorkerCount != workers {
				return "", false, err
			}
			id, err := lastTask(ctx, c, cluster, "RESIZE_CLUSTER")
			return id, true, err
		})
		if err == nil {
			err = wait(id)
		}
		if err != nil {
			return fmt.Errorf("resize to %d: %w", workers, err)
		}
	}
	id, err = applyOnce(ctx, func(ctx context.Context) (string, error) {
		t, err := c.Clusters.Delete(ctx, cluster)
		if err != nil {
			return "", err
		}
		return t.ID, nil
	}, func(ctx context.Context) (string, bool, error) {
		id, err := lastTask(ctx, c, cluster, "DELETE_CLUSTER")
		return id, id != "", err
	})
	if err == nil {
		err = wait(id)
	}
	if err != nil {
		return fmt.Errorf("delete: %w", err)
	}
	return nil
}

// applyOnce requests a change. If the outcome is unknown, it checks whether the change was
// applied and retries if not. The client cannot do this, because it does not know what to
// check.
func applyOnce(ctx context.Context, change func(context.Context) (string, error), applied func(context.Context) (string, bool, error)) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	for {
		id, err := change(ctx)
		if err == nil || !outcomeUnknown(err) || ctx.Err() != nil {
			return id, err
		}
		for {
			id, ok, checkErr := applied(ctx)
			if checkErr == nil && ok {
				return id, nil
			}
			if checkErr == nil {
				break
			}
			if ctx.Err() != nil {
				return "", errors.Join(err, checkErr)
			}
		}
	}
}

// outcomeUnknown reports whether a change may have been applied despite err.
func outcomeUnknown(err error) bool {
	answer, ok := errors.AsType[*client.ResponseError](err)
	return !ok || answer.Status >= http.StatusInternalServerError
}

// lastTask returns the id of the entity's last task with this operation, or "".
func lastTask(ctx context.Context, c *client.Client, entity, operation string) (id string, err error) {
	all, err := c.Tasks.List(ctx, client.Filter{Field: "entityId", Value: entity})
	for _, t := range all {
		if t.Operation == operation {
			id = t.ID
		}
	}
	return id, err
}

// audit checks through the API that the ledgers match the hosts. Clusters must fill the hosts
// exactly, one more must be refused, and each VM must exist only on its own host.
func (in *installation) audit() {
	t := in.t
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	c := in.client(1)
	create := func(name string) (*types.Task, error) {
		none := 0
		return c.Clusters.Create(ctx, in.project, types.ClusterCreateSpec{Name: name, Type: "KUBERNETES", WorkerCount: &none})
	}
	const fits = hosts * hostGB / masterGB
	var tasks []*types.Task
	for i := range fits {
		task, err := create(fmt.Sprint("full-", i))
		if err != nil {
			t.Fatalf("cluster %d: got %v, want room for %d clusters", i+1, err, fits)
		}
		tasks = append(tasks, task)
	}
	if _, err := create("one-too-many"); err == nil || outcomeUnknown(err) {
		t.Errorf("cluster on full hosts: got %v, want a refusal", err)
	}
	for _, task := range tasks {
		if _, err := c.Tasks.Wait(ctx, task.ID, nil); err != nil {
			t.Fatal(err)
		}
	}
	if usedGB := in.usedGB(ctx, c); usedGB != hosts*hostGB {
		t.Errorf("project usage: got %v GB, want %d", usedGB, hosts*hostGB)
	}
	in.checkVMs(ctx, c)
	for i, task := range tasks {
		var err error
		if tasks[i], err = c.Clusters.Delete(ctx, task.Entity.ID); err != nil {
			t.Fatal(err)
		}
	}
	for _, task := range tasks {
		if _, err := c.Tasks.Wait(ctx, task.ID, nil); err != nil {
			t.Fatal(err)
		}
	}
	if usedGB := in.usedGB(ctx, c); usedGB != 0 {
		t.Errorf("project usage without clusters: got %v GB, want 0", usedGB)
	}
	in.checkVMs(ctx, c)
	if orphans, err := c.Orphans.List(ctx); err != nil || len(orphans) > 0 {
		t.Errorf("orphans: got %+v, %v, want none", orphans, err)
	}
}

func (in *installation) usedGB(ctx context.Context, c *client.Client) float64 {
	in.t.Helper()
	p, err := c.Projects.Get(ctx, in.project)
	if err != nil {
		in.t.Fatal(err)
	}
	for _, line := range p.ResourceTicket.Usage {
		if line.Key == "vm.memory" {
			return line.Value
		}
	}
	return 0
}

// checkVMs checks that the hosts have exactly the VMs that the API lists.
func (in *installation) checkVMs(ctx context.Context, c *client.Client) {
	t := in.t
	t.Helper()
	known, err := c.Deployments.VMs(ctx, in.deployment)
	if err != nil {
		t.Fatal(err)
	}
	hostOf := map[string]string{} // host by VM
	for i := range hosts {
		name := fmt.Sprintf("h%d", i)
		for _, spec := range in.fleet.Host(name).Specs() {
			if hostOf[spec.ID] != "" {
				t.Errorf("VM %s is on %s and %s, want one host", spec.Name, hostOf[spec.ID], name)
			}
			hostOf[spec.ID] = name
		}
	}
	for _, v := range known {
		if hostOf[v.ID] != v.Host {
			t.Errorf("VM %s: got host %q, want %q", v.Name, hostOf[v.ID], v.Host)
		}
		delete(hostOf, v.ID)
	}
	for id, host := range hostOf {
		t.Errorf("VM %s on host %s is not listed by the API", id, host)
	}
}
