package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pleiad/pleiad/nodeimage/archive"
)

const (
	insertRows = `INSERT INTO large SELECT repeat('x', 1000) FROM generate_series(1, 20000)` // 20 MB
	// psqlAsRoot is shell code for a node.
	psqlAsRoot = "runuser -u postgres -- psql -XqAt -v ON_ERROR_STOP=1 "
)

// crashPostgreSQL returns code that changes the files of a node and kills its server. systemd starts it again.
func crashPostgreSQL(change string) string {
	return "pkill -STOP -u postgres; " + change + "; pkill -KILL -u postgres"
}

// fillPostgreSQL retries as an application does, and then overrides the read-only default as some drivers do.
func fillPostgreSQL(t *testing.T, d database) {
	d.on(t, d.holder(t), "fallocate --length $((830 - $(du -sm /data | cut -f 1)))M /data/other")
	awaitCondition(t, d.b, d.name, 2*time.Minute, "DiskSpace", "False", "NearlyFull the data disk of")
	d.expect(t, "created", `sql -c 'CREATE TABLE large (body text)' && echo created`)
	d.on(t, d.holder(t), "rm /data/other")

	d.repeat(t, "read-only transaction", `while sql -c "`+insertRows+`"; do :; done`)
	d.awaitSymptom(t, "its data disk is full")
	d.client.readAll(t)
	d.repeat(t, "rejects connection", `while sql -c "BEGIN READ WRITE; `+insertRows+`; COMMIT"; do :; done`)
	d.repeat(t, "dropped", `sql -U pleiad_rescue -c 'DROP TABLE IF EXISTS large' && echo dropped`)
}

// fillStandby gives one standby's database a file that the primary does not have.
func fillStandby(t *testing.T, d database) {
	const extra = "/data/postgresql/extra"
	standby := d.others(t, d.holder(t))[0]
	d.awaitOn(t, standby, "head -c 1G /dev/urandom >>"+extra+"; test ! -e /data/.pleiad/reserve/0")
	d.on(t, standby, "head -c 1G /dev/urandom >>"+extra+" || true")
	d.expect(t, "dropped", `sql -c 'CREATE TABLE large (body text)' -c "`+insertRows+`" -c "`+insertRows+`" -c 'DROP TABLE large' && echo dropped`)
	d.awaitOn(t, standby, "test ! -e "+extra)
}

func hangPostmaster(t *testing.T, d database) {
	primary := d.holder(t)
	d.on(t, primary, "kill -STOP $(head -n 1 /data/postgresql/postmaster.pid)")
	d.awaitSymptom(t, "does not answer new clients")
	d.awaitFailover(t, primary)
}

// promoteIdleStandby first makes the WAL summarizers sleep as long as they do in an idle database. Each
// signal doubles that time.
func promoteIdleStandby(t *testing.T, d database) {
	for _, standby := range d.others(t, d.holder(t)) {
		d.on(t, standby, "for _ in $(seq 10); do pkill -HUP -u postgres -f walsummarizer; sleep 0.1; done")
	}
	d.switchOver(t)
	d.client.write(t, "promoted")
	d.on(t, d.holder(t), "! journalctl --unit patroni.service | grep 'still waiting for WAL summarization'")
}

func damagePostgreSQL(t *testing.T, d database) {
	primary := d.holder(t)
	d.on(t, primary, crashPostgreSQL("echo garbage >/data/postgresql/global/pg_control"))
	d.awaitFailover(t, primary)
	d.awaitOn(t, primary, "grep garbage /data/.pleiad/damaged/*/postgresql/global/pg_control")
}

// emptyPostgreSQL also takes a right away, which the next primary must grant again, as after an upgrade.
func emptyPostgreSQL(t *testing.T, d database) {
	primary := d.holder(t)
	d.on(t, primary, psqlAsRoot+"-c 'REVOKE pg_monitor FROM writer'; "+crashPostgreSQL("rm -r /data/postgresql"))
	d.awaitFailover(t, primary)
	d.repeat(t, "streaming", "sql -c 'SELECT state FROM pg_stat_replication'")
	d.awaitOn(t, primary, psqlAsRoot+"-d app -c 'TABLE pairs'")
	d.expect(t, "secrets: 0", `sql -d "$PG_REPLICAS" -c "SELECT 'secrets: ' || count(*) FROM pg_settings WHERE setting ~ 'password='"`)
}

func restrainViewer(t *testing.T, d database) {
	primary := d.holder(t)
	const asViewer = psqlAsRoot + "-d app -c 'SET SESSION AUTHORIZATION reader' "
	for _, statement := range []string{"SELECT lo_from_bytea(0, 'x')", "CREATE TEMP TABLE mine ()"} {
		if got := d.on(t, primary, asViewer+`-c "`+statement+`" 2>&1 || true`); !strings.Contains(got, "permission denied") {
			t.Errorf("%s: got %q, want a refusal", statement, got)
		}
	}
	d.expect(t, "stored", `sql -c "CREATE ROLE shop LOGIN PASSWORD 'secret'" -c 'CREATE DATABASE shop OWNER shop' &&
PGPASSWORD=secret sql -U shop -d shop -c 'CREATE TEMP TABLE mine ()' -c 'SELECT lo_create(0)' && echo stored`)

	// The owner has no rights over this role, as over reader, which only a certificate can use.
	d.on(t, primary, psqlAsRoot+`-c "CREATE ROLE guest LOGIN PASSWORD 'secret' IN ROLE reader"`)
	d.expect(t, "altered", `PGPASSWORD=secret sql -U guest -c 'SELECT pg_sleep(400) FROM pairs' &
for _ in $(seq 30); do
  sql -c "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'" | grep -qx t && break
  sleep 1
done
sql -c 'SET lock_timeout = 10000' -c 'ALTER TABLE pairs ADD note text' -c 'ALTER TABLE pairs DROP note' && echo altered`)
}

func crowdPostgreSQL(t *testing.T, d database) {
	var clients sync.WaitGroup
	t.Cleanup(clients.Wait)
	clients.Go(func() { // they are refused or terminated
		_, _ = d.try(t, `for _ in $(seq 100); do /usr/lib/postgresql/17/bin/psql -c 'SELECT pg_sleep(400)' & sleep 0.1; done; wait`)
	})
	d.awaitSymptom(t, "all its connections are in use")
	d.expect(t, "ended", `sql -U pleiad_rescue -c "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'writer'" && echo ended`)
}

// backUpBusyPostgreSQL writes more log during a backup than the server keeps. A limit on the backup's
// rate stands in for a large database. The copy also gets fewer connections.
func backUpBusyPostgreSQL(t *testing.T, d database) {
	primary := d.holder(t)
	d.on(t, primary, `printf '#!/bin/sh\nexec /usr/bin/pg_basebackup --max-rate 1M "$@"\n' >/usr/local/bin/pg_basebackup
chmod +x /usr/local/bin/pg_basebackup
systemd-run --unit load sh -c "while sleep 1; do `+psqlAsRoot+`-c 'SELECT pg_switch_wal()' -c CHECKPOINT; done"`)
	d.b.run(t, 8*time.Minute, "cluster", "backup", "create", d.name, "--name", "busy")
	d.on(t, primary, "systemctl stop load; rm /usr/local/bin/pg_basebackup")

	twin := d.name + "-copy"
	d.createCluster(t, twin, "--from-backup", "busy", "--set", "maxConnections=30", "--data-disk-size", "2")
	d.client.connect(t, twin)
	d.client.readAll(t)
	d.expect(t, "30", "sql -c 'SHOW max_connections'")
	d.b.run(t, 10*time.Minute, "cluster", "delete", twin, "--delete-volumes")
}

func upgradeToBadImages(t *testing.T, d database) {
	d.b.refuse(t, "choose an image of v17.x", "cluster", "change-version", d.name, "-i", d.uploadBroken(t, "v16.0.0"))
	d.b.run(t, time.Minute, "cluster", "change-version", d.name, "-i", d.uploadBroken(t, "v17.99.0"), "--no-wait")
	d.b.run(t, 5*time.Minute, "task", "cancel", awaitProgress(t, d.b, d.name, "Wait until the server serves"))
}

// uploadBroken adds a copy of the image that has another version, and cannot start PostgreSQL.
func (d database) uploadBroken(t *testing.T, version string) string {
	t.Helper()
	return d.uploadChanged(t, version, func(files map[string]string) {
		files["templates/patroni.yml"] = strings.ReplaceAll(files["templates/patroni.yml"], "/17/bin", "/missing")
	})
}

// abandonClaim creates a cluster in which somebody has claimed the creation of the database, and is gone.
func abandonClaim(t *testing.T, d database) {
	const claimFirst = `mkdir -p /etc/systemd/system/patroni.service.d
cat >/etc/systemd/system/patroni.service.d/claim.conf <<'END'
[Service]
ExecStartPre=+sh -c '. /etc/patroni/etcdctl.env; etcdctl put /service/main/initialize ""'
END
systemctl daemon-reload
sed 's/,$//' >/etc/etcd/members.env`

	image := d.uploadChanged(t, "v17.0.9", func(files map[string]string) {
		files["scripts/found.sh"] = "#!/bin/sh\n" + claimFirst
		files["kind.yaml"] = strings.Replace(files["kind.yaml"], "sed 's/,$//' >/etc/etcd/members.env", "scripts/found.sh", 1)
	})

	d.b.run(t, 4*time.Minute, "cluster", "create", "-n", "claimed", "-k", "POSTGRESQL", "-i", image, "-v", "small",
		"--role", "server=1", "--data-disk-size", "1")
	onNode(t, d.b, "claimed", "claimed-server-0", "journalctl --unit patroni | grep 'waiting for leader to bootstrap'")
	d.b.run(t, 10*time.Minute, "cluster", "delete", "claimed", "--delete-volumes")
}

// uploadChanged adds a copy of the image with another version and definition.
func (d database) uploadChanged(t *testing.T, version string, change func(files map[string]string)) string {
	t.Helper()
	file, dir := must(os.Open(d.image)), t.TempDir()
	defer func() { check(t, file.Close()) }()
	contents := must(archive.Open(file))
	check(t, contents.Extract(t.Context(), dir))
	m := contents.Manifest()
	m.Version = version
	change(m.Definition)
	broken := must(os.Create(filepath.Join(t.TempDir(), "broken.tar")))
	check(t, archive.Write(broken, m, dir))
	check(t, broken.Close())
	name := d.name + "-" + version
	d.b.run(t, 10*time.Minute, "image", "create", broken.Name(), "-n", name)
	d.images = append(d.images, name)
	return name
}
