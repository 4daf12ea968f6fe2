package servertest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/control/base/preconditions"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// installation is a real controller with simulated hosts, behind the real API.
type installation struct {
	*controltest.World
	handler http.Handler
	server  *httptest.Server
	admin   *client.Client
}

// namedTokens takes a token for the name of a user. All but the stranger are administrators.
type namedTokens struct{ api.Authenticator }

func (namedTokens) Authenticate(_ context.Context, token string) (model.Caller, error) {
	return model.Caller{Subject: token, Admin: token != "stranger"}, nil
}

func newInstallation(t *testing.T) *installation {
	in := &installation{World: controltest.New(t, nil)}
	in.SetUp(in.Start(), controltest.Memory(20), "h1")
	replica := in.Controller("b")
	in.handler = api.New(api.Config{Services: api.ServicesOf(replica), Store: in.Store, Authenticator: namedTokens{replica.Accounts.Auth}, Audit: replica.Audit})
	in.server = serve(t, in.handler)
	in.admin = connect(t, "admin", in.server)
	return in
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// finish waits for a task, and returns the id of its object.
func (in *installation) finish(task *types.Task, err error) string {
	in.T.Helper()
	return in.Done(&model.Task{ID: must(task, err).ID}, nil)
}

func wantCode(t *testing.T, err error, code types.Code) {
	t.Helper()
	if !errors.Is(err, types.ErrorOf(code)) {
		t.Errorf("got %v, want %s", err, code)
	}
}

// diskSpec describes a disk. Disks can share a name, so only a key prevents a second one.
func (in *installation) diskSpec() types.DiskCreateSpec {
	cost := []types.QuotaLineItem{{Key: "persistent-disk", Value: 1, Unit: types.UnitCount}}
	in.finish(in.admin.Flavors.Create(in.T.Context(), types.FlavorCreateSpec{Name: "disk", Kind: types.FlavorPersistentDisk, Cost: cost}))
	return types.DiskCreateSpec{Name: "data", Kind: types.FlavorPersistentDisk, Flavor: "disk", CapacityGB: 1}
}

// race sends eight requests at once, and counts their results: a task's id or an error's code.
func race(request func(i int) (*types.Task, error)) map[string]int {
	var mu sync.Mutex
	var all sync.WaitGroup
	results := map[string]int{}
	for i := range 8 {
		all.Go(func() {
			task, err := request(i)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				results[string(types.AsError(err).Code)]++
			} else {
				results[task.ID]++
			}
		})
	}
	all.Wait()
	return results
}

func TestOnlyOneWriterOfAVersionSucceeds(t *testing.T) {
	in, ctx := newInstallation(t), t.Context()
	c := in.admin
	cluster := in.finish(c.Clusters.Create(ctx, in.Project, types.ClusterCreateSpec{Name: "demo", Type: "KUBERNETES", WorkerCount: new(1)}))
	disk := in.finish(c.Disks.Create(ctx, in.Project, in.diskSpec()))
	limits := func(gb int) types.LimitsSpec {
		return types.LimitsSpec{Limits: []types.QuotaLineItem{{Key: "vm.memory", Value: float64(gb), Unit: types.UnitGB}}}
	}
	viewer := func(i int) []types.RoleBinding {
		return []types.RoleBinding{{Principal: fmt.Sprint("user", i), Roles: []types.Role{types.RoleViewer}}}
	}
	try := func(read types.Meta, change func(*client.Client, int) (*types.Task, error)) {
		t.Helper()
		got := race(func(i int) (*types.Task, error) { return change(c.IfVersion(read.ResourceVersion), i) })
		if got[string(types.CodeVersionConflict)] != 7 {
			t.Errorf("%s: got %v, want one task and 7 conflicts", read.Kind, got)
		}
	}
	try(must(c.Clusters.Get(ctx, cluster)).Meta, func(c *client.Client, i int) (*types.Task, error) {
		return c.Clusters.Resize(ctx, cluster, types.ClusterResizeOperation{NewWorkerCount: new(2 + i%2)})
	})
	try(must(c.Disks.Get(ctx, disk)).Meta, func(c *client.Client, i int) (*types.Task, error) {
		return c.Disks.Resize(ctx, disk, types.DiskResizeOperation{CapacityGB: 2 + i})
	})
	try(must(c.Projects.Get(ctx, in.Project)).Meta, func(c *client.Client, i int) (*types.Task, error) {
		return c.Projects.Update(ctx, in.Project, limits(10+i))
	})
	try(must(c.ResourceTickets.Get(ctx, in.Ticket)).Meta, func(c *client.Client, i int) (*types.Task, error) {
		return c.ResourceTickets.Update(ctx, in.Ticket, limits(30+i))
	})
	try(must(c.Tenants.Get(ctx, in.Tenant)).Meta, func(c *client.Client, i int) (*types.Task, error) {
		return c.Tenants.SetQuota(ctx, in.Tenant, map[string]types.QuotaStatus{"vm.memory": {Limit: float64(50 + i), Unit: "GB"}})
	})
	try(must(c.Hosts.Get(ctx, in.Hosts[0])).Meta, func(c *client.Client, i int) (*types.Task, error) {
		return c.Hosts.Update(ctx, in.Hosts[0], types.HostUpdateSpec{CPUOvercommit: new(float64(2 + i))})
	})
	try(must(c.Images.Get(ctx, in.Image)).Meta, func(c *client.Client, i int) (*types.Task, error) {
		return c.Images.SetRoleBindings(ctx, in.Image, viewer(i))
	})
	try(must(c.Deployments.Get(ctx, "default")).Meta, func(c *client.Client, i int) (*types.Task, error) {
		return c.Deployments.Update(ctx, "default", types.DeploymentUpdateSpec{CPUOvercommit: new(float64(2 + i))})
	})
}

func TestProgressAndUsageKeepTheVersion(t *testing.T) {
	in, ctx := newInstallation(t), t.Context()
	c := in.admin
	project := must(c.Projects.Get(ctx, in.Project))
	in.Stop()
	task := must(c.Clusters.Create(ctx, in.Project, types.ClusterCreateSpec{Name: "demo", Type: "KUBERNETES", WorkerCount: new(1)}))
	creating := must(c.Clusters.Get(ctx, task.Entity.ID))
	in.Start()
	in.finish(task, nil)
	if got := must(c.Projects.Get(ctx, in.Project)).ResourceVersion; got != project.ResourceVersion {
		t.Errorf("got the project's version %s, want %s", got, project.ResourceVersion)
	}
	in.finish(c.IfVersion(creating.ResourceVersion).Clusters.Delete(ctx, creating.ID))
}

func TestRepeatedRequestCreatesOnce(t *testing.T) {
	in, ctx := newInstallation(t), t.Context()
	spec, once := in.diskSpec(), in.admin.WithIdempotencyKey("a")
	_, err := once.Disks.Create(ctx, in.Project, types.DiskCreateSpec{Name: "data", Kind: spec.Kind, Flavor: "absent", CapacityGB: 1})
	wantCode(t, err, types.CodeFlavorNotFound) // a refusal leaves the key unused
	got := race(func(int) (*types.Task, error) { return once.Disks.Create(ctx, in.Project, spec) })
	if disks := must(once.Disks.List(ctx, in.Project)); len(got) != 1 || len(disks) != 1 {
		t.Errorf("got %v and %d disks, want one task and one disk", got, len(disks))
	}
	if task := must(connect(t, "other", in.server).WithIdempotencyKey("a").Disks.Create(ctx, in.Project, spec)); got[task.ID] > 0 {
		t.Error("got the task of another user with the same key, want a new one")
	}
	_, err = connect(t, "stranger", in.server).WithIdempotencyKey("a").IfVersion("guess").Disks.Create(ctx, in.Project, spec)
	wantCode(t, err, types.CodeProjectNotFound)
	spec.CapacityGB++
	_, err = once.Disks.Create(ctx, in.Project, spec)
	wantCode(t, err, types.CodeIdempotencyKeyReused)
}

func TestLostAnswerComesFromAnotherReplica(t *testing.T) {
	in, ctx := newInstallation(t), t.Context()
	crashing := serve(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		in.handler.ServeHTTP(httptest.NewRecorder(), r)
		panic(http.ErrAbortHandler)
	}))
	id := in.finish(connect(t, "admin", crashing, in.server).WithIdempotencyKey("a").Disks.Create(ctx, in.Project, in.diskSpec()))
	if disks := must(in.admin.Disks.List(ctx, in.Project)); len(disks) != 1 || disks[0].ID != id {
		t.Errorf("got %+v, want only disk %s", disks, id)
	}
}

func TestSecretIsIssuedOnce(t *testing.T) {
	in, ctx := newInstallation(t), t.Context()
	account := in.finish(in.admin.ServiceAccounts.Create(ctx, in.Project, types.ServiceAccountCreateSpec{Name: "ci", Role: types.RoleViewer}))
	once := in.admin.WithIdempotencyKey("a")
	must(once.ServiceAccounts.CreateToken(ctx, account, types.TokenSpec{}))
	_, err := once.ServiceAccounts.CreateToken(ctx, account, types.TokenSpec{})
	wantCode(t, err, types.CodeAlreadyDone)
}

// Deleting a user first disables it, with a task of its own.
func TestOperationWithSeveralTransactions(t *testing.T) {
	in, ctx := newInstallation(t), t.Context()
	c := in.admin
	user := must(c.Users.Get(ctx, in.finish(c.Users.Create(ctx, types.UserCreateSpec{Name: "leaver", Password: "a long enough password"}))))
	task := must(c.IfVersion(user.ResourceVersion).WithIdempotencyKey("a").Users.Delete(ctx, user.ID))
	receipts, _, err := preconditions.Receipts.List(in.Store, store.Query{})
	if err != nil || len(receipts) != 1 || receipts[0].TaskID != task.ID {
		t.Fatalf("got %+v, want one receipt for task %s", receipts, task.ID)
	}
	last := receipts[0].Time + preconditions.KeyRetention.Milliseconds()
	if early, late := preconditions.Expired(receipts, last), preconditions.Expired(receipts, last+1); len(early) != 0 || len(late) != 1 {
		t.Errorf("got %v expired within the retention and %v after it, want none and one", early, late)
	}
}

func TestPreconditionsThatCannotHoldAreRefused(t *testing.T) {
	in, ctx := newInstallation(t), t.Context()
	for _, c := range []*client.Client{in.admin.IfVersion(""), in.admin.WithIdempotencyKey(""), in.admin.WithIdempotencyKey(strings.Repeat("k", 256))} {
		_, err := c.Projects.Delete(ctx, in.Project)
		wantCode(t, err, types.CodeInvalidEntity)
	}
	_, err := in.admin.IfVersion("any").Flavors.Delete(ctx, in.Worker)
	wantCode(t, err, types.CodeInvalidEntity)
}
