#!/bin/sh
. scripts/common.sh
. scripts/handover.sh
has_address() { ip -o address show to "$PLEIAD_ENDPOINT" | grep .; }

await keeps_slots 2>/dev/null || refuse "$(heirs | sed -n '1s/^/, or pass --node /p')"
await switched_to "$PLEIAD_NAME"
await has_address
