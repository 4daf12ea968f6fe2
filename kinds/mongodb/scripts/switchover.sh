#!/bin/sh
set -e
# shellcheck source=kinds/retry.sh
. scripts/pleiad/retry.sh

has_address() { ip -o address show to "$PLEIAD_ENDPOINT" | grep -q .; }

mongodb-admin switchover
retry 30 has_address
