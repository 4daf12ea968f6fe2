#!/bin/sh
# Takes a folder, the id of a task and a command. An agent repeats a step that has failed or was
# interrupted, but an action must run only once. So later attempts only report the first one's result.
folder=$1 messages=$1/$2 status=$1/$2.status
shift 2
if [ ! -e "$messages" ]; then
  rm -rf "$folder" && mkdir -m 700 "$folder" || exit
  "$@" 2>"$messages"
  echo $? >"$status"
fi
cat "$messages" >&2
[ -s "$status" ] || { echo "error: the action was interrupted" >&2 && exit 1; }
exit "$(cat "$status")"
