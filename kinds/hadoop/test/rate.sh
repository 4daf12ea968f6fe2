#!/bin/sh
# Prints the kilobytes per second that Hadoop's own client writes.
set -e

if [ $# != 0 ]; then # the cluster's address is down, so the first node is the KDC too
  sed "s/kdc = .*:/kdc = $1:/" "$KRB5_CONFIG" >/tmp/krb5.conf
  HADOOP_OPTS=-Djava.security.krb5.conf=/tmp/krb5.conf

  namenode=-Ddfs.namenode.rpc-address.hadoop
  set -- -Ddfs.ha.namenodes.hadoop=1,2,3 "$namenode.1=$1:8020" "$namenode.2=$2:8020" "$namenode.3=$3:8020"
fi

# shellcheck disable=SC2086 # it has several words
java $HADOOP_OPTS -cp "$(hadoop classpath)" /test/Rate.java "$@"
