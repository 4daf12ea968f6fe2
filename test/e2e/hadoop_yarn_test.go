package e2e

import (
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// TestYARN needs an image with the programs from Apache's release.
func TestYARN(t *testing.T) {
	goThroughParts(t, "hadoop", map[string]int{"server": 3, "storage": 0}, []kindPart{
		{"jobs", "hadoop-yarn", []mishap{{"mapreduce", runMapReduce}, {"spark", runSparkOnYARN}, {"drain", removeComputeNode}}},
	})
}

// compileJob is shell code after which compile turns a program of the folder test/ into /tmp/job.jar.
const compileJob = `set -e
compile() {
  rm -rf /tmp/job /tmp/job.jar
  java -cp "$2" com.sun.tools.javac.Main -proc:none -d /tmp/job "/test/$1.java"
  (cd /tmp/job && python3 -m zipfile --create /tmp/job.jar ./*.class)
}
`

// runMapReduce needs two nodes, so that the shuffle can cross the network.
func runMapReduce(t *testing.T, d database) {
	d.resize(t, "compute", 2)

	d.expect(t, "0\t1000\n1\t1000\n2\t1000", compileJob+`compile Remainders "$(hadoop classpath)"
mkdir -p /tmp/numbers && seq 1500 >/tmp/numbers/low && seq 1501 3000 >/tmp/numbers/high
hdfs dfs -put /tmp/numbers /

hadoop jar /tmp/job.jar Remainders /numbers /remainders
hdfs dfs -cat '/remainders/part-*' | sort`)
}

// runSparkOnYARN takes the programs from the image of the kind Spark.
func runSparkOnYARN(t *testing.T, d database) {
	spark := newKindClient(t, d.b, filepath.Join(*kindImages, "spark.tar"), "../../kinds/spark/test")
	if out, err := exec.CommandContext(t.Context(), "cp", "-a", spark.root+"/opt/spark", d.client.root+"/opt").CombinedOutput(); err != nil {
		t.Fatalf("copy Spark: %v\n%s", err, out)
	}

	d.expect(t, "sum 4501500", compileJob+`compile Sum '/opt/spark/jars/*'
(cd /opt/spark/jars && rm -rf *hive* *kubernetes* *mllib* *connect* rocksdb* breeze* parquet* orc-* derby* spire* icu4j* vertx* datanucleus* arrow*) # less to upload

SPARK_HOME=/opt/spark /opt/spark/bin/spark-submit --master yarn --deploy-mode cluster --class Sum --num-executors 1 \
  --principal "$KRB5PRINCIPAL" --keytab "$KRB5KEYTAB" --driver-memory 512m --executor-memory 512m --conf spark.ui.enabled=false /tmp/job.jar /numbers /sum
hdfs dfs -cat '/sum/part-*'`)
}

// removeComputeNode follows a failover, so the ResourceManager must have moved with its state.
func removeComputeNode(t *testing.T, d database) {
	failOverHadoop(t, d)
	d.repeat(t, "remainders", "yarn application -list -appStates FINISHED")

	d.b.run(t, 10*time.Minute, "cluster", "resize", d.name, "--role", "compute=1")
	d.counts["compute"] = 1
	d.expect(t, "Total Nodes:1", "yarn node -list")
}
