#!/bin/sh
# Prints the writes per second of mongoimport, with eight clients and one document in each request. Arguments name the
# nodes that are set up by hand.
set -e
documents=10000

url="$MONGODB_URL&tlsCertificateKeyFile=$MONGODB_CERT"
[ $# = 0 ] || url="mongodb://rate:rate@$1/?replicaSet=by-hand&tls=true&authSource=admin"

seq $documents | sed "s/.*/{\"number\": &, \"value\": \"$(printf 'x%099d' 0)\"}/" >/tmp/rate.json

import() { mongoimport --uri "$url&tlsCAFile=$MONGODB_CA" --db rate --collection rate --stopOnError --numInsertionWorkers 8 --batchSize 1 "$@"; }

head -n 500 /tmp/rate.json | import --drop --writeConcern 3 # waits for an election, and for all members

began=$(date +%s%3N)
import /tmp/rate.json
echo $((documents * 1000 / ($(date +%s%3N) - began)))
