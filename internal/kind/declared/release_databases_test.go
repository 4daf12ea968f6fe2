package declared_test

import (
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/internal/kind/kindtest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
	"github.com/pleiad/pleiad/kinds"
)

// database is a shipped kind with data disks, whose clusters are recorded for each release.
type database struct {
	folder string
	// changed are settings that differ from the defaults.
	changed map[string]string
}

var databases = []database{
	{folder: "postgresql", changed: map[string]string{"maxConnections": "200", "workMemMb": "8"}},
	{folder: "valkey", changed: map[string]string{"evictionPolicy": "allkeys-lru"}},
}

func (d database) releases(t *testing.T) kindtest.Releases {
	t.Helper()
	k, err := kinds.Load(kinds.Folder(d.folder))
	if err != nil {
		t.Fatal(err)
	}

	return kindtest.Releases{
		Kind: k, Folder: d.folder, Library: new(declared.Library),
		Observe: func(*kind.View, *kind.Node, plan.Observation) string { return "" },
	}
}

func TestReleasedDatabasesAreLeftAlone(t *testing.T) {
	for _, d := range databases {
		t.Run(d.folder, func(t *testing.T) { d.releases(t).Check(t, kindtest.ReleasesDir) })
	}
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
