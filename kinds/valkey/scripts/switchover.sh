#!/bin/sh
. scripts/promote.sh
has_address() { ip -o address show to "$PLEIAD_ENDPOINT" | grep .; }
await has_address
