#!/bin/sh
# Prints what this node is about to run out of. It takes the root of its file system. A system container has
# a limit of processes in its control group, and a machine in its kernel.
cd "$1" || exit
awk '/^MemTotal:/ { total = $2 } /^MemAvailable:/ && $2 < total / 20 && $2 < 524288 { print "MemoryPressure" }' proc/meminfo

nearly() { read -r limit 2>/dev/null <"$2" && [ "$limit" != max ] && [ $((10 * $1)) -ge $((9 * limit)) ] && echo PIDPressure && exit; }
for group in sys/fs/cgroup sys/fs/cgroup/pids; do
  read -r used 2>/dev/null <$group/pids.current && nearly "$used" $group/pids.max
done
read -r _ _ _ threads _ <proc/loadavg
for setting in pid_max threads-max; do nearly "${threads#*/}" proc/sys/kernel/$setting; done
exit 0
