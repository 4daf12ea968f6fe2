#!/bin/sh
# Kafka's own producer writes numbers to a topic until /running is deleted. /acknowledged gets each that has succeeded.
. /test/client.sh
tool topics --create --topic "$1" --partitions 6 >&2 || exit

kafka-verifiable-producer.sh --bootstrap-server "$KAFKA_BOOTSTRAP" --command-config "$KAFKA_CONFIG" \
  --topic "$1" --acks -1 --throughput 20 --repeating-keys 100 >/tmp/load.json 2>/tmp/load.log &
until grep -q producer_send_success /tmp/load.json; do
  kill -0 $! || { cat /tmp/load.log >&2 && exit 1; }
  sleep 0.2
done

touch /running
while [ -e /running ]; do sleep 0.5; done
kill $! || exit
wait

jq --raw-output 'select(.name == "producer_send_success") | .value' /tmp/load.json >/acknowledged
echo "$(wc -l </acknowledged) records were acknowledged, and $(grep -c producer_send_error /tmp/load.json) had an error"
