package declared_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/internal/kind/kindtest"
	"github.com/pleiad/pleiad/internal/kind/simulation"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/kinds"
)

// database is a shipped kind with data disks, whose clusters are recorded for each release.
type database struct {
	folder string
	// changed are settings that differ from the defaults.
	changed map[string]string
	// mended has the steps that a mend adds or changes, each with the reason why it disturbs nothing.
	mended map[string]string
}

var databases = []database{
	{folder: "postgresql", changed: map[string]string{"maxConnections": "200", "workMemMb": "8"}, mended: map[string]string{
		"mend":         "it drops only idle replication slots that backups have left behind, and restarts the loop that marks the log",
		"mend-stage":   "it writes only to Pleiad's own folder",
		"mend-install": "it replaces scripts and a unit, and restarts no service",
		"files":        "Patroni gets another script before promotions, HAProxy a stricter check, and the scripts a file with the disk's size",
		"reload":       "Patroni, PgBouncer and HAProxy keep their connections",
		"save":         "a running backup keeps its step, and later ones drop their slot",
		"init":         "a founder keeps its step",
		"serve":        "a node that has served keeps its step",
		"drain":        "it does nothing if the primary has already changed",
		"unpack":       "it leaves the running database alone",
		"load":         "a restore that has loaded keeps its step, and the script continues one that has not",
		"restored":     "it only waits, unless the node has the former data",
		"revive":       "a survivor that serves keeps its step, and the script is safe to repeat",
	}},
	{folder: "valkey", changed: map[string]string{"evictionPolicy": "allkeys-lru"}, mended: map[string]string{
		"save":   "a running backup keeps its step, and later ones write a mark only once a user has asked for tests",
		"files":  "writers may run more commands, and only a later change of the settings reads the parameters",
		"reload": "it loads the users again, as for each login",
		"once":   "a node keeps the files that it has written once",
		"unpack": "it leaves the running server alone",
		"load":   "only its timeout differs, and the script is safe to repeat",
		"revive": "only its timeout differs, and the script is safe to repeat",
	}},
}

func (d database) releases(t *testing.T) kindtest.Releases {
	t.Helper()
	k, err := kinds.Load(kinds.Folder(d.folder))
	if err != nil {
		t.Fatal(err)
	}

	return kindtest.Releases{
		Kind: k, Folder: d.folder, Library: &declared.Library{Mends: kinds.Mends()},
		NewSteps: d.mended, RepeatedSteps: d.mended,
		Observe: func(*kind.View, *kind.Node, plan.Observation) string { return "" },
	}
}

func TestReleasedDatabasesAreLeftAlone(t *testing.T) {
	for _, d := range databases {
		t.Run(d.folder, func(t *testing.T) { d.releases(t).Check(t, kindtest.ReleasesDir) })
	}
}

// A cluster at rest has only some of its steps, so this compares those of a whole life.
func TestMendsChangeOnlyDeclaredSteps(t *testing.T) {
	unused := map[string]bool{}
	for _, m := range kinds.Mends() {
		unused[m.Digest] = true
	}

	for _, d := range databases {
		r, differing := d.releases(t), map[string]bool{}
		for release, image := range r.Images(t, kindtest.ReleasesDir) {
			digest := declared.Digest(image.Definition)
			t.Logf("%s of %s has the digest %s", d.folder, release, digest)
			delete(unused, digest)

			was, is := stepsOfALife(t, new(declared.Library), image), stepsOfALife(t, r.Library, image)
			for step := range is {
				if !was[step] {
					id, _, _ := strings.Cut(step.id, "/") // the rest names a node or a time
					differing[id] = true
				}
			}
		}
		if got, want := slices.Sorted(maps.Keys(differing)), slices.Sorted(maps.Keys(d.mended)); !slices.Equal(got, want) {
			t.Errorf("%s: got the mended steps %q, want the declared %q", d.folder, got, want)
		}
	}

	for digest := range unused {
		t.Errorf("got a mend for the digest %s, which no recorded image has", digest)
	}
}

type stepVersion struct{ id, hash string }

func stepsOfALife(t *testing.T, library kind.Library, image *model.NodeImage) map[stepVersion]bool {
	t.Helper()
	k, err := library.Of(image)
	if err != nil {
		t.Fatal(err)
	}

	steps := map[stepVersion]bool{}
	rehearsal := simulation.Rehearsal{Kind: k, StartsOver: k.(*declared.Kind).StartsOver,
		Watch: func(_ string, s plan.Step) { steps[stepVersion{s.ID, s.Hash()}] = true }}
	for stage, err := range rehearsal.Stages() {
		if err != nil {
			t.Fatalf("stage %q: %v", stage.Name, err)
		}
	}
	return steps
}

func TestRecordReleaseOfDatabases(t *testing.T) {
	for _, d := range databases {
		t.Run(d.folder, func(t *testing.T) { d.releases(t).Record(t, *declared.RecordedImage, d.record) })
	}
}

func (d database) record(r *kindtest.Recorder) {
	w := r.New(1, 0)
	r.Save("1+0", w)
	w.Node("demo-server-0").VM.Leaving = true
	r.Save("only-server-replaced", w)
	w.Resize("", 3)
	r.Save("grown", w)

	w = r.New(3, 1)
	r.Save("3+1", w)
	w.Node("demo-server-0").VM.Leaving = true
	r.Save("founder-replaced", w)

	c := w.View.Cluster
	c.Settings = d.changed
	c.Logins = []model.ClusterLogin{{User: "shop", Role: "writer"}}
	w.View.Passwords = map[string]string{"shop": "password-of-shop"}
	r.Save("settings-and-login", w)

	w = r.New(3, 1)
	w.View.Egress = kindtest.Restricted()
	w.View.Egress.RegistryMirrors = nil
	r.Save("restricted", w)
}
