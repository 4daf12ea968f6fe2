#!/bin/sh
# Takes the vote of a node that leaves or is gone.
. scripts/common.sh

remove() {
  subject=$(member "$PLEIAD_SUBJECT_ADDRESS") || return
  [ -z "$subject" ] || etcdctl member remove "${subject%%,*}"
}
retry 60 remove
