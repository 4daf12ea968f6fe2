#!/bin/sh
. scripts/common.sh
source=$(primary 127.0.0.1)

# A restore test looks for this mark. A function is no key, and a server that refuses writes must still be saved.
[ -z "$PLEIAD_MARK" ] || valkey "$source" function load replace "#!lua name=pleiad
redis.register_function{function_name = 'pleiad_mark', flags = {'no-writes'}, callback = function() return '$PLEIAD_MARK' end}" >&2 || true
valkey "$source" --rdb -
