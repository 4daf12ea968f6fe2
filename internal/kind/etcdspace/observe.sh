# shellcheck shell=sh disable=SC2154 # survey in members.sh sets the variables
# Prints the lines that parse in observed.go reads.

# level prints its first argument as a percentage of the second: 0 below 80, then in steps of 5.
level() {
  percent=$(($1 * 100 / $2))
  echo $((percent < 80 ? 0 : percent / 5 * 5))
}

# Read the record first, so that the sizes are never older than the remedy that it describes.
record=$(cat "$PLEIAD_RECORD" 2>/dev/null)
survey || exit
echo "quota $quota $(level "$size" "$quota")"

# A disk with room for a whole database is no danger, however large the rest of it is.
disk_size=$((disk_used + disk_free))
if [ "$disk_free" -lt "$quota" ] && [ "$(level "$disk_used" "$disk_size")" -gt 0 ]; then
  cause=other
  [ $((size * 10)) -lt $disk_size ] || cause=etcd
  echo "disk $(level "$disk_used" "$disk_size") $cause"
fi
[ "$alarm" = none ] || echo "alarm $alarm"
[ -z "$record" ] || echo "$record"
