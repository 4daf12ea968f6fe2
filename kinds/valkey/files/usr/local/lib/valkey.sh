#!/bin/sh
# The functions that start-valkey shares with the scripts.
VALKEYCLI_AUTH=$(cat /etc/valkey/password)
export VALKEYCLI_AUTH

# valkey HOST COMMAND... runs a command as the administrator.
valkey() { valkey-cli -e -t 2 --tls --cacert /etc/valkey/tls/ca.pem --cert /etc/valkey/tls/cert.pem --key /etc/valkey/tls/key.pem -h "$@"; }

# reports HOST PATTERN succeeds if a line of the server's INFO matches.
reports() { valkey "$1" info replication persistence keyspace | grep -qE "^($2)"; }

# damaged succeeds if the server's last attempt to load its files has failed because of their contents.
damaged() {
  bad="Bad file format reading|Error reading the RDB base|FATAL AOF MANIFEST|truncated file is not the last|aof.* doesn't exist|Unable to obtain the AOF"
  bad="$bad|Terminating server after rdb file reading failure|Unknown command .* reading the append only"
  journalctl --quiet --unit valkey.service --lines 200 --output cat |
    grep -E "$bad|Ready to accept connections|^this server has no data" | tail -n 1 | grep -qE "$bad"
}
