# Keys of Hadoop's site files, for the nodes. A client's own files decide about its block size and replication.
parameters:
  - {name: dfs.datanode.balance.bandwidthPerSec, type: integer, unit: B, minimum: 1048576, default: 104857600, change: restart}
  - {name: dfs.datanode.handler.count, type: integer, minimum: 2, maximum: 256, default: 10, change: restart}
  - {name: dfs.datanode.max.transfer.threads, type: integer, minimum: 256, maximum: 65536, default: 4096, change: restart}
  - {name: dfs.namenode.checkpoint.period, type: integer, unit: s, minimum: 60, maximum: 86400, default: 3600, change: restart}
  - {name: dfs.namenode.handler.count, type: integer, minimum: 4, maximum: 512, default: 10, change: restart}
  - {name: dfs.namenode.heartbeat.recheck-interval, type: integer, unit: ms, minimum: 15000, maximum: 900000, default: 60000, change: restart}
  - {name: dfs.namenode.replication.max-streams, type: integer, minimum: 2, maximum: 100, default: 20, change: restart}
  - {name: fs.trash.interval, type: integer, unit: min, maximum: 525600, default: 1440, change: restart}
  - {name: yarn.log-aggregation.retain-seconds, type: integer, unit: s, minimum: 3600, default: 604800, change: restart}
