#!/bin/sh
# start ADDRESS... replaces the node's MongoDB with a plain one that has the same cache and TLS. stop undoes that.
set -e
home=/data/by-hand
units='mongod mongodb-watch mongodb-tend mongodb-changes'

if [ "$1" = stop ]; then
  systemctl stop by-hand
  echo "$units" | xargs systemctl start
  exit
fi

echo "$units" | xargs systemctl stop
install -d -o mongodb $home $home/data
cat /etc/mongodb/tls/cert.pem /etc/mongodb/tls/key.pem >$home/server.pem

systemd-run --unit by-hand --collect --uid mongodb --property LimitNOFILE=1048576 /usr/local/bin/mongod --dbpath $home/data --replSet by-hand \
  --bind_ip_all --keyFile /etc/mongodb/keys --wiredTigerCacheSizeGB 0.25 --oplogSize 400 --tlsMode requireTLS \
  --tlsCertificateKeyFile $home/server.pem --tlsCAFile /etc/mongodb/tls/ca.pem --tlsAllowConnectionsWithoutCertificates \
  --setParameter shutdownTimeoutMillisForSignaledShutdown=1000

# The last node sets the three up.
shift
[ ! -e $home/done ] && [ "$3" = "$(jq --raw-output .address /etc/mongodb/node.json)" ] || exit 0
PYTHONPATH=/usr/local/lib/mongodb python3 - "$@" <<'PYTHON'
import node, sys
members = [{"_id": i, "host": host, "priority": int(i == 2)} for i, host in enumerate(sys.argv[1:])]
admin = node.connect().admin
node.retry(60, lambda: admin.command("replSetInitiate", {"_id": "by-hand", "members": members}))
node.retry(90, lambda: admin.command("createUser", "rate", pwd="rate", roles=["root"]))
PYTHON
touch $home/done
