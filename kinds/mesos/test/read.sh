#!/bin/sh
# shellcheck source=test/api.sh
. /test/api.sh
call '{"type": "GET_QUOTA"}' | jq -r --arg role "$1" '.get_quota.status.configs[] | select(.role == $role).limits | keys[]'
