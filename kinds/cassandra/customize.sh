#!/bin/sh
set -e

# Only developers need these.
cd /opt/openjdk/lib/jvm
rm -r jmods include man lib/src.zip lib/ct.sym

ln -s /opt/openjdk/lib/jvm/bin/java /usr/local/bin/java
ln -s /opt/cassandra/lib/jamm-*.jar /opt/cassandra/jamm.jar
python3 -m compileall -q /usr/lib/python3/dist-packages/cqlshlib
