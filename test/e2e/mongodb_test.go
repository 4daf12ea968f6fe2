package e2e

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// TestMongoDB takes three servers through what the conformance test leaves out.
func TestMongoDB(t *testing.T) {
	goThroughParts(t, "mongodb", map[string]int{"server": 3}, []kindPart{
		{"losses", "mongodb", []mishap{
			{"power", cutPower}, {"damage", damageMongoDB}, {"actions", runActions}, {"full disk", fillMongoDB},
		}},
		{"reports", "mongodb", mongoReports},
		{"times", "mongodb", []mishap{{"copy", copyMongoDB}, {"restore", restoreMongoDB}}},
		{"upgrade", "mongodb-earlier", []mishap{{"upgrade", upgradeMongoDB}, {"logins", connectToMongoDB}, {"settings", tuneMongoDB}}},
	})
}

// pymongo returns shell code that runs Python with the variables of test/client.py.
func pymongo(code string) string {
	return "python3 /test/client.py \"$(cat <<'PYTHON'\n" + code + "\nPYTHON\n)\""
}

func askMongoDB(t *testing.T, d database, code string) string {
	t.Helper()

	out, err := d.try(t, pymongo(code))
	check(t, err)
	return out
}

// asMember returns shell code for a node, which runs Python with a client that has all rights.
func asMember(code string) string {
	return "PYTHONPATH=/usr/local/lib/mongodb python3 -c 'import node; client = node.connect(); " + code + "'"
}

func damageMongoDB(t *testing.T, d database) {
	primary := d.holder(t)

	underLoad(t, d, func() {
		d.on(t, primary, `pkill -STOP --exact mongod
head -c "$(stat -c %s /data/mongodb/_mdb_catalog.wt)" /dev/urandom >/data/mongodb/_mdb_catalog.wt
pkill -KILL --exact mongod`)

		d.awaitOn(t, primary, "ls /data/.pleiad/damaged/*/mongodb/_mdb_catalog.wt")
		d.b.awaitHealthy(t, d.name, 3)
	})
}

func fillMongoDB(t *testing.T, d database) {
	primary := d.holder(t)
	d.expect(t, "done", pymongo("db.large.insert_many([{}, {}]); print('done')"))

	d.on(t, primary, `for size in $(seq 3000 20 4096); do
  grep -qs full /run/mongodb-space && break
  fallocate --length ${size}M /data/other
  sleep 1
done`)
	d.repeat(t, "not authorized", pymongo("db.large.insert_one({})"))
	d.awaitSymptom(t, "its data disk is full")

	d.client.readAll(t)
	d.expect(t, "done", pymongo("db.large.delete_one({}); db.large.drop(); print('done')"))
	d.on(t, primary, "rm /data/other")
}

// variedChanges has each sort of oplog entry that a replay can trip over. args[0] names the database. The
// earlier release has another version of ICU, whose collations the later one refuses.
const variedChanges = `import datetime, bson
d = client[args[0]]
d.create_collection('capped', capped=True, size=4096, max=5)
d.create_collection('series', timeseries={'timeField': 'at'})
d.create_collection('checked', validator={'n': {'$gt': 0}}, collation={'locale': 'simple' if args[0] == 'earlier' else 'de'})
for n in range(20):
    d.capped.insert_one({'n': n})
    d.series.insert_one({'at': datetime.datetime(2027, 1, 1, 0, n), 'n': n})
d.checked.insert_one({'n': -1, 'far': bson.DatetimeMS(2**60)}, bypass_document_validation=True)
d.checked.create_index('plain', collation={'locale': 'simple'})
d.series.create_index('n')
d.draft.insert_many([{'_id': n, 'n': n, 'tags': [n], 'x.y': bson.Decimal128('1.10')} for n in range(3000)])
d.draft.create_index('n', unique=True)
d.draft.create_index('tags')
d.draft.drop_index('tags_1')
d.final.insert_one({'replaced': True})
d.draft.rename('final', dropTarget=True)
d.final.update_many({'n': {'$lt': 50}}, {'$push': {'tags': 'x'}, '$set': {'long': bson.Int64(1)}})
d.final.delete_many({'n': {'$gt': 2500}})
d.final.aggregate([{'$match': {'n': {'$lt': 9}}}, {'$out': 'out'}])
d.empty.create_index('at', expireAfterSeconds=10)
d.command('collMod', 'empty', index={'name': 'at_1', 'expireAfterSeconds': 99})
d.command('create', 'view', viewOn='final', pipeline=[{'$match': {'n': 7}}])
with client.start_session() as s, s.start_transaction():
    for n in range(17):
        d.wide.insert_one({'_id': n, 'text': str(n % 10) * (1 << 20)}, session=s)
client[args[0] + 'gone'].rows.insert_one({})
client.drop_database(args[0] + 'gone')
d.out.rename('last')  # a backup must work right after this
print('done')`

// mongoDigest prints a hash of each collection with its options and indexes.
const mongoDigest = `import hashlib
from bson import json_util
from bson.raw_bson import RawBSONDocument
raw = connect(document_class=RawBSONDocument)
for name in sorted(set(client.list_database_names()) - {'admin', 'config', 'local', 'pleiad', 'trial'}):
    for c in sorted(client[name].list_collections(), key=lambda c: c['name']):
        if c['name'].startswith('system.'):
            continue
        rows = sorted(row.raw for row in raw[name][c['name']].find())
        indexes = list(client[name][c['name']].list_indexes()) if c['type'] != 'view' else []
        described = sorted(json_util.dumps(one, sort_keys=True) for one in [c['options'], *indexes])
        print(name, c['name'], len(rows), hashlib.sha256(b''.join(rows)).hexdigest()[:16], described)`

const mongoNow = "import datetime; time.sleep(0.1); print(datetime.datetime.now(datetime.UTC).isoformat()); time.sleep(0.1)"

// copyMongoDB compares a copy with its original at a time. One database comes from the backup, and one from
// the oplog, which two primaries have sent.
func copyMongoDB(t *testing.T, d database) {
	d.expect(t, "done", pymongo(variedChanges)+" dumped")
	d.b.run(t, 5*time.Minute, "cluster", "backup", "create", d.name)

	d.expect(t, "done", pymongo(variedChanges)+" replayed")
	d.switchOver(t)
	d.expect(t, "done", pymongo("client.dumped.final.update_one({'n': 1}, {'$inc': {'n': 5000}}); print('done')"))

	want, then := askMongoDB(t, d, mongoDigest), askMongoDB(t, d, mongoNow)
	d.expect(t, "done", pymongo("client.drop_database('dumped'); client.drop_database('replayed'); print('done')"))

	d.inCopy(t, []string{"--from-backup", d.name, "--time", then}, func() {
		if got := askMongoDB(t, d, mongoDigest); got != want {
			t.Errorf("got the copy\n%s\nwant\n%s", got, want)
		}
	})

	d.client.connect(t, d.name)
	d.testRestore(t)
}

// restoreMongoDB goes back in time, and undoes that. A client that is connected throughout must find each new primary.
func restoreMongoDB(t *testing.T, d database) {
	const states = "print(*[row['_id'] for row in db.states.find()], end='.')"

	d.expect(t, "done", pymongo("db.states.insert_one({'_id': 'good'}); print('done')"))
	then := askMongoDB(t, d, mongoNow)
	d.expect(t, "done", pymongo("db.states.insert_one({'_id': 'mistake'}); print('done')"))

	stop := d.client.keepRunning(t, "load.sh", "connected")
	out := d.b.run(t, 15*time.Minute, "cluster", "backup", "restore", d.name, "--time", then, "--skip-last-backup", "--yes", "-o", "table")
	t.Log(stop())
	d.expect(t, "good.", pymongo(states))

	undo := regexp.MustCompile(`To undo the restore, run "pleiad (.*)"`).FindStringSubmatch(out)
	if undo == nil {
		t.Fatalf("got %q, want a command that undoes the restore", out)
	}

	d.b.run(t, 15*time.Minute, strings.Fields(undo[1])...)
	d.expect(t, "good mistake.", pymongo(states))
}

// upgradeMongoDB also restores a backup of the earlier release. See mongodb/mongodb-kubernetes-operator#1072 for a
// feature compatibility version that stays behind.
func upgradeMongoDB(t *testing.T, d database) {
	const compatibility = `print(client.admin.command("getParameter", featureCompatibilityVersion=1)["featureCompatibilityVersion"])`

	d.expect(t, "7.0.34", pymongo("print(client.server_info()['version'])"))
	d.expect(t, "done", pymongo(variedChanges)+" earlier")
	want := askMongoDB(t, d, mongoDigest)
	backup := get[model.ClusterBackup](t, d.b, "cluster", "backup", "create", d.name)

	d.image = filepath.Join(*kindImages, "mongodb.tar")
	image := d.upload(t)
	underLoad(t, d, func() { d.b.run(t, 30*time.Minute, "cluster", "change-version", d.name, "-i", image) })

	d.expect(t, "8.0.23", pymongo("print(client.server_info()['version'])"))
	if got := d.on(t, d.holder(t), asMember(compatibility)); got != "{'version': '8.0'}" {
		t.Errorf("got the feature compatibility %s, want 8.0", got)
	}
	d.b.refuse(t, "may not support the stored data", "cluster", "change-version", d.name, "-i", d.images[0])

	d.b.run(t, 15*time.Minute, "cluster", "backup", "restore", backup.ID)
	d.expect(t, want, pymongo(mongoDigest))
}

func connectToMongoDB(t *testing.T, d database) {
	as := func(name, role string) string {
		l := get[model.IssuedLogin](t, d.b, "cluster", "login", "create", d.name, name, "--role", role)
		return fmt.Sprintf("db = connect(%q).trial\n", l.URL)
	}
	const write = "db.logins.insert_one({'by': 'login'}); print('done')"

	writer, reader := as("shop", "writer"), as("report", "reader")
	d.expect(t, "done", pymongo(writer+write))
	d.expect(t, "not authorized", pymongo(reader+write))
	d.expect(t, "'login'", pymongo(reader+"print(db.logins.find_one())"))

	d.b.run(t, 5*time.Minute, "cluster", "login", "delete", d.name, "shop")
	d.expect(t, "Authentication failed", pymongo(writer+write))

	if got := d.on(t, d.holder(t), "mongodb-admin metrics"); !strings.Contains(got, "mongodb_members_up 3") {
		t.Errorf("got the metrics %s, want three members", got)
	}
}

func tuneMongoDB(t *testing.T, d database) {
	const script = "print(db.kv.find_one({'$where': 'true'}) is not None)"
	d.b.refuse(t, "the cache can have at most", "cluster", "update", d.name, "--set", "cacheMb=1400")
	d.expect(t, "globalScriptEngine", pymongo(script))

	underLoad(t, d, func() {
		d.update(t, setFlags("transactionLifetimeLimitSeconds=2m", "slowMs=250")...)
		d.update(t, setFlags("cacheMb=300", "javascript=true")...)
	})

	d.expect(t, "True", pymongo(script))
	for _, node := range d.others(t, model.VM{}) {
		d.on(t, node, asMember(`assert client.admin.command("getParameter", transactionLifetimeLimitSeconds=1)["transactionLifetimeLimitSeconds"] == 120`))
	}
}
