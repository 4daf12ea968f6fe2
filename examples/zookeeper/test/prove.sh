#!/bin/sh
# The ensemble has exactly the cluster's nodes, and a client with a wrong password is refused.
set -e
want=$1
got=$(zk get /zookeeper/config | grep -c ':participant;')
[ "$got" = "$want" ] || { echo "got $got voters, want $want" >&2; exit 1; }

sed 's/:[^:]*@/:wrong@/' "$ZOOKEEPER_URL_FILE" >/tmp/wrong-url
for command in "get /test/created" "set /other"; do
  # shellcheck disable=SC2086 # a command and its argument
  got=$(ZOOKEEPER_URL_FILE=/tmp/wrong-url zk $command 2>&1) || true
  case $got in *NoAuthError*) ;; *) echo "$command: got '$got', want NoAuthError" >&2; exit 1 ;; esac
done
