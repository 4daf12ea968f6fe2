#!/bin/sh
# etcd reads its certificate for each connection. A PostgreSQL that is down gets its logins when it starts.
. scripts/common.sh
systemctl try-reload-or-restart patroni.service pgbouncer.service haproxy.service
accepts_clients || exit 0

standby=$(sql 'SELECT pg_is_in_recovery()')
if [ "$standby" != t ]; then
  as_postgres /usr/local/sbin/update-grants
  # A resize changes this number. A failure is ignored, because logins must be revoked even while etcd is down.
  jq '{synchronous_node_count}' /etc/patroni/shared.json | patroni /config --request PATCH --data @- --output /dev/null || true
fi
# During an upgrade, the primary may not have logins yet.
[ "$(sql "SELECT to_regclass('pleiad.logins') IS NULL")" != t ] || exit 0
# A standby waits a moment for the primary's change. The sessions of deleted logins end in any case.
wanted=$(jq -r 'map(.User) | sort | join(",")' /etc/patroni/logins.json)
for _ in $(seq 30); do
  present=$(sql "SELECT string_agg(rolname, ',' ORDER BY rolname) FROM pleiad.logins WHERE rolcanlogin")
  sql "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usesysid NOT IN (SELECT oid FROM pg_roles)
    OR usesysid IN (SELECT oid FROM pleiad.logins WHERE rolname <> ALL ('{$wanted}'))" >/dev/null
  [ "$present" != "$wanted" ] || break
  sleep 0.5
done
