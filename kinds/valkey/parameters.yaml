# The parameters of Valkey that users can set. docs/use/changes.md says which are left out, and why.
parameters:
  # Memory
  - {name: maxmemory, type: integer, unit: B, minimum: 1048576, maximum: 1125899906842624, setting: maxMemory}
  - {name: maxmemory-policy, type: string, setting: evictionPolicy}
  - {name: maxmemory-clients, type: string, pattern: '[0-9]{1,2}%|[0-9]{1,12}(kb|mb|gb)?', default: 0}
  - {name: maxmemory-eviction-tenacity, type: integer, maximum: 100, default: 10}
  - {name: maxmemory-samples, type: integer, minimum: 1, maximum: 64, default: 5}
  - {name: active-expire-effort, type: integer, minimum: 1, maximum: 10, default: 1}
  - {name: lfu-decay-time, type: integer, default: 1}
  - {name: lfu-log-factor, type: integer, default: 10}
  - {name: lazyfree-lazy-eviction, type: boolean, default: yes}
  - {name: lazyfree-lazy-expire, type: boolean, default: yes}
  - {name: lazyfree-lazy-server-del, type: boolean, default: yes}
  - {name: lazyfree-lazy-user-del, type: boolean, default: yes}
  - {name: lazyfree-lazy-user-flush, type: boolean, default: yes}
  - {name: activerehashing, type: boolean, default: yes}
  - {name: activedefrag, type: boolean, default: no}
  - {name: active-defrag-cycle-max, type: integer, minimum: 1, maximum: 99, default: 25}
  - {name: active-defrag-cycle-min, type: integer, minimum: 1, maximum: 99, default: 1}
  - {name: active-defrag-cycle-us, type: integer, unit: us, maximum: 100000, default: 500}
  - {name: active-defrag-ignore-bytes, type: integer, unit: B, minimum: 1, maximum: 1099511627776, default: 104857600}
  - {name: active-defrag-max-scan-fields, type: integer, minimum: 1, default: 1000}
  - {name: active-defrag-threshold-lower, type: integer, maximum: 1000, default: 10}
  - {name: active-defrag-threshold-upper, type: integer, maximum: 1000, default: 100}

  # Clients
  - {name: busy-reply-threshold, type: integer, unit: ms, default: 5000}
  - {name: client-output-buffer-limit, type: string, pattern: '( ?(normal|pubsub)( [0-9]{1,12}(kb|mb|gb)?){2} [0-9]{1,9}){1,2}', default: "normal 0 0 0 pubsub 32mb 8mb 60"}
  - {name: client-query-buffer-limit, type: integer, unit: B, minimum: 1048576, maximum: 1099511627776, default: 1073741824}
  - {name: databases, type: integer, minimum: 1, maximum: 10000, default: 16, change: fixed}
  - {name: extended-redis-compatibility, type: boolean, default: no}
  - {name: hz, type: integer, minimum: 1, maximum: 500, default: 10}
  - {name: maxclients, type: integer, minimum: 100, maximum: 65000, default: 10000}
  - {name: notify-keyspace-events, type: string, pattern: '[KEg$lshzxetmndA]*'}
  - {name: proto-max-bulk-len, type: integer, unit: B, minimum: 1048576, maximum: 1073741824, default: 536870912}
  - {name: tcp-keepalive, type: integer, unit: s, default: 300}
  - {name: timeout, type: integer, unit: s, default: 0}
  - {name: tracking-table-max-keys, type: integer, default: 1000000}

  # Replication
  - {name: repl-backlog-size, type: integer, unit: B, minimum: 1048576, maximum: 1099511627776, default: 10485760}
  - {name: repl-backlog-ttl, type: integer, unit: s, default: 3600}

  # Encodings
  - {name: hash-max-listpack-entries, type: integer, default: 512}
  - {name: hash-max-listpack-value, type: integer, unit: B, default: 64}
  - {name: hll-sparse-max-bytes, type: integer, unit: B, maximum: 16000, default: 3000}
  - {name: list-compress-depth, type: integer, default: 0}
  - {name: list-max-listpack-size, type: integer, minimum: -5, maximum: 65535, default: -2}
  - {name: set-max-intset-entries, type: integer, default: 512}
  - {name: set-max-listpack-entries, type: integer, default: 128}
  - {name: set-max-listpack-value, type: integer, unit: B, default: 64}
  - {name: stream-node-max-bytes, type: integer, unit: B, default: 4096}
  - {name: stream-node-max-entries, type: integer, default: 100}
  - {name: zset-max-listpack-entries, type: integer, default: 128}
  - {name: zset-max-listpack-value, type: integer, unit: B, default: 64}

  # Slow and large commands
  - {name: acllog-max-len, type: integer, maximum: 10000, default: 128}
  - {name: commandlog-large-reply-max-len, type: integer, default: 128}
  - {name: commandlog-large-request-max-len, type: integer, default: 128}
  - {name: commandlog-reply-larger-than, type: integer, unit: B, minimum: -1, default: 1048576}
  - {name: commandlog-request-larger-than, type: integer, unit: B, minimum: -1, default: 1048576}
  - {name: latency-monitor-threshold, type: integer, unit: ms, default: 0}
  - {name: latency-tracking, type: boolean, default: yes}
  - {name: slowlog-log-slower-than, type: integer, unit: us, minimum: -1, default: 10000}
  - {name: slowlog-max-len, type: integer, default: 128}
