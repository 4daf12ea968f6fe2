#!/bin/sh
# Prints the labels of the named node, one on each line.
. scripts/ids.sh
for id in $(ids "$1" .); do
  docker node inspect --format '{{range $key, $value := .Spec.Labels}}{{$key}}={{println $value}}{{end}}' "$id"
done
