#!/bin/sh
# Before Nomad 1.9, the keys that encrypt variables are not part of a snapshot. Consul has nothing
# to save, because the clients register their services again.
. scripts/api.sh
work=$(mktemp -d -p /dev/shm) # tar needs the size first, and the compressed snapshot is far smaller than Nomad's memory
trap 'rm -rf "$work"' EXIT

# After a change of its servers, Raft refuses a snapshot until something has been written.
nomad POST acl/auth-method --data @/etc/nomad.d/acl/auth-method.json >/dev/null
nomad GET operator/snapshot --max-time 800 --output "$work/snapshot" >/dev/null ||
  { grep --binary-files=without-match . "$work/snapshot" >&2; exit 1; } # the file has Nomad's error
tar --create --file - --directory "$work" snapshot --directory /etc/nomad.d/acl token --directory /var/lib/nomad/server keystore
