#!/bin/sh
# Takes the path of a data disk, a folder on it, a percentage and a command, which may fill the folder. The command has no
# network, and ends with all its children. If the disk would be fuller than the percentage, this prints why and exits with 75.
. scripts/measure.sh
path=$1 folder=$2 most=$3 && shift 3
quota=$(quota_of "$path")

# fits KIB succeeds if the disk has room for more data.
fits() {
  measure "$path" "$quota" || exit
  note_use $((size - free + $1)) "$size"
  [ "$percent" -lt "$most" ]
}
give_up() {
  echo "the data disk has no room for a second copy of $((data / 1024)) MB: a test may fill it to $most%"
  exit 75
}
tidy() { rm -rf "$folder" && sync --file-system "$path"; }

tidy || exit
trap tidy EXIT
data=$(du --summarize --block-size 1K --exclude .pleiad "$path" 2>/dev/null | cut -f 1)
fits "$data" || give_up
install -d -m 755 "$folder" || exit

nice ionice -c 2 -n 7 choom -n 1000 -- unshare --net --ipc --pid --fork --kill-child "$@" &
while kill -0 $! 2>/dev/null; do
  fits 0 || { kill -KILL $! && wait; give_up; }
  sleep 0.2
done
wait $!
