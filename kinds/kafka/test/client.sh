#!/bin/sh
# tool NAME [ARGUMENT...] runs one of Kafka's own tools against the cluster.
tool() {
  tool_name=$1 && shift
  "kafka-$tool_name.sh" --bootstrap-server "$KAFKA_BOOTSTRAP" --command-config "$KAFKA_CONFIG" "$@"
}
