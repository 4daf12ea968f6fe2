#!/bin/sh
# Hadoop's own client finds all nodes, and nobody gets in without Kerberos or beyond their rights.
. /test/client.sh

expect() {
  want=$1 && shift
  got=$("$@" 2>&1)
  echo "$got" | grep -q "$want" || { echo "$*: got $got, want $want" >&2; exit 1; }
}
stranger() { curl --silent --cacert "$HADOOP_CONF_DIR/ca.pem" --output /dev/null --write-out '%{http_code}' "$@"; }

expect . hdfs dfs -cat /trial/created
expect 401 stranger "$WEBHDFS_URL/?op=LISTSTATUS&user.name=hdfs"
expect 401 stranger "${WEBHDFS_URL%/webhdfs/v1}/jmx"
expect 'Permission denied' web /system/leaving op=LISTSTATUS
expect 'protected directory' web /system 'op=RENAME&destination=/mine' --request PUT
