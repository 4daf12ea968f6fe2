#!/bin/bash
# Dumps this member with the writes that happen meanwhile, so that the result is one point in time.
set -eo pipefail
. scripts/state.sh
[ "$state" = primary ] || [ "$state" = standby ] || { echo "this member does not have the latest data" >&2 && exit 1; }

mongodb-admin catch-up
mongodump --uri 'mongodb://__system@localhost/?directConnection=true&authSource=local&tls=true&tlsCAFile=/etc/mongodb/tls/ca.pem' \
  --config <(sed -n '1s/^- /password: /p' /etc/mongodb/keys) --readPreference nearest --oplog --archive | zstd -1
mongodb-admin confirm
