package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// hadoopTools is shell code after which web sends requests to WebHDFS, and run_java runs a program with Hadoop's client.
const hadoopTools = ". /test/client.sh\n"

// TestHadoop takes three servers through what only Hadoop needs. The conformance test has the rest.
func TestHadoop(t *testing.T) {
	goThroughParts(t, "hadoop", map[string]int{"server": 3, "storage": 0}, []kindPart{
		{"losses", "hadoop", []mishap{{"power", cutPower}, {"disk", loseNameNodeDisk}, {"undo", deleteAndBringBack}}},
		{"operation", "hadoop", []mishap{
			{"refusals", refuseHadoopChanges}, {"logins", connectToHadoop}, {"failover", failOverHadoop}, {"metrics", readHadoopMetrics},
			{"log", expectQuietWebHDFS}, {"safe mode", leaveSafeMode}, {"full", fillHadoop},
		}},
		{"resizes", "hadoop", []mishap{{"grow and shrink", addAndRemoveStorage}, {"replace", replaceStorage}, {"force", forceOutStorage}}},
		{"copy", "hadoop", []mishap{{"copy", copyHadoop}, {"recovery", recoverFromBackup}}},
		{"upgrade", "hadoop-earlier", []mishap{{"upgrade", upgradeHadoop}}},
		{"reports", "hadoop", hadoopReports},
	})
}

// loseNameNodeDisk destroys the active NameNode together with its data. The successor must take over its place.
func loseNameNodeDisk(t *testing.T, d database) {
	underLoad(t, d, func() {
		lost := d.holder(t)
		d.on(t, lost, `units='hadoop-watch hadoop-namenode hadoop-zkfc hadoop-journalnode hadoop-zookeeper hadoop-datanode'
systemctl kill --signal KILL $units; systemctl stop $units; chmod -x /usr/local/sbin/hadoop-admin; rm -rf /data/*`)

		d.b.destroy(t, lost)
		d.b.awaitHealthy(t, d.name, 3, lost.ID)
	})

	failOverHadoop(t, d)
}

func failOverHadoop(t *testing.T, d database) {
	former := d.holder(t)

	eventually(t, "the standby takes over", 2*time.Minute, func() (bool, string) { // Pleiad learns of a new standby in five seconds
		_, problem, err := d.b.try(t, 5*time.Minute, "cluster", "run", d.name, "failover")
		return err == nil, problem
	})
	d.awaitFailover(t, former)
}

// addAndRemoveStorage checks that the blocks have all their copies at the moment at which the node's disk is gone.
func addAndRemoveStorage(t *testing.T, d database) {
	underLoad(t, d, func() {
		d.resize(t, "storage", 1)
		d.expect(t, "done", "hdfs dfs -put /test /spread && echo done")
		d.on(t, d.holder(t), "hdfs-admin dfsadmin -report | grep 'Live datanodes (4)'")
		d.b.run(t, 10*time.Minute, "cluster", "run", d.name, "balance")

		d.resize(t, "storage", 0)
		expectCopies(t, d, "/spread", "3.0")
	})

	if slices.ContainsFunc(get[[]model.Disk](t, d.b, "disk", "list"), func(d model.Disk) bool { return d.IsSetAside() }) {
		t.Error("got a disk that is set aside, want that of the removed node deleted")
	}
}

// replaceStorage replaces a node that has begun to leave. Its mark must not stay for the next node with that address.
func replaceStorage(t *testing.T, d database) {
	d.resize(t, "storage", 1)
	node := nodesWithRole(t, d.b, d.name, "storage")[0]
	d.on(t, d.holder(t), "hdfs-admin dfs -mkdir /system/leaving/"+d.b.machine(t, node).address)

	underLoad(t, d, func() { d.b.run(t, 15*time.Minute, "node", "replace", node.Name) })

	if marks := d.on(t, d.holder(t), "hdfs-admin dfs -ls /system/leaving"); marks != "" {
		t.Errorf("got the marks %q, want none", marks)
	}
}

// forceOutStorage has files with two copies, some of which are on the node that goes.
func forceOutStorage(t *testing.T, d database) {
	d.expect(t, "done", "hdfs dfs -D dfs.replication=2 -put /test /pairs && echo done")

	d.b.run(t, 15*time.Minute, "cluster", "resize", d.name, "--role", "storage=0", "--force")
	d.counts["storage"] = 0
	deleteOldDisks(t, d)

	expectCopies(t, d, "/pairs", "2.0")
}

func expectCopies(t *testing.T, d database, folder, want string) {
	t.Helper()

	got := d.on(t, d.holder(t), "hdfs-admin fsck "+folder+` | sed -n 's/.*Average block replication:\s*//p'`)
	if got != want {
		t.Errorf("got %q copies of the blocks in %s, want %s", got, folder, want)
	}
}

func refuseHadoopChanges(t *testing.T, d database) {
	d.b.refuse(t, "needs at least 2048", "cluster", "create", "-n", "cramped", "-k", "HADOOP", "-i", d.images[0], "-v", "small")
	d.b.refuse(t, "3", "cluster", "resize", d.name, "--role", "server=1")

	d.expect(t, "less than the required minimum", hadoopTools+"web /thin 'op=CREATE&replication=1' --upload-file /test/options")
}

// connectToHadoop also gives a login a delegation token, which must not outlast it.
func connectToHadoop(t *testing.T, d database) {
	as := func(name, role string) string {
		dir := filepath.Join(d.client.root, name)
		login := get[model.IssuedLogin](t, d.b, "cluster", "login", "create", d.name, name, "--role", role, "--dir", dir)

		return fmt.Sprintf("export KRB5PRINCIPAL=%s@HADOOP HADOOP_CONF_DIR=/%[2]s KRB5KEYTAB=/%[2]s/keytab KRB5_CLIENT_KTNAME=/%[2]s/keytab\n",
			login.User, name) + hadoopTools
	}
	const withToken = `curl -s --cacert /client/ca.pem "$WEBHDFS_URL/shop?op=LISTSTATUS&delegation=$(cat /token)"`

	writer, reader := as("shop", "writer"), as("report", "reader")
	d.expect(t, "done", writer+"hdfs dfs -put /test /shop && echo done")
	d.expect(t, "data-disk-size", reader+"web /shop/options op=OPEN")
	d.expect(t, "Permission denied", reader+"web /shop/options op=DELETE --request DELETE")
	d.expect(t, "options", writer+"web / op=GETDELEGATIONTOKEN | jq --raw-output .Token.urlString >/token && "+withToken)

	d.b.run(t, 5*time.Minute, "cluster", "login", "delete", d.name, "shop")
	d.expect(t, "401", writer+"web / op=LISTSTATUS")
	d.expect(t, "Permission denied", withToken)

	d.expect(t, `"boolean":true`, hadoopTools+"web /shop/options op=DELETE --request DELETE") // another writer takes over
	d.expect(t, "Superuser privilege is required", "hdfs dfsadmin -safemode enter")
}

func readHadoopMetrics(t *testing.T, d database) {
	d.on(t, d.holder(t), `metrics=$(hadoop-admin metrics)
for line in 'namenode_num_live_data_nodes 3' 'namenode_missing_blocks 0' 'journalnode_up 1' 'datanode_num_failed_volumes 0'; do
  echo "$metrics" | grep -x "hadoop_$line" || { echo "got $metrics, want $line" && exit 1; }
done`)
}

// expectQuietWebHDFS looks for a stack trace that the health check would repeat with each of its writes.
func expectQuietWebHDFS(t *testing.T, d database) {
	d.client.write(t, "quiet")

	for _, node := range d.others(t, model.VM{}) {
		d.on(t, node, "! journalctl --unit hadoop-datanode | grep 'Fail to recover lease'")
	}
}

func leaveSafeMode(t *testing.T, d database) {
	d.on(t, d.holder(t), "hdfs-admin dfsadmin -safemode enter")
	awaitCondition(t, d.b, d.name, 2*time.Minute, "WritesPossible", "False", "safe mode")

	d.b.run(t, 5*time.Minute, "cluster", "run", d.name, "leave-safe-mode")
}

// fillHadoop leaves the DataNodes no room for a block. The NameNodes share the disks, and must keep working.
func fillHadoop(t *testing.T, d database) {
	d.expect(t, "could only be written to", `mkdir /tmp/fill && cd /tmp/fill && truncate --size 120M $(seq 16)
hdfs dfs -put /tmp/fill /`)
	awaitCondition(t, d.b, d.name, 2*time.Minute, "WritesPossible", "False", "disks are full")

	d.client.readAll(t)
	d.expect(t, "true", hadoopTools+"web /folder op=MKDIRS --request PUT")

	d.update(t, "--data-disk-size", "3")
	d.client.write(t, "enlarged")
	d.expect(t, "Deleted", "hdfs dfs -rm -r -skipTrash /fill")
}

// variedFiles has what a copy can trip over: odd names, several blocks, attributes, and a file that is still open.
const variedFiles = `set -e
mkdir -p '/tmp/varied/a b+c%20d/ü;=&#?' /tmp/varied/empty /tmp/varied/private
seq 900000 >/tmp/varied/blocks
seq 5 >'/tmp/varied/a b+c%20d/ü;=&#?/100%'
: >/tmp/varied/nothing

hdfs dfs -D dfs.blocksize=1m -D dfs.replication=2 -put /tmp/varied /
web /varied/private 'op=SETACL&aclspec=user::rwx,user:guest:r-x,group::---,other::---' --request PUT
web /varied/private op=REMOVEDEFAULTACL --request PUT
web /varied/empty 'op=SETPERMISSION&permission=1750' --request PUT
web /varied/blocks 'op=SETXATTR&xattr.name=user.origin&xattr.value=0x00ff&flag=CREATE' --request PUT
echo done`

// filesDigest prints all that users see.
const filesDigest = `set -e
rm -rf /tmp/got && hdfs dfs -get /varied /tmp/got && diff -r /tmp/varied /tmp/got
hdfs dfs -getfacl -R /varied | sha256sum
web /varied op=LISTSTATUS | jq --compact-output '.FileStatuses.FileStatus[] | del(.fileId, .accessTime)'
web /varied/blocks 'op=GETXATTRS&encoding=hex'`

func copyHadoop(t *testing.T, d database) {
	d.expect(t, "done", hadoopTools+variedFiles)
	want, err := d.try(t, hadoopTools+filesDigest)
	if err != nil {
		t.Fatal(want, err)
	}

	var backup model.ClusterBackup
	underLoad(t, d, func() { backup = get[model.ClusterBackup](t, d.b, "cluster", "backup", "create", d.name) })
	d.testRestore(t)

	twin := d.name + "-copy"
	d.createCluster(t, twin, "--from-backup", backup.ID)
	d.client.connect(t, twin)
	d.expect(t, want, hadoopTools+filesDigest)
	d.client.readAll(t)

	d.b.run(t, 10*time.Minute, "cluster", "delete", twin, "--delete-volumes")
}

func upgradeHadoop(t *testing.T, d database) {
	const version = hadoopTools + `WEBHDFS_URL=${WEBHDFS_URL%/webhdfs/v1}
web /jmx qry=Hadoop:service=NameNode,name=NameNodeInfo | jq --compact-output '.beans[0] | [.SoftwareVersion, .DistinctVersions[]]'`

	d.expect(t, `["3.4.3",{"key":"3.4.3","value":3}]`, version)

	d.image = filepath.Join(*kindImages, "hadoop.tar")
	image := d.upload(t)
	underLoad(t, d, func() { d.b.run(t, 30*time.Minute, "cluster", "change-version", d.name, "-i", image) })

	d.expect(t, `["3.5.0",{"key":"3.5.0","value":3}]`, version)
}
