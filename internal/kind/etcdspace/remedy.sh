# shellcheck shell=sh disable=SC2154 # survey in members.sh sets the variables
# Compacts and defragments etcd, and clears its NOSPACE alarm if there is room.
#
# The script records problems for observe.sh instead of failing. The agent would repeat a failed
# step within seconds, and a member serves no requests while it is being defragmented.

record() {
  echo "$*" >"$PLEIAD_RECORD.new" && mv "$PLEIAD_RECORD.new" "$PLEIAD_RECORD"
}

give_up() {
  echo "$*"
  exit 1
}

# compact drops the history before $revision, and waits until the member has done so. Only the
# first call compacts; etcd refuses the others, but makes them wait all the same.
compact() {
  said=$(etcdctl --endpoints "$1" --command-timeout 3m compaction --physical "$revision" 2>&1) && return
  case $said in
    *'has been compacted'*) ;;
    *) give_up "cannot compact $1: $(echo "$said" | tail -n 1)" ;;
  esac
}

# worthwhile reports whether to defragment a member with this size and these bytes in use. Deleting
# small objects frees no whole pages, so while writes fail, any deletion is reason enough.
worthwhile() {
  if [ "$alarm" = NOSPACE ] && [ "$revision" != "$(cat "$PLEIAD_RECORD.revision" 2>/dev/null)" ]; then
    return 0
  fi
  [ $(($1 - $2)) -ge $(($1 / 20)) ]
}

defragment() {
  compact "$1"
  survey || exit
  line=$(echo "$answering" | grep -F "$1 ") || give_up "$1 has stopped answering"
  # shellcheck disable=SC2086 # the line has the member's URL, size and bytes in use
  set -- $line
  worthwhile "$2" "$3" || return 0
  if [ "$down" -gt 0 ] && [ "$alarm" = none ]; then
    give_up "another member is down or still joining, so defragmenting could cost the quorum"
  fi
  # The members have disks of the same size, so the local one stands for all.
  [ "$disk_free" -gt $(($3 + $3 / 10)) ] || give_up "the disk has no room for the copy that defragmenting needs"
  etcdctl --endpoints "$1" --command-timeout 5m defrag || exit
  # A linearizable read returns when the member has caught up with the others.
  etcdctl --endpoints "$1" --command-timeout 1m get health >/dev/null || exit
}

remedy() {
  survey || exit
  [ "$alarm" != CORRUPT ] || give_up "etcd reports corrupt data"
  revision=$(echo "$answering" | awk 'END { print $5 }')
  compact "$PLEIAD_ENDPOINT"
  for url in $(echo "$answering" | awk '{ print $1 }'); do
    defragment "$url"
  done
  survey || exit
  [ "$alarm" = NOSPACE ] || return 0
  if [ "$size" -le $((quota - quota / 100)) ]; then
    etcdctl --endpoints "$PLEIAD_ENDPOINT" --command-timeout 1m alarm disarm || exit
    rm -f "$PLEIAD_RECORD.revision"
  else
    [ "$down" -gt 0 ] || echo "$revision" >"$PLEIAD_RECORD.revision"
    give_up "the current objects fill the quota"
  fi
}

began=$(date +%s)
record "running $PLEIAD_TIME" || exit
problem=
output=$(remedy 2>&1) || problem=$(echo "$output" | tail -n 1 | cut -c 1-300)
echo "$output"
record "ended $PLEIAD_TIME $(($(date +%s) - began)) $problem"
