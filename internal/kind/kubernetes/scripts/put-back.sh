#!/bin/sh
# Applies the manifests on standard input, and those in $DEFAULTS unless a user has changed their
# objects. It takes the command of the observation that they are based on, whose output was $SEEN.
set -e
now=$("$@" </dev/null)
[ "$now" = "$SEEN" ] || exit 0 # the next observation brings a new step

apply() { kubectl --cache-dir /run/kubectl apply --server-side --field-manager pleiad --validate=false --filename - "$@"; }

if [ -n "$DEFAULTS" ] && ! out=$(printf %s "$DEFAULTS" | apply 2>&1); then
  case $out in *"Apply failed with"*conflict*) ;; *) echo "$out" && exit 1 ;; esac
fi
manifests=$(cat)
[ -z "$manifests" ] || printf '%s\n' "$manifests" | apply --force-conflicts
