# Server parameters that the command setParameter can change.
parameters:
  - {name: cursorTimeoutMillis, type: integer, unit: ms, minimum: 10000, default: 600000}
  - {name: internalQueryMaxBlockingSortMemoryUsageBytes, type: integer, unit: B, minimum: 1048576, default: 104857600}
  - {name: maxIndexBuildMemoryUsageMegabytes, type: integer, unit: MB, minimum: 50, maximum: 65536, default: 200}
  - {name: maxTransactionLockRequestTimeoutMillis, type: integer, unit: ms, maximum: 60000, default: 5}
  - {name: minSnapshotHistoryWindowInSeconds, type: integer, unit: s, minimum: 5, maximum: 86400, default: 300}
  - {name: transactionLifetimeLimitSeconds, type: integer, unit: s, minimum: 1, maximum: 86400, default: 60}
  - {name: ttlMonitorSleepSecs, type: integer, unit: s, minimum: 1, maximum: 86400, default: 60}
