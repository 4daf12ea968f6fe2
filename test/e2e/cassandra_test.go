package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// cqlClient is shell code after which cql runs statements with the consistency QUORUM.
const cqlClient = ". /test/client.sh\n"

// TestCassandra takes three servers through what only sharded data needs. The conformance test has the rest.
func TestCassandra(t *testing.T) {
	goThroughParts(t, "cassandra", map[string]int{"server": 3, "worker": 0}, []kindPart{
		{"losses", "cassandra", []mishap{{"power", cutPower}, {"disk", loseCassandraDisk}, {"undo", deleteAndBringBack}}},
		{"sizes", "cassandra", []mishap{
			{"refusals", refuseCassandraChanges}, {"worker", addAndRemoveCassandraWorker}, {"copy", copyCassandra}, {"smaller", copyCassandraToOneNode},
		}},
		{"disasters", "cassandra", []mishap{{"racks", expectCassandraRacks}, {"lost member", strandCassandraWorker}, {"recovery", recoverFromBackup}}},
		{"upgrade", "cassandra-earlier", []mishap{{"upgrade", upgradeCassandra}}},
		{"reports", "cassandra", cassandraReports},
		{"operation", "cassandra", []mishap{
			{"logins", connectToCassandra}, {"repairs", repairCassandra}, {"metrics", readCassandraMetrics}, {"parameters", tuneCassandra},
		}},
	})
}

// loseCassandraDisk destroys a node together with its data. The successor must take over its ranges, and not add further ones.
func loseCassandraDisk(t *testing.T, d database) {
	underLoad(t, d, func() {
		lost := d.others(t, d.holder(t))[0]
		d.on(t, lost, "systemctl stop cassandra; rm -rf /data/cassandra /data/state")
		d.b.destroy(t, lost)
		d.b.awaitHealthy(t, d.name, 3, lost.ID)
	})

	for _, node := range d.others(t, model.VM{}) {
		d.awaitOn(t, node, `[ "$(nodetool status | grep -c '^[UD][NJL] ')" = 3 ]`)
	}
}

func expectCassandraRacks(t *testing.T, d database) {
	ring := d.on(t, d.holder(t), "nodetool status")

	for _, node := range d.others(t, model.VM{}) {
		want := fmt.Sprintf(`(?m)^UN +%s .* %s *$`, d.b.machine(t, node).address, zoneOf(t, d, node))
		if !regexp.MustCompile(want).MatchString(ring) {
			t.Errorf("got %s, want %s", ring, want)
		}
	}
}

func strandCassandraWorker(t *testing.T, d database) {
	d.resize(t, "worker", 1)
	underLoad(t, d, func() { strandWorker(t, d, "/usr/local/lib/cassandra/ring.sh", "$a remove_member() { :; }") })
}

func refuseCassandraChanges(t *testing.T, d database) {
	d.b.run(t, time.Minute, "flavor", "create", "-n", "cramped", "-k", "vm", "-c", "vm.cpu 1.25 COUNT, vm.memory 1 GB")
	d.b.refuse(t, "needs at least 1536", "cluster", "create", "-n", "cramped", "-k", "CASSANDRA", "-i", d.images[0], "-v", "cramped")
	d.b.run(t, time.Minute, "flavor", "delete", "cramped")

	// The leader's observations come together, so the refusal knows of the keyspace trial once a condition knows of a later one.
	d.expect(t, "done", cqlClient+`cql "CREATE KEYSPACE single WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 1}" && echo done`)
	awaitCondition(t, d.b, d.name, 2*time.Minute, "DataReplicated", "False", "keyspace single")
	d.expect(t, "done", cqlClient+"cql 'DROP KEYSPACE single' && echo done")

	d.b.refuse(t, "keyspace trial has 3 copies", "cluster", "resize", d.name, "--role", "server=1")
}

// addAndRemoveCassandraWorker has a keyspace with a single copy, whose rows survive only if each node hands its own over.
func addAndRemoveCassandraWorker(t *testing.T, d database) {
	const count = cqlClient + "cql 'SELECT COUNT(*) FROM single.rows'"

	d.expect(t, "500 rows imported", cqlClient+`seq 500 >/tmp/rows
cql "CREATE KEYSPACE single WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 1};
  CREATE TABLE single.rows (id int PRIMARY KEY); COPY single.rows FROM '/tmp/rows' WITH NUMPROCESSES = 1"`)

	underLoad(t, d, func() {
		d.resize(t, "worker", 1)
		for _, node := range d.others(t, model.VM{}) {
			d.on(t, node, "nodetool cleanup single")
		}
		d.expect(t, " 500\n", count)

		d.resize(t, "worker", 0)
	})
	d.expect(t, " 500\n", count)

	// Cassandra remembers the node as unreachable for days, which must not hold up the schedule.
	d.on(t, d.holder(t), "rm -f /data/state/cleaned; systemctl start cassandra-repair; test -e /data/state/cleaned")

	if slices.ContainsFunc(get[[]model.Disk](t, d.b, "disk", "list"), func(d model.Disk) bool { return d.IsSetAside() }) {
		t.Error("got a disk that is set aside, want that of the removed node deleted")
	}
	d.expect(t, "done", cqlClient+"cql 'DROP KEYSPACE single' && echo done")
}

// copyCassandra compares a copy with its original. Each node has a third of the rows, and the table has what a schema can trip over.
func copyCassandra(t *testing.T, d database) {
	const digest = cqlClient + `cql "PAGING OFF; SELECT id, tags, place FROM \"Shop\".orders; SELECT * FROM \"Shop\".hits;
  SELECT id FROM \"Shop\".orders WHERE tags CONTAINS 'x'" >/tmp/rows && wc -l </tmp/rows && sha256sum </tmp/rows`

	d.expect(t, "done", cqlClient+`cql "CREATE KEYSPACE \"Shop\" WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 1}; USE \"Shop\";
  CREATE TYPE place (city text); CREATE TABLE orders (id int PRIMARY KEY, tags set<text>, place frozen<place>, gone text);
  CREATE INDEX ON orders (tags); CREATE TABLE hits (id int PRIMARY KEY, n counter); UPDATE hits SET n = n + 5 WHERE id = 1;
  $(seq 90 | sed "s/.*/INSERT INTO orders (id, tags, place, gone) VALUES (&, {'x'}, {city: 'c&'}, 'old');/")
  DELETE FROM orders WHERE id = 7; ALTER TABLE orders DROP gone" && echo done`)
	want, err := d.try(t, digest)
	check(t, err)

	backup := get[model.ClusterBackup](t, d.b, "cluster", "backup", "create", d.name)
	d.testRestore(t)

	twin := d.name + "-copy"
	d.createCluster(t, twin, "--from-backup", backup.ID)
	d.client.connect(t, twin)
	d.repeat(t, want, digest)
	d.client.readAll(t)
	d.b.run(t, 10*time.Minute, "cluster", "delete", twin, "--delete-volumes")

	d.client.connect(t, d.name)
	d.expect(t, "done", cqlClient+`cql 'DROP KEYSPACE "Shop"' && echo done`)
}

// copyCassandraToOneNode loads keyspaces with three copies, as a recovery does after the cluster has shrunk.
func copyCassandraToOneNode(t *testing.T, d database) {
	backup := get[model.ClusterBackup](t, d.b, "cluster", "backup", "create", d.name)

	twin := d.name + "-single"
	d.createCluster(t, twin, "--from-backup", backup.ID, "--role", "server=1")
	d.client.connect(t, twin)
	d.client.readAll(t)
	d.expect(t, ": '1'}", cqlClient+"cql 'DESCRIBE KEYSPACE trial' | grep 'CREATE KEYSPACE'")
	d.b.run(t, 10*time.Minute, "cluster", "delete", twin, "--delete-volumes")

	d.client.connect(t, d.name)
}

func upgradeCassandra(t *testing.T, d database) {
	const version = cqlClient + "cql 'SELECT release_version FROM system.local'"
	d.expect(t, "5.0.6", version)

	d.image = filepath.Join(*kindImages, "cassandra.tar")
	image := d.upload(t)
	underLoad(t, d, func() { d.b.run(t, 30*time.Minute, "cluster", "change-version", d.name, "-i", image) })
	d.expect(t, "5.0.9", version)
}

func connectToCassandra(t *testing.T, d database) {
	as := func(name, role string) string {
		l := get[model.IssuedLogin](t, d.b, "cluster", "login", "create", d.name, name, "--role", role)
		return fmt.Sprintf(`cqlsh --cqlshrc "$CQLSHRC" --username %s --password %s --execute `, l.User, l.Password)
	}
	const write = `"INSERT INTO trial.kv (key, value) VALUES ('login', 'x')" && echo done`

	writer, reader := as("shop", "writer"), as("report", "reader")
	d.expect(t, "done", writer+write)
	d.expect(t, "Unauthorized", reader+write)
	d.expect(t, "login", reader+"'SELECT key FROM trial.kv'")

	d.b.run(t, 5*time.Minute, "cluster", "login", "delete", d.name, "shop")
	d.repeat(t, "Bad credentials", writer+write)
}

// repairCassandra makes a node miss a write for good, and runs the schedule's job.
func repairCassandra(t *testing.T, d database) {
	nodes := d.others(t, model.VM{})
	behind := d.others(t, d.holder(t))[0]

	for _, node := range nodes {
		d.on(t, node, "nodetool disablehandoff")
	}
	d.on(t, behind, "iptables -I INPUT -p tcp --dport 7000 -j DROP")
	d.expect(t, "done", cqlClient+`cql "CONSISTENCY ONE; INSERT INTO trial.kv (key, value) VALUES ('missed', 'unrepaired')" && echo done`)
	d.on(t, behind, "systemctl kill --signal KILL cassandra; iptables -D INPUT -p tcp --dport 7000 -j DROP")
	d.awaitOn(t, behind, "nodetool statusbinary | grep -x running")
	d.b.awaitHealthy(t, d.name, 3)

	const hasRow = "nodetool flush trial && nodetool getsstables trial kv missed | grep Data.db"
	d.on(t, behind, "! { "+hasRow+"; }")

	for _, node := range nodes {
		d.on(t, node, "nodetool enablehandoff")
		d.awaitOn(t, node, "systemctl start cassandra-repair && test -e /data/state/cleaned")
	}
	d.on(t, behind, hasRow)
	d.expect(t, "(3 rows)", cqlClient+"cql 'SELECT host FROM pleiad.repairs WHERE failed = false ALLOW FILTERING'")

	d.on(t, behind, `ln -s /bin/false /run/nodetool && ! PATH=/run:$PATH cassandra-repair now`)
	awaitCondition(t, d.b, d.name, 2*time.Minute, "DataRepaired", "False", d.b.machine(t, behind).address)

	d.b.run(t, 10*time.Minute, "cluster", "run", d.name, "repair", "--node", behind.Name)
	awaitCondition(t, d.b, d.name, 2*time.Minute, "DataRepaired", "True", "")

	d.b.run(t, 10*time.Minute, "cluster", "run", d.name, "remove-lost-members")
}

func readCassandraMetrics(t *testing.T, d database) {
	script := must(os.ReadFile("../../kinds/cassandra/scripts/metrics.sh"))
	got := d.on(t, d.holder(t), string(script))

	for _, want := range []string{"cassandra_members 3", `cassandra_client_request_latency_count{scope="Write"} `, "cassandra_storage_load_count "} {
		if !strings.Contains(got, want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
}

func tuneCassandra(t *testing.T, d database) {
	var all []string
	for _, p := range d.kind.Parameters {
		all = append(all, p.Name+"="+strings.Replace(p.Default, "5000ms", "6000ms", 1))
	}

	underLoad(t, d, func() { d.update(t, setFlags(all...)...) })

	for _, node := range d.others(t, model.VM{}) {
		onCassandra(t, d, node, "SELECT value FROM system_views.settings WHERE name = 'read_request_timeout';", "grep 6000ms")
	}
}
