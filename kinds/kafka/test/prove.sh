#!/bin/sh
# All nodes are brokers, and nobody gets in without TLS, without a login, or beyond their rights.
expect() {
  want=$1 && shift
  got=$(echo record | timeout 60 "$@" 2>&1)
  echo "$got" | grep -q "$want" || { echo "$*: got $got, want $want" >&2; exit 1; }
}
host=${KAFKA_BOOTSTRAP%:*}
stranger="env -u KCAT_CONFIG kcat -L -m 2 -X ssl.ca.location=$KAFKA_CA"

expect " $1 brokers:" kcat -L
expect 'Topic authorization failed' kcat -P -t __pleiad

# shellcheck disable=SC2086 # it has several words
{
  expect 'Failed to acquire metadata' $stranger -b "$host:9092"
  expect 'Failed to acquire metadata' $stranger -b "$host:9093" -X security.protocol=ssl
  expect 'Authentication failed' $stranger -b "$host:9092" -X security.protocol=sasl_ssl -X sasl.mechanism=SCRAM-SHA-512 \
    -X sasl.username=pleiad-node -X sasl.password=guess
}
