#!/bin/sh
# Prints those of the given nodes that are not Ready, that Kubernetes does not have, or that flannel has not
# announced. A node also gets a line for each pressure that its kubelet reports. With $OWN_NETWORK, it prints
# the nodes that have no network plugin, and the first one that is Ready.
# shellcheck disable=SC2016 # this is the template's variable
template='{{range .items}}{{.metadata.name}}
  {{- with .metadata.annotations}}{{if index . "flannel.alpha.coreos.com/backend-data"}} Announced{{end}}{{end}}
  {{- range .status.conditions}}{{if eq .status "True"}} {{.type}}{{end}}{{end}}{{"\n"}}
  {{- $name := .metadata.name}}{{range .status.conditions}}{{if eq .status "False"}}{{if eq .type "Ready"}}
    {{- printf "! %s %q\n" $name .message}}{{end}}{{end}}{{end}}{{end}}'

list() { kubectl --cache-dir /run/kubectl --request-timeout 6s get nodes -o go-template="$template"; }

# The API's address may be moving to another node.
nodes=$(list 2>/dev/null) || { sleep 3; nodes=$(list); } || exit 1
echo "$nodes" | awk -v expected="$*" -v own="$OWN_NETWORK" '
  $1 == "!" { is[$2, "Unplugged"] = own && /NetworkPluginNotReady/; next }
  { known[$1]; for (i = 2; i <= NF; i++) is[$1, $i] = 1 }
  END {
    count = split(expected, names, " ")
    split("DiskPressure MemoryPressure PIDPressure", pressures, " ")
    for (i = 1; i <= count; i++) {
      name = names[i]
      if (!(name in known)) print name, "missing"
      else if (is[name, "Unplugged"]) print name, "unplugged"
      else if (!is[name, "Ready"]) print name
      else if (own) { if (!plugged++) print name, "plugged" }
      else if (!is[name, "Announced"]) print name, "unannounced"
      for (j = 1; j <= 3; j++) if (is[name, pressures[j]]) print name, pressures[j]
    }
  }'
