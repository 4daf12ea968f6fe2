package e2e

import (
	"slices"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// hadoopReports replay what users have reported of stackabletech/hdfs-operator (H) and apache-spark-on-k8s/kubernetes-HDFS (K).
// The part losses has the new JournalNode of H#423.
var hadoopReports = []mishap{
	{"a NameNode is killed while it is formatted", interruptNewNameNode}, // H#750 and H#294
	{"a NameNode starts while a server is unknown", startAmongStrangers}, // K#40
	{"a NameNode gets another address", moveNameNode},                    // K#48
	{"all nodes start again", cutAllPower},                               // H#153 and H#440
}

const restartNameNode = "systemctl restart --no-block hadoop-namenode"

func standbyOf(t *testing.T, d database) model.VM {
	t.Helper()

	others := d.others(t, d.holder(t))
	i := slices.IndexFunc(others, func(node model.VM) bool { return d.on(t, node, "cat /data/slot") != "3" })
	return others[i]
}

func awaitStandby(t *testing.T, d database, node model.VM) {
	t.Helper()
	d.awaitOn(t, node, "grep standby /run/hadoop/seen/namenode && test -e /run/hadoop/seen/caught-up")
}

func interruptNewNameNode(t *testing.T, d database) {
	standby := standbyOf(t, d)

	d.on(t, standby, "systemctl stop hadoop-namenode; rm -r /data/names /data/draft; "+restartNameNode+`
timeout 100 sh -c 'until [ -e /data/draft/names/current/VERSION ]; do sleep 0.01; done'
systemctl kill --signal KILL hadoop-namenode
test ! -e /data/names`)

	awaitStandby(t, d, standby)
	failOverHadoop(t, d)
}

// startAmongStrangers keeps the standby from finding the third server, as after a boot while that one is down.
func startAmongStrangers(t *testing.T, d database) {
	standby := standbyOf(t, d)
	block := " OUTPUT -d " + d.on(t, standby, `jq --raw-output '.["3"]' /run/hadoop/servers.json`) + " -p tcp --dport 8490 -j REJECT"

	d.on(t, standby, "iptables -I"+block+"; systemctl stop hadoop-watch; rm /run/hadoop/servers.json; systemctl start hadoop-watch")
	d.awaitOn(t, standby, "grep '127.0.2.3 server-3' /run/hadoop/hosts")
	d.on(t, standby, "systemctl restart hadoop-namenode")
	awaitStandby(t, d, standby)

	d.on(t, standby, "iptables -D"+block)
}

// moveNameNode ends with the successor as the active NameNode. It takes writes only if the other nodes have found it.
func moveNameNode(t *testing.T, d database) {
	const processes = "systemctl show --property MainPID hadoop-datanode hadoop-journalnode hadoop-zookeeper"
	active, standby := d.holder(t), standbyOf(t, d)
	before := d.on(t, standby, processes)

	underLoad(t, d, func() {
		d.b.run(t, 15*time.Minute, "node", "replace", active.Name)
		failOverHadoop(t, d)
	})

	if after := d.on(t, standby, processes); after != before {
		t.Errorf("got the processes %s, want %s", after, before)
	}
}

func cutAllPower(t *testing.T, d database) {
	underLoad(t, d, func() {
		for _, node := range d.others(t, model.VM{}) {
			host, instance := d.b.instanceOf(t, node)
			d.b.lxc(t, host, "stop", "--force", instance)
		}

		d.client.write(t, "outage")
		d.b.awaitHealthy(t, d.name, 3)
	})
}
