#!/bin/sh
# Prints why the given node may not become Ready: what the API answers when the node is
# registered, and the warnings about the cluster's own pods, each after the time when it was last seen.
ask() { kubectl --cache-dir /run/kubectl --request-timeout 12s "$@"; }

known=$(ask get node "$1" --ignore-not-found -o name) || exit 1
if [ -z "$known" ]; then
  printf '{"apiVersion":"v1","kind":"Node","metadata":{"name":"%s"}}' "$1" |
    ask create --dry-run=server --validate=false --filename - 2>&1 >/dev/null |
    sed 's/^.*error when creating "STDIN": //; s/^/refusal /'
fi
ask get events --namespace kube-system --field-selector type=Warning -o go-template='
  {{- range .items}}{{or .lastTimestamp .eventTime}} {{.reason}} {{.involvedObject.kind}} {{.involvedObject.name}}: {{.message}}{{"\n"}}{{end}}' |
  grep -E '^[^ ]+ (Failed|FailedCreate|FailedScheduling|FailedCreatePodSandBox|FailedMount|BackOff) ' | sort | tail -n 20
