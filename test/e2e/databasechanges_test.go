package e2e

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

func (d database) update(t *testing.T, flags ...string) {
	t.Helper()
	began := time.Now()
	d.b.run(t, 15*time.Minute, append([]string{"cluster", "update", d.name}, flags...)...)
	t.Logf("%s took %.0f s", flags, time.Since(began).Seconds())
}

// underWrites makes a change while a client writes twice a second, and checks every acknowledged write.
func (d database) underWrites(t *testing.T, change func()) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	defer writer.Wait()
	defer stop()
	before, pause := d.client.snapshot(), time.Duration(0)
	var succeeded atomic.Int64
	writer.Go(func() {
		for i, last := 0, time.Now(); ctx.Err() == nil; i++ {
			if d.client.tryWrite(ctx, fmt.Sprint("steady", i)) == nil {
				pause, last = max(pause, time.Since(last)), time.Now()
				succeeded.Add(1)
			}
			select {
			case <-ctx.Done():
			case <-time.After(500 * time.Millisecond):
			}
		}
	})
	change()

	duringChange := succeeded.Load()
	eventually(t, "the last pause ends", 5*time.Minute, func() (bool, string) { return succeeded.Load() > duringChange, "no write succeeds" })
	stop()
	writer.Wait()
	d.client.readAll(t)
	t.Logf("kept all %d writes; the longest pause was %.0f s", len(d.client.snapshot())-len(before), pause.Seconds())
	d.client.expect(before)
}

// login creates a login, and returns shell code after which sql and cli use it in place of a certificate.
func (d database) login(t *testing.T, name, role string) string {
	t.Helper()
	l := get[model.IssuedLogin](t, d.b, "cluster", "login", "create", d.name, name, "--role", role)
	return fmt.Sprintf(`export PGUSER=%s PGPASSWORD=%s PGSSLCERTMODE=disable
cli() { VALKEYCLI_AUTH=$PGPASSWORD valkey-cli -e -u "$VALKEY_URL" --cacert "$VALKEY_CA" --user "$PGUSER" "$@"; }
`, l.User, l.Password)
}

// revoke deletes a login once shell code has opened its sessions, and checks that this ends the code.
func (d database) revoke(t *testing.T, name, sessions, want string, awaitOpen func()) {
	t.Helper()
	ended := make(chan string, 1)
	var client sync.WaitGroup
	t.Cleanup(client.Wait)
	client.Go(func() {
		out, _ := d.try(t, sessions)
		t.Logf("the sessions of %s ended with %q", name, out)
		ended <- out
	})
	awaitOpen()
	d.b.run(t, 3*time.Minute, "cluster", "login", "delete", d.name, name)
	if got := <-ended; strings.Count(got, want) != 2 {
		t.Errorf("got %q, want %q from the primary and from a standby", got, want)
	}
}

// switchOver returns the former primary.
func (d database) switchOver(t *testing.T) model.VM {
	t.Helper()
	former := d.holder(t)
	d.b.run(t, 5*time.Minute, "cluster", "run", d.name, "switchover")
	if now := d.holder(t); now.ID == former.ID || now.Duty != model.DutyPrimary {
		t.Fatalf("got the address on %s with the duty %q, want a new primary", now.Name, now.Duty)
	}
	return former
}

func runActions(t *testing.T, d database) {
	d.underWrites(t, func() {
		former := d.switchOver(t)
		d.b.awaitHealthy(t, d.name, 3)
		d.b.refuse(t, "it is the primary", "cluster", "run", d.name, "start-over", "--node", d.holder(t).Name)
		d.b.run(t, 5*time.Minute, "cluster", "run", d.name, "start-over", "--node", former.Name)
		d.on(t, former, "ls /data/.pleiad/damaged/*/*")
		d.b.run(t, time.Minute, "cluster", "run", d.name, "delete-old-files", "--node", former.Name)
		d.on(t, former, "test ! -e /data/.pleiad/damaged")
	})
}

func growByItself(t *testing.T, d database) {
	node := d.holder(t)
	d.update(t, "--data-disk-limit", "2")
	d.on(t, node, "fallocate --length $((830 - $(du -sm /data | cut -f 1)))M /data/other")
	eventually(t, "the disk grows", 3*time.Minute, func() (bool, string) {
		disks := d.holder(t).AttachedDisks
		return disks[1].CapacityGB == 2, fmt.Sprint(disks)
	})
	d.on(t, node, "fallocate --length 400M /data/more && rm /data/more /data/other")
}

func connectToValkey(t *testing.T, d database) {
	shop, reports := d.login(t, "shop", "writer"), d.login(t, "reports", "reader")
	d.expect(t, "OK", shop+"cli set greeting hello")
	d.expect(t, "NOPERM", shop+"cli config get requirepass")
	d.expect(t, "NOPERM", reports+"cli del greeting")
	d.expect(t, "NOAUTH", `valkey-cli -u "$VALKEY_URL" --cacert "$VALKEY_CA" get greeting`)
	d.expect(t, "WRONGPASS", `valkey-cli -u "$VALKEY_URL" --cacert "$VALKEY_CA" auth writer guess`)
	d.repeat(t, "role:slave", reports+`cli -u "$VALKEY_READ_URL" info replication`)
	d.revoke(t, "shop", shop+`cli subscribe a & cli -u "$VALKEY_READ_URL" subscribe b; wait`, "Error: ", func() {
		d.repeat(t, "a", "cli pubsub channels")
		d.repeat(t, "b", `for _ in 1 2 3; do cli -u "$VALKEY_READ_URL" -r 2 -i 1 pubsub channels & done; wait`)
	})
	d.expect(t, "WRONGPASS", shop+"cli ping")
}

func growValkey(t *testing.T, d database) {
	reports := d.login(t, "lasting", "reader")
	d.b.refuse(t, "does not fit", "cluster", "update", d.name, "--set", "maxMemory=100gb")
	d.underWrites(t, func() {
		d.update(t, "--vm-flavor", "cluster-master-vm", "--set", "maxMemory=1500mb", "--set", "failoverSeconds=20", "--data-disk-size", "2")
	})
	d.expect(t, "maxmemory:1572864000", "cli info memory")
	d.repeat(t, "role:slave", reports+`cli -u "$VALKEY_READ_URL" info replication`)
	d.on(t, d.holder(t), "grep 'down-after-milliseconds main 20000' /var/lib/valkey/sentinel.conf")
}

func connectToPostgreSQL(t *testing.T, d database) {
	pasted := get[model.IssuedLogin](t, d.b, "cluster", "login", "create", d.name, "pasted")
	for _, url := range []string{pasted.URL, pasted.ReadURL} {
		d.repeat(t, "in app", `env -i PATH="$PATH" psql -XqAt -c "SELECT 'in ' || current_database()" '`+url+`'`)
	}

	shop, reports := d.login(t, "shop", "writer"), d.login(t, "pg-reports", "reader")
	d.expect(t, "pooled", shop+`sql -p 6432 -c 'CREATE TABLE orders AS SELECT 42 AS id' && echo pooled`)
	d.expect(t, "authentication failed", shop+`PGPASSWORD=guess sql -p 6432 -c 'SELECT 1'`)
	for _, user := range []string{"postgres", "pleiad_pooler", "writer"} {
		d.expect(t, "FATAL", shop+"sql -p 6432 -d postgres -c 'SELECT 1' -U "+user)
	}
	d.expect(t, "permission denied", `sql -d postgres -c "SELECT pleiad.password_of('writer')"`)
	d.expect(t, "permission denied", reports+"sql -c 'DELETE FROM orders'")
	d.repeat(t, "42|t", reports+`sql -d "$PG_READS" -c 'SELECT id, pg_is_in_recovery() FROM orders'`)
	for _, node := range d.others(t, model.VM{}) { // a standby may be behind
		d.awaitOn(t, node, psqlAsRoot+"-d app -c 'TABLE orders'")
	}
	const sleep, list = " -c 'SELECT pg_sleep(200)'", " -c 'SELECT wait_event FROM pg_stat_activity'"
	const lockOwnRole = ` -c "BEGIN; SET ROLE NONE; ALTER ROLE $PGUSER PASSWORD 'mine'"`
	d.revoke(t, "shop", shop+"sql -p 6432"+lockOwnRole+sleep+` & sql -d "$PG_REPLICAS"`+sleep+"; wait", "administrator command", func() {
		d.repeat(t, "PgSleep", "sql"+list)
		d.repeat(t, "PgSleep", `sql -d "$PG_REPLICAS"`+list)
	})
	d.expect(t, "authentication failed", shop+"sql -c 'SELECT 1'")
	d.expect(t, "FATAL", shop+"sql -p 6432 -c 'SELECT 1'")
	d.expect(t, "dropped", "sql -c 'DROP TABLE orders' && echo dropped")
}

func extendPostgreSQL(t *testing.T, d database) {
	d.expect(t, "<->", `sql -c 'CREATE EXTENSION vector' -c 'CREATE EXTENSION pg_stat_statements' -c "SELECT '[0,3]'::vector <-> '[4,0]'" &&
sql -c 'SELECT query FROM pg_stat_statements' 2>/dev/null`)
	d.expect(t, "cleared", "sql -c 'SELECT pg_stat_statements_reset()' && echo cleared")
	d.expect(t, "permission denied", "sql -c 'CREATE EXTENSION file_fdw'")
	d.expect(t, "sorted|t", `sql -c "CREATE DATABASE english TEMPLATE template0 LOCALE_PROVIDER libc LOCALE 'en_US.UTF-8'" &&
sql -d english -c "SELECT 'sorted', 'a' < 'B'"`)
}

// replicateLogically subscribes one database to another, through two changes of the primary.
// subscribe lets the database mirror follow the table events, through a failover slot.
func subscribe(t *testing.T, d database) {
	const table = " -c 'CREATE TABLE events (name text PRIMARY KEY)'"
	cdc := d.login(t, "cdc", "replication")
	d.expect(t, "subscribed", `set -e
sql`+table+` -c 'CREATE PUBLICATION events FOR TABLE events' -c 'CREATE DATABASE mirror'
source=$(`+cdc+`sql -c "SELECT pg_create_logical_replication_slot('mirror', 'pgoutput', failover => true)" >&2
echo "host=$PGHOST dbname=app user=$PGUSER password=$PGPASSWORD")
sql -d mirror`+table+` -c "CREATE SUBSCRIPTION mirror CONNECTION '$source' PUBLICATION events WITH (create_slot = false, failover = true)"
echo subscribed`)
}

func (d database) awaitSyncedSlot(t *testing.T) {
	t.Helper()
	for _, standby := range d.others(t, d.holder(t)) {
		d.awaitOn(t, standby, psqlAsRoot+"-c 'SELECT slot_name FROM pg_replication_slots WHERE synced AND NOT temporary' | grep mirror")
	}
}

func replicateLogically(t *testing.T, d database) {
	subscribe(t, d)
	for round := range 3 {
		if round > 0 {
			d.awaitSyncedSlot(t)
			d.switchOver(t)
		}
		event := fmt.Sprint("event", round)
		d.repeat(t, event, `sql -c "INSERT INTO events VALUES ('`+event+`') ON CONFLICT DO NOTHING" 2>/dev/null; sql -d mirror -c 'TABLE events'`)
	}
	d.expect(t, "dropped replication slot", "sql -d mirror -c 'DROP SUBSCRIPTION mirror'")
}

// leaveSilentConsumer switches over while a client of logical replication confirms nothing. PostgreSQL
// does not shut down before such a client has confirmed all changes.
func leaveSilentConsumer(t *testing.T, d database) {
	primary := d.holder(t)
	d.on(t, primary, "systemd-run --unit consumer --uid postgres --setenv PGOPTIONS=-cwal_sender_timeout=0 "+
		"pg_recvlogical --dbname app --slot silent --create-slot --start --file /dev/null")
	d.awaitOn(t, primary, psqlAsRoot+"-c 'SELECT application_name, state FROM pg_stat_replication' | grep -x 'pg_recvlogical|streaming'")
	d.on(t, primary, "systemctl kill --signal STOP consumer")
	d.client.write(t, "unconfirmed")
	const identify = "systemctl show --property InvocationID,ActiveState patroni"
	before := d.on(t, primary, identify)
	d.underWrites(t, func() { d.switchOver(t) })
	if d.on(t, primary, identify) != before {
		t.Error("the former primary stopped only when a repair restarted it")
	}
	d.on(t, primary, "systemctl kill --signal KILL consumer")
}

// rollBackPostgreSQL limits the address space of the servers, so that a value which fits cannot start.
func rollBackPostgreSQL(t *testing.T, d database) {
	d.b.refuse(t, "does not fit", "cluster", "update", d.name, "--set", "sharedBuffersMb=65536")
	onAll := func(code string) {
		for _, node := range d.others(t, model.VM{}) {
			d.on(t, node, code)
		}
	}
	onAll("cd /usr/lib/postgresql/17/bin && mv postgres real && " +
		`printf '#!/bin/bash\nulimit -v 900000\nexec -a "$0" "${0%%/*}/real" "$@"\n' >postgres && chmod +x postgres`)
	_, stderr, err := d.b.try(t, 10*time.Minute, "cluster", "update", d.name, "--set", "sharedBuffersMb=1000")
	onAll("cd /usr/lib/postgresql/17/bin && mv real postgres")
	if err == nil || !strings.Contains(stderr, "could not map anonymous shared memory") || !strings.Contains(stderr, "previous settings and flavors again") {
		t.Fatalf("got %v and %s, want the cause and a rollback", err, stderr)
	}
	d.expectOnAll(t, "SHOW shared_buffers", "256MB")
}

// pauseStandby stands in for a failover in the middle of an update, to a server that allows more connections.
func pauseStandby(t *testing.T, d database) {
	standby := d.others(t, d.holder(t))[0]
	d.on(t, standby, psqlAsRoot+"-c 'SELECT pg_wal_replay_pause()'")
	d.awaitOn(t, standby, psqlAsRoot+"-c 'SELECT pg_is_wal_replay_paused()' | grep -x f")
}

// restoreLogins restores a backup that has a revoked login and a subscription, but not a later login.
func restoreLogins(t *testing.T, d database) {
	revoked := d.login(t, "revoked", "writer")
	d.expect(t, "enabled", `sql -c "CREATE SUBSCRIPTION feed CONNECTION 'host=127.0.0.1 port=1 password=x' PUBLICATION p WITH (connect = false)" \
  -c 'ALTER SUBSCRIPTION feed ENABLE' && echo enabled`)
	d.b.run(t, 8*time.Minute, "cluster", "backup", "create", d.name, "--name", "logins")
	d.b.run(t, 3*time.Minute, "cluster", "login", "delete", d.name, "revoked")
	later := d.login(t, "later", "reader")
	d.b.run(t, 8*time.Minute, "cluster", "backup", "restore", "logins")
	d.expect(t, "authentication failed", revoked+"sql -c 'SELECT 1'")
	d.expect(t, "feed|f", later+"sql -p 6432 -c 'SELECT subname, subenabled FROM pg_subscription'")
}

func tunePostgreSQL(t *testing.T, d database) {
	d.underWrites(t, func() { d.update(t, "--set", "maxConnections=50", "--set", "workMemMb=8") })
	d.expectOnAll(t, "SELECT current_setting('max_connections'), current_setting('work_mem')", "50|8MB")
	d.update(t, "--set", "synchronous=no")
	d.repeat(t, "[]", `echo "[$(sql -c 'SHOW synchronous_standby_names')]"`)
	d.update(t, "--set", "synchronous=")
	d.expect(t, "ANY 1", "sql -c 'SHOW synchronous_standby_names'")
}

func (d database) expectOnAll(t *testing.T, query, want string) {
	t.Helper()
	for _, node := range d.others(t, model.VM{}) {
		if got := d.on(t, node, psqlAsRoot+`-d app -c "`+query+`"`); got != want {
			t.Errorf("%s on %s: got %q, want %q", query, node.Name, got, want)
		}
	}
}

// growPostgreSQL gives a database of 2 GB a larger disk, a larger flavor, and a cache that only fits that flavor.
func growPostgreSQL(t *testing.T, d database) {
	reports := d.login(t, "lasting", "reader")
	d.update(t, "--data-disk-size", "4")
	d.expect(t, "filled|t", `sql -c 'CREATE TABLE large (body text)'
for _ in $(seq 94); do sql -c "`+insertRows+`"; done
sql -c "SELECT 'filled', pg_database_size('app') > 2^31"`)
	d.underWrites(t, func() {
		d.update(t, "--data-disk-size", "5", "--vm-flavor", "cluster-master-vm", "--set", "sharedBuffersMb=1200", "--set", "maxConnections=150")
	})
	d.expectOnAll(t, "SELECT current_setting('shared_buffers'), current_setting('max_connections')", "1200MB|150")
	d.repeat(t, "1880000|t", reports+`sql -d "$PG_READS" -c 'SELECT count(*), pg_is_in_recovery() FROM large'`)
}
