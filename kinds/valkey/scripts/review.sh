#!/bin/sh
# Warns before the primary refuses writes for lack of memory. See "conditions" in kind.yaml.
. scripts/common.sh
facts=$(valkey "$PLEIAD_ENDPOINT" info memory keyspace) || exit 0 # other conditions report a primary that is down

echo "$facts" | tr -d '\r' | awk -F : -v advice="delete keys, or run 'pleiad cluster update CLUSTER' with --set maxMemory=SIZE or --set evictionPolicy=allkeys-lru" '
  { fact[$1] = $2 }
  /^db[0-9]+:/ && !/expires=0,/ { expiring = 1 }
  END {
    evicts = fact["maxmemory_policy"] ~ /^allkeys/ || fact["maxmemory_policy"] ~ /^volatile/ && expiring
    used = (fact["used_memory"] - fact["mem_not_counted_for_evict"]) / fact["maxmemory"]
    if (evicts || used < 0.9) exit
    state = used < 0.99 ? "the keys take over 90% of maxMemory, at which writes will fail" : "the keys have reached maxMemory, so writes fail"
    print "MemoryLeft: " state ", because evictionPolicy lets none be evicted; " advice
  }'
