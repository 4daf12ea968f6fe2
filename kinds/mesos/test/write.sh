#!/bin/sh
# Quotas are in the masters' replicated log. The key is a role, and the value the name of a resource.
# shellcheck source=test/api.sh
. /test/api.sh
call '{"type": "UPDATE_QUOTA", "update_quota": {"quota_configs": [{"role": "'"$1"'", "limits": {"'"$2"'": {"value": 1}}}]}}'
