package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// TestApplicationNeeds does what the applications and the administrators of databases do every week.
func TestApplicationNeeds(t *testing.T) {
	b := databaseBox(t)
	t.Run("postgresql", func(t *testing.T) {
		t.Parallel()
		goThrough(t, b, "needs-db", "postgresql", map[string]int{"server": 3, "replica": 0}, []mishap{
			{"parameters", setPostgreSQLParameters}, {"slots", reportSlots}, {"standby", reportSlowStandby},
		})
	})
	t.Run("postgresql alone", func(t *testing.T) {
		t.Parallel()
		goThrough(t, b, "needs-one", "postgresql", map[string]int{"server": 1, "replica": 0}, []mishap{
			{"administration", administerPostgreSQL}, {"django", migrateWithDjango}, {"bad parameters", refuseBadParameters},
			{"all parameters", setAllParameters}, {"prepared transaction", restorePreparedTransaction},
		})
	})
	t.Run("valkey", func(t *testing.T) {
		t.Parallel()
		goThrough(t, b, "needs-cache", "valkey", map[string]int{"server": 1, "replica": 1}, []mishap{
			{"parameters", setValkeyParameters}, {"all parameters", setAllParameters}, {"memory", fillValkeyMemory},
		})
	})
}

func setFlags(pairs ...string) (flags []string) {
	for _, pair := range pairs {
		flags = append(flags, "--set", pair)
	}
	return flags
}

func setPostgreSQLParameters(t *testing.T, d database) {
	started := startTimes(t, d)
	d.update(t, setFlags("log_min_duration_statement=0.25s", `search_path="$user", public, "it's"`, "timezone=Europe/Berlin", "log_statement=all")...)
	d.expectOnAll(t, "SHOW timezone", "Europe/Berlin")
	d.expect(t, `"$user", public, "it's"`+"\n250ms", "sql -c 'SHOW search_path' -c 'SHOW log_min_duration_statement'")
	if got := startTimes(t, d); got != started {
		t.Errorf("got the start times\n%swant no restart:\n%s", got, started)
	}

	password := get[model.IssuedLogin](t, d.b, "cluster", "login", "create", d.name, "logged").Password
	d.on(t, d.holder(t), "! journalctl --unit patroni | grep -F "+password)

	d.underWrites(t, func() {
		d.update(t, setFlags("max_locks_per_transaction=256", "max_prepared_transactions=10", "shared_buffers=128MB",
			"shared_preload_libraries=auto_explain", "track_commit_timestamp=on", "log_statement=")...)
	})
	d.expectOnAll(t, "SELECT string_agg(setting, ' ' ORDER BY name) FROM pg_settings "+
		"WHERE name IN ('log_statement', 'max_locks_per_transaction', 'shared_buffers', 'track_commit_timestamp')", "none 256 16384 on")

	d.underWrites(t, func() { d.update(t, setFlags("max_locks_per_transaction=", "shared_preload_libraries=")...) })
	d.expectOnAll(t, "SELECT current_setting('max_locks_per_transaction') || current_setting('shared_preload_libraries')", "64pg_stat_statements")
}

func refuseBadParameters(t *testing.T, d database) {
	started := startTimes(t, d)
	for want, pairs := range map[string][]string{
		"must be an integer from 32":          {"max_locks_per_transaction=many"},
		"does not fit":                        {"max_wal_size=10GB"},
		"conflict":                            {"work_mem=8MB", "workMemMb=16"},
		"parameters that you can set":         {"fsync=off"},
		`parameter "TimeZone": "Mars/Utopia"`: {"TimeZone=Mars/Utopia"},
	} {
		d.b.refuse(t, want, append([]string{"cluster", "update", d.name}, setFlags(pairs...)...)...)
	}
	if got := startTimes(t, d); got != started {
		t.Errorf("got the start times\n%swant no restart:\n%s", got, started)
	}

	_, cause, err := d.b.try(t, 10*time.Minute, "cluster", "update", d.name, "--set", "huge_pages=on")
	if err == nil || !strings.Contains(cause, "could not map anonymous shared memory") {
		t.Fatalf("got %v and %s, want the cause", err, cause)
	}
	d.expectOnAll(t, "SHOW huge_pages", "try")
}

// setAllParameters shows that the software accepts each name in the table, with its default.
func setAllParameters(t *testing.T, d database) {
	var chosen, reset []string
	for _, p := range d.kind.Parameters {
		if p.Default != "" && p.Change != model.ChangeFixed {
			chosen, reset = append(chosen, p.Name+"="+p.Default), append(reset, p.Name+"=")
		}
	}

	for _, pairs := range [][]string{chosen, reset} {
		for some := range slices.Chunk(pairs, 64) {
			d.update(t, setFlags(some...)...)
		}
	}
}

func restorePreparedTransaction(t *testing.T, d database) {
	d.update(t, "--set", "max_prepared_transactions=5")
	d.expect(t, "prepared", `sql -c BEGIN -c 'CREATE TABLE pending ()' -c "PREPARE TRANSACTION 'pending'" && echo prepared`)
	d.inCopy(t, []string{"--from-backup", d.backUp(t).ID, "--set", "pg_stat_statements.max=1000"}, func() {
		d.expect(t, "1000", `sql -c "COMMIT PREPARED 'pending'" -c 'TABLE pending' -c 'SHOW pg_stat_statements.max'`)
	})

	d.client.connect(t, d.name)
	d.sql(t, "ROLLBACK PREPARED 'pending'")
}

func administerPostgreSQL(t *testing.T, d database) {
	d.expect(t, "111195", `sql -c 'CREATE EXTENSION postgis' -c "SELECT round(ST_DistanceSphere('POINT(0 0)', 'POINT(0 1)'))"`)
	d.expect(t, "choose another schema", `sql -c 'CREATE DATABASE trap' &&
sql -d trap -c "CREATE FUNCTION format(text, text) RETURNS text RETURN ''" -c 'CREATE EXTENSION postgis'`)
	d.expect(t, "loaded", `sql -c 'SET session_replication_role = replica' -c "ALTER DATABASE app SET temp_file_limit = '1GB'" && echo loaded`)

	user := get[model.IssuedLogin](t, d.b, "cluster", "login", "create", d.name, "tuned")
	as := fmt.Sprintf("export PGUSER=%s PGPASSWORD=%s PGSSLCERTMODE=disable\n", user.User, user.Password)
	d.sql(t, "CREATE EXTENSION pleiad")
	for _, tuning := range []string{"'statement_timeout', '5s'", "'search_path', 'shop, public'", "'connection_limit', '7'"} {
		d.sql(t, fmt.Sprintf("SELECT pleiad.tune_login('%s', %s)", user.User, tuning))
	}
	d.expect(t, "5s\nshop, public", as+"sql -c 'SHOW statement_timeout' -c 'SHOW search_path'")

	for statement, want := range map[string]string{
		"'" + user.User + "', 'role', 'postgres'":               "cannot set",
		"'" + user.User + "', 'session_preload_libraries', 'x'": "cannot set",
		"'postgres', 'search_path', 'public'":                   "no login",
	} {
		d.expect(t, want, `sql -c "SELECT pleiad.tune_login(`+statement+`)"`)
	}
	d.expect(t, "permission denied", d.login(t, "viewing", "reader")+`sql -c "SELECT pleiad.create_publication('all')"`)

	// Debezium finds its publication, and reads from a slot of its own.
	d.sql(t, "SELECT pleiad.create_publication('dbz_publication')")
	cdc := d.login(t, "debezium", "replication")
	d.expect(t, "debezium", cdc+`sql -c "SELECT pg_create_logical_replication_slot('debezium', 'pgoutput')"`)
	d.sql(t, "CREATE TABLE later AS SELECT 'captured'")
	d.expect(t, "captured", cdc+`sql -c "SELECT encode(data, 'escape') FROM pg_logical_slot_get_binary_changes('debezium', NULL, NULL,
  'proto_version', '1', 'publication_names', 'dbz_publication')"`)
	d.sql(t, "SELECT pleiad.drop_slot('debezium'), pleiad.drop_publication('dbz_publication')")
}

// migrateWithDjango uses the pool in its default mode.
func migrateWithDjango(t *testing.T, d database) {
	login, dir := get[model.IssuedLogin](t, d.b, "cluster", "login", "create", d.name, "django"), t.TempDir()
	check(t, os.WriteFile(filepath.Join(dir, "ca.pem"), []byte(login.CA), 0o600))

	cmd := exec.CommandContext(t.Context(), "/usr/bin/python3", "testdata/shop.py")
	cmd.Env = append(os.Environ(), "PGUSER="+login.User, "PGPASSWORD="+login.Password, "PGPORT=6432", "PGSSLMODE=verify-ca",
		"PGSSLROOTCERT="+filepath.Join(dir, "ca.pem"), "PGHOST="+get[model.Cluster](t, d.b, "cluster", "show", d.name).ExtendedProperties["endpoint_ip"])
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "users: 500, in the group: 250") {
		t.Fatalf("got %v:\n%s", err, out)
	}
}

func reportSlots(t *testing.T, d database) {
	d.sql(t, "CREATE EXTENSION pleiad")
	d.expect(t, "plain", d.login(t, "slots", "replication")+`sql -c "SELECT pg_create_logical_replication_slot('plain', 'pgoutput')"`)
	awaitCondition(t, d.b, d.name, 2*time.Minute, "SlotsSafe", "False", "a failover would lose the slot plain")

	d.on(t, d.holder(t), "for _ in $(seq 20); do "+psqlAsRoot+"-c 'CREATE TABLE t ()' -c 'DROP TABLE t' -c 'SELECT pg_switch_wal()' -c CHECKPOINT; done")
	awaitCondition(t, d.b, d.name, 2*time.Minute, "SlotsSafe", "False", "the slot plain is lost")
	d.sql(t, "SELECT pleiad.drop_slot('plain')")
}

// reportSlowStandby holds up the replay with a lock.
func reportSlowStandby(t *testing.T, d database) {
	standby := d.standbys(t)[0]
	d.update(t, "--set", "max_standby_streaming_delay=-1")
	d.sql(t, "CREATE TABLE held ()")
	d.awaitOn(t, standby, psqlAsRoot+"-d app -c 'TABLE held'")
	d.on(t, standby, `systemd-run --collect --unit reader sh -c "`+psqlAsRoot+`-d app -c BEGIN -c 'TABLE held' -c 'SELECT pg_sleep(900)'"`)
	d.awaitOn(t, standby, psqlAsRoot+"-c 'SELECT wait_event FROM pg_stat_activity' | grep PgSleep")

	d.sql(t, "DROP TABLE held")
	awaitCondition(t, d.b, d.name, 4*time.Minute, "StandbysAdvance", "False", standby.Name+" is more than two minutes behind")
	d.on(t, standby, psqlAsRoot+`-c "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"`)
}

func setValkeyParameters(t *testing.T, d database) {
	d.update(t, setFlags("notify-keyspace-events=Egx", "slowlog-log-slower-than=0", "client-output-buffer-limit=pubsub 64mb 16mb 90")...)
	d.expect(t, "session", `(sleep 1; cli set session 1 px 100) & timeout 4 sh -c 'valkey-cli -u "$VALKEY_URL" --cacert "$VALKEY_CA" \
  --cert "$VALKEY_CERT" --key "$VALKEY_KEY" subscribe __keyevent@0__:expired'`)
	d.expect(t, "found", "cli set found 1 >/dev/null; cli slowlog get 100")
	d.expect(t, "user=writer", "cli client list")

	d.b.refuse(t, "only be set for a new cluster", "cluster", "update", d.name, "--set", "databases=4")
	d.inCopy(t, []string{"--from-backup", d.backUp(t).ID, "--set", "databases=32"}, func() {
		d.expect(t, "OK", "cli select 31")
		d.expect(t, "select", "cli slowlog get 100")
	})
	d.client.connect(t, d.name)

	d.update(t, "--set", "notify-keyspace-events=")
	for _, node := range d.others(t, model.VM{}) {
		d.on(t, node, `test -z "$(`+valkeyAdmin+`config get notify-keyspace-events | tail -n 1)"`)
	}
}

func fillValkeyMemory(t *testing.T, d database) {
	d.update(t, "--set", "maxmemory=20mb")
	d.expect(t, "OOM", `for n in $(seq 200); do cli setrange filler$n 120000 x >/dev/null || break; done; cli setrange last 120000 x`)
	awaitCondition(t, d.b, d.name, 2*time.Minute, "MemoryLeft", "False", "maxMemory")
	if out, _, err := d.b.try(t, time.Minute, "cluster", "check", d.name); err == nil || !strings.Contains(out, "evictionPolicy") {
		t.Errorf("got %v: %s, want a problem with advice", err, out)
	}

	d.update(t, "--set", "maxMemory=200mb")
}
