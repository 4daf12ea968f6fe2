#!/bin/sh
# Prints a line for each of the given objects that exists: its kind and name, its version, whether
# Pleiad has created it, and the settings that belong to users.
# shellcheck disable=SC2016 # these are the template's variables
template='{{range .items}}{{$object := .}}
  {{- .kind}}/{{.metadata.name}} version={{.metadata.uid}}/{{or .metadata.generation .metadata.resourceVersion}}
  {{- with .metadata.labels}}{{if index . "pleiad.io/system"}} ours=label{{end}}{{end}}
  {{- range .metadata.managedFields}}
    {{- if eq .manager "pleiad"}} ours=manager
    {{- else}}{{range $field, $_ := index .fieldsV1 "f:spec"}}{{if eq $field "f:replicas"}} scaled=user{{end}}{{end}}{{end}}
  {{- end}}
  {{- if eq .kind "Deployment"}} replicas={{.spec.replicas}}{{end}}
  {{- with .spec}}{{with .template}}{{range .spec.containers}}{{if eq .name $object.metadata.name}}
    {{- range $resource, $amount := .resources.requests}} requests.{{$resource}}={{$amount}}{{end}}
    {{- range $resource, $amount := .resources.limits}} limits.{{$resource}}={{$amount}}{{end}}
  {{- end}}{{end}}{{end}}{{end}}{{"\n"}}{{end}}'

list() {
  printf %s "$1" | kubectl --cache-dir /run/kubectl --request-timeout 6s get --ignore-not-found --filename - -o go-template="$template"
}

# The API's address may be moving to another node.
objects=$(list "$1" 2>/dev/null) || { sleep 3; objects=$(list "$1"); } || exit 1
echo "$objects"
