# Keys of server.properties. Those about logs are defaults, which a topic's own configuration overrides.
parameters:
  - {name: auto.create.topics.enable, type: boolean, default: true, change: restart}
  - {name: compression.type, type: string, choices: [producer, uncompressed, gzip, lz4, snappy, zstd], default: producer, change: restart}
  - {name: group.initial.rebalance.delay.ms, type: integer, unit: ms, maximum: 300000, default: 3000, change: restart}
  - {name: log.segment.bytes, type: integer, unit: B, minimum: 1048576, default: 1073741824, change: restart}
  - {name: message.max.bytes, type: integer, unit: B, minimum: 65536, maximum: 67108864, default: 1048588, change: restart}
  - {name: num.io.threads, type: integer, minimum: 2, maximum: 256, default: 8, change: restart}
  - {name: num.network.threads, type: integer, minimum: 1, maximum: 64, default: 3, change: restart}
  - {name: num.partitions, type: integer, minimum: 1, maximum: 1000, default: 1, change: restart}
  - {name: num.replica.fetchers, type: integer, minimum: 1, maximum: 32, default: 1, change: restart}
  - {name: offsets.retention.minutes, type: integer, minimum: 1, default: 10080, change: restart}
  - {name: transaction.max.timeout.ms, type: integer, unit: ms, minimum: 1000, default: 900000, change: restart}
