package control_test

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// creators returns, for each noun, a function that creates an object with a given name.
func creators(w *controltest.World, s *controltest.Server) map[string]func(name string) (*model.Task, error) {
	ctx := context.Background()
	image := controltest.NodeImage(w.T)
	return map[string]func(string) (*model.Task, error){
		"tenant": func(n string) (*model.Task, error) {
			return s.Tenancy.CreateTenant(ctx, model.TenantCreateSpec{Name: n})
		},
		"ticket": func(n string) (*model.Task, error) {
			return s.Tenancy.CreateResourceTicket(ctx, w.Tenant, model.ResourceTicketCreateSpec{Name: n, Limits: controltest.Memory(1)})
		},
		"project": func(n string) (*model.Task, error) {
			return s.Tenancy.CreateProject(ctx, w.Tenant, model.ProjectCreateSpec{Name: n,
				ResourceTicket: model.ResourceTicketReservation{Name: "silver", Limits: controltest.Memory(1)}})
		},
		"flavor": func(n string) (*model.Task, error) { return s.Tenancy.CreateFlavor(ctx, controltest.VMFlavor(n, 1)) },
		"subnet": func(n string) (*model.Task, error) {
			return s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: n, PortGroups: model.PortGroups{Names: []string{"vmnet"}}})
		},
		"zone": func(n string) (*model.Task, error) { return s.Hosts.CreateZone(ctx, model.ZoneCreateSpec{Name: n}) },
		"image": func(n string) (*model.Task, error) {
			return s.Images.CreateImage(ctx, n, "ON_DEMAND", bytes.NewReader(image))
		},
	}
}

// createSilverTicket creates a second, unused resource ticket named "silver".
func createSilverTicket(w *controltest.World, s *controltest.Server, gb float64) string {
	w.T.Helper()
	return w.Done(s.Tenancy.CreateResourceTicket(context.Background(), w.Tenant, model.ResourceTicketCreateSpec{Name: "silver", Limits: controltest.Memory(gb)}))
}

func ticketUsage(w *controltest.World, id string) string {
	w.T.Helper()
	t, err := store.ResourceTickets.Get(w.Store, id)
	if err != nil {
		w.T.Fatal(err)
	}
	return controltest.Parse(w, t.Usage).String()
}

func TestBadNames(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	createSilverTicket(w, s, 4)
	before, tasks := w.Dump(), controltest.CountTasks(w)
	for noun, create := range creators(w, s) {
		for _, name := range []string{"", "-a", "a b", "a/b", "../a", "ä", "a\n", strings.Repeat("a", model.NameLimit+1)} {
			_, err := create(name)
			if e := model.AsError(err); e.Code != model.CodeInvalidEntity || !strings.Contains(e.Message, "name must be 1 to") {
				t.Errorf("%s %q: got %v, want InvalidEntity for the name", noun, name, err)
			}
		}
	}
	controltest.Same(t, before, w.Dump())
	if n := controltest.CountTasks(w); n != tasks {
		t.Errorf("got %d new tasks, want 0", n-tasks)
	}
	for _, create := range creators(w, s) { // the same requests succeed with a valid name
		w.Done(create(strings.Repeat("a", model.NameLimit)))
	}
}

// Exactly one of several concurrent requests for the same name succeeds.
func TestConcurrentCreatesWithSameName(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	ticket := createSilverTicket(w, s, 32)
	creators := creators(w, s)
	delete(creators, "image") // image names need not be unique
	for noun, create := range creators {
		t.Run(noun, func(t *testing.T) {
			before := w.Dump()
			var wg sync.WaitGroup
			var won atomic.Pointer[model.Task]
			for range 16 {
				wg.Go(func() {
					task, err := create("demo")
					switch {
					case err == nil && !won.CompareAndSwap(nil, task):
						t.Error("more than one request succeeded, want exactly one")
					case err != nil && !errors.Is(err, model.ErrorOf(model.CodeNameTaken)):
						t.Errorf("got %v, want NameTaken", err)
					}
				})
			}
			wg.Wait()
			if won.Load() == nil {
				t.Fatal("no request succeeded, want exactly one")
			}
			w.Done(won.Load(), nil)
			after := w.Dump()
			maps.DeleteFunc(after, func(k, _ string) bool { _, ok := before[k]; return ok })
			if len(after) != 1 {
				t.Errorf("got %d new objects, want 1", len(after))
			}
		})
	}
	w.Audit()
	if got := ticketUsage(w, ticket); got != "vm.memory 1 GB" {
		t.Errorf("got ticket usage %s, want vm.memory 1 GB", got)
	}
}

// A request that refers to a missing object is rejected and changes nothing.
func TestUnknownIDs(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	ctx := context.Background()
	project := func(ticket string) model.ProjectCreateSpec {
		return model.ProjectCreateSpec{Name: "demo", ResourceTicket: model.ResourceTicketReservation{Name: ticket, Limits: controltest.Memory(1)}}
	}
	before, tasks := w.Dump(), controltest.CountTasks(w)
	for name, c := range map[string]struct {
		do   func() (*model.Task, error)
		code model.Code
	}{
		"project with unknown tenant": {func() (*model.Task, error) { return s.Tenancy.CreateProject(ctx, "nothing", project("gold")) }, model.CodeTenantNotFound},
		"ticket with unknown tenant": {func() (*model.Task, error) {
			return s.Tenancy.CreateResourceTicket(ctx, "nothing", model.ResourceTicketCreateSpec{Name: "demo", Limits: controltest.Memory(1)})
		}, model.CodeTenantNotFound},
		"project with unknown ticket": {func() (*model.Task, error) { return s.Tenancy.CreateProject(ctx, w.Tenant, project("nothing")) }, model.CodeResourceTicketNotFound},
		"cluster type with unknown image": {func() (*model.Task, error) {
			return s.Clusters.EnableClusterType(ctx, model.ClusterConfigurationSpec{Type: "KUBERNETES", ImageID: "nothing"})
		}, model.CodeImageNotFound},
		"unknown default subnet": {func() (*model.Task, error) { return s.Subnets.SetDefaultSubnet(ctx, "nothing") }, model.CodeNetworkNotFound},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := c.do()
			if e := controltest.Refused(t, err, c.code); e.Data["id"] != "nothing" || !strings.Contains(e.Message, `"nothing"`) {
				t.Errorf("got %v with data %v, want the ID in both", e, e.Data)
			}
			controltest.Same(t, before, w.Dump())
			if n := controltest.CountTasks(w); n != tasks {
				t.Errorf("got %d new tasks, want 0", n-tasks)
			}
		})
	}
}

// A project reserves its limits from its ticket, and releases them when it is deleted.
func TestProjectsShareTicket(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	ticket := createSilverTicket(w, s, 4)
	create := func(name string, gb float64) (*model.Task, error) {
		return s.Tenancy.CreateProject(context.Background(), w.Tenant, model.ProjectCreateSpec{Name: name,
			ResourceTicket: model.ResourceTicketReservation{Name: "silver", Limits: controltest.Memory(gb)}})
	}
	first := w.Done(create("first", 3))
	before := w.Dump()
	_, err := create("second", 2)
	e := controltest.Refused(t, err, model.CodeQuotaError)
	for k, v := range map[string]string{"key": "vm.memory", "limit": "4 GB", "usage": "3 GB", "newUsage": "5 GB"} {
		if e.Data[k] != v {
			t.Errorf("error data %s: got %q, want %q", k, e.Data[k], v)
		}
	}
	for _, part := range []string{"vm.memory", "limit is 4 GB", "3 GB in use", "2 GB requested"} {
		if !strings.Contains(e.Message, part) {
			t.Errorf("got message %q, want it to contain %q", e.Message, part)
		}
	}
	controltest.Same(t, before, w.Dump())
	w.Done(create("rest", 1))
	w.Audit()
	if got := ticketUsage(w, ticket); got != "vm.memory 4 GB" {
		t.Errorf("got ticket usage %s, want vm.memory 4 GB", got)
	}
	w.Done(s.Tenancy.DeleteProject(context.Background(), first))
	w.Audit()
	if got := ticketUsage(w, ticket); got != "vm.memory 1 GB" {
		t.Errorf("got ticket usage %s, want vm.memory 1 GB", got)
	}
	w.Done(create("second", 2))
	w.Audit()
}

// A cluster uses the image of the requested version, or by default the image of its cluster type.
func TestVersionChoosesImage(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	ctx := context.Background()
	w.SetUp(s, controltest.Memory(10), "h1")
	const newer = "v9.9.0"
	second := w.Done(s.Images.CreateImage(ctx, "newer", "EAGER", bytes.NewReader(controltest.NodeImage(t))))
	w.Update(func(tx *store.Tx) error {
		img, err := store.Images.Get(tx, second)
		if err != nil {
			return err
		}
		img.Node.Version = newer
		for name, ref := range img.Node.ContainerImages {
			img.Node.ContainerImages[name] = strings.Replace(ref, controltest.Version, newer, 1)
		}
		return store.Images.Put(tx, img)
	})
	for name, c := range map[string]struct{ asked, version, image string }{
		"none":  {"", controltest.Version, w.Image},
		"older": {controltest.Version, controltest.Version, w.Image},
		"newer": {newer, newer, second},
	} {
		t.Run(name, func(t *testing.T) {
			spec := controltest.ClusterSpec(name, 0)
			spec.Version = c.asked
			cl, err := store.Clusters.Get(w.Store, w.Done(s.Clusters.CreateCluster(ctx, w.Project, spec)))
			if err != nil {
				t.Fatal(err)
			}
			if cl.ImageID != c.image || cl.Version != c.version {
				t.Errorf("got image %s and version %s, want %s and %s", cl.ImageID, cl.Version, c.image, c.version)
			}
			vms, _, err := store.VMs.List(w.Store, store.Query{Index: "clusterId", Value: cl.ID})
			if err != nil || len(vms) != 1 || vms[0].SourceImageID != c.image {
				t.Errorf("got VMs %+v, %v; want one with image %s", vms, err, c.image)
			}
		})
	}
}

// Ticket and project limits can be raised, or lowered as far as their usage. A rejected update changes
// nothing.
func TestUpdateLimits(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	ctx := context.Background()
	limits := func(gb float64) model.LimitsSpec { return model.LimitsSpec{Limits: controltest.Memory(gb)} }
	silver := createSilverTicket(w, s, 8)
	project := w.Done(s.Tenancy.CreateProject(ctx, w.Tenant, model.ProjectCreateSpec{Name: "p",
		ResourceTicket: model.ResourceTicketReservation{Name: "silver", Limits: controltest.Memory(4)}}))
	before := w.Dump()
	for name, refusal := range map[string]struct {
		do   func() (*model.Task, error)
		code model.Code
	}{
		"ticket below its usage":   {func() (*model.Task, error) { return s.Tenancy.UpdateResourceTicket(ctx, silver, limits(3)) }, model.CodeQuotaError},
		"unknown ticket":           {func() (*model.Task, error) { return s.Tenancy.UpdateResourceTicket(ctx, "x", limits(9)) }, model.CodeResourceTicketNotFound},
		"project above its ticket": {func() (*model.Task, error) { return s.Tenancy.UpdateProject(ctx, project, limits(9)) }, model.CodeQuotaError},
		"project missing a key":    {func() (*model.Task, error) { return s.Tenancy.UpdateProject(ctx, project, model.LimitsSpec{}) }, model.CodeInvalidTicketSubdivide},
		"unknown project":          {func() (*model.Task, error) { return s.Tenancy.UpdateProject(ctx, "x", limits(1)) }, model.CodeProjectNotFound},
		"ticket with wrong unit": {func() (*model.Task, error) {
			return s.Tenancy.UpdateResourceTicket(ctx, silver, model.LimitsSpec{Limits: []model.QuotaLineItem{{Key: "vm.memory", Value: 9, Unit: model.UnitCount}}})
		}, model.CodeInvalidEntity},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := refusal.do()
			controltest.Refused(t, err, refusal.code)
		})
	}
	controltest.Same(t, before, w.Dump())

	w.Done(s.Tenancy.UpdateProject(ctx, project, limits(8)))
	w.Done(s.Tenancy.UpdateResourceTicket(ctx, silver, limits(16)))
	w.Done(s.Tenancy.UpdateProject(ctx, project, model.LimitsSpec{Limits: []model.QuotaLineItem{{Key: "subdivide.percent", Value: 75, Unit: model.UnitCount}}}))
	if p, err := store.Projects.Get(w.Store, project); err != nil || controltest.Parse(w, p.ResourceTicket.Limits).String() != "vm.memory 12 GB" ||
		ticketUsage(w, silver) != "vm.memory 12 GB" {
		t.Errorf("got project %+v, %v and ticket usage %s; want 12 GB for both", p, err, ticketUsage(w, silver))
	}
	w.Audit()
	cluster := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 1)))
	_, err := s.Tenancy.UpdateProject(ctx, w.Project, limits(1)) // below its usage
	controltest.Refused(t, err, model.CodeQuotaError)
	w.Done(s.Clusters.DeleteCluster(ctx, cluster))
	w.AuditHosts()
	w.Done(s.Tenancy.UpdateProject(ctx, project, limits(1)))
	w.Done(s.Tenancy.UpdateResourceTicket(ctx, silver, limits(1)))
	w.Done(s.Tenancy.DeleteProject(ctx, project))
	w.Done(s.Tenancy.UpdateResourceTicket(ctx, silver, model.LimitsSpec{Limits: []model.QuotaLineItem{{Key: "vm", Value: 1, Unit: model.UnitCount}}}))
	w.Audit()
}

// Adding a key to a ticket limits its projects to their current usage of that key. When a key is
// removed from the ticket, the projects keep their limits.
func TestTicketChangesKeys(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(100), "h1")
	ctx := context.Background()
	w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 1)))
	project, err := store.Projects.Get(w.Store, w.Project)
	if err != nil {
		t.Fatal(err)
	}
	ticket := project.ResourceTicket.TenantTicketID
	count := func(n float64) []model.QuotaLineItem {
		return []model.QuotaLineItem{{Key: "vm", Value: n, Unit: model.UnitCount}}
	}
	both := func(n float64) model.LimitsSpec {
		return model.LimitsSpec{Limits: append(controltest.Memory(100), count(n)...)}
	}
	_, err = s.Tenancy.UpdateResourceTicket(ctx, ticket, both(1))
	controltest.Refused(t, err, model.CodeQuotaError)
	w.Done(s.Tenancy.UpdateResourceTicket(ctx, ticket, both(3)))
	w.Audit()
	_, err = s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("more", 0))
	controltest.Refused(t, err, model.CodeQuotaError)
	w.Done(s.Tenancy.UpdateProject(ctx, w.Project, both(3)))
	w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("more", 0)))
	w.Done(s.Tenancy.UpdateResourceTicket(ctx, ticket, model.LimitsSpec{Limits: count(3)}))
	w.AuditHosts()
	w.Audit()
}

// Enabling a cluster type creates its default flavors, but keeps any that already exist.
func TestDefaultFlavors(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	ctx := context.Background()
	own := w.Done(s.Tenancy.CreateFlavor(ctx, controltest.VMFlavor(nodespec.DefaultOtherFlavor, 7)))
	image := w.Done(s.Images.CreateImage(ctx, "k8s-node", "EAGER", bytes.NewReader(controltest.NodeImage(t))))
	w.Done(s.Clusters.EnableClusterType(ctx, model.ClusterConfigurationSpec{Type: "KUBERNETES", ImageID: image}))
	flavors, _, err := store.Flavors.List(w.Store, store.Query{})
	if err != nil || len(flavors) != len(nodespec.Flavors()) {
		t.Errorf("got %d flavors, %v; want %d", len(flavors), err, len(nodespec.Flavors()))
	}
	for _, want := range nodespec.Flavors() {
		f, err := tenancy.FlavorNamed(w.Store, want.Kind, want.Name, "flavor")
		if err != nil {
			t.Error(err)
		} else if kept := f.ID == own; kept != (want.Name == nodespec.DefaultOtherFlavor) || quota.ValidateFlavor(f.Kind, f.Cost) != nil {
			t.Errorf("got flavor %+v, want a valid cost and the existing flavor kept", f)
		}
	}
}
