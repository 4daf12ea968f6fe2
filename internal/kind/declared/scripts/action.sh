#!/bin/sh
# Takes a folder, the id of a task and a command. An agent repeats a step that has failed, but an action
# must run only once. So later attempts only repeat the first one's messages.
folder=$1 messages=$1/$2
shift 2
if [ ! -e "$messages" ]; then
  rm -rf "$folder" && mkdir -m 700 "$folder" || exit
  "$@" 2>"$messages" && exit
fi
cat "$messages" >&2
exit 1
