# The part of cassandra.yaml that all nodes and restore tests share. The name is stored with the data, and so
# must stay the same when the disks move to a new cluster. The CA keeps clusters apart.
cluster_name: pleiad
partitioner: org.apache.cassandra.dht.Murmur3Partitioner
num_tokens: 16
storage_compatibility_mode: NONE
# A write is on the disk before it is acknowledged.
commitlog_sync: batch
commitlog_total_space: 256MiB
disk_failure_policy: stop
commit_failure_policy: stop
# A dropped table would keep its space. Backups have it.
auto_snapshot: false
default_secondary_index: sai
