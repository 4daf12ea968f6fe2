package files

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli"
	"github.com/pleiad/pleiad/internal/control/base/applied"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

func TestDiffChangesNothing(t *testing.T) {
	s := newSite(t, cluster("old", ""), "{kind: Host, name: h2, address: h2, driver: sim, usageTags: IMAGE}")
	s.Stop()
	// After a write, the cache also has the revisions in which the replica has given up its shards.
	s.Update(func(tx *store.Tx) error {
		return store.Zones.Put(tx, &model.Zone{Meta: model.Meta{ID: "west", Name: "west"}})
	})
	s.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op != "VMs" && c.Op != "Connect" {
			t.Errorf("got the call %+v, want none that changes a host", c)
		}
		return nil
	})
	before, revision := s.Dump(), s.Store.Revision()
	s.describe(cluster("new", "pools: {batch: 2}"), vm("box", "flavor: small, disks: data"), disk("data", 1))
	s.edit("base.yaml", "zone: east", "zone: east, username: root")
	s.run(cli.ExitDifferent, "diff -f DIR --prune", "3 to create, 1 to update, 0 to replace, 2 to delete")
	controltest.Same(t, before, s.Dump())
	if got := s.Store.Revision(); got != revision {
		t.Errorf("got revision %d, want %d", got, revision)
	}
}

func TestAllProblemsAtOnce(t *testing.T) {
	s := newSite(t).as("ada")
	s.write("a.yaml", "kind: Cluster\nname: a\nproject: acme/web\ntype: kubernetes\nwokrers: 2\nflavor: smal\nnodes:\n  mastr: 3\n")
	s.write("b.yaml", disk("twice", 1)+"\n---\n"+disk("Twice", 2)+"\n---\nkind: Clustr\n---\n- a list")
	s.write("c.yaml", "kind: Zone\nname: west\n---\nkind: Webhook\nname: chat\nurl: https://chat.example/hunter2")
	s.write("d.yaml", disk("first", 60)+"\n---\n"+disk("second", 60)+"\n---\n"+cluster("huge", "workers: 99"))
	s.write("e.yaml", "kind: Disk\nname: e\nproject: web\nsizeGb: lots\n")
	s.run(1, "apply -f DIR",
		"a.yaml:5: wokrers: unknown key; did you mean workers?", "a.yaml:6: flavor: there is no flavor vm/smal", "did you mean small?", "a.yaml:8: nodes.mastr",
		"b.yaml:1: name: two documents", "b.yaml:3: name: two documents", "b.yaml:5: kind:", "did you mean Cluster?", "b.yaml:7: a document must have keys",
		"c.yaml:1: zone west:", "c.yaml:6: url: a secret must not be in the file", "!hunter2",
		"!d.yaml:1", "d.yaml:3: disk acme/web/second: quota exceeded", "d.yaml:5: cluster acme/web/huge: 2 requirements",
		"e.yaml:1: flavor: the field is required", "e.yaml:3: project: must be TENANT/PROJECT", "e.yaml:4: sizeGb:", "!sizeGb: the field is required")
	if got := all(s, store.Disks); len(got) > 0 {
		t.Errorf("got %d disks, want none", len(got))
	}
}

func TestShortagesOfTheWholeSet(t *testing.T) {
	s := newSite(t)
	s.edit("base.yaml", "40 GB", "100 GB")
	s.describe(cluster("a", "flavor: large, workers: 9"), cluster("b", "flavor: large, workers: 9"))
	s.run(1, "diff -f DIR", "1 problem", "cluster acme/web/b", "memory")
}

func TestDocumentsThatContradictEachOther(t *testing.T) {
	s := newSite(t)
	s.describe("{kind: Subnet, name: a, portGroups: a, default: true}", "{kind: Subnet, name: b, portGroups: b, default: true}")
	s.run(1, "diff -f DIR", `team.yaml:1: default: would be "false"`)
}

func TestFilesFromWindows(t *testing.T) {
	s := newSite(t)
	text := "\ufeffKind: disk\r\nName: data\r\nproject: ACME/Web\r\nflavor: SSD\r\nsize-gb: 2048 MB\r\n"
	s.write("More/DISK.YML", string(must(binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune(text))))))
	for _, litter := range []string{"._team.yaml", ".github/ci.yml", "team.yaml~", "schema.json"} {
		s.write(litter, "not: ours")
	}
	s.apply("capacity: 0 -> 2")
}

func TestPruneDeletesOnlyWhatTheSetHasCreated(t *testing.T) {
	s := newSite(t, disk("own", 1), disk("swapped", 1), disk("twin", 1))
	other := s.as("admin")
	other.describe(disk("foreign", 1), disk("adopted", 1))
	other.apply()
	s.write("adopted.yaml", disk("adopted", 2))
	s.apply("last applied from other files")
	s.run(0, "-n disk delete swapped")
	s.run(0, "-n disk create --name swapped --flavor ssd --capacityGB 1")
	s.run(0, "-n disk create --name twin --flavor ssd --capacityGB 3")
	s.write("adopted.yaml", "# nothing")
	s.describe()
	s.run(0, "apply -f DIR", "No changes")
	for _, unconfirmed := range []string{"apply -f DIR --prune", "-n apply -f DIR --prune", "apply -f DIR --prune -o json"} {
		s.run(cli.ExitUsage, unconfirmed, "use --yes")
	}
	s.apply("2 to delete", "disk acme/web/adopted leaves the set")
	other.describe("# nothing")
	other.run(1, "apply -f DIR --prune --yes", "describe no object")
	if plan := other.plan().Plan; len(plan.Problems) == 0 || len(plan.Changes) > 0 {
		t.Errorf("got %+v for no documents, want only a problem", plan)
	}
	var got []string
	for _, d := range all(s, store.Disks) {
		got = append(got, fmt.Sprint(d.Name, d.CapacityGB))
	}
	if want := []string{"adopted2", "foreign1", "swapped1", "twin3"}; !slices.Equal(controltest.Sorted(got), want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestNamedSet(t *testing.T) {
	const name = "{kind: Set, name: production}"
	s := newSite(t)
	ada, admin := s.as("ada"), s.as("admin")
	ada.describe(name, disk("a", 1), disk("b", 1))
	ada.apply()
	admin.describe(name, "{kind: Zone, name: west}")
	admin.run(1, "apply -f DIR --prune --yes", "other users have applied a set production")
	admin.describe(name, disk("a", 1))
	admin.apply("- disk acme/web/b")
}

func TestPruneTakesAWholeInstallationApart(t *testing.T) {
	s := newSite(t, cluster("shop", "etcdCluster: core"), cluster("core", "nodes: {etcd: 1}"), disk("data", 1), vm("box", "flavor: small, disks: data"))
	s.write("settings.yaml", "kind: Installation")
	s.apply()
	s.write("base.yaml", "# nothing")
	s.describe()
	s.apply("17 to delete")
}

// lateAnswer changes something while the user reads the question.
type lateAnswer struct {
	io.Reader
	meanwhile func()
}

func (a lateAnswer) Read(p []byte) (int, error) {
	a.meanwhile()
	return a.Reader.Read(p)
}

func TestStalePlan(t *testing.T) {
	s := newSite(t, cluster("shop", "workers: 1"), disk("data", 1))
	s.describe(cluster("shop", "workers: 2"))
	reviewed := s.plan()
	s.run(0, "-n cluster resize shop 3")
	s.run(1, "apply -f DIR --prune --yes --plan "+reviewed.Plan.ID, "PlanStale")
	if err := reviewed.Run(t.Context(), s.client()); !errors.Is(err, types.ErrorOf(types.CodePlanStale)) {
		t.Errorf("got %v, want PlanStale", err)
	}
	colleague := s.as("ada")
	s.stdin = lateAnswer{strings.NewReader("y\n"), sync.OnceFunc(func() { colleague.run(0, "-n cluster resize shop 4") })}
	s.run(1, "apply -f DIR --prune", "nothing was changed")
	s.run(0, "apply -f DIR --prune --yes --plan "+s.plan().Plan.ID, "workers: 4 -> 2", "- disk")
}

func TestApplyContinuesAfterEachStep(t *testing.T) {
	s := newSite(t, vm("box", "flavor: small"))
	s.describe(cluster("shop", "pools: {batch: 1}"), vm("box", "flavor: large, disks: data"), disk("data", 1))
	for range 20 {
		ctx, interrupt := context.WithCancel(t.Context())
		apply := s.plan()
		apply.Progress = func(_ types.ObjectChange, step types.PlanStep, _ types.Task) {
			if step.ID != "" {
				interrupt()
			}
		}
		err := apply.Run(ctx, s.client())
		if interrupt(); err == nil {
			break
		}
	}
	s.run(0, "diff -f DIR", "No changes")
	s.applyEach(to("", "3 to delete"))
}

func TestTwoAppliesCreateOnce(t *testing.T) {
	s := newSite(t)
	s.describe(disk("data", 1))
	apply, c := s.plan(), s.client()
	var running sync.WaitGroup
	for range 8 {
		running.Go(func() {
			if err := apply.Run(t.Context(), c); err != nil && !errors.Is(err, types.ErrorOf(types.CodePlanStale)) {
				t.Errorf("got %v, want success or PlanStale", err)
			}
		})
	}
	running.Wait()
	if got := all(s, store.Disks); len(got) != 1 {
		t.Errorf("got %d disks, want 1", len(got))
	}
}

func TestClustersAreBuiltSideBySide(t *testing.T) {
	s := newSite(t)
	s.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op == "CreateVM" {
			controltest.Await(s.World, store.Clusters, "both clusters", func() bool { return len(all(s, store.Clusters)) == 2 })
		}
		return nil
	})
	s.describe(cluster("a", ""), cluster("b", ""))
	s.apply("acme/web/a: create the cluster with 2 nodes: done in")
}

func TestOthersAreRefused(t *testing.T) {
	s := newSite(t, disk("data", 1))
	s.env["URL"] = "https://chat.example/a"
	s.write("system.yaml", "{kind: Installation, roles: {aud: auditor}}\n---\n{kind: Webhook, name: chat, url: {env: URL}}")
	s.apply()
	s.describe(disk("data", 2), "{kind: Zone, name: west}")
	approved, records := s.plan(), all(s, applied.Records)
	for _, user := range []string{"stranger", "vic", "aud"} {
		other := s.as(user)
		other.describe(disk("data", 2))
		other.run(1, "diff -f DIR", "team.yaml:1")
		if err := approved.Run(t.Context(), other.client()); !errors.Is(err, types.ErrorOf(types.CodeAccessForbidden)) {
			t.Errorf("%s: got %v with an administrator's plan, want AccessForbidden", user, err)
		}
		for _, action := range []types.ChangeAction{types.ActionTrack, types.ActionRelease, types.ActionDelete} {
			_, _ = other.client().Files.Step(t.Context(), types.StepSpec{Set: approved.Set.Name, Document: disk("data", 1), Action: action, ObjectID: all(s, store.Disks)[0].ID})
		}
	}
	if diff := cmp.Diff(records, all(s, applied.Records)); diff != "" {
		t.Errorf("got changed records, want the same:\n%s", diff)
	}
	s.as("stranger").run(0, "export", "kind: Flavor", "!acme", "!kind: Host", "!Installation")
	s.as("vic").run(0, "export", "kind: Disk", "!kind: Quota", "!Webhook")

	auditor := s.as("aud")
	auditor.env["URL"] = "https://chat.example/wrong-guess"
	auditor.describe("{kind: Webhook, name: chat, url: {env: URL}}")
	auditor.run(0, "diff -f DIR", "No changes")
}

func TestAuditLogHasEachOperation(t *testing.T) {
	s := newSite(t)
	s.as("ada").applyEach(to(disk("data", 1)))
	s.run(0, "audit list --user ada", "createDisk", "applyStep", "127.0.0.1")
}

func TestApplyResumesAFailedCluster(t *testing.T) {
	s := newSite(t)
	var repaired atomic.Bool
	s.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op == "CreateVM" && !repaired.Load() {
			return model.Errorf(model.CodeUnsupported, "the host is broken")
		}
		return nil
	})
	s.describe(cluster("shop", ""))
	s.run(1, "apply -f DIR", "the host is broken", "apply the files again")
	repaired.Store(true)
	s.apply("resume the task that has failed")
	if got := all(s, store.Clusters); len(got) != 1 || got[0].State != model.ClusterReady {
		t.Errorf("got %+v, want one cluster that is READY", got)
	}
}

// All cluster types are in the deployment, so they share its version.
func TestUnrelatedChangeMakesNoPlanStale(t *testing.T) {
	s := newSite(t)
	for round := range 10 {
		var plans []client.Apply
		for name, image := range map[string]string{"kubernetes": "k8s", "db": "db"} {
			other := s.as("admin")
			other.describe(fmt.Sprintf("{kind: ClusterType, name: %s, %s}", name, []string{"disabled: true", "image: " + image}[round%2]))
			plans = append(plans, other.plan())
		}
		var applies errgroup.Group
		c := s.client()
		for _, plan := range plans {
			applies.Go(func() error { return plan.Run(t.Context(), c) })
		}
		if err := applies.Wait(); err != nil {
			t.Fatal(err)
		}
	}
}
