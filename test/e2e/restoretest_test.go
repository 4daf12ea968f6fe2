package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// TestRestoreTests lets databases test their backups, also damaged ones.
func TestRestoreTests(t *testing.T) {
	b := databaseBox(t)
	common := []mishap{{"passes", passRestoreTest}, {"no room", testWithoutRoom}, {"damaged", reportDamagedBackup}}

	t.Run("postgresql", func(t *testing.T) {
		t.Parallel()
		own := []mishap{{"increment", testIncrement}, {"gap", testGap}, {"filling disk", testWhileFilling}}
		goThrough(t, b, "tested-db", "postgresql", map[string]int{"server": 3, "replica": 0}, slices.Concat(common, own))
	})
	t.Run("valkey", func(t *testing.T) {
		t.Parallel()
		goThrough(t, b, "tested-cache", "valkey", map[string]int{"server": 1, "replica": 0}, common)
	})
}

// backUpAndTest is a stage of the conformance test.
func backUpAndTest(t *testing.T, k *kindTrial) {
	if k.kind.Has(model.FeatureRestoreTests) {
		k.b.run(t, 15*time.Minute, "cluster", "backup", "create", k.name)
		k.testRestore(t)
	}
}

func (k *kindTrial) testRestore(t *testing.T) {
	t.Helper()
	k.b.run(t, 15*time.Minute, "cluster", "backup", "test", k.name)
}

// failRestoreTest returns once no node has files of the test.
func failRestoreTest(t *testing.T, d database, want string) {
	t.Helper()
	_, cause, err := d.b.try(t, 10*time.Minute, "cluster", "backup", "test", d.name)
	if err == nil || !strings.Contains(cause, want) {
		t.Fatalf("got %v: %s, want an error with %q", err, cause, want)
	}
	t.Log(cause)

	for _, node := range d.others(t, model.VM{}) {
		d.awaitOn(t, node, "test ! -e /data/.pleiad/scratch && ! pgrep -f 'scratch/wor[k]'")
	}
}

func (d database) onAll(t *testing.T, code string) {
	t.Helper()
	for _, node := range d.others(t, model.VM{}) {
		d.on(t, node, code)
	}
}

func passRestoreTest(t *testing.T, d database) {
	d.b.run(t, time.Minute, "cluster", "backup", "schedule", d.name, "--every", "24h")
	d.backUp(t)
	d.underWrites(t, func() { d.testRestore(t) })

	if shown := d.b.run(t, time.Minute, "cluster", "show", d.name, "-o", "table"); !strings.Contains(shown, "last worked at") {
		t.Errorf("got\n%s\nwant when a restore last worked", shown)
	}
}

func testWithoutRoom(t *testing.T, d database) {
	d.onAll(t, "fallocate --length 350M /data/ballast && sync -f /data")
	failRestoreTest(t, d, "not tested: the data disk has no room")
	d.b.run(t, time.Minute, "cluster", "check", d.name)

	d.onAll(t, "rm /data/ballast && sync -f /data")
	d.testRestore(t)
}

// reportDamagedBackup changes one byte of a file, and waits for the schedule.
func reportDamagedBackup(t *testing.T, d database) {
	file := must(filepath.Glob(filepath.Join(d.b.dir, "server/backups/*", d.backUp(t).ID, "data")))[0]
	content := must(os.ReadFile(file))
	content[len(content)/2]++
	check(t, os.WriteFile(file, content, 0o600))

	d.b.run(t, time.Minute, "cluster", "backup", "schedule", d.name, "--test-every", "5m")
	awaitCondition(t, d.b, d.name, 10*time.Minute, model.ConditionRestoreTested, "False", "is damaged")
	d.b.run(t, time.Minute, "cluster", "backup", "schedule", d.name, "--test-every", "168h")

	d.backUp(t)
	d.testRestore(t)
}

func testIncrement(t *testing.T, d database) {
	d.client.write(t, "increment")
	if b := d.backUp(t, "--incremental"); b.BaseID == "" {
		t.Fatalf("got %+v, want an increment", b)
	}
	d.testRestore(t)

	d.onAll(t, "rm -f /var/lib/pleiad/manifests/*")
	d.backUp(t, "--incremental")
	d.testRestore(t)
}

func testGap(t *testing.T, d database) {
	backup := d.backUp(t)
	d.client.write(t, "gap")
	lost := d.on(t, d.holder(t), psqlAsRoot+"-c 'SELECT pg_walfile_name(pg_switch_wal() - 1)'")
	d.client.write(t, "later")
	d.awaitSaved(t)
	check(t, os.Remove(must(filepath.Glob(filepath.Join(d.b.dir, "server/backups/changes/*", backup.LogID, "*-"+lost)))[0]))
	failRestoreTest(t, d, "have a gap")

	d.backUp(t)
	d.testRestore(t)
}

// testWhileFilling has a backup that is larger than the live data, so that only its restore shows the lack of room.
func testWhileFilling(t *testing.T, d database) {
	d.sql(t, "CREATE TABLE large (body text) WITH (fillfactor = 10)")
	d.sql(t, "INSERT INTO large SELECT repeat('x', 700) FROM generate_series(1, 48000)")
	d.backUp(t)
	d.sql(t, "DROP TABLE large")
	d.onAll(t, psqlAsRoot+"-c CHECKPOINT && fallocate --length 100M /data/ballast && sync -f /data")

	d.underWrites(t, func() { failRestoreTest(t, d, "not tested: the data disk has no room") })
	d.onAll(t, "rm /data/ballast")
	d.backUp(t)
	d.testRestore(t)
}
