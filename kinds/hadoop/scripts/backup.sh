#!/bin/bash
set -eo pipefail
hadoop-admin backup "$PLEIAD_MARK" | zstd -1
