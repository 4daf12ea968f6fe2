package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// kafkaReports replay what users have reported of Strimzi, in strimzi/strimzi-kafka-operator. Each builds on the ones before it.
// The part losses has another, the voter with a new disk of strimzi/proposals#203.
var kafkaReports = []mishap{
	{"a broker with partitions leaves", addAndRemoveBroker}, // #133, #6736 and #10296
	{"restarts wait for the copies", restartLaggingKafka},   // #2941, #6052 and #12649
	{"controllers leave", shrinkKafkaQuorum},                // #10359
	{"the only controller has a new disk", loseOnlyKafkaServer},
}

// addAndRemoveBroker has a topic with single copies, whose records survive only if the broker hands its own over.
func addAndRemoveBroker(t *testing.T, d database) {
	const count = "timeout 60 kcat -C -t single -e -q | sort -u | wc -l"

	d.expect(t, "500", kafkaTools+`tool topics --create --topic single --partitions 8 --replication-factor 1 >/dev/null
seq 500 | sed 's/.*/&=&/' | kcat -P -t single -K = && `+count)

	underLoad(t, d, func() {
		d.resize(t, "worker", 1)
		d.expect(t, "replicas: 1001,", "kcat -L -t single")

		d.resize(t, "worker", 0)
	})

	d.expect(t, "500", count)
	expectKafkaMembers(t, d, "[1, 2, 3] [1, 2, 3]")

	if slices.ContainsFunc(get[[]model.Disk](t, d.b, "disk", "list"), func(d model.Disk) bool { return d.IsSetAside() }) {
		t.Error("got a disk that is set aside, want that of the removed node deleted")
	}
	d.expect(t, "done", kafkaTools+"tool topics --delete --topic single && echo done")
}

// restartLaggingKafka keeps a broker from copying. No other may stop until it has caught up, and a topic with
// a single copy must not hold up the restarts after that. They set every parameter.
func restartLaggingKafka(t *testing.T, d database) {
	const block = " OUTPUT ! -o lo -p tcp --dport 9094 -j REJECT"
	holder := d.holder(t)
	behind := d.others(t, holder)[0]

	all := []string{"retentionHours=200"}
	for _, p := range d.kind.Parameters {
		all = append(all, p.Name+"="+p.Default)
	}

	underLoad(t, d, func() {
		d.on(t, behind, "iptables -I"+block)
		d.awaitSymptom(t, "does not keep up")
		d.b.refuse(t, behind.Name, "node", "restart", holder.Name)

		d.on(t, behind, "iptables -D"+block)
		d.b.awaitHealthy(t, d.name, 3)

		d.expect(t, "Created", kafkaTools+"tool topics --create --topic single --partitions 3 --replication-factor 1")
		d.update(t, setFlags(all...)...)
	})

	d.expect(t, "log.retention.hours=200", kafkaTools+"tool configs --describe --all --broker 1")
	d.expect(t, "done", kafkaTools+"tool topics --delete --topic 'single|load.*' && echo done")
}

// shrinkKafkaQuorum removes two voters. The last one must serve alone, also as the coordinator of groups and for new topics.
func shrinkKafkaQuorum(t *testing.T, d database) {
	d.expect(t, "done", kafkaTools+`set -e
kcat -G reader -X auto.offset.reset=earliest -e -q -K = trial >/tmp/records
tool topics --delete --topic trial
tool topics --create --topic trial --replication-factor 1
kcat -P -t trial -K = </tmp/records && echo done`)

	awaitCondition(t, d.b, d.name, 2*time.Minute, "DataReplicated", "False", "topic trial")
	d.resize(t, "server", 1)

	d.expect(t, "1 1", "echo "+`$(kcat -L | grep -c '^  broker ') $(echo new | kcat -P -t fresh && kcat -G reader -o beginning -e -q fresh | wc -l)`)
}

// loseOnlyKafkaServer destroys the list of topics. The successor must not found an empty cluster, and its advice must work.
func loseOnlyKafkaServer(t *testing.T, d database) {
	lost := d.holder(t)
	d.resize(t, "worker", 1)
	d.b.run(t, 10*time.Minute, "cluster", "run", d.name, "add-copies")
	backup := get[model.ClusterBackup](t, d.b, "cluster", "backup", "create", d.name)

	d.on(t, lost, wipeKafka)
	d.b.destroy(t, lost)

	eventually(t, "the successor refuses to start", 8*time.Minute, func() (bool, string) {
		out, _, _ := d.b.try(t, time.Minute, "cluster", "check", d.name)
		return strings.Contains(out, "no server has its disk"), out
	})

	d.b.run(t, 15*time.Minute, "cluster", "recover", d.name, "--backup", backup.ID)
	deleteOldDisks(t, d)
}
