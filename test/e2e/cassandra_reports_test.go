package e2e

import (
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// cassandraReports replay what users have reported of other tools for Cassandra. Each builds on the ones before it.
var cassandraReports = []mishap{
	{"default superuser", lookForDefaultSuperuser},      // datastax/cass-operator#71
	{"dropped column", restoreDroppedColumnAndKeyspace}, // thelastpickle/cassandra-medusa#547, k8ssandra/k8ssandra#193
	{"leftover snapshot", backUpAfterLeftoverSnapshot},  // k8ssandra/k8ssandra-operator#752, k8ssandra/k8ssandra#678
	{"growth after a restore", growAndForceRemoval},     // k8ssandra/k8ssandra-operator#1037
	{"full disk", fillCassandra},
}

// onCassandra runs statements as the superuser, and pipes their output into a command.
func onCassandra(t *testing.T, d database, node model.VM, statements, command string) string {
	t.Helper()
	return d.on(t, node, ". /usr/local/lib/cassandra/node.sh\ncql >/tmp/answer <<'CQL'\n"+statements+"\nCQL\n"+command+" </tmp/answer")
}

// lookForDefaultSuperuser reads all copies of the accounts, because a node that joins can create that role again.
func lookForDefaultSuperuser(t *testing.T, d database) {
	onCassandra(t, d, d.holder(t), "CONSISTENCY ALL; SELECT role FROM system_auth.roles WHERE role = 'cassandra';", "grep -F '(0 rows)'")
}

// restoreDroppedColumnAndKeyspace restores files that still have the values of a dropped column, after their keyspace was dropped too.
func restoreDroppedColumnAndKeyspace(t *testing.T, d database) {
	d.expect(t, "done", cqlClient+`cql "CREATE KEYSPACE old WITH replication = {'class': 'NetworkTopologyStrategy'};
  CREATE TABLE old.rows (id int PRIMARY KEY, kept text, gone text); INSERT INTO old.rows (id, kept, gone) VALUES (1, 'here', 'x')" && echo done`)
	for _, node := range d.others(t, model.VM{}) {
		d.on(t, node, "nodetool flush old")
	}
	d.expect(t, "done", cqlClient+"cql 'ALTER TABLE old.rows DROP gone' && echo done")

	backup := get[model.ClusterBackup](t, d.b, "cluster", "backup", "create", d.name)
	d.expect(t, "done", cqlClient+"cql 'DROP KEYSPACE old' && echo done")

	d.b.run(t, 15*time.Minute, "cluster", "backup", "restore", backup.ID)
	d.expect(t, `{"id": 1, "kept": "here"}`, cqlClient+"cql 'SELECT JSON * FROM old.rows'")
}

// backUpAfterLeftoverSnapshot starts from what a backup that was killed leaves.
func backUpAfterLeftoverSnapshot(t *testing.T, d database) {
	d.on(t, d.holder(t), "nodetool snapshot --tag backup-1 trial")
	d.b.run(t, 10*time.Minute, "cluster", "backup", "create", d.name)

	for _, node := range d.others(t, model.VM{}) {
		d.awaitOn(t, node, `[ -z "$(find /data/cassandra/data -path '*/snapshots/*')" ]`)
	}
}

// growAndForceRemoval also removes the new node without letting it send its data.
func growAndForceRemoval(t *testing.T, d database) {
	d.resize(t, "worker", 1)
	forceOutWorker(t, d)
}

func fillCassandra(t *testing.T, d database) {
	const (
		filler = "/data/cassandra/data/filler"
		write  = cqlClient + `cql "INSERT INTO trial.kv (key, value) VALUES ('full', 'x')" && echo written`
	)

	node := d.holder(t)
	d.on(t, node, "truncate --size 1800M "+filler) // Cassandra adds up the sizes of its files
	d.repeat(t, "disk usage", write)
	awaitCondition(t, d.b, d.name, 2*time.Minute, "WritesPossible", "False", "")
	d.expect(t, "done", cqlClient+"cql 'DROP KEYSPACE IF EXISTS old' && echo done")

	d.on(t, node, "rm "+filler)
	d.repeat(t, "written", write)
}
