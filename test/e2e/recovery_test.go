package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store/blob/s3test"
)

// TestRecovery brings a PostgreSQL back from its backups and its change log. It has a box of its own,
// because it stops the server.
func TestRecovery(t *testing.T) {
	goThrough(t, databaseBox(t), "db", "postgresql", map[string]int{"server": 3, "replica": 0}, []mishap{
		{"download", downloadPostgreSQL}, {"dropped table", recoverTable}, {"dropped database", recoverDatabase},
		{"idle", recoverIdle}, {"gap", refuseGap}, {"outage", outlastOutage}, {"absent node", restoreWithoutNode},
		{"released backup", restoreReleasedBackup}, {"bucket", recoverFromBucket},
	})
}

func (d database) backUp(t *testing.T, flags ...string) (b model.ClusterBackup) {
	t.Helper()
	out := d.b.run(t, 15*time.Minute, append([]string{"-o", "json", "cluster", "backup", "create", d.name}, flags...)...)
	check(t, json.Unmarshal([]byte(out), &b))
	return b
}

func (d database) sql(t *testing.T, statement string) string {
	t.Helper()
	out, err := d.try(t, `sql -c "`+statement+`"`)
	check(t, err)
	return out
}

// mistake runs a statement, and returns the time just before it, as PostgreSQL prints it.
func (d database) mistake(t *testing.T, statement string) string {
	t.Helper()
	before := d.sql(t, "SELECT now()")
	d.sql(t, statement)
	return before
}

// inCopy runs a check while the client is connected to a new cluster with one server.
func (d database) inCopy(t *testing.T, flags []string, inspect func()) {
	t.Helper()
	twin := d.name + "-copy"
	d.b.run(t, 15*time.Minute, append([]string{"cluster", "create", "-n", twin, "-i", d.images[0], "-v", "small", "--role", "server=1"}, flags...)...)
	d.client.connect(t, twin)
	inspect()
	d.b.run(t, 10*time.Minute, "cluster", "delete", twin, "--delete-volumes", "--skip-last-backup")
}

// periods are the times to which a cluster can be restored.
type periods []struct{ From, Until int64 }

func (all periods) have(time int64) bool {
	return slices.ContainsFunc(all, func(p struct{ From, Until int64 }) bool { return p.From <= time && time <= p.Until })
}

func (d database) periods(t *testing.T) periods {
	t.Helper()
	return get[periods](t, d.b, "cluster", "backup", "times", d.name)
}

// awaitSaved waits until the change log has all that was written.
func (d database) awaitSaved(t *testing.T) {
	t.Helper()
	now := time.Now().UnixMilli()
	eventually(t, "the changes are saved", 4*time.Minute, func() (bool, string) {
		saved := d.periods(t)
		return saved.have(now), fmt.Sprint(saved)
	})
}

// downloadPostgreSQL uses a full and an incremental backup with only PostgreSQL's own programs.
func downloadPostgreSQL(t *testing.T, d database) {
	full := d.backUp(t)
	d.sql(t, "CREATE TABLE downloaded AS SELECT 'in the increment'")
	d.switchOver(t)
	increment := d.backUp(t, "--incremental")
	if increment.BaseID != full.ID || increment.Size > full.Size/2 {
		t.Fatalf("got %+v, want a small increment of %+v", increment, full)
	}
	for name, id := range map[string]string{"full": full.ID, "increment": increment.ID} {
		d.b.run(t, time.Minute, "cluster", "backup", "download", id, "--file", filepath.Join(d.client.root, "tmp", name+".tar.zst"))
	}
	d.expect(t, "in the increment", `set -e; cd /tmp; PATH=$PATH:/usr/lib/postgresql/17/bin
for name in full increment; do mkdir -m 700 $name; tar -xf $name.tar.zst -C $name; pg_verifybackup $name; done
pg_combinebackup full increment --output data
echo "listen_addresses = ''" >data/postgresql.conf && echo 'local all all trust' >data/pg_hba.conf
chown -R nobody data
setpriv --reuid nobody pg_ctl -D data -l data/log -o "-k $PWD/data" start || { cat data/log; exit 1; }
trap 'setpriv --reuid nobody pg_ctl -D data stop' EXIT
psql -h "$PWD/data" -U postgres app -c 'TABLE downloaded'`)
}

// recoverTable loses the primary between the backup and the mistake, before it has saved its last changes.
func recoverTable(t *testing.T, d database) {
	d.backUp(t)
	primary := d.holder(t)
	d.on(t, primary, "chmod -x /usr/local/sbin/archive-log; systemctl stop mark-log")
	d.client.write(t, "unsaved")
	d.on(t, primary, psqlAsRoot+"-c 'SELECT pg_switch_wal()'")
	d.client.write(t, "unfinished")
	d.on(t, primary, crashPostgreSQL("rm -r /data/postgresql; chmod +x /usr/local/sbin/archive-log"))
	d.awaitFailover(t, primary)
	d.verify(t, "last")
	d.b.run(t, 15*time.Minute, "cluster", "backup", "restore", d.name, "--time", d.mistake(t, "DROP TABLE pairs"))
}

func recoverDatabase(t *testing.T, d database) {
	d.backUp(t)
	d.expect(t, "created", `sql -c 'CREATE DATABASE shop' && sql -d shop -c "CREATE TABLE orders AS SELECT 'first order'" && echo created`)
	d.inCopy(t, []string{"--from-backup", d.name, "--time", d.mistake(t, "DROP DATABASE shop")}, func() {
		d.expect(t, "first order", "sql -d shop -c 'TABLE orders'")
	})
}

// recoverIdle chooses a time that no commit follows.
func recoverIdle(t *testing.T, d database) {
	d.backUp(t)
	d.client.write(t, "last")
	d.inCopy(t, []string{"--from-backup", d.name, "--time", d.sql(t, "SELECT now()")}, func() { d.client.readAll(t) })
}

// refuseGap loses a file of the log. The restore must fail, and leave the cluster as it is.
func refuseGap(t *testing.T, d database) {
	backup := d.backUp(t)
	d.client.write(t, "gap")
	lost := d.on(t, d.holder(t), psqlAsRoot+"-c 'SELECT pg_walfile_name(pg_switch_wal() - 1)'")
	d.client.write(t, "later")
	target := d.sql(t, "SELECT now()")
	d.awaitSaved(t)
	check(t, os.Remove(must(filepath.Glob(filepath.Join(d.b.dir, "server/backups/changes/*", backup.LogID, "*-"+lost)))[0]))
	if out, cause, err := d.b.try(t, 10*time.Minute, "cluster", "backup", "restore", backup.ID, "--time", target); !strings.Contains(cause, "have a gap") {
		t.Fatalf("got %v: %s%s, want an error about the gap", err, out, cause)
	}
}

// outlastOutage writes more log than the disk holds while no node can save it.
func outlastOutage(t *testing.T, d database) {
	d.backUp(t)
	nodes := d.others(t, model.VM{})
	for _, n := range nodes {
		d.on(t, n, "chmod 700 /run/pleiad-backup")
	}
	d.on(t, d.holder(t), "set -e; for _ in $(seq 70); do "+psqlAsRoot+"-c 'CREATE TABLE t ()' -c 'DROP TABLE t' -c 'SELECT pg_switch_wal()'; sleep 0.3; done")
	for _, n := range nodes {
		d.on(t, n, "chmod 750 /run/pleiad-backup")
	}
	awaitCondition(t, d.b, d.name, 4*time.Minute, model.ConditionChangesSaved, "False", "were not all saved")
	d.backUp(t)
	d.awaitSaved(t)
}

// restoreWithoutNode freezes a standby, which wakes up with data that is newer than the restored database.
func restoreWithoutNode(t *testing.T, d database) {
	backup, saved := d.backUp(t), d.client.snapshot()
	d.sql(t, "CREATE TABLE newer ()")
	standbys := slices.DeleteFunc(d.others(t, d.holder(t)), func(n model.VM) bool {
		return d.on(t, n, "find /var/lib/pleiad -name "+backup.ID) != "" // the leader, which restores
	})
	absent, witness := standbys[0], d.holder(t)
	d.on(t, absent, "pkill -STOP -u postgres")
	d.b.run(t, time.Minute, "cluster", "backup", "restore", backup.ID, "--no-wait")
	const restored = psqlAsRoot + `-d app -c "SELECT to_regclass('newer') IS NULL" | grep -x t`
	d.awaitOn(t, witness, restored)
	d.on(t, absent, "pkill -CONT -u postgres")
	d.awaitOn(t, absent, restored)
	d.client.expect(saved)
}

// restoreReleasedBackup takes a backup with the script of v0.5.0.
func restoreReleasedBackup(t *testing.T, d database) {
	image := d.uploadChanged(t, "v17.0.1", func(files map[string]string) {
		files["kind.yaml"] = regexp.MustCompile(`(?m)^ *(backups|unpack|beforeTest|testRestore): .*\n`).ReplaceAllString(files["kind.yaml"], "")
		files["scripts/backup.sh"] = string(must(exec.CommandContext(t.Context(), "git", "show", "b072acc:kinds/postgresql/scripts/backup.sh").Output()))
	})
	d.b.run(t, 15*time.Minute, "cluster", "create", "-n", "released", "-k", "POSTGRESQL", "-i", image, "-v", "small", "--role", "server=1", "--data-disk-size", "1")
	d.client.connect(t, "released")
	d.sql(t, "CREATE TABLE notes AS SELECT 'from v0.5.0'")
	backup := get[model.ClusterBackup](t, d.b, "cluster", "backup", "create", "released")
	d.b.run(t, 10*time.Minute, "cluster", "delete", "released", "--delete-volumes")
	d.inCopy(t, []string{"--from-backup", backup.ID}, func() { d.expect(t, "from v0.5.0", "sql -c 'TABLE notes'") })
}

// recoverFromBucket has a database of 2 GB, on disks that cannot hold it twice. It loses the server,
// with all its files except the sealing key and the images.
func recoverFromBucket(t *testing.T, d database) {
	s3, secret := s3test.Start(t), filepath.Join(t.TempDir(), "secret")
	check(t, os.WriteFile(secret, []byte(s3.Spec.SecretKey), 0o600))
	bucket := []string{s3.Spec.URL, "--access-key", s3.Spec.AccessKey, "--secret-key-file", secret}
	d.b.run(t, time.Minute, append([]string{"backup-storage", "set"}, bucket...)...)
	d.update(t, "--data-disk-size", "4")
	d.expect(t, "filled|t", `sql -c 'CREATE TABLE large (body text)'
for _ in $(seq 94); do sql -c "INSERT INTO large SELECT repeat(encode(sha512(random()::text::bytea), 'hex'), 8) FROM generate_series(1, 20000)"; done
sql -c 'VACUUM FREEZE large' -c "SELECT 'filled', pg_database_size('app') > 2^31"`)
	d.underWrites(t, func() {
		full, increment := d.backUp(t), d.backUp(t, "--incremental")
		for _, b := range []model.ClusterBackup{full, increment} {
			t.Logf("a backup of %d bytes took %d ms", b.Size, b.ReceivedTime-b.CreatedTime)
		}
		if increment.BaseID != full.ID || increment.Size > full.Size/10 {
			t.Errorf("got %+v, want a small increment of %+v", increment, full)
		}
	})
	d.client.write(t, "last")
	before := d.mistake(t, "DROP TABLE large")
	d.awaitSaved(t)
	d.b.run(t, time.Minute, "backup-storage", "save")

	check(t, d.b.state(t).Server.Stop(t.Context(), syscall.SIGKILL, time.Minute))
	dir := filepath.Join(d.b.dir, "server")
	for _, e := range must(os.ReadDir(dir)) {
		if e.Name() != "seal.key" && e.Name() != "images" {
			check(t, os.RemoveAll(filepath.Join(dir, e.Name())))
		}
	}
	d.b.run(t, time.Minute, append([]string{"restore", "--data-dir", dir}, bucket...)...)
	d.b.up(t)
	d.inCopy(t, []string{"--from-backup", d.name, "--time", before}, func() {
		d.expect(t, "1880000", "sql -c 'SELECT count(*) FROM large'")
		d.client.readAll(t)
	})
	d.b.run(t, time.Minute, "backup-storage", "unset")
	d.backUp(t)
}
