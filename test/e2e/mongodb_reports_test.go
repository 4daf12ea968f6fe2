package e2e

import (
	"strconv"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// mongoReports replay what users have reported of other tools for MongoDB. Each builds on the ones before it.
var mongoReports = []mishap{
	{"empty founder", emptyFirstMember},          // bitnami/charts#8877
	{"overrun oplog", overrunOplog},              // percona/percona-backup-mongodb#421, mongodb/mongodb-enterprise-kubernetes#73
	{"all addresses change", deleteAndBringBack}, // helm/charts#19179
	{"one member moves", shrinkAndReplaceOne},    // percona/percona-server-mongodb-operator#695 and #2087
}

// emptyFirstMember destroys the primary with its data. The successor must not found a second replica set.
func emptyFirstMember(t *testing.T, d database) {
	underLoad(t, d, func() {
		lost := d.holder(t)
		d.on(t, lost, "systemctl mask --runtime mongod; systemctl kill --signal KILL mongod; systemctl stop mongod; rm -rf /data/mongodb")
		d.b.destroy(t, lost)
		d.b.awaitHealthy(t, d.name, 3, lost.ID)
	})
}

// overrunOplog writes more than the oplog holds, while a standby is cut off and the change log stands.
func overrunOplog(t *testing.T, d database) {
	primary := d.holder(t)
	others := d.others(t, primary)
	d.b.run(t, 5*time.Minute, "cluster", "backup", "create", d.name)

	d.on(t, primary, "systemctl kill --signal STOP mongodb-changes")
	heal := d.cut(t, others[:1], []model.VM{primary, others[1]})
	oldest := asMember(`client.admin.command("fsync"); print(client.local["oplog.rs"].find_one()["ts"].time)`)
	began := time.Now().Unix()

	for _, node := range []model.VM{primary, others[1]} {
		eventually(t, "the oplog of "+node.Name+" has turned over", 5*time.Minute, func() (bool, string) {
			d.expect(t, "done", pymongo(`for n in range(60): db.churn.replace_one({'_id': 1}, {'text': str(n % 10) * (4 << 20)}, upsert=True)
print('done')`))
			first := d.on(t, node, oldest)
			return must(strconv.ParseInt(first, 10, 64)) > began, first
		})
	}

	heal()
	d.on(t, primary, "systemctl kill --signal CONT mongodb-changes")
	awaitCondition(t, d.b, d.name, 5*time.Minute, "ChangesSaved", "False", "")
	d.b.run(t, 5*time.Minute, "cluster", "backup", "create", d.name)
}

func shrinkAndReplaceOne(t *testing.T, d database) {
	underLoad(t, d, func() { d.resize(t, "server", 1) })
	d.b.run(t, 10*time.Minute, "node", "replace", d.holder(t).Name)
	underLoad(t, d, func() { d.resize(t, "server", 3) })
}
