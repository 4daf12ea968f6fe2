#!/bin/sh
# start ADDRESS... replaces the node's Kafka with a plain one that has the same heap, TLS, copies and syncs. stop undoes that.
set -e
home=/data/by-hand
units='kafka kafka-watch kafka-tend kafka-peers'

if [ "$1" = stop ]; then
  systemctl kill --signal KILL by-hand # the last controller would wait for the others
  systemctl stop by-hand 2>/dev/null || true
  rm -rf $home # the disk has no room for the records of all rounds
  echo "$units" | xargs systemctl start
  exit
fi

echo "$units" | xargs systemctl stop
shift

address=$(jq --raw-output .address /etc/kafka/node.json)
voters=$(for voter in "$@"; do echo "${voter##*.}@$voter:9095"; done | paste -sd ,)

install -d -o kafka $home
cat /etc/kafka/tls/key.pem /etc/kafka/tls/cert.pem >$home/keystore.pem
cat /etc/kafka/tls/ca.pem /etc/kafka/users-ca.pem >$home/truststore.pem

cat >$home/server.properties <<PROPERTIES
node.id=${address##*.}
process.roles=broker,controller
controller.quorum.voters=$voters
controller.listener.names=CONTROLLER
listeners=SSL://$address:9093,CONTROLLER://$address:9095
listener.security.protocol.map=SSL:SSL,CONTROLLER:SSL
inter.broker.listener.name=SSL
ssl.client.auth=required
ssl.keystore.type=PEM
ssl.keystore.location=$home/keystore.pem
ssl.truststore.type=PEM
ssl.truststore.location=$home/truststore.pem
log.dirs=$home/data
log.flush.interval.messages=1
default.replication.factor=3
min.insync.replicas=2
PROPERTIES

kafka-storage.sh format --config $home/server.properties --cluster-id YnktaGFuZC1ieS1oYW5kLQ --ignore-formatted
chown -R kafka: $home
systemd-run --unit by-hand --collect --uid kafka --property LimitNOFILE=1048576 java @/run/kafka/jvm.options kafka.Kafka $home/server.properties
