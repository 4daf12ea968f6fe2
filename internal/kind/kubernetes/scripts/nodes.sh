#!/bin/sh
# Prints those of the given nodes that are not Ready, or that Kubernetes does not have.
template='{{range .items}}{{.metadata.name}} {{range .status.conditions}}{{if eq .type "Ready"}}{{.status}}{{end}}{{end}}{{"\n"}}{{end}}'

list() { kubectl --cache-dir /run/kubectl --request-timeout 6s get nodes -o go-template="$template"; }

# The API's address may be moving to another node.
nodes=$(list 2>/dev/null) || { sleep 3; nodes=$(list); } || exit 1
echo "$nodes" | awk -v expected="$*" '
  { ready[$1] = $2 }
  END {
    count = split(expected, names, " ")
    for (i = 1; i <= count; i++) {
      name = names[i]
      if (!(name in ready)) print name, "missing"
      else if (ready[name] != "True") print name
    }
  }'
