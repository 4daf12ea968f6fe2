#!/bin/sh
set -e

groupadd --system hadoop
usermod --append --groups hadoop hdfs
usermod --append --groups hadoop yarn

# The accounts of people and logins; see accounts.py.
sed --in-place --regexp-extended 's/^(passwd|group):.*/& extrausers/' /etc/nsswitch.conf

for name in hdfs mapred yarn; do
  ln -s hadoop /usr/local/bin/$name
done
ln -s /usr/lib/jvm/java-21-openjdk-* /opt/hadoop/java

# Maven's jars have no web pages for HDFS, and its daemons insist on their folders.
for name in datanode hdfs journal static; do
  mkdir -p /opt/hadoop/web/webapps/$name
done

if [ -e /opt/hadoop/bin/container-executor ]; then
  chgrp yarn /opt/hadoop/bin/container-executor
  chmod 6050 /opt/hadoop/bin/container-executor
fi

python3 -m compileall -q /usr/local/lib/hadoop
