package e2e

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// TestHandovers changes the primary or the history of a PostgreSQL at bad moments.
func TestHandovers(t *testing.T) {
	b := databaseBox(t)
	for name, mishaps := range map[string][]mishap{
		"restores":  {{"undo", undoUnderWriter}, {"undo without a schedule", undoWithoutSchedule}, {"latest", copyLatest}},
		"primaries": {{"hanging upload", switchDuringUpload}, {"stuck summarizer", promoteWithStuckSummarizer}, {"lossy failover", loseSavedCommit}},
		"slots":     {{"new standby", switchToAsynchronous}, {"stopped subscriber", switchWithoutSubscriber}},
		"successor": {{"lost primary", losePrimary}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			goThrough(t, b, name, "postgresql", map[string]int{"server": 3, "replica": 0}, mishaps)
		})
	}
}

// undoUnderWriter restores to a wrong time under a writer, and runs the printed command.
func undoUnderWriter(t *testing.T, d database) {
	backup := d.backUp(t)
	d.switchOver(t) // the node that restores is now a standby
	d.sql(t, "CREATE TABLE IF NOT EXISTS steady (n serial)")

	// The writer ends when it reaches the restored database, which does not have the table.
	acknowledged := make(chan string)
	go func() {
		out, _ := d.try(t, `while sql -c 'INSERT INTO steady DEFAULT VALUES RETURNING n' 2>/dev/null || ! sql -c 'TABLE steady' 2>&1 | grep -q 'not exist'
do sleep 0.2; done | tail -n 1`)
		acknowledged <- out
	}()
	out := d.b.run(t, 15*time.Minute, "-o", "table", "cluster", "backup", "restore", backup.ID, "--yes")
	last := <-acknowledged

	undo := regexp.MustCompile(`To undo the restore, run "pleiad (.*)"`).FindStringSubmatch(out)
	if undo == nil {
		t.Fatalf("got %q, want a command that undoes the restore", out)
	}
	d.b.run(t, 15*time.Minute, strings.Fields(undo[1])...)
	d.expect(t, "kept|t", "sql -c \"SELECT 'kept', max(n) >= "+last+" FROM steady\" -c 'DROP TABLE steady'")
}

func undoWithoutSchedule(t *testing.T, d database) {
	d.b.run(t, time.Minute, "cluster", "backup", "schedule", d.name, "--off")
	undoUnderWriter(t, d)
	d.b.run(t, time.Minute, "cluster", "backup", "schedule", d.name, "--on")
}

// copyLatest copies a cluster right after the restore of a mistake.
func copyLatest(t *testing.T, d database) {
	d.backUp(t)
	d.sql(t, "CREATE TABLE states AS SELECT 'good' AS state")
	d.b.run(t, 15*time.Minute, "cluster", "backup", "restore", d.name, "--time", d.mistake(t, "UPDATE states SET state = 'mistake'"))
	d.b.awaitHealthy(t, d.name, 3)
	d.b.run(t, time.Minute, "cluster", "check", d.name)
	for _, node := range d.others(t, model.VM{}) {
		d.on(t, node, "! ls -d /data/.pleiad/damaged/*")
	}

	d.sql(t, "INSERT INTO states VALUES ('new')")
	d.inCopy(t, []string{"--from-backup", d.name, "--time", "latest"}, func() { d.expect(t, "good\nnew", "sql -c 'TABLE states'") })
}

// switchDuringUpload has standbys that are too slow for Patroni to hand over before the shutdown has ended.
func switchDuringUpload(t *testing.T, d database) {
	d.backUp(t)
	primary, standbys := d.holder(t), d.standbys(t)
	d.on(t, primary, `printf '#!/bin/sh\n[ "$2" != put ] || exec sleep 600\nexec %s "$@"\n' "$(command -v pleiad-agent)" >/usr/local/sbin/pleiad-agent
chmod +x /usr/local/sbin/pleiad-agent`)
	for _, node := range standbys {
		d.on(t, node, `nft 'table ip slow { chain in { type filter hook input priority 0; tcp sport 5432 limit rate over 3 mbytes/second drop; }; }'`)
	}
	d.client.write(t, "unsaved")
	d.on(t, primary, psqlAsRoot+"-c 'SELECT pg_switch_wal()'")
	d.awaitOn(t, primary, "pgrep -f '^sleep 600'")

	d.underWrites(t, func() { d.b.run(t, 100*time.Second, "cluster", "run", d.name, "switchover") }) // an upload has 120 seconds

	d.on(t, primary, "rm /usr/local/sbin/pleiad-agent")
	for _, node := range standbys {
		d.on(t, node, "nft delete table ip slow")
	}
}

func promoteWithStuckSummarizer(t *testing.T, d database) {
	const state = psqlAsRoot + `-c "SELECT wait_event FROM pg_stat_activity WHERE backend_type = 'walsummarizer'" | grep -x `
	d.switchOver(t)
	d.verify(t, "switched")

	heir := d.standbys(t)[0]
	d.on(t, heir, `systemctl stop mark-log; cd /data/postgresql/pg_wal; rm -f summaries/* 000000010000000000000001
runuser -u postgres -- truncate --size 16M 000000010000000000000001; pkill -f '^postgres: main: walsummarizer'`)
	d.awaitOn(t, heir, state+"WalSummarizerError")
	d.awaitSymptom(t, "summarizer is stuck")

	d.b.run(t, 65*time.Second, "cluster", "run", d.name, "switchover", "--node", heir.Name) // a promotion that waits for it fails after 70 seconds
	d.on(t, heir, "systemctl start mark-log")
	d.awaitOn(t, heir, state+"WalSummarizerWal")
	d.backUp(t)
	d.backUp(t, "--incremental")
}

// loseSavedCommit fails over to standbys that do not have what the change log has.
func loseSavedCommit(t *testing.T, d database) {
	d.update(t, "--set", "synchronous=false")
	d.sql(t, "CREATE TABLE fates AS SELECT 'kept' AS fate")
	d.backUp(t)
	d.awaitSaved(t)

	// This begins shortly before the next mark, so that Pleiad does not yet mind the standbys.
	<-time.After(40 * time.Second)
	primary, standbys := d.holder(t), d.standbys(t)
	for _, node := range standbys {
		d.on(t, node, `nft 'table ip cut { chain in { type filter hook input priority 0; tcp sport 5432 drop; }; }'`)
	}
	d.sql(t, "INSERT INTO fates VALUES ('lost')")
	before := d.sql(t, "SELECT now()")
	d.awaitSaved(t)

	d.on(t, primary, "pkill -KILL -u postgres; systemctl stop patroni; rm -r /data/postgresql; systemctl start patroni")
	for _, node := range standbys {
		d.on(t, node, "nft delete table ip cut")
	}
	d.awaitFailover(t, primary)
	awaitCondition(t, d.b, d.name, 3*time.Minute, model.ConditionChangesSaved, "False", "were not all saved")

	d.backUp(t)
	d.inCopy(t, []string{"--from-backup", d.name, "--time", before}, func() { d.expect(t, "kept\nlost", "sql -c 'TABLE fates'") })
}

// switchWithoutSubscriber switches over and back while a subscriber is down.
func switchWithoutSubscriber(t *testing.T, d database) {
	subscribe(t, d)
	d.awaitSyncedSlot(t)
	d.expect(t, "stopped", `sql -d mirror -c 'ALTER SUBSCRIPTION mirror DISABLE' && echo stopped`)
	d.sql(t, "INSERT INTO events VALUES ('while it was down')")

	former := d.switchOver(t)
	d.b.awaitHealthy(t, d.name, 3)
	d.awaitOn(t, former, psqlAsRoot+"-c 'SELECT slot_name FROM pg_replication_slots WHERE temporary' | grep mirror")
	_, cause, err := d.b.try(t, 5*time.Minute, "cluster", "run", d.name, "switchover", "--node", former.Name)
	advice := regexp.MustCompile(`replication slot mirror; .* pass --node ([\w-]+)`).FindStringSubmatch(cause)
	if advice == nil {
		t.Fatalf("got %v: %s, want a refusal that names the slot and another node", err, cause)
	}
	d.b.run(t, 5*time.Minute, "cluster", "run", d.name, "switchover", "--node", advice[1])

	d.expect(t, "started", `sql -d mirror -c 'ALTER SUBSCRIPTION mirror ENABLE' && echo started`)
	d.repeat(t, "while it was down", "sql -d mirror -c 'TABLE events'")

	d.b.awaitHealthy(t, d.name, 3)
	d.b.run(t, 10*time.Minute, "node", "replace", d.holder(t).Name)
	d.sql(t, "INSERT INTO events VALUES ('after a replacement')")
	d.repeat(t, "after a replacement", "sql -d mirror -c 'TABLE events'")
}

// switchToAsynchronous asks for a standby that Patroni does not count yet, as just after it has joined.
func switchToAsynchronous(t *testing.T, d database) {
	heir := d.standbys(t)[0]
	const reload = " /etc/patroni/patroni.yml; systemctl reload patroni"
	d.on(t, heir, "sed -i '1i tags: {nosync: true}'"+reload)
	d.awaitOn(t, d.holder(t), "! "+psqlAsRoot+"-c 'SHOW synchronous_standby_names' | grep "+heir.Name)

	if _, cause, err := d.b.try(t, 5*time.Minute, "cluster", "run", d.name, "switchover", "--node", heir.Name); !strings.Contains(cause, "not a synchronous") {
		t.Fatalf("got %v: %s, want a refusal", err, cause)
	}
	d.expect(t, "writable|f", `sql -c "SELECT 'writable', pg_is_in_recovery()"`)
	d.on(t, heir, "sed -i 1d"+reload)
}

// losePrimary gives the disk of a restored database's primary to a successor, which rewinds it. The change log must continue.
func losePrimary(t *testing.T, d database) {
	d.b.run(t, 15*time.Minute, "cluster", "backup", "restore", d.backUp(t).ID, "--skip-last-backup")
	d.on(t, d.standbys(t)[0], `file=/data/postgresql/pleiad.lineage; lineage=$(cat $file)
: >$file; has-current-data && status=0 || status=$?; echo $lineage >$file; exit $status`) // as during pg_rewind

	before := d.backUp(t)
	d.loseVoter(t)
	d.awaitSaved(t)
	if after := d.backUp(t); after.LogID != before.LogID {
		t.Errorf("got the change log %s, want %s", after.LogID, before.LogID)
	}
}
