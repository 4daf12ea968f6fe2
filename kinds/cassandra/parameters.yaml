# Keys of cassandra.yaml. A value has its unit as Cassandra writes it, such as 500ms or 64MiB.
parameters:
  - {name: batch_size_fail_threshold, type: string, pattern: '^[0-9]{1,6}(KiB|MiB)$', default: 50KiB, change: restart}
  - {name: compaction_throughput, type: string, pattern: '^[0-9]{1,6}MiB/s$', default: 64MiB/s, change: restart}
  - {name: concurrent_reads, type: integer, minimum: 2, maximum: 1024, default: 32, change: restart}
  - {name: concurrent_writes, type: integer, minimum: 2, maximum: 1024, default: 32, change: restart}
  - {name: max_hint_window, type: string, pattern: '^[0-9]{1,4}[mh]$', default: 3h, change: restart}
  - {name: range_request_timeout, type: string, pattern: '^[1-9][0-9]{2,5}ms$', default: 10000ms, change: restart}
  - {name: read_request_timeout, type: string, pattern: '^[1-9][0-9]{2,5}ms$', default: 5000ms, change: restart}
  - {name: stream_throughput_outbound, type: string, pattern: '^[0-9]{1,6}MiB/s$', default: 24MiB/s, change: restart}
  - {name: tombstone_failure_threshold, type: integer, minimum: 1000, default: 100000, change: restart}
  - {name: write_request_timeout, type: string, pattern: '^[1-9][0-9]{2,5}ms$', default: 2000ms, change: restart}
