#!/bin/sh
# retry SECONDS COMMAND... repeats a program or a function until it succeeds, and prints the output of
# that attempt. When the time is up, it fails with the errors of the last one.
retry() (
  retry_deadline=$(($(date +%s) + $1))
  retry_errors=$(mktemp)
  trap 'rm -f "$retry_errors"' EXIT
  shift
  until retry_output=$("$@" 2>"$retry_errors"); do
    if [ "$(date +%s)" -ge "$retry_deadline" ]; then
      echo "$1 did not succeed in time:" >&2
      cat "$retry_errors" >&2
      exit 1
    fi
    sleep 0.5
  done
  [ -z "$retry_output" ] || printf '%s\n' "$retry_output"
)
