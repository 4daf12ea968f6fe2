#!/bin/bash
# Stops the database, converts a copy, and starts that. Until the copy has become the primary, all nodes keep their data,
# and any failure brings the old version back.
. scripts/common.sh
. scripts/handover.sh
. scripts/history.sh
. scripts/upgrade.sh
work=/data/converting aside=/data/unconverted errors=/run/postgresql-conversion
# While Patroni's nodes admit this identifier, they are stopped for this node.
closed=$PLEIAD_RESTORE_ID$PLEIAD_NUMBER

get() { etcdctl get --print-value-only "$1"; }
admitted() { get /service/main/initialize; }
control_of() { "/usr/lib/postgresql/$(<"$1/PG_VERSION")/bin/pg_controldata" "$1" | sed -n "s/^$2: *//p"; }
identifier_of() { control_of "$1" 'Database system identifier'; } # of either version
state_of() { control_of "$1" 'Database cluster state'; }

# has_served succeeds once the converted database can have commits of its own.
has_served() {
  [ "$(state_of $data)" = 'in production' ] || [ "$(control_of $data 'Latest checkpoint location')" != "$(<$aside/pleiad.converted)" ]
}

first_complaint() { journalctl --quiet --unit patroni.service --since -90s --output cat | sed -nE 's/.*(FATAL|PANIC): +/: /p' | head -n 1 || true; }

# put_back makes the old data the node's own again.
put_back() {
  systemctl stop patroni.service
  rm -rf /data/discarded
  [ ! -e $data ] || mv $data /data/discarded
  mv $aside $data
}

# reopen [IDENTIFIER] starts the old database if this node has stopped it, or has admitted that identifier. Only
# the last primary has every commit, so that gets the lock before the others start.
reopen() {
  await admitted || return
  if [ "$output" = "$closed" ] || [ "$output" = "${1:-none}" ]; then
    if [[ $(state_of $data) != *recovery ]]; then
      await etcdctl lease grant 60 && await etcdctl put --lease "$(cut -d ' ' -f 2 <<<"$output")" /service/main/leader "$PLEIAD_NAME" || return
    fi
    admit "$(identifier_of $data)" || return
  fi
  systemctl start patroni.service
}

# go_back turns a failure into a refusal, unless it is too late for that.
go_back() {
  status=$? abandoned='' cause=$(tail -n 1 $errors)
  exec 2>&3
  cat $errors >&2
  stop_replay immediate 2>/dev/null || true
  rm -rf $work

  if [ -d $aside ]; then
    if [ -e $data/PG_VERSION ]; then
      has_served || systemctl stop patroni.service
      ! has_served || { systemctl start patroni.service && exit 1; }
      abandoned=$(identifier_of $data) cause="the converted database does not start$(first_complaint)"
    fi
    put_back
  fi

  reopen "$abandoned"
  [ -z "$abandoned" ] || await etcdctl del "/lineage/$abandoned"
  await primary name
  [ $status = 75 ] || decline "$cause" "see 'pleiad node logs $PLEIAD_NAME', remove the cause"
  exit 75
}

guard() {
  exec 2>$errors
  trap go_back EXIT
}

idle_slots() { ask "$(primary host)" "SELECT string_agg(slot_name, ' ') FROM pg_replication_slots WHERE slot_type = 'logical' AND NOT active"; }
all_slots_active() { idle=$(idle_slots) && [ -z "$idle" ]; }

# stop_as_primary leaves every commit in this node's files. pg_upgrade keeps a slot only if its subscriber has them all.
stop_as_primary() {
  await primary name
  await all_slots_active || decline "the replication slot $(idle_slots) has no subscriber" "start its subscriber, or drop the slot"
  await keeps_slots
  await switched_to "$PLEIAD_NAME"
  await patroni /primary

  as_postgres "$bin/psql" --no-psqlrc --quiet --command CHECKPOINT # keeps the shutdown short
  admit "$closed"
  systemctl stop patroni.service
  [ "$(state_of $data)" = 'shut down' ] || decline "PostgreSQL has not shut down cleanly" "wait until the cluster is healthy"
}

convert() {
  install -d -o postgres -g postgres -m 700 $work
  cp --archive --reflink=auto $data $work/old
  upgrade_copy
  control_of $work/converted 'Latest checkpoint location' >$data/pleiad.converted
  sync --file-system /data

  pleiad-agent changes has no-such-file || as_postgres /usr/local/sbin/save-last-changes || true
  await pleiad-agent changes close
  await etcdctl put "/lineage/$(identifier_of $work/converted)" "$PLEIAD_RESTORE_ID"
  mv $data $aside
  mv $work/converted $data
  rm -rf $work
}

# serve fails if another node has taken over meanwhile, because it has lost sight of this one.
serve() {
  own=$(identifier_of $data)
  printf 'value("/service/main/initialize") = "%s"\n\nput /service/main/initialize %s\n\n\n' "$closed" "$own" | etcdctl txn >/dev/null
  [ "$(admitted)" = "$own" ] || decline "another node has taken over" "wait until the cluster is healthy"

  if has_served && primary name >/dev/null; then return; fi
  systemctl stop patroni.service
  lead
}

# replace_others makes all nodes with the old data copy the new. A former leader may have converted it.
replace_others() {
  await admitted
  current=$output
  [ "$(get "/lineage/$current")" = "$PLEIAD_RESTORE_ID" ] || return 0
  await has_primary || { echo "another node has converted the data, and may have taken writes; start its host, or restore the last backup" >&2 && exit 1; }

  await etcdctl del /recovered
  await etcdctl put /restored "$current"
  await etcdctl get --prefix --keys-only /lineage/
  for key in $output; do [ "$key" = "/lineage/$current" ] || await etcdctl del "$key"; done
}
has_primary() { [ -n "$(get /service/main/leader)" ]; }

cd /
exec 3>&2
pkill --signal KILL --full "^[^ ]*/postgres -D $work/" || true # left by an earlier run
rm -rf $work
[ -e $data/PG_VERSION ] || [ ! -d $aside ] || put_back
await admitted
found=$output

if ! is_converted && [ "$(get "/lineage/$found")" != "$PLEIAD_RESTORE_ID" ]; then
  rm -rf $aside
  guard
  reopen
  [[ $found != "$PLEIAD_RESTORE_ID"* ]] || admit "$(identifier_of $data)" # a former leader has stopped the database
  stop_as_primary
  convert
  serve
elif is_converted && [ -d $aside ] && [ "$(get /restored)" != "$(identifier_of $data)" ]; then
  guard
  serve
fi

trap - EXIT
exec 2>&3
replace_others
rm -rf $aside
