package control_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// copyWorld has the backup of a cluster that has few defaults.
type copyWorld struct {
	*logWorld
	original      *model.Cluster
	spec          model.ClusterCreateSpec
	large, vault  string
	enabled, ours string
}

func newCopyWorld(t *testing.T) *copyWorld {
	w, ctx := &copyWorld{logWorld: newLogWorld(t)}, t.Context()
	image := func(name string) string {
		file := controltest.KindImage(t, "CACHE", "v1.0.0", cache+"# "+name, "ready:", "backup: save, restore: load, ready:")
		return w.Done(w.s.Images.CreateImage(ctx, name, "EAGER", file))
	}
	w.enabled, w.ours = controltest.GetCluster(w.World, w.cluster).ImageID, image("gis")
	image("untested")

	w.large = w.Done(w.s.Tenancy.CreateFlavor(ctx, controltest.VMFlavor("large", 3)))
	w.vault = w.Done(w.s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{
		Name: "vault", PortGroups: model.PortGroups{Names: []string{"vmnet"}}, CIDR: "100.66.0.0/24", RangeStart: "100.66.0.7", RangeEnd: "100.66.0.70",
	}))
	id := w.create(model.ClusterCreateSpec{
		Name: "shop", Type: "CACHE", ImageID: w.ours, VMFlavor: "large", SubnetID: w.vault, AntiAffinity: model.StrictAntiAffinity,
		Egress:         model.Egress{SearchDomains: []string{"corp.example"}, Proxy: model.Proxy{HTTPProxy: "http://proxy.example:3128"}},
		ClusterOptions: model.ClusterOptions{DataDiskLimitGB: 200, UpgradeWindow: "Sat 02:00-06:00 UTC"},
	})
	w.Done(w.s.Backups.SetBackupSchedule(ctx, id, model.BackupSchedule{IntervalMinutes: 360, Keep: 28}))

	w.spec = model.ClusterCreateSpec{Name: "copy", Type: "CACHE", BackupID: w.Done(w.backUp(id))}
	w.original = controltest.GetCluster(w.World, id)
	return w
}

func (w *copyWorld) expectDifferences(spec model.ClusterCreateSpec, want map[string]string) {
	w.T.Helper()
	p, err := w.s.Clusters.PreviewCluster(w.T.Context(), w.Project, spec)
	w.check(err)

	got := map[string]string{}
	for _, d := range p.Differences {
		got[d.What] = d.Original + " -> " + d.Copy
	}
	if diff := cmp.Diff(want, got); diff != "" {
		w.T.Errorf("got these differences (-want +got):\n%s", diff)
	}
}

func (w *copyWorld) deleteOriginal() {
	w.Done(w.s.Clusters.DeleteCluster(w.T.Context(), w.original.ID))
}

func TestCopyIsLikeItsDeletedOriginal(t *testing.T) {
	w := newCopyWorld(t)
	w.deleteOriginal()
	w.expectDifferences(w.spec, map[string]string{})

	choices := func(c *model.Cluster) []any {
		return []any{c.ImageID, c.ControlPlane, c.SubnetID, c.AntiAffinity, c.Egress, c.ClusterOptions, c.BackupSchedule}
	}
	twin := controltest.GetCluster(w.World, w.create(w.spec))
	if diff := cmp.Diff(choices(w.original), choices(twin)); diff != "" {
		t.Errorf("got this copy (-want +got):\n%s", diff)
	}
}

func TestCopyListsWhatItsRequestChanges(t *testing.T) {
	w := newCopyWorld(t)
	w.spec.VMFlavor, w.spec.DataDiskGB, w.spec.Omit = "cluster-other-vm", 300, []string{"upgradeWindow", "proxy"}
	w.expectDifferences(w.spec, map[string]string{
		"server nodes":   "1 of large with cluster-vm-disk -> 1 of cluster-other-vm with cluster-vm-disk",
		"data disks":     "the type's size -> 300 GB",
		"disks grow to":  "200 GB -> none",
		"upgrade window": "Sat 02:00-06:00 UTC -> none",
		"proxy":          "http://proxy.example:3128 -> none",
	})

	w.spec.Omit = []string{"flavor"}
	_, err := w.s.Clusters.PreviewCluster(t.Context(), w.Project, w.spec)
	checkRefusal(t, err, `cannot leave out "flavor"; choose among additionalSubnetIds`)
}

func TestCopyListsWhatIsGone(t *testing.T) {
	w, ctx := newCopyWorld(t), t.Context()
	w.deleteOriginal()
	w.Done(w.s.Tenancy.DeleteFlavor(ctx, w.large))
	w.Done(w.s.Subnets.DeleteSubnet(ctx, w.vault))
	w.Done(w.s.Images.DeleteImage(ctx, w.ours))

	w.expectDifferences(w.spec, map[string]string{
		"image":        "gis (deleted) -> " + controltest.Fetch(w.World, store.Images, w.enabled).Name,
		"subnet":       "vault (deleted) -> " + controltest.Fetch(w.World, store.Subnets, w.Subnet).Name,
		"server nodes": "1 of large with cluster-vm-disk -> 1 of cluster-master-vm with cluster-vm-disk",
	})
}

func TestCopyFromABackupOfAnEarlierRelease(t *testing.T) {
	w := newCopyWorld(t)
	w.Update(func(tx *store.Tx) error {
		b, err := store.ClusterBackups.Get(tx, w.spec.BackupID)
		if err != nil {
			return err
		}
		b.Original = nil
		return store.ClusterBackups.Put(tx, b)
	})
	w.expectDifferences(w.spec, map[string]string{})

	w.Done(w.s.Clusters.DeleteCluster(t.Context(), w.original.ID))
	w.expectDifferences(w.spec, map[string]string{
		"image":                                "not in the backup -> " + controltest.Fetch(w.World, store.Images, w.enabled).Name,
		"subnet":                               "not in the backup -> " + controltest.Fetch(w.World, store.Subnets, w.Subnet).Name,
		"server nodes":                         "not in the backup -> 1 of cluster-master-vm with cluster-vm-disk",
		"backups, options and outbound access": "not in the backup -> defaults, unless requested",
	})
}

func TestCopyOfKubernetesGetsItsControlPlane(t *testing.T) {
	w := newBackupWorld(t, 128)
	spec := controltest.WithMasters("demo", 2, 0)
	spec.EtcdCount = 3
	backup := w.Done(w.backUp(w.create(spec)))

	for _, c := range []struct {
		omit          []string
		masters, etcd int
	}{{nil, 2, 3}, {[]string{"etcdCount"}, 1, 0}} {
		spec := model.ClusterCreateSpec{Name: "copy", Type: "KUBERNETES", BackupID: backup, Omit: c.omit}
		p, err := w.s.Clusters.PreviewCluster(t.Context(), w.Project, spec)
		if got := p.Cluster; err != nil || got.ControlPlane.Count != c.masters || got.Service.Count != c.etcd {
			t.Errorf("without %v: got %d masters, %d etcd nodes and %v, want %d and %d",
				c.omit, got.ControlPlane.Count, got.Service.Count, err, c.masters, c.etcd)
		}
	}
}
