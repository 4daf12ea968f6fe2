package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// kafkaTools is shell code after which tool runs one of Kafka's own programs.
const kafkaTools = ". /test/client.sh\n"

const wipeKafka = "systemctl mask --runtime kafka; systemctl kill --signal KILL kafka; systemctl stop kafka; rm -rf /data/kafka"

// TestKafka takes three servers through what only Kafka needs. The conformance test has the rest.
func TestKafka(t *testing.T) {
	goThroughParts(t, "kafka", map[string]int{"server": 3, "worker": 0}, []kindPart{
		{"losses", "kafka", []mishap{{"power", cutPower}, {"disk", loseKafkaDisk}, {"undo", deleteAndBringBack}}},
		{"copy", "kafka", []mishap{{"copy", copyKafka}}},
		{"disasters", "kafka", []mishap{{"racks", spreadKafkaOverRacks}, {"lost member", strandKafkaWorker}, {"recovery", recoverFromBackup}}},
		{"upgrade", "kafka-earlier", []mishap{{"upgrade", upgradeKafka}}},
		{"reports", "kafka", kafkaReports},
		{"operation", "kafka", []mishap{
			{"refusals", refuseKafkaChanges}, {"logins", connectToKafka}, {"metrics", readKafkaMetrics}, {"full", fillKafka},
		}},
	})
}

// inKafkaAdmin returns a command for a node that prints a Python expression, in which c is the cluster.
func inKafkaAdmin(expression string) string {
	return fmt.Sprintf(`cd /usr/local/lib/kafka && python3 -c 'import cluster; c = cluster.Cluster(); print(%s)'`, expression)
}

// expectKafkaMembers compares the ids of the voters, and those of all registered brokers.
func expectKafkaMembers(t *testing.T, d database, want string) {
	t.Helper()

	got := d.on(t, d.holder(t), inKafkaAdmin("sorted(c.voters()), sorted(m.id for m in c.members())"))
	if got != want {
		t.Fatalf("got the voters and brokers %s, want %s", got, want)
	}
}

// loseKafkaDisk destroys a voter together with its data. The successor must take over its id, its partitions and its vote.
func loseKafkaDisk(t *testing.T, d database) {
	underLoad(t, d, func() {
		lost := d.holder(t)
		d.on(t, lost, wipeKafka)
		d.b.destroy(t, lost)
		d.b.awaitHealthy(t, d.name, 3, lost.ID)
	})

	expectKafkaMembers(t, d, "[1, 2, 3] [1, 2, 3]")
	for _, node := range d.others(t, model.VM{}) {
		d.on(t, node, fmt.Sprintf(`%s | grep -F -- "$(sed -n 's/^directory.id=//p' /data/kafka/meta.properties)"`, inKafkaAdmin("c.voters()")))
	}
}

// spreadKafkaOverRacks adds a worker, whose share must leave each partition in both zones.
func spreadKafkaOverRacks(t *testing.T, d database) {
	const fewestRacks = `min(len({c.racks()[b] for b in p.replicas}) for p in c.partitions() if p.key.topic == "pairs")`

	d.expect(t, "Created", kafkaTools+"tool topics --create --topic pairs --partitions 12 --replication-factor 2")
	d.resize(t, "worker", 1)

	for _, node := range d.others(t, model.VM{}) {
		d.on(t, node, fmt.Sprintf("grep -x broker.rack=%s /run/kafka/server.properties", zoneOf(t, d, node)))
	}
	d.on(t, d.holder(t), inKafkaAdmin(fewestRacks)+" | grep -x 2")
	d.expect(t, "1001", "kcat -L -t pairs | grep replicas:")

	d.b.run(t, 10*time.Minute, "cluster", "run", d.name, "add-copies")
}

func strandKafkaWorker(t *testing.T, d database) {
	underLoad(t, d, func() { strandWorker(t, d, "/usr/local/sbin/kafka-admin", `1a [ "$1" != forget ] || exit 0`) })
	expectKafkaMembers(t, d, "[1, 2, 3] [1, 2, 3]")
}

// variedTopics has what a copy can trip over: offsets without records at the start, in the middle and at the end of a partition.
const variedTopics = `set -e
tool topics --create --topic orders --partitions 4 --config retention.ms=-1
tool topics --create --topic single --replication-factor 1 --config cleanup.policy=compact
tool topics --create --topic empty
seq 900 | sed 's/.*/k&=&/' | kcat -P -t orders -K = -z zstd -H origin=test -X enable.idempotence=true
printf 'kept=1\ngone=\n' | kcat -P -t single -K = -Z

seq 5 | kcat -P -t orders -p 1 -X transactional.id=committed
{ yes aborted | head -n 1000; sleep 8; } | timeout --signal KILL 4 kcat -P -t orders -p 1 -X transactional.id=aborted || true
seq 5 | kcat -P -t orders -p 1 -X transactional.id=aborted # a new producer aborts what its predecessor has left open
seq 5 | kcat -P -t orders -p 1
seq 5 | kcat -P -t orders -p 2 -X transactional.id=last
kcat -C -t orders -p 1 -e -q -X isolation.level=read_uncommitted | grep -q aborted

echo '{"version": 1, "partitions": [{"topic": "orders", "partition": 0, "offset": 7}, {"topic": "orders", "partition": 3, "offset": -1}]}' >/tmp/cut
tool delete-records --offset-json-file /tmp/cut
tool consumer-groups --group billing --topic orders:1 --reset-offsets --to-offset 42 --execute
echo done`

// topicsDigest prints all that consumers see, and the numbers of copies.
const topicsDigest = `for topic in orders single empty; do
  timeout 60 kcat -C -t $topic -e -q -Z -f '%t %p %o %T %k %s %h\n'
done | sort >/tmp/records
wc -l </tmp/records && sha256sum </tmp/records

kcat -Q -t orders:0:-2 -t orders:1:-1 -t orders:2:-1 -t orders:3:-2 | sort
tool topics --describe --topic 'orders|single|empty' | sed -n 's/TopicId: [^\t]*//p' | sort
tool consumer-groups --describe --group billing 2>/dev/null | grep ' 42 ' || echo "no position at $(date +%s%N)"`

func copyKafka(t *testing.T, d database) {
	d.expect(t, "done", kafkaTools+variedTopics)
	want, err := d.try(t, kafkaTools+topicsDigest)
	check(t, err)
	t.Log(want)

	backup := get[model.ClusterBackup](t, d.b, "cluster", "backup", "create", d.name)
	d.testRestore(t)

	twin := d.name + "-copy"
	d.createCluster(t, twin, "--from-backup", backup.ID)
	d.client.connect(t, twin)
	d.expect(t, want, kafkaTools+topicsDigest)
	d.client.readAll(t)

	// The copy gives its producers the same ids as the original did, and must not take their records for duplicates.
	d.expect(t, "new", "echo new | kcat -P -t orders -p 0 -X enable.idempotence=true && kcat -C -t orders -p 0 -o -1 -e -q")
	d.b.run(t, 10*time.Minute, "cluster", "delete", twin, "--delete-volumes")

	d.client.connect(t, d.name)
	d.b.run(t, 10*time.Minute, "cluster", "run", d.name, "add-copies")
}

func upgradeKafka(t *testing.T, d database) {
	expectFeatures := func(release string) { // the client has the earlier tools, which cannot name a later release
		d.on(t, d.holder(t), `kafka-features.sh --bootstrap-server localhost:9094 --command-config /run/kafka/admin.properties describe |
  grep -F 'FinalizedVersionLevel: `+release+"'")
	}
	expectFeatures("4.3")

	d.image = filepath.Join(*kindImages, "kafka.tar")
	image := d.upload(t)
	underLoad(t, d, func() { d.b.run(t, 30*time.Minute, "cluster", "change-version", d.name, "-i", image) })

	expectFeatures("4.4")
	expectKafkaMembers(t, d, "[1, 2, 3] [1, 2, 3]")
}

func refuseKafkaChanges(t *testing.T, d database) {
	d.b.run(t, time.Minute, "flavor", "create", "-n", "cramped", "-k", "vm", "-c", "vm.cpu 1.25 COUNT, vm.memory 1 GB")
	d.b.refuse(t, "needs at least 1536", "cluster", "create", "-n", "cramped", "-k", "KAFKA", "-i", d.images[0], "-v", "cramped")
	d.b.run(t, time.Minute, "flavor", "delete", "cramped")

	// The leader's observations come together, so the refusal knows of the topic trial once a condition knows of a later one.
	d.expect(t, "Created", kafkaTools+"tool topics --create --topic thin --replication-factor 1")
	awaitCondition(t, d.b, d.name, 2*time.Minute, "DataReplicated", "False", "topic thin")
	d.b.refuse(t, "topic trial has 3 copies", "cluster", "resize", d.name, "--role", "server=1")

	d.b.run(t, 10*time.Minute, "cluster", "run", d.name, "add-copies")
	d.expect(t, "ReplicationFactor: 3", kafkaTools+"tool topics --describe --topic thin")
}

func connectToKafka(t *testing.T, d database) {
	as := func(name, role string) string {
		l := get[model.IssuedLogin](t, d.b, "cluster", "login", "create", d.name, name, "--role", role)
		return fmt.Sprintf(`env -u KCAT_CONFIG timeout 30 kcat -b "${KAFKA_BOOTSTRAP%%:*}:9092" -X ssl.ca.location="$KAFKA_CA" \
  -X security.protocol=sasl_ssl -X sasl.mechanism=SCRAM-SHA-512 -X sasl.username=%s -X sasl.password=%s `, l.User, l.Password)
	}
	const write = "-P -t trial /test/options && echo done"

	writer, reader := as("shop", "writer"), as("report", "reader")
	d.expect(t, "done", writer+write)
	d.expect(t, "authorization failed", reader+write)
	d.expect(t, "data-disk-size", reader+"-G report -X auto.offset.reset=earliest -e -q trial")

	d.b.run(t, 5*time.Minute, "cluster", "login", "delete", d.name, "shop")
	d.expect(t, "Authentication failed", writer+"-L")
	d.expect(t, "ClusterAuthorizationException", kafkaTools+"tool acls --add --allow-principal 'User:*' --cluster --operation All")
}

// readKafkaMetrics needs the consumer group of connectToKafka.
func readKafkaMetrics(t *testing.T, d database) {
	var got string
	for _, node := range d.others(t, model.VM{}) {
		got += d.on(t, node, "kafka-admin metrics") + "\n"
	}

	once := []string{`kafka_end_offset{topic="trial",partition="0"} `, `kafka_consumer_lag{group="report",topic="trial"} 1` + "\n"}
	if slices.ContainsFunc(once, func(line string) bool { return strings.Count(got, line) != 1 }) {
		t.Errorf("got %s, want each of %q once", got, once)
	}
}

// fillKafka fills one broker's disk, which must stop the writes on all, and must not stop Kafka.
func fillKafka(t *testing.T, d database) {
	const process = "systemctl show --property MainPID kafka"
	node := d.holder(t)
	before := d.on(t, node, process)

	d.on(t, node, `for size in $(seq 1400 20 2048); do
  grep -qs full /run/kafka-space && break
  fallocate --length ${size}M /data/other
  sleep 1
done`)
	d.repeat(t, "authorization failed", "echo record | kcat -P -t thin")
	d.awaitSymptom(t, "its data disk is full")
	awaitCondition(t, d.b, d.name, 2*time.Minute, "WritesPossible", "False", "disk is full")

	d.client.readAll(t)
	d.expect(t, "done", kafkaTools+"tool topics --delete --topic thin && echo done")

	if after := d.on(t, node, "rm /data/other; "+process); after != before {
		t.Errorf("got the process %s, want %s", after, before)
	}
}
