#!/bin/sh
# start ADDRESS... replaces the node's Cassandra with a plain one that has the same heap, TLS, passwords and syncs. stop undoes that.
set -e
. /etc/cassandra/node.env
home=/data/by-hand

if [ "$1" = stop ]; then
  systemctl stop by-hand
  systemctl start cassandra cassandra-repair.timer
  exit
fi

systemctl stop cassandra cassandra-repair.timer
install -d -o cassandra $home
openssl pkey -in /etc/cassandra/tls/key.pem | cat - /etc/cassandra/tls/cert.pem >$home/keystore.pem

tls="ssl_context_factory: {class_name: org.apache.cassandra.security.PEMBasedSslContextFactory},
  keystore: $home/keystore.pem, truststore: /etc/cassandra/tls/ca.pem"
shift

cat >$home/cassandra.yaml <<YAML
partitioner: org.apache.cassandra.dht.Murmur3Partitioner
num_tokens: 16
commitlog_sync: batch
commitlog_total_space: 256MiB
seed_provider: [{class_name: org.apache.cassandra.locator.SimpleSeedProvider, parameters: [{seeds: "$(echo "$*" | tr ' ' ,)"}]}]
endpoint_snitch: SimpleSnitch
listen_address: $ADDRESS
rpc_address: $ADDRESS
authenticator: PasswordAuthenticator
authorizer: CassandraAuthorizer
server_encryption_options: {internode_encryption: all, require_client_auth: true, $tls}
client_encryption_options: {enabled: true, $tls}
YAML

systemd-run --unit by-hand --collect --uid cassandra --property LimitNOFILE=1048576 /usr/local/sbin/cassandra-java \
  -javaagent:/opt/cassandra/jamm.jar -Dcassandra.config=file://$home/cassandra.yaml -Dcassandra.storagedir=$home -Dcassandra.logdir=$home \
  -Xms$((MEMORY_MB / 3))m -Xmx$((MEMORY_MB / 3))m -XX:+UseG1GC -XX:MaxGCPauseMillis=300 org.apache.cassandra.service.CassandraDaemon
