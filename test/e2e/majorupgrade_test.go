package e2e

import (
	"flag"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	image18 = "postgresql-18"
	// indexFiles prints a number for each index, which changes when it is rebuilt.
	indexFiles = "SELECT pg_relation_filenode('by_icu'), pg_relation_filenode('by_libc'), pg_relation_filenode('by_bytes')"
)

var givenImage18 = flag.String("image-18", "", "`file` of an image with PostgreSQL 17 and 18 (default: one with conda-forge's 18)")

// TestMajorUpgradeOfRelease takes a cluster of v0.6.0 from PostgreSQL 17 to 18, after two attempts that must change nothing.
func TestMajorUpgradeOfRelease(t *testing.T) {
	old, today := openRelease(t, v060), env(t, "PLEIAD")
	image, newer := old.image(t, "postgresql"), buildImage18(t)
	old.use(t)
	b := newBox(t)
	d := database{newKindTrialOf(t, b, "../../kinds/postgresql", image)}
	d.shape = map[string]int{"server": 3, "replica": 1}
	d.create(t)
	u := fillForUpgrade(t, d)

	b.pleiad = today
	b.up(t)
	b.run(t, 10*time.Minute, "image", "create", newer, "-n", image18, "-i", "EAGER")

	d.run(t, []kindStage{
		{"refused rehearsal", u.refuseRehearsal}, {"way back", u.failToStart}, {"upgrade", u.upgradeWithKills},
		{"failover", d.loseVoter}, {"backups", u.useBackups},
	})
}

// TestMajorUpgradeAlone upgrades a single server, which has no standby to go back to, with a subscriber.
func TestMajorUpgradeAlone(t *testing.T) {
	newer := buildImage18(t)
	b := databaseBox(t)
	b.run(t, 10*time.Minute, "image", "create", newer, "-n", image18, "-i", "EAGER")

	var u *majorUpgrade
	goThrough(t, b, "alone", "postgresql", map[string]int{"server": 1, "replica": 0}, []mishap{
		{"data", func(t *testing.T, d database) { u = fillForUpgrade(t, d) }},
		{"stopped subscriber", func(t *testing.T, d database) {
			u.keepSlot(t)
			d.b.run(t, 15*time.Minute, "cluster", "upgrade", d.name, "-i", d.images[0])
		}},
		{"upgrade", func(t *testing.T, d database) {
			u.upgrade(t)
			d.sql(t, "INSERT INTO events VALUES ('in 18')")
			d.repeat(t, "while it was down\nin 18", "sql -d mirror -c 'TABLE events'")
		}},
		{"new cluster", createWith18},
	})
}

// buildImage18 builds an image with both versions, as the manual does.
func buildImage18(t *testing.T) string {
	t.Helper()
	if *givenImage18 != "" {
		return *givenImage18
	}

	cache, dir := os.Getenv("PLEIAD_IMAGE_CACHE"), t.TempDir()
	if cache == "" {
		t.Skip("run it with `make test-major-upgrade`")
	}

	runIn(t, ".", "sh", "testdata/postgresql-18.sh", dir)
	repository := httptest.NewServer(http.FileServer(http.Dir(dir)))
	defer repository.Close()

	cache = filepath.Join(cache, image18) // each run has other packages, which would push those of 17 out
	file, builder := filepath.Join(dir, "image.tar"), &box{dir: dir, pleiad: env(t, "PLEIAD")}
	builder.run(t, 30*time.Minute, "image", "build", "postgresql", "--file", file, "--cache-dir", cache,
		"--repository", repository.URL+" ./ key="+filepath.Join(dir, "key.asc"), "--package", "postgresql-18")
	return file
}

// majorUpgrade is a cluster of 17, with what it must keep.
type majorUpgrade struct {
	d                        database
	login, indexes, endpoint string
	backup                   model.ClusterBackup
}

func fillForUpgrade(t *testing.T, d database) *majorUpgrade {
	u := &majorUpgrade{d: d, login: d.login(t, "shop", "writer"), endpoint: get[model.Cluster](t, d.b, "cluster", "show", d.name).Endpoint}
	d.sql(t, `CREATE EXTENSION vector; CREATE TABLE words (word text, place vector(2));
INSERT INTO words SELECT 'wört ' || n, ARRAY[n, 1] FROM generate_series(1, 50000) n;
CREATE COLLATION german (provider = libc, locale = 'de_DE.UTF-8');
CREATE COLLATION phonebook (provider = icu, locale = 'de-u-co-phonebk');
CREATE UNIQUE INDEX by_icu ON words (word COLLATE phonebook);
CREATE INDEX by_libc ON words (word COLLATE german);
CREATE INDEX by_bytes ON words (word)`)

	// These collations are as if other libraries had sorted their indexes.
	d.on(t, d.holder(t), psqlAsRoot+`-d app -c "UPDATE pg_collation SET collversion = '2.27' WHERE collname IN ('german', 'phonebook')"`)
	u.indexes, u.backup = d.sql(t, indexFiles), d.backUp(t)
	return u
}

// fail expects an upgrade to leave a working cluster of 17.
func (u *majorUpgrade) fail(t *testing.T, want string) {
	t.Helper()
	d := u.d
	d.underWrites(t, func() {
		_, cause, err := d.b.try(t, 30*time.Minute, "cluster", "upgrade", d.name, "-i", image18)
		if err == nil || !strings.Contains(cause, "stays at version v17") || !strings.Contains(cause, want) {
			t.Fatalf("got %v: %s, want a refusal with %q", err, cause, want)
		}
		t.Log(cause)
	})

	d.verify(t, "refused")
	u.expectVersion(t, "17")
	if advice := d.b.run(t, time.Minute, "cluster", "check", d.name); !strings.Contains(advice, "pleiad cluster upgrade "+d.name) {
		t.Errorf("got %s, want the advice to upgrade again", advice)
	}
}

func (u *majorUpgrade) expectVersion(t *testing.T, major string) {
	t.Helper()
	d := u.d
	if cl := get[model.Cluster](t, d.b, "cluster", "show", d.name); !strings.HasPrefix(cl.Version, "v"+major) || cl.Endpoint != u.endpoint {
		t.Errorf("got %s at %s, want version %s at %s", cl.Version, cl.Endpoint, major, u.endpoint)
	}
	d.expectOnAll(t, "SELECT 'major ' || current_setting('server_version_num')::int / 10000", "major "+major)
	d.expect(t, "50000|[7,1]", u.login+`sql -p 6432 -c "SELECT count(*), (SELECT place FROM words WHERE word = 'wört 7') FROM words"`)
}

func (u *majorUpgrade) refuseRehearsal(t *testing.T) {
	d := u.d
	d.sql(t, "CREATE TABLE obstacle (f regproc)")
	u.fail(t, "public.obstacle.f")
	d.sql(t, "DROP TABLE obstacle")

	if got := d.backUp(t); got.Version != u.backup.Version {
		t.Errorf("got a backup of %s, want %s", got.Version, u.backup.Version)
	}
	d.testRestore(t)

	emptied := d.standbys(t)[0] // it must copy 17, and start that
	d.on(t, emptied, "systemctl stop patroni; rm -r /data/postgresql; systemctl start patroni")
	d.awaitOn(t, emptied, psqlAsRoot+"-d app -c 'TABLE words LIMIT 1'")
	d.verify(t, "copied")
	u.expectVersion(t, "17")
}

// intercept runs shell code on each node before a program of 18. It returns a function that undoes this.
func (u *majorUpgrade) intercept(t *testing.T, program, code string) (undo func()) {
	t.Helper()
	file := "/usr/lib/postgresql/18/bin/" + program
	u.d.onAll(t, "mv "+file+" "+file+".real; cat >"+file+" <<'END'\n#!/bin/bash\n"+code+"\nexec -a \"$0\" \"$0.real\" \"$@\"\nEND\nchmod +x "+file)
	return func() { u.d.onAll(t, "mv "+file+".real "+file) }
}

// failToStart lets the conversion succeed, but not the start of its result.
func (u *majorUpgrade) failToStart(t *testing.T) {
	undo := u.intercept(t, "postgres", `[[ "$*" != *'-D /data/postgresql'* ]] || { echo 'FATAL: not today' >&2; exit 1; }`)
	u.fail(t, "does not start: not today")
	undo()
	u.d.onAll(t, "test ! -e /data/unconverted && test ! -e /data/converting")
}

// upgradeWithKills kills the script once while it converts, and once while the result starts.
func (u *majorUpgrade) upgradeWithKills(t *testing.T) {
	d := u.d
	u.intercept(t, "postgres", `for at in converting/converted postgresql; do [[ "$*" != *"-D /data/$at "* ]] || touch /data/killer/${at%/*}; done`)
	d.onAll(t, `install -d -o postgres /data/killer; cat >/data/killer/run <<'END'
for at in converting postgresql; do
  until [ -e /data/killer/$at ]; do sleep 0.1; done
  pkill -KILL -f 'pleiad[.]converted' && echo $at >>/data/killer/kills
done
END
systemd-run --unit killer sh /data/killer/run`)

	u.upgrade(t)

	kills := ""
	for _, node := range d.others(t, model.VM{}) {
		kills += d.on(t, node, "cat /data/killer/kills 2>/dev/null || true")
	}
	if kills != "converting\npostgresql" {
		t.Errorf("got the kills %q, want two", kills)
	}
}

func (u *majorUpgrade) upgrade(t *testing.T) {
	d := u.d
	d.underWrites(t, func() { t.Log(d.b.run(t, 30*time.Minute, "cluster", "upgrade", d.name, "-i", image18)) })
	d.verify(t, "upgraded")
	u.expectVersion(t, "18")
	d.onAll(t, "test ! -e /data/unconverted && test ! -e /data/converting && ! ls -d /data/.pleiad/damaged/*")

	was, now := strings.Split(u.indexes, "|"), strings.Split(d.sql(t, indexFiles), "|")
	if now[0] == was[0] || now[1] == was[1] || now[2] != was[2] {
		t.Errorf("got the index files %q after %q, want only those of changed collations rebuilt", now, was)
	}
	if got := d.sql(t, "SELECT word FROM words ORDER BY word COLLATE german, word COLLATE phonebook LIMIT 1"); got != "wört 1" {
		t.Errorf("got %q, want a row and no warning", got)
	}

	d.b.refuse(t, "cannot be changed from version v18", "cluster", "upgrade", d.name, "-i", d.images[0])
}

// keepSlot expects a refusal while a subscriber would miss changes.
func (u *majorUpgrade) keepSlot(t *testing.T) {
	d := u.d
	subscribe(t, d)
	d.repeat(t, "state r", `sql -d mirror -c "SELECT 'state ' || srsubstate::text FROM pg_subscription_rel"`)
	d.expect(t, "stopped", `sql -d mirror -c 'ALTER SUBSCRIPTION mirror DISABLE' && echo stopped`)
	d.sql(t, "INSERT INTO events VALUES ('while it was down')")

	u.fail(t, "slot mirror has no subscriber")
	d.expect(t, "started", `sql -d mirror -c 'ALTER SUBSCRIPTION mirror ENABLE' && echo started`)
}

// useBackups restores to a time after the upgrade, and copies the cluster as it was just before it.
func (u *majorUpgrade) useBackups(t *testing.T) {
	d := u.d
	d.backUp(t, "--incremental")
	d.b.run(t, 15*time.Minute, "cluster", "backup", "restore", d.name, "--time", d.mistake(t, "DELETE FROM words"))
	d.verify(t, "restored")
	u.expectVersion(t, "18")

	all := get[[]model.ClusterBackup](t, d.b, "cluster", "backup", "list", d.name)
	all = slices.DeleteFunc(all, func(b model.ClusterBackup) bool { return b.Precedes != model.PrecedesUpgrade })
	last := slices.MaxFunc(all, func(a, b model.ClusterBackup) int { return strings.Compare(a.ID, b.ID) })
	d.b.refuse(t, "into a new cluster of version v17", "cluster", "backup", "restore", last.ID)

	for _, flags := range [][]string{{u.backup.ID}, {last.ID, "--time", "latest", "-i", image18, "--version", last.Version}} {
		d.inCopy(t, append([]string{"--from-backup"}, flags...), func() {
			d.expect(t, "50000|17", `sql -c "SELECT count(*), current_setting('server_version') FROM words"`)
		})
	}
}

func createWith18(t *testing.T, d database) {
	d.inCopy(t, []string{"-k", "POSTGRESQL", "-i", image18}, func() {
		d.expect(t, "18.", "sql -c 'CREATE EXTENSION pleiad' -c 'CREATE EXTENSION vector' -c 'SHOW server_version'")
	})
}
