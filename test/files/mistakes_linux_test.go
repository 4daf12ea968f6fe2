package files

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/testutil/ttytest"
)

// typing returns the site for a person at a terminal, who answers one question.
func (s *site) typing(t *testing.T, answer string) *site {
	other := *s
	other.stdin = ttytest.With(t, answer)
	return &other
}

// newDataSite has a database with three servers and a backup, a Kubernetes cluster, a VM and a disk.
func newDataSite(t *testing.T) *site {
	s := newSite(t, inProject("Cluster", "db", "type: db, flavor: small, nodes: {server: 3}"), cluster("shop", "workers: 2, flavor: small"),
		vm("box", "flavor: small, power: stopped"), disk("data", 5))
	s.Nodes.Do = func(ctx context.Context, node bootstrap.Bootstrap, step plan.Step) error {
		if step.Transfer == nil || !step.Transfer.Upload {
			return nil
		}
		return s.controller.Backups.StreamBackup(ctx, node.NodeID, step.Transfer.BackupID, strings.NewReader("data"))
	}

	s.run(0, "cluster backup create db --name monday")
	return s
}

func TestQuestionSaysWhatIsLost(t *testing.T) {
	s := newDataSite(t)
	const project, age = "Project acme/web", "The newest backup of cluster db is"
	tasks := len(all(s, store.Tasks))

	for command, parts := range map[string][]string{
		"cluster delete db": {project, "the root disks of 3 nodes", "keeps 3 data disks (3 GB)", age, "takes a last backup"},
		"cluster delete db --delete-volumes --skip-last-backup": {"Destroys 3 data disks (3 GB): db/db-server-0", "!last backup"},
		"cluster delete shop":                                        {"Cluster shop has no backup", "!last backup"},
		"cluster resize db --control-plane 1":                        {project, "Destroys 2 data disks (2 GB)", age},
		"cluster resize shop 1":                                      {"root disks of 1 node: shop-worker-1"},
		"cluster pool resize shop workers 1":                         {"root disks of 1 node: shop-worker-1"},
		"cluster update shop --worker-vm-flavor large":               {"root disks of 2 nodes", "!shop-master"},
		"cluster change-version shop --image-id newer --skip-checks": {"root disks of 3 nodes"},
		"node replace db-server-1":                                   {"root disks of 1 node: db-server-1", "!data disk"},
		"cluster backup restore monday":                              {project, "all changes to cluster db in the last", "takes a last backup"},
		"cluster backup delete monday":                               {"backup monday of cluster db", "the only backup"},
		"vm delete box":                                              {project, "VM box with 1 disk: boot (8 GB)"},
		"disk delete data":                                           {project, "disk data (5 GB)", "no backup"},
		"host enter-maintenance h1":                                  {"root disks of 6 nodes"},
	} {
		s.typing(t, "n").run(0, command, append(parts, "Are you sure")...)
	}

	if got := len(all(s, store.Tasks)); got != tasks {
		t.Errorf("got %d tasks after the previews, want %d", got, tasks)
	}
}

func TestHarmlessChangeAsksNothing(t *testing.T) {
	s := newDataSite(t)
	s.typing(t, "n").run(0, "cluster resize shop 3", "!Are you sure", "!Destroys")
	s.typing(t, "n").run(0, "cluster backup schedule db --keep 1", "!Are you sure")
}

func TestScriptsGoOnWithAWarning(t *testing.T) {
	s := newDataSite(t)
	s.run(0, "cluster backup create db --name tuesday")
	s.Update(func(tx *store.Tx) (err error) {
		for _, b := range all(s, store.ClusterBackups) {
			scheduled := *b
			scheduled.Scheduled = true
			err = errors.Join(err, store.ClusterBackups.Put(tx, &scheduled))
		}
		return err
	})

	s.typing(t, "n").run(0, "cluster backup schedule db --keep 1", "1 scheduled backup: monday", "Are you sure")
	s.run(0, "cluster backup schedule db --keep 1", "1 scheduled backup: monday", "nobody was asked")
	s.run(0, "cluster resize shop 1", "!Are you sure", "!Warning")
}

func TestPreviewNamesWhatBackupsNeed(t *testing.T) {
	s := newDataSite(t)
	s.run(0, "cluster delete db --yes --skip-last-backup")
	s.typing(t, "n").run(0, "image delete db", "the last image of version v1.0.0", "1 backup: monday")

	s.describe(cluster("shop", "workers: 2, flavor: small"), vm("box", "flavor: small, power: stopped"), disk("data", 5))
	s.edit("base.yaml", "{kind: Image, name: db, file: images/db}\n---\n", "")
	s.run(5, "diff -f DIR --prune", "LOSS OF DATA", "1 backup: monday")
}

func TestPreviewNeedsThePermissionsOfItsRequest(t *testing.T) {
	s := newDataSite(t)
	id := s.idOf("acme/web/data")

	for user, want := range map[string]types.Code{"vic": types.CodeAccessForbidden, "stranger": types.CodeDiskNotFound} {
		preview := must(s.as(user).client().Preview(t.Context(), func(c *client.Client) (*types.Task, error) {
			return c.Disks.Delete(t.Context(), id)
		}))
		refusal := preview.Refusal
		preview.Refusal = nil

		if refusal == nil || refusal.Code != want || !reflect.DeepEqual(preview, &types.ChangePreview{Losses: []types.Loss{}}) {
			t.Errorf("%s: got %+v and %v, want only %s", user, preview, refusal, want)
		}
	}
}

// destroyingZones is a service that does more than its route has declared.
type destroyingZones struct {
	api.Zones
	destroy func(context.Context) (*model.Task, error)
}

func (z *destroyingZones) CreateZone(ctx context.Context, _ model.ZoneCreateSpec) (*model.Task, error) {
	return z.destroy(ctx)
}

func TestRouteMustDeclareThatItDestroys(t *testing.T) {
	s := newDataSite(t)
	c, db, monday := s.controller, s.idOf("acme/web/db"), all(s, store.ClusterBackups)[0].ID
	zones := &destroyingZones{Zones: c.Hosts}
	services := api.ServicesOf(c)
	services.Zones = zones
	var log strings.Builder
	handler := api.New(api.Config{
		Services: services, Store: s.Store, Authenticator: namedTokens{c.Accounts.Auth}, Logger: slog.New(slog.NewTextHandler(&log, nil)),
	})

	for i, destroy := range []func(context.Context) (*model.Task, error){
		func(ctx context.Context) (*model.Task, error) {
			return c.Disks.DeleteDisk(ctx, s.idOf("acme/web/data"))
		},
		func(ctx context.Context) (*model.Task, error) { return c.VMs.DeleteVM(ctx, s.idOf("acme/web/box")) },
		func(ctx context.Context) (*model.Task, error) { return c.Clusters.DeleteCluster(ctx, db) },
		func(ctx context.Context) (*model.Task, error) { return c.Backups.DeleteBackup(ctx, monday) },
		func(ctx context.Context) (*model.Task, error) {
			return c.Clusters.ResizeCluster(ctx, db, model.ClusterResizeOperation{NewControlPlaneCount: new(1)})
		},
		func(ctx context.Context) (*model.Task, error) {
			return c.Backups.RestoreCluster(ctx, db, model.ClusterRestoreOperation{BackupID: monday})
		},
	} {
		log.Reset()
		zones.destroy = destroy
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/availabilityzones", strings.NewReader(`{"name":"west"}`))
		r.Header.Set("Authorization", "Bearer admin")
		handler.ServeHTTP(httptest.NewRecorder(), r)

		if !strings.Contains(log.String(), "is not declared as destructive") {
			t.Errorf("operation %d: got the log %s, want it refused", i, &log)
		}
	}
	s.run(0, "diff -f DIR", "No changes")
}

func TestProtectionRefusesEveryDeletion(t *testing.T) {
	s := newDataSite(t)
	ada := s.as("ada")

	for _, object := range [][2]string{{"cluster backup", "monday"}, {"cluster", "db"}, {"vm", "box"}, {"disk", "data"}} {
		command := func(verb string) string { return fmt.Sprint(object[0], " ", verb, " ", object[1]) }
		s.run(0, command("protect"))
		s.run(0, command("protect"))
		s.run(0, command("show"), "Deletion protection")

		s.run(1, command("delete")+" --yes", "has deletion protection", "pleiad "+command("unprotect"))
		s.typing(t, "y").run(1, command("delete"), "has deletion protection", "!Are you sure")
		ada.run(1, command("unprotect"), "owner")

		s.run(0, command("unprotect"))
		s.run(0, command("delete")+" --yes")
	}
}

func TestProtectionAllowsOtherChanges(t *testing.T) {
	s := newDataSite(t)
	s.run(0, "cluster update db --deletion-protection")
	s.run(0, "cluster resize db --control-plane 1 --yes")
	s.run(0, "cluster backup restore monday --yes")
	s.run(1, "vm protect shop-worker-0", "pleiad cluster protect")
}

func TestProtectedVolumeOutlivesItsClaimAndItsCluster(t *testing.T) {
	s := newDataSite(t)
	id, shop := s.idOf("acme/web/data"), must(store.Clusters.Get(s.Store, s.idOf("acme/web/shop")))
	s.run(0, "disk assign data --cluster shop")
	s.run(0, "disk protect data")

	_ = controltest.Refused(t, s.controller.Volumes.Delete(t.Context(), shop, id), model.CodeDeletionProtected)
	s.run(1, "cluster delete shop --delete-volumes --yes", "volume data has deletion protection")
	s.run(0, "cluster delete shop --yes")
	s.run(0, "disk show data", "Deletion protection")
}

func TestProtectionFailsThePlan(t *testing.T) {
	protected := []string{
		inProject("Cluster", "db", "type: db, flavor: small, deletionProtection: true"),
		vm("box", "flavor: small, deletionProtection: true"),
		inProject("Disk", "data", "flavor: ssd, sizeGb: 1, deletionProtection: true"),
	}
	s := newSite(t, protected...)

	s.describe()
	s.run(1, "apply -f DIR --prune --yes", "cluster db has deletion", "VM box has deletion", "disk data has deletion")
	s.describe(inProject("Cluster", "db", "type: db, flavor: small, diskSizeGb: 20, deletionProtection: false"))
	s.run(1, "apply -f DIR --yes", "cluster db has deletion protection")
	s.run(0, "vm show box", "STARTED")

	s.describe(strings.ReplaceAll(strings.Join(protected, "\n---\n"), ", deletionProtection: true", ""))
	s.apply("deletionProtection: true ->")
	s.describe()
	s.apply("Destroys disk data (1 GB)")
}

func TestProjectProtectsNewObjects(t *testing.T) {
	s := newSite(t, disk("old", 1))
	s.as("ada").run(1, "project default-protection web on", "owner")
	s.run(2, "project default-protection web maybe", "on", "off")
	s.edit("base.yaml", "name: web, tenant: acme,", "name: web, tenant: acme, defaultDeletionProtection: true,")
	s.describe(disk("old", 1), disk("new", 1), vm("box", "flavor: small"), cluster("shop", "flavor: small"))
	s.apply()

	for _, command := range []string{"disk delete new", "vm delete box", "cluster delete shop"} {
		s.run(1, command+" --yes", "has deletion protection")
	}
	s.run(0, "disk delete old --yes")
}

func TestCommandsNameTheLastBackup(t *testing.T) {
	s := newDataSite(t)
	out := s.run(0, "cluster backup restore monday --yes", `To undo the restore, run "pleiad cluster backup restore db-before-restore-`)
	_, undo, _ := strings.Cut(out, `run "pleiad `)
	s.run(0, strings.TrimSuffix(undo, "\"\n")+" --yes --skip-last-backup", "!To undo")

	out = s.run(0, "cluster delete db --yes --delete-volumes", `run "pleiad cluster create --from-backup db-before-deletion-`)
	_, undo, _ = strings.Cut(out, `run "pleiad `)
	s.run(0, strings.TrimSuffix(undo, "\"\n"))
}

func TestFilesScheduleBackups(t *testing.T) {
	describe := func(backups string) []string {
		return []string{vm("box", "flavor: small"+backups), inProject("Disk", "data", "flavor: ssd, sizeGb: 1"+backups)}
	}
	s := siteWith(t, controltest.WithRestic)
	s.write("base.yaml", string(must(os.ReadFile("testdata/base.yaml"))))
	s.describe(describe(", backups: {intervalMinutes: 60}")...)
	s.apply()

	expect := func(want string) {
		t.Helper()
		for _, got := range []model.DataSchedule{all(s, store.VMs)[0].BackupSchedule, all(s, store.Disks)[0].BackupSchedule} {
			if fmt.Sprint(got) != want {
				t.Errorf("got the schedule %v, want %s", got, want)
			}
		}
	}
	expect("{60 0}")

	s.describe(describe(", backups: {intervalMinutes: 120, keep: 3}")...)
	s.apply("set the backup schedule", "60 -> 120")
	expect("{120 3}")

	s.describe(describe(", backups: {intervalMinutes: 1}")...)
	s.run(1, "apply -f DIR --yes", "intervalMinutes")

	s.describe(describe("")...)
	s.apply("set the backup schedule")
	expect("{0 0}")
}
