#!/bin/sh
set -e

configs=org.apache.kafka.tools.ConfigCommand
if grep -q kafka/admin/ConfigCommand /opt/kafka/libs/kafka_2*.jar; then
  configs=kafka.admin.ConfigCommand # before 4.4
fi

# Maven has no start scripts, so this writes the usual ones.
while read -r name class; do
  printf '#!/bin/sh\nexec kafka-run-class.sh %s "$@"\n' "$class" >"/usr/local/bin/kafka-$name.sh"
  chmod 755 "/usr/local/bin/kafka-$name.sh"
done <<TOOLS
acls org.apache.kafka.tools.AclCommand
cluster org.apache.kafka.tools.ClusterTool
configs $configs
console-consumer org.apache.kafka.tools.consumer.ConsoleConsumer
console-producer org.apache.kafka.tools.ConsoleProducer
consumer-groups org.apache.kafka.tools.consumer.group.ConsumerGroupCommand
delete-records org.apache.kafka.tools.DeleteRecordsCommand
features org.apache.kafka.tools.FeatureCommand
get-offsets org.apache.kafka.tools.GetOffsetShell
metadata-quorum org.apache.kafka.tools.MetadataQuorumCommand
producer-perf-test org.apache.kafka.tools.ProducerPerformance
reassign-partitions org.apache.kafka.tools.reassign.ReassignPartitionsCommand
storage kafka.tools.StorageTool
topics org.apache.kafka.tools.TopicCommand
transactions org.apache.kafka.tools.TransactionsCommand
verifiable-producer org.apache.kafka.tools.VerifiableProducer
TOOLS

python3 -m compileall -q /usr/local/lib/kafka /usr/lib/python3/dist-packages/kafka
