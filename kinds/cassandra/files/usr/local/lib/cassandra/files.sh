#!/bin/sh
# The files and values that Cassandra reads when it starts, or is given later. It needs node.sh.

# write_keystore puts the key in the form that Java reads, together with its certificate.
write_keystore() (
  umask 077
  openssl pkey -in /etc/cassandra/tls/key.pem | cat - /etc/cassandra/tls/cert.pem >"$run/keystore.new"
  chown cassandra: "$run/keystore.new"
  mv "$run/keystore.new" "$run/keystore.pem"
)

# server_options DIRECTORY prints the options of a server with that data, and writes new passwords for its management ports.
server_options() {
  password=$(openssl rand -hex 16)
  echo "pleiad $password" >"$run/jmx.password"
  echo "user = pleiad:$password" >"$run/jolokia.curl"
  printf 'pleiad:%s' "$password" | base64 >"$run/jolokia.basic"
  printf 'host=127.0.0.1\nuser=pleiad\npassword=%s\ndiscoveryEnabled=false\nexecutor=cached\n' "$password" >"$run/jolokia.properties"

  echo "-javaagent:/opt/cassandra/jamm.jar -javaagent:/opt/cassandra/jolokia.jar=config=$run/jolokia.properties"
  echo "-Dcassandra.config=file://$run/cassandra.yaml -Dcassandra.storagedir=$1 -Dcassandra.logdir=$run -Xss512k"
}

default_copies() { copies_for "$(echo "$SERVERS $WORKERS" | wc -w)"; }

# disk_size prints what Cassandra may take for the size of its disk. In a container, the file system can be larger than the disk.
disk_size() {
  actual=$(df --block-size 1M --output=size /data | tail -n 1)
  echo "$((actual - 1 < DISK_MB ? actual - 1 : DISK_MB))MiB"
}
