#!/bin/sh
# Runs a command that prints the workloads that do not run, until it prints only those on standard input or
# the time is up. It then prints the others. It takes the seconds, and the command.
deadline=$(($(date +%s) + $1)) excused=$(cat)
shift
while :; do
  idle=$(timeout 20 "$@" </dev/null) && listed=true || listed=false
  stopped=$(printf '%s\n' "$idle" | grep -vxF "$excused
" | head -n 200 | cut -c 1-200)
  if $listed && [ -z "$stopped" ] || [ "$(date +%s)" -ge $deadline ]; then
    echo "$stopped"
    exec $listed
  fi
  sleep 3
done
