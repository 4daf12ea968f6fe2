#!/bin/sh
# Takes the path of the data disk or an empty word, and a command. It prints the metrics of the disks
# for Prometheus, and then runs the command.
. scripts/measure.sh
show() {
  measure "$2" "$(quota_of "$2")" || return
  echo "pleiad_node_disk_size_bytes{disk=\"$1\"} $((size * 1024))"
  echo "pleiad_node_disk_free_bytes{disk=\"$1\"} $((free * 1024))"
}
show root /
[ -z "$1" ] || show data "$1"
shift
exec "$@"
