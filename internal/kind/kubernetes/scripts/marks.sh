#!/bin/sh
# Gives Nodes the labels and taints of their pools, and leaves all others alone. Each line of standard
# input is NODES;REGISTERED;WANTED. The last two are marks: KEY=VALUE is a label, and KEY[=VALUE]:EFFECT a taint.
# An annotation records the marks of a Node once they differ from those with which it has registered. While
# they change, it starts with ? and has both the old and the new ones.
# shellcheck disable=SC2086 # lists of nodes and marks are split into words
set -ef
annotation=pleiad.local/pool-marks
kube() { kubectl --cache-dir /run/kubectl --request-timeout 20s "$@" </dev/null; }

# identity MARK prints what kubectl needs to remove a mark.
identity() {
  case $1 in
    *:*) echo "${1%%[=:]*}:${1##*:}" ;;
    *) echo "${1%%=*}" ;;
  esac
}

change() {
  case $1 in
    *:*) verb=taint ;;
    *) verb=label ;;
  esac
  # A user may have removed the taint, or the Node.
  errors=$(kube $verb nodes $nodes --overwrite "$1" 2>&1 >/dev/null) || ! echo "$errors" | grep -vE '(taint|nodes) ".*" not found' >&2
}

mark() {
  kube annotate nodes $nodes --overwrite "$annotation=? ${had#"? "} $wanted" >/dev/null
  kept=
  for new in ${wanted#-}; do
    kept="$kept $(identity "$new")"
    case " $had " in " ? "*) ;; *" $new "*) continue ;; esac
    change "$new"
  done
  for old in $had; do
    case "$kept ? - " in *" $(identity "$old") "*) ;; *) change "$(identity "$old")-" ;; esac
  done
  kube annotate nodes $nodes --overwrite "$annotation=$wanted" >/dev/null
}

live=$(kube get nodes --output 'jsonpath={range .items[*]}{.metadata.name};{.metadata.annotations.pleiad\.local/pool-marks}{"\n"}{end}')
while IFS=';' read -r members registered wanted; do
  echo "$live" | awk -F ';' -v members=" $members " -v registered="$registered" -v wanted="$wanted" '
    index(members, " " $1 " ") { had = $2 == "" ? registered : $2; if (had != wanted) nodes[had] = nodes[had] " " $1 }
    END { for (had in nodes) print nodes[had] ";" had }' |
    while IFS=';' read -r nodes had; do
      mark
    done
done
