package e2e

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/testutil/wiretest"
	"github.com/pleiad/pleiad/kinds"
)

var (
	kindFolders = flag.String("kinds", "", "`folders` of the kinds to test, separated by spaces")
	kindImages  = flag.String("kind-images", "../../dist", "`directory` with an image NAME.tar for each folder")
	runningBox  = flag.String("devbox", "", "`directory` of a running devbox with two hosts, which keeps a cluster that fails")
)

const kindCertificateValidity = 5 * time.Minute

// TestKinds is the conformance test of kinds. It knows a kind only by its folder.
func TestKinds(t *testing.T) {
	b := kindBox(t)
	for _, folder := range strings.Fields(*kindFolders) {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			k := newKindTrial(t, b, folder)
			k.run(t, []kindStage{
				{"create", k.create}, {"grow", k.grow}, {"restart and replace", k.serviceVoters}, {"labels", k.passOnLabels},
				{"lose a voter", k.loseVoter}, {"upgrade", k.upgrade}, {"restore test", func(t *testing.T) { backUpAndTest(t, k) }},
				{"restore", k.restore},
				{"shrink", k.shrink}, {"replace the last nodes", k.downgrade}, {"delete", k.delete},
			})
		})
	}
}

// TestKindsRenewCertificates uses a cluster of each kind after its first certificates have expired.
func TestKindsRenewCertificates(t *testing.T) {
	b := kindBox(t, "--certificate-validity", kindCertificateValidity.String())
	for _, folder := range strings.Fields(*kindFolders) {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			t.Parallel()
			k := newKindTrial(t, b, folder)
			k.run(t, []kindStage{{"create", k.create}, {"renew", k.renew}, {"delete", k.delete}})
		})
	}
}

func kindBox(t *testing.T, serverFlags ...string) *box {
	t.Helper()

	asked := false // also with an empty list, for the cases of Kubernetes
	flag.Visit(func(f *flag.Flag) { asked = asked || f.Name == "kinds" })
	if !asked {
		t.Skip("run it with `make test-kinds`")
	}

	if *runningBox != "" {
		return &box{pleiad: env(t, "PLEIAD"), dir: *runningBox}
	}
	return newBox(t, serverFlags...)
}

// kindBriefly returns a scenario that creates a cluster of a shipped kind, uses it, and deletes it.
func kindBriefly(name string) func(*testing.T, *box) {
	return func(t *testing.T, b *box) {
		k := newKindTrial(t, b, filepath.Join("../../kinds", name))
		k.run(t, []kindStage{{"create", k.create}, {"firewall", k.firewall}, {"delete", k.delete}})
	}
}

// testPostgreSQL writes to a database, reads its logs, backs it up, and restores it in place and into a new cluster.
func testPostgreSQL(t *testing.T, b *box) {
	k := newKindTrial(t, b, "../../kinds/postgresql")
	k.run(t, []kindStage{
		{"create", k.create}, {"logs", k.lookInto}, {"sources", sourcesTrial{k}.closeAndOpen},
		{"slots", database{k}.leaveNoSlot}, {"restore", k.restore},
		{"delete", k.delete},
	})
}

// firewall sends packets to a port of the control plane that the kind does not list.
func (k *kindTrial) firewall(t *testing.T) {
	holder := k.holder(t)
	nodes := get[[]model.VM](t, k.b, "cluster", "list-vms", k.name)
	target, peer := k.b.machine(t, holder), k.b.machine(t, nodes[slices.IndexFunc(nodes, func(v model.VM) bool { return v.ID != holder.ID })])
	for from, arrives := range map[wiretest.Namespace]bool{peer.Namespace: true, wiretest.Host: false} {
		wiretest.Datagram{From: from, To: target.Namespace, Destination: target.address, Port: 9}.Expect(t, "reach a closed port", arrives)
	}
}

type kindStage struct {
	name string
	run  func(*testing.T)
}

// kindTrial is a cluster on its way through the conformance test.
type kindTrial struct {
	b           *box
	kind        model.ClusterKind
	name, image string
	flavor      string
	options     []string
	client      *kindClient
	created     time.Time
	// images are the names of the uploaded copies of the image.
	images []string
	// counts has the present number of nodes by role.
	counts map[string]int
	// shape has the numbers of nodes in a new cluster. If it is nil, each role has its smallest.
	shape map[string]int
	// listedRoles are those in the kind's test/roles.
	listedRoles []string
}

func newKindTrial(t *testing.T, b *box, folder string) *kindTrial {
	t.Helper()

	if excused := listedIn(folder, "excused"); excused != nil {
		lenient := *b
		lenient.excused = excused
		b = &lenient
	}
	return newKindTrialOf(t, b, folder, filepath.Join(*kindImages, filepath.Base(folder)+".tar"))
}

// listedIn returns the lines of an optional file in a kind's folder test/, without its comments.
func listedIn(folder, name string) []string {
	text, _ := os.ReadFile(filepath.Join(folder, "test", name))
	return regexp.MustCompile(`(?m)^[^#\n].*`).FindAllString(string(text), -1)
}

func newKindTrialOf(t *testing.T, b *box, folder, image string) *kindTrial {
	t.Helper()
	k := &kindTrial{b: b, kind: must(kinds.Load(os.DirFS(folder))).Describe(), flavor: "small", counts: map[string]int{}}
	k.name = fmt.Sprintf("try-%s", strings.ToLower(strings.ReplaceAll(string(k.kind.Type), "_", "-")))
	k.image, k.listedRoles = image, listedIn(folder, "roles")
	if options, err := os.ReadFile(filepath.Join(folder, "test", "options")); err == nil {
		k.options = strings.Fields(string(options))
	}
	if cost := listedIn(folder, "flavor"); cost != nil {
		k.flavor = "for-" + k.name
		if _, _, missing := b.try(t, time.Minute, "flavor", "show", k.flavor); missing != nil {
			b.run(t, time.Minute, "flavor", "create", "-n", k.flavor, "-k", "vm", "-c", cost[0])
		}
	}
	k.client = newKindClient(t, b, k.image, filepath.Join(folder, "test"))
	return k
}

// run stops at the first stage that fails, because each builds on the ones before it.
func (k *kindTrial) run(t *testing.T, stages []kindStage) {
	for _, stage := range stages {
		if !t.Run(stage.name, stage.run) {
			saved, problem, _ := k.b.try(t, 5*time.Minute, "cluster", "support-bundle", k.name, "--file", os.TempDir())
			t.Logf("the nodes' logs: %s%s", saved, problem)
			out, _, _ := k.b.try(t, time.Minute, "cluster", "show", k.name, "-o", "yaml")
			t.Fatalf("cluster %s:\n%s", k.name, out)
		}
	}
}

func (k *kindTrial) upload(t *testing.T) string {
	t.Helper()
	name := fmt.Sprint(k.name, "-", len(k.images))
	k.b.run(t, 10*time.Minute, "image", "create", k.image, "-n", name, "-i", "EAGER")
	k.images = append(k.images, name)
	return name
}

// smallest returns the smallest count of a role that is worth testing, and the next larger one.
func smallest(r model.NodeRole) (first, next int) {
	counts := slices.DeleteFunc(slices.Sorted(slices.Values(r.Counts)), func(n int) bool { return n == 0 })
	if len(counts) == 0 {
		return 1, 2
	}
	return counts[0], counts[min(1, len(counts)-1)]
}

// roles returns the roles whose nodes the test changes.
func (k *kindTrial) roles() []model.NodeRole {
	return slices.DeleteFunc(slices.Clone(k.kind.Roles), func(r model.NodeRole) bool {
		if k.listedRoles != nil {
			return !slices.Contains(k.listedRoles, r.Name)
		}
		return r.Group == model.GroupExtra
	})
}

func (k *kindTrial) createCluster(t *testing.T, name string, flags ...string) {
	t.Helper()
	args := []string{"cluster", "create", "-n", name, "-k", string(k.kind.Type), "-i", k.images[0], "-v", k.flavor}
	for _, r := range k.roles() {
		count, _ := smallest(r)
		if k.shape != nil {
			count = k.shape[r.Name]
		}
		args = append(args, "--role", fmt.Sprint(r.Name, "=", count))
	}
	k.b.run(t, 15*time.Minute, slices.Concat(args, k.options, flags)...)
}

func (k *kindTrial) create(t *testing.T) {
	k.upload(t)
	for _, r := range k.roles() {
		k.counts[r.Name], _ = smallest(r)
	}
	maps.Copy(k.counts, k.shape)
	k.createCluster(t, k.name)
	k.created = time.Now()
	k.verify(t, "created")
}

// verify checks that the cluster is healthy, has all that was written, and takes another value.
func (k *kindTrial) verify(t *testing.T, stage string, without ...string) {
	t.Helper()
	nodes := 0
	for _, r := range k.kind.Roles {
		count, chosen := k.counts[r.Name]
		if !chosen {
			count = r.DefaultCount
		}
		nodes += count
	}
	k.client.connect(t, k.name)
	k.b.awaitHealthy(t, k.name, nodes, without...)
	k.client.readAll(t)
	k.client.write(t, stage)
	k.client.prove(t, stage, nodes)
}

// renew waits until the certificates of a new cluster have expired. Repair must not have stepped in.
func (k *kindTrial) renew(t *testing.T) {
	before := k.nodeIDs(t)
	<-time.After(time.Until(k.created.Add(kindCertificateValidity)))
	k.verify(t, "renewed")
	if now := k.nodeIDs(t); !slices.Equal(now, before) {
		t.Errorf("got the nodes %q, want %q", now, before)
	}
}

func (k *kindTrial) nodeIDs(t *testing.T) (ids []string) {
	t.Helper()
	for _, v := range get[[]model.VM](t, k.b, "cluster", "list-vms", k.name) {
		ids = append(ids, v.ID)
	}
	return ids
}

func (k *kindTrial) resize(t *testing.T, role string, count int) {
	t.Helper()
	if k.counts[role] != count {
		k.b.run(t, 20*time.Minute, "cluster", "resize", k.name, "--role", fmt.Sprint(role, "=", count))
		k.counts[role] = count
	}
}

func (k *kindTrial) grow(t *testing.T) {
	for _, r := range k.roles() {
		_, next := smallest(r)
		k.resize(t, r.Name, next)
	}
	k.verify(t, "grown")
}

// loseVoter destroys the node that has the endpoint, while a client writes.
func (k *kindTrial) loseVoter(t *testing.T) {
	holder, stopWriting := k.holder(t), k.client.keepWriting(t)
	k.b.destroy(t, holder)
	k.client.write(t, "outage")
	stopWriting()
	k.verify(t, "recovered", holder.ID)
}

func (k *kindTrial) holder(t *testing.T) model.VM {
	t.Helper()
	holders := k.holders(t)
	if len(holders) != 1 {
		t.Fatalf("got %d nodes with the endpoint's address, want 1", len(holders))
	}
	return holders[0]
}

func (k *kindTrial) holders(t *testing.T) []model.VM {
	t.Helper()
	endpoint := get[model.Cluster](t, k.b, "cluster", "show", k.name).ExtendedProperties["endpoint_ip"]
	return slices.DeleteFunc(get[[]model.VM](t, k.b, "cluster", "list-vms", k.name), func(v model.VM) bool {
		return k.b.machine(t, v).Shell(t, `ip -o address show to "$1"`, endpoint) == "" // "lxc exec" can hang after a short command
	})
}

func (k *kindTrial) upgrade(t *testing.T) { k.changeImage(t, k.upload(t), "upgraded") }

// downgrade replaces the nodes of the smallest cluster, where no other node can stand in.
func (k *kindTrial) downgrade(t *testing.T) { k.changeImage(t, k.images[0], "replaced") }

func (k *kindTrial) changeImage(t *testing.T, image, stage string) {
	t.Helper()
	old := k.nodeIDs(t)
	k.b.run(t, 40*time.Minute, "cluster", "change-version", k.name, "-i", image)
	k.verify(t, stage, old...)
}

// restore returns the cluster to a backup, and creates a copy from it.
func (k *kindTrial) restore(t *testing.T) {
	if !k.kind.Has(model.FeatureBackups) {
		t.Skip("the kind has no backups")
	}
	backup := get[model.ClusterBackup](t, k.b, "cluster", "backup", "create", k.name)
	saved := k.client.snapshot()
	k.client.write(t, "created") // another value for a key in the backup
	k.b.run(t, 15*time.Minute, "cluster", "backup", "restore", backup.ID)
	k.client.expect(saved)
	k.verify(t, "restored")

	twin := k.name + "-copy"
	k.createCluster(t, twin, "--from-backup", backup.ID)
	now := k.client.snapshot()
	k.client.expect(saved)
	k.client.connect(t, twin)
	k.client.readAll(t)
	k.client.expect(now)
	k.b.run(t, 10*time.Minute, "cluster", "delete", twin, "--delete-volumes")
}

func (k *kindTrial) shrink(t *testing.T) {
	for _, r := range k.roles() {
		first, _ := smallest(r)
		k.resize(t, r.Name, first)
	}
	k.verify(t, "shrunk")
}

func (k *kindTrial) delete(t *testing.T) {
	id := get[model.Cluster](t, k.b, "cluster", "show", k.name).ID
	k.b.run(t, 10*time.Minute, "cluster", "delete", id, "--delete-volumes")
	for _, backup := range slices.Backward(get[[]model.ClusterBackup](t, k.b, "cluster", "backup", "list")) { // increments before their bases
		if strings.HasPrefix(backup.ClusterName, k.name) {
			k.b.run(t, time.Minute, "cluster", "backup", "delete", backup.ID)
		}
	}
	for _, image := range k.images {
		k.b.run(t, 5*time.Minute, "image", "delete", image)
	}
	for _, d := range get[[]model.Disk](t, k.b, "disk", "list") {
		if d.ClusterID == id || strings.HasPrefix(d.Name, k.name) {
			t.Errorf("got the disk %s, want none left", d.Name)
		}
	}
}
