#!/bin/sh
. scripts/api.sh
. scripts/acl.sh
work=$(mktemp -d -p /var/lib/nomad)
trap 'rm -rf "$work"' EXIT
cd "$work"
tar --extract --file "$PLEIAD_BACKUP_FILE"
from_another_cluster() { ! cmp --silent token $nomad_token; }

# A server reads its keys only when it starts. The others then fetch them from this one.
if [ -n "$(cp --recursive --no-clobber --verbose keystore /var/lib/nomad/server)" ]; then
  chown --recursive nomad: /var/lib/nomad/server/keystore
  systemctl restart nomad-server
fi
within 60 nomad GET nodes
clients=$(query nomad nodes 'map(.ID)')

# Nomad cannot give a token a chosen secret, except by opening its bootstrap to everyone again.
# So this cluster's management token replaces that of the source in the snapshot.
if from_another_cluster; then
  tar --extract --gzip --file snapshot
  echo "s/$(cat token)/$(cat $nomad_token)/g" | LC_ALL=C sed --in-place --file - state.bin
  sha256sum meta.json state.bin >SHA256SUMS
  tar --create --gzip --blocking-factor 1 --file snapshot meta.json state.bin SHA256SUMS # Nomad refuses padding
fi
nomad PUT operator/snapshot --max-time 800 --upload-file snapshot >/dev/null
within 60 nomad GET nodes

allow_sign_in # first, because the snapshot accepts the sign-in key of its source, or one that was rotated since
if from_another_cluster; then
  own=$(query nomad acl/token/self .AccessorID)
  tokens=$(query nomad acl/tokens '.[].AccessorID')
  for id in $tokens; do [ "$id" = "$own" ] || nomad DELETE "acl/token/$id" >/dev/null; done
  clients='[]'
fi

# Jobs must not wait for clients that this cluster does not have, and their secrets must not work.
strangers=$(query nomad nodes --argjson ours "$clients" 'map(.ID) - $ours | .[]')
for id in $strangers; do nomad POST "node/$id/purge" >/dev/null; done

# From 1.11 on, clients have identities, whose signing key the snapshot may not have. See put-back.sh.
release=$(query nomad agent/self .member.Tags.build)
if dpkg --compare-versions "$release" ge 1.11; then touch /var/lib/nomad/stale-identities; fi
