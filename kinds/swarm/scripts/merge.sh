#!/bin/sh
# Moves the labels and the availability of a worker's former entries to its new one, and removes those entries.
. scripts/ids.sh
# shellcheck disable=SC2016 # these are the template's variables
flags='{{range $key, $value := .Spec.Labels}}--label-add={{$key}}={{$value}}{{"\x00"}}{{end}}
  {{- if ne .Spec.Availability "active"}}--availability={{.Spec.Availability}}{{"\x00"}}{{end}}'
file=$(mktemp)
trap 'rm "$file"' EXIT

for name in $(echo "${MISSING:?}" | awk '{ print $NF }'); do
  new=$(ids "$name" Ready | head -n 1)
  [ -n "$new" ] || continue
  for old in $(ids "$name" Down); do
    docker node inspect --format "$flags" "$old" >"$file"
    head --bytes -1 "$file" | xargs --null --no-run-if-empty docker node update "$new"
    docker node rm --force "$old"
  done
done
