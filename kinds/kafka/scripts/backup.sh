#!/bin/bash
set -eo pipefail
kafka-admin backup "$PLEIAD_MARK" | zstd -1
