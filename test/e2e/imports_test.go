package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// TestImports moves databases in. Each source is another database or server on the cluster's own node.
func TestImports(t *testing.T) {
	b := databaseBox(t)
	t.Run("postgresql", func(t *testing.T) {
		t.Parallel()
		goThrough(t, b, "moved-db", "postgresql", map[string]int{"server": 1, "replica": 0}, []mishap{
			{"source", createSource}, {"dumps", importDumps}, {"bad dumps", refuseBadDumps}, {"server", importServer}, {"follow", followServer},
		})
	})
	t.Run("valkey", func(t *testing.T) {
		t.Parallel()
		goThrough(t, b, "moved-cache", "valkey", map[string]int{"server": 1, "replica": 1}, []mishap{{"import", importIntoValkey}})
	})
}

const (
	sourcePassword = `it's $$ "100%" &password=\x`
	// asSource runs the statements on its standard input in the source, as the superuser.
	asSource = psqlAsRoot + `-v ON_ERROR_STOP=1 -d old <<'SQL'` + "\n"
	// summary covers rows, a sequence, a function whose lines look like those of a dump, and a materialized view.
	summary = `sql -c "SELECT count(*), max(note), shop.odd(), (SELECT n FROM shop.counted), nextval('shop.orders_id_seq') FROM shop.orders"`
)

func createSource(t *testing.T, d database) {
	d.on(t, d.holder(t), psqlAsRoot+"-c 'CREATE DATABASE old'\n"+asSource+`
CREATE ROLE legacy LOGIN REPLICATION PASSWORD $p$`+sourcePassword+`$p$;
CREATE ROLE analyst;
ALTER DATABASE old OWNER TO legacy;
CREATE EXTENSION pg_trgm;
SET ROLE legacy;
CREATE SCHEMA shop;
CREATE TABLE shop.orders (id serial PRIMARY KEY, note text);
CREATE TABLE shop.lines (line text PRIMARY KEY);
INSERT INTO shop.orders (note) SELECT 'order ' || n FROM generate_series(1, 20000) n;
INSERT INTO shop.lines VALUES ('-- Name: x; Type: ACL; Schema: -; Owner: -'), ('COMMIT;');
CREATE FUNCTION shop.odd() RETURNS int LANGUAGE sql AS $$ SELECT length('
COMMIT;
GRANT x TO y;
') $$;
CREATE MATERIALIZED VIEW shop.counted AS SELECT count(*) AS n FROM shop.lines;
GRANT SELECT ON shop.orders TO analyst;
SELECT lo_from_bytea(4711, 'large');
SQL`)
}

// dumpOf returns the path of a dump of the source.
func dumpOf(t *testing.T, d database, options string) string {
	t.Helper()
	name := fmt.Sprint("dump-", time.Now().UnixNano())
	d.expect(t, "dumped", fmt.Sprintf(`export PGUSER=legacy PGDATABASE=old PGSSLCERTMODE=disable PGPASSWORD="$(cat <<'END'
%s
END
)"
pg_dump %s >/tmp/%s && echo dumped`, sourcePassword, options, name))
	return filepath.Join(d.client.root, "tmp", name)
}

func sourceFlags(t *testing.T, d database, password string) []string {
	file := filepath.Join(t.TempDir(), "password")
	check(t, os.WriteFile(file, []byte(password), 0o600))

	address := get[model.Cluster](t, d.b, "cluster", "show", d.name).ExtendedProperties["endpoint_ip"]
	return []string{"postgresql://legacy@" + address + "/old?sslmode=require", "--password-file", file}
}

// importInto returns the warnings.
func importInto(t *testing.T, d database, name string, source ...string) string {
	t.Helper()
	d.sql(t, "CREATE DATABASE "+name)
	_, warnings, err := d.b.try(t, 10*time.Minute, append([]string{"cluster", "import", d.name, "--database", name}, source...)...)
	if err != nil {
		t.Fatalf("got %v: %s", err, warnings)
	}
	return warnings
}

func importDumps(t *testing.T, d database) {
	for name, options := range map[string]string{"plain": "", "custom": "-Fc", "tar": "-Ft", "packed": "--compress gzip --inserts --clean --if-exists"} {
		warnings := importInto(t, d, "from_"+name, dumpOf(t, d, options))
		if !strings.Contains(warnings, "the objects of legacy") || !strings.Contains(warnings, "privileges are left out") {
			t.Errorf("%s: got the warnings %q, want the owner and the privileges", name, warnings)
		}
		d.expect(t, "20000|order 9999|23|2|20001\nlarge", "export PGDATABASE=from_"+name+"; "+summary+` -c "SELECT encode(lo_get(4711), 'escape')"`)
	}

	twin := d.name + "-new"
	d.createCluster(t, twin, "--import", dumpOf(t, d, "-Fc"))
	d.client.connect(t, twin)
	d.expect(t, "20000|", summary)
	d.b.run(t, 10*time.Minute, "cluster", "delete", twin, "--delete-volumes", "--skip-last-backup")
}

func refuseBadDumps(t *testing.T, d database) {
	plain, custom := string(must(os.ReadFile(dumpOf(t, d, "")))), string(must(os.ReadFile(dumpOf(t, d, "-Fc"))))
	d.sql(t, "CREATE DATABASE untouched")

	for content, want := range map[string]string{
		plain[:len(plain)/2]: "the dump is incomplete",
		plain[:strings.Index(plain, "ALTER TABLE ONLY shop.l")]: "the dump is incomplete",
		custom[:len(custom)/2]: "end of file",
		"CREATE TABLE t ();":   "not a dump",

		strings.Replace(plain, "database version 17", "database version 18", 1):                     "newer than the cluster",
		strings.ReplaceAll(plain, "pg_trgm", "timescaledb"):                                         `extension "timescaledb" is not available`,
		strings.Replace(plain, "CREATE SCHEMA shop;", "\\! touch /tmp/ran\nCREATE SCHEMA shop;", 1): "restricted",
		strings.Replace(plain, "\n20000\t", "\n1\t", 1):                                             "could not create unique index",
	} {
		file := filepath.Join(t.TempDir(), "dump")
		check(t, os.WriteFile(file, []byte(content), 0o600))
		d.b.refuse(t, want, "cluster", "import", d.name, file, "--database", "untouched")
	}

	d.expect(t, "schemas|0", `sql -d untouched -c "SELECT 'schemas', count(*) FROM pg_namespace WHERE nspname = 'shop'"`)
	d.b.refuse(t, "is not empty", "cluster", "import", d.name, dumpOf(t, d, ""))
}

func importServer(t *testing.T, d database) {
	d.b.refuse(t, "password authentication failed", append([]string{"cluster", "import", d.name, "--database", "untouched"}, sourceFlags(t, d, "wrong")...)...)
	d.b.refuse(t, "must not have the password", "cluster", "import", d.name, "postgresql://legacy:secret@old.example/old")

	importInto(t, d, "from_server", sourceFlags(t, d, sourcePassword)...)
	d.expect(t, "20000|order 9999|23|2|20001", "export PGDATABASE=from_server; "+summary)
}

func followServer(t *testing.T, d database) {
	node, follow := d.holder(t), append(sourceFlags(t, d, sourcePassword), "--follow")
	leftOnSource := psqlAsRoot + `-d old -c "SELECT slot_name FROM pg_replication_slots UNION ALL SELECT pubname FROM pg_publication" | grep pleiad_import || true`

	d.on(t, node, asSource+"CREATE TABLE keyless (n int); ALTER TABLE keyless OWNER TO legacy\nSQL")
	d.b.refuse(t, "would refuse to update keyless", append([]string{"cluster", "import", d.name, "--database", "untouched"}, follow...)...)
	d.on(t, node, asSource+"DROP TABLE keyless\nSQL")

	importInto(t, d, "abandoned", follow...)
	d.b.run(t, 3*time.Minute, "cluster", "run", d.name, "stop-following")
	if warnings := importInto(t, d, "followed", follow...); !strings.Contains(warnings, "large objects that are left out: 1") {
		t.Errorf("got the warnings %q, want the large object", warnings)
	}
	d.repeat(t, "20000", "sql -d followed -c 'SELECT count(*) FROM shop.orders'")

	d.on(t, node, `systemd-run --collect --unit shop sh -c "while sleep 0.5; do `+psqlAsRoot+`-d old -c 'INSERT INTO shop.orders DEFAULT VALUES'; done"`)
	d.repeat(t, "more|t", `sql -d followed -c "SELECT 'more', count(*) > 20002 FROM shop.orders"`)
	d.b.refuse(t, "still gets writes", "cluster", "run", d.name, "cut-over")
	d.on(t, node, "systemctl stop shop")
	d.b.run(t, 5*time.Minute, "cluster", "run", d.name, "cut-over")

	want := d.on(t, node, psqlAsRoot+"-d old "+strings.TrimPrefix(summary, "sql "))
	d.expect(t, want, "export PGDATABASE=followed; "+summary)
	if left := d.on(t, node, leftOnSource+"; journalctl | grep -E '100%(25|\")' || true"); left != "" {
		t.Errorf("got %q, want nothing left on the source, and no password in the log", left)
	}
}

func importIntoValkey(t *testing.T, d database) {
	node, file := d.holder(t), filepath.Join(t.TempDir(), "dump.rdb")
	d.b.run(t, time.Minute, "cluster", "backup", "download", d.backUp(t).ID, "--file", file)
	d.b.refuse(t, "is not empty", "cluster", "import", d.name, file)
	d.expect(t, "OK", "cli flushall")

	whole := must(os.ReadFile(file))
	for want, content := range map[string][]byte{
		"cannot load the file": whole[:len(whole)/2], "RDB format version 99": append([]byte("VALKEY099"), whole[9:]...),
	} {
		bad := filepath.Join(t.TempDir(), "bad.rdb")
		check(t, os.WriteFile(bad, content, 0o600))
		d.b.refuse(t, want, "cluster", "import", d.name, bad)
	}

	password := filepath.Join(t.TempDir(), "password")
	check(t, os.WriteFile(password, []byte("old-secret"), 0o600))
	d.on(t, node, "systemd-run --collect --unit old valkey-server --port 7000 --bind 127.0.0.1 --dir /tmp --requirepass old-secret --repl-diskless-sync-delay 0")
	d.awaitOn(t, node, "VALKEYCLI_AUTH=old-secret valkey-cli -e -p 7000 -n 3 set from server")
	d.b.refuse(t, "NOAUTH", "cluster", "import", d.name, "redis://127.0.0.1:7000")
	d.b.run(t, 5*time.Minute, "cluster", "import", d.name, "redis://127.0.0.1:7000", "--password-file", password)
	d.expect(t, "server", "cli -n 3 get from")
	d.awaitOn(t, d.others(t, node)[0], valkeyAdmin+"-n 3 get from | grep server")

	d.expect(t, "OK", "cli flushall")
	d.b.run(t, 5*time.Minute, "cluster", "import", d.name, file)
}
