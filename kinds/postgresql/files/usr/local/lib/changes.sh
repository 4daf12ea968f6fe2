#!/bin/sh
# These functions tell Pleiad how far the change log is complete. A position is the name of a file of the
# write-ahead log: its timeline, and its number in two parts, with eight hexadecimal digits each.
# shellcheck source=kinds/postgresql/files/usr/local/lib/postgresql.sh
. /usr/local/lib/postgresql.sh
# shellcheck source=/dev/null
. /etc/patroni/etcdctl.env

part() { echo $((0x$(echo "$1" | cut -c "$2"))); }
close_before() { pleiad-agent changes close "$(date --reference "$1" +%s%3N)"; }

# report_gaps closes the change log if no other server has saved what this one gave up on.
report_gaps() {
  for file in "$dropped"/*; do
    [ -e "$file" ] || continue
    pleiad-agent changes has "${file##*/}" || { [ $? = 1 ] && close_before "$file"; } || return
    rm "$file"
  done
}

# includes HISTORY POSITION succeeds if a timeline has left that of a position only after the end of its file.
includes() {
  fork=$(awk -v timeline="$(part "$2" 1-8)" '$1 == timeline { print $2 }' "$1")
  [ -n "$fork" ] || return 1
  [ $(((0x${fork%/*} << 8) + (0x${fork#*/} >> 24))) -gt $((($(part "$2" 9-16) << 8) + $(part "$2" 17-24))) ]
}

# report_fork POSITION closes the change log if a failover has lost changes that a mark or a backup has.
# One log cannot have both histories.
report_fork() {
  timeline=$(echo "$1" | cut -c 1-8)
  history=$data/pg_wal/$timeline.history
  promised=$(etcdctl get --prefix --print-value-only /saved/) || return

  for position in $promised; do
    [ "${position#"$timeline"}" = "$position" ] || continue
    [ ! -e "$history" ] || includes "$history" "$position" || close_before "$history" || return
  done
}

# mark TIME POSITION says that the change log has all commits up to a time. etcd keeps the position for the next primary.
mark() {
  /usr/local/sbin/has-current-data --certain || return
  report_gaps || return
  report_fork "$2" || return

  etcdctl put /saved/mark "$2" >/dev/null || return
  pleiad-agent changes mark "$1" "$2"
}
