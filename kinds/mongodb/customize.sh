#!/bin/sh
set -e

rm /opt/mongodb/bin/mongos # only sharded clusters need it
ln -s /opt/mongodb/bin/mongod /opt/mongo-tools/bin/mongo* /usr/local/bin/
python3 -m compileall -q /usr/local/lib/mongodb
