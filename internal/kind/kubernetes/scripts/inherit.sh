#!/bin/sh
# Gives the Node $1 the marks on standard input, one on each line. KEY=VALUE is a label, and KEY[=VALUE]:EFFECT a taint.
set -e
while read -r mark; do
  case $mark in
    *:*) verb=taint ;;
    *) verb=label ;;
  esac
  kubectl --cache-dir /run/kubectl --request-timeout 20s "$verb" nodes --overwrite -- "$1" "$mark" </dev/null
done
