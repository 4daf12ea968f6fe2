package servertest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/storetest"
)

// operations implements the server operations that these tests use; the others panic.
type operations struct {
	api.Tenants
	api.ResourceTickets
	api.Projects
	api.Roles
	api.Flavors
	api.Images
	api.Zones
	api.Pools
	api.WarmPools
	api.Hosts
	api.Machines
	api.Orphans
	api.Subnets
	api.Deployments
	api.Clusters
	api.VMs
	api.Disks
	api.Tasks
	api.Accounts

	image    bytes.Buffer
	imageErr chan error
	// current is the task that a watch reports first; changes follow.
	current model.Task
	changes chan model.Task
}

func (*operations) ImageWarnings(string) []string { return nil }

func (o *operations) CreateImage(_ context.Context, name, replication string, body io.Reader) (*model.Task, error) {
	_, err := o.image.ReadFrom(body)
	o.imageErr <- err
	if err != nil {
		return nil, err
	}
	return &model.Task{ID: name + " " + replication}, nil
}

func (o *operations) WatchTask(ctx context.Context, _ string, changed func(model.Task) error) error {
	if err := changed(o.current); err != nil {
		return err
	}
	for {
		select {
		case t, more := <-o.changes:
			if !more {
				return nil
			}
			if err := changed(t); err != nil {
				return err
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

type anyToken struct{ api.Authenticator }

func (anyToken) Authenticate(_ context.Context, token string) (model.Caller, error) {
	if token != "admin" {
		return model.Caller{}, model.Errorf(model.CodeInvalidAuthToken, "unknown token")
	}
	return model.Caller{Subject: "admin", Admin: true}, nil
}

// realServer serves the real API from a real store and returns a client for it.
func realServer(t *testing.T) (*client.Client, *operations, *store.Store, *httptest.Server) {
	st := storetest.Open(t)
	ops := &operations{
		imageErr: make(chan error, 1), current: model.Task{ID: "t", State: model.TaskQueued}, changes: make(chan model.Task),
	}
	server := serve(t, api.New(api.Config{
		Services: api.Services{
			Pools: ops, WarmPools: ops, ClusterBackups: struct{ api.ClusterBackups }{},
			Protection: struct{ api.Protection }{}, Deleted: struct{ api.Deleted }{},
			DataBackups: struct{ api.DataBackups }{}, DataRestores: struct{ api.DataRestores }{},
			Repositories: struct{ api.Repositories }{},
			ChangeLogs:   struct{ api.ChangeLogs }{},
			Buckets:      struct{ api.Buckets }{},
			Volumes:      struct{ api.Volumes }{}, Webhooks: struct{ api.Webhooks }{},
			Tenants: ops, ResourceTickets: ops, Projects: ops, Roles: ops, Flavors: ops, Images: ops, Zones: ops, Hosts: ops,
			Machines: ops, Orphans: ops, Subnets: ops, Deployments: ops, Clusters: ops, VMs: ops, Disks: ops, Tasks: ops, Accounts: ops,
			Authority: struct{ api.Authority }{}, Trials: struct{ api.Trials }{},
		},
		Store: st, Authenticator: anyToken{},
	}))
	return connect(t, "admin", server), ops, st, server
}

func TestListsAgainstTheServer(t *testing.T) {
	c, _, st, _ := realServer(t)
	if items, err := c.Flavors.List(t.Context()); err != nil || items == nil || len(items) != 0 {
		t.Errorf("got %v, %v; want an empty list", items, err)
	}
	_, err := st.Update(t.Context(), "", func(tx *store.Tx) error {
		for i := range 250 {
			f := model.Flavor{ID: fmt.Sprintf("%03d", i), Name: fmt.Sprintf("f%d", i), Kind: []string{model.FlavorVM, model.FlavorPersistentDisk}[i%2]}
			if err := store.Flavors.Create(tx, &f); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	items, err := c.Flavors.List(t.Context())
	if err != nil || len(items) != 250 || items[249].Name != "f249" {
		t.Errorf("got %d items, %v; want 250", len(items), err)
	}
	n := 0
	for f, err := range client.Each[types.Flavor](t.Context(), c, "/v1/flavors", client.Filter{Field: "kind", Value: model.FlavorVM}, client.Filter{Field: "pageSize", Value: "10"}) {
		if err != nil || f.Kind != model.FlavorVM {
			t.Fatalf("%+v, %v", f, err)
		}
		n++
	}
	if n != 125 {
		t.Errorf("got %d VM flavors, want 125", n)
	}
	if _, err := c.Flavors.Get(t.Context(), "../tenants"); !errors.Is(err, types.ErrorOf(types.CodeFlavorNotFound)) {
		t.Errorf("got %v, want FlavorNotFound", err)
	}
}

func TestCreateImage(t *testing.T) {
	c, ops, _, server := realServer(t)
	content := strings.Repeat("image", 200_000)
	task, err := c.Images.Create(t.Context(), `no"de.tar`, "ON_DEMAND", strings.NewReader(content))
	if err != nil || task.ID != `no"de.tar ON_DEMAND` || ops.image.String() != content || <-ops.imageErr != nil {
		t.Fatalf("%+v, %v", task, err)
	}
	readError := errors.New("the disk is on fire")
	_, err = c.Images.Create(t.Context(), "a", "EAGER", io.MultiReader(strings.NewReader(content), failing{readError}))
	if !errors.Is(err, readError) {
		t.Errorf("got %v, want the error of the reader", err)
	}
	if err := <-ops.imageErr; err == nil {
		t.Error("the server accepted a truncated image")
	}
	if _, err := c.Images.Create(t.Context(), "a", "SOMETIMES", strings.NewReader(content)); !errors.Is(err, types.ErrorOf(types.CodeInvalidEntity)) {
		t.Errorf("got %v, want InvalidEntity", err)
	}
	// If the token is invalid, the client must not send the image.
	stranger := connect(t, "guess", server)
	var sent atomic.Int64
	endless := readerFunc(func(p []byte) (int, error) { sent.Add(int64(len(p))); return len(p), nil })
	if _, err := stranger.Images.Create(t.Context(), "a", "EAGER", endless); !errors.Is(err, types.ErrorOf(types.CodeInvalidAuthToken)) {
		t.Errorf("got %v, want InvalidAuthToken", err)
	}
	if sent.Load() > 0 {
		t.Errorf("the client sent %d bytes with an invalid token", sent.Load())
	}
}

type failing struct{ error }

func (f failing) Read([]byte) (int, error) { return 0, f.error }

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

func putTask(t *testing.T, st *store.Store, task model.Task) {
	t.Helper()
	_, err := st.Update(t.Context(), "", func(tx *store.Tx) error { return store.Tasks.Put(tx, &task) })
	if err != nil {
		t.Fatal(err)
	}
}

func TestFollowTask(t *testing.T) {
	c, ops, st, _ := realServer(t)
	putTask(t, st, model.Task{ID: "t", State: model.TaskStarted})
	go func() {
		for _, state := range []model.TaskState{model.TaskStarted, model.TaskStarted, model.TaskCompleted} {
			ops.changes <- model.Task{ID: "t", State: state}
		}
		close(ops.changes)
	}()
	var seen []types.TaskState
	task, err := c.Tasks.Wait(t.Context(), "t", func(t types.Task) { seen = append(seen, t.State) })
	if err != nil || task.State != types.TaskCompleted || len(seen) != 3 {
		t.Errorf("%+v, %v, seen %v", task, err, seen)
	}
	if _, err := c.Tasks.Wait(t.Context(), "none", nil); !errors.Is(err, types.ErrorOf(types.CodeTaskNotFound)) {
		t.Errorf("got %v, want TaskNotFound", err)
	}
}

func TestFollowTaskThatFails(t *testing.T) {
	c, ops, st, _ := realServer(t)
	putTask(t, st, model.Task{ID: "t", State: model.TaskStarted})
	go func() {
		cause := model.Errorf(model.CodeNodeNotReporting, "silent")
		ops.changes <- model.Task{ID: "t", State: model.TaskError, Steps: []model.Step{
			{State: model.TaskCompleted}, {State: model.TaskError, Errors: []model.Error{*cause}},
		}}
		close(ops.changes)
	}()
	task, err := c.Tasks.Wait(t.Context(), "t", nil)
	if task == nil || !errors.Is(err, types.ErrorOf(types.CodeNodeNotReporting)) {
		t.Errorf("%+v, %v", task, err)
	}
}

// TestStopFollowing checks that Follow ends when the callback fails or the context is cancelled.
func TestStopFollowing(t *testing.T) {
	c, _, st, _ := realServer(t)
	putTask(t, st, model.Task{ID: "t", State: model.TaskStarted})
	stop := errors.New("enough")
	if err := c.Tasks.Follow(t.Context(), "t", func(types.Task) error { return stop }); !errors.Is(err, stop) {
		t.Errorf("got %v, want the callback's error", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	if err := c.Tasks.Follow(ctx, "t", func(types.Task) error { cancel(); return nil }); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want context.Canceled", err)
	}
}
