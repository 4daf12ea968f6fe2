# The scripts call hadoop-admin, whose source is in files/usr/local/lib/hadoop.
format: 1
type: HADOOP
title: Hadoop
description: A file system for large data (HDFS), and a scheduler for jobs that process it (YARN).
endpoint:
  scheme: hdfs
  port: 8020
  check: scripts/is-active.sh
  quorum: scripts/has-quorum.sh
  otherPorts: [{name: kerberos, port: 88}, {name: webhdfs, port: 9871}, {name: yarn, port: 8032}]
backups: {format: tar.zst}
secrets:
  ca: {type: ca, commonName: hadoop, rotation: announced, description: the CA of the HTTPS ports}
  peers: {type: ca, rotation: quiet, description: the CA of ZooKeeper and its clients}
  users: {type: ca} # nothing accepts a user's certificate
  writer: {type: password, rotation: announced, description: the keytab of contributors and owners}
  reader: {type: password, rotation: announced, description: the keytab of viewers}
  tickets: password
  hdfs: password
  web: password
  yarn: password
versions: {upgrade: patch, series: [v3.4, v3.5]} # these have the same layout on the disks
words: {server: the NameNode, force: does not wait until the others have the node's blocks or its jobs have ended}

conditions: # see review.py
  - {type: WritesPossible, sound: HDFS takes a test write}
  - {type: DataReplicated, sound: each block has enough copies}

actions:
  - name: failover
    description: Make the standby NameNode the active one.
    roles: [server]
    duty: standby
    becomes: primary
    script: {run: hadoop-admin failover, timeout: 300}
  - name: balance
    description: Move blocks from full nodes to empty ones.
    roles: [server]
    script: {run: hdfs-admin balancer, timeout: 86400}
  - name: leave-safe-mode
    description: Take writes again, although blocks are missing.
    roles: [server]
    script: {run: hadoop-admin leave-safe-mode, timeout: 300}

defaults:
  flavor: {cpus: 2, memoryGb: 4, minimumMemoryMb: 1024}
  certificates: [{dir: /etc/hadoop/tls, names: [server-1, server-2, server-3]}]
  files:
    /etc/hadoop/node.json: templates/node.json
    /etc/hadoop/passwords.json: templates/passwords.json
    /etc/hadoop/users.json: {template: templates/users.json, mode: "0600"}
    /etc/hadoop/conf/core-site.xml: templates/core-site.xml
    /etc/hadoop/conf/hdfs-site.xml: templates/hdfs-site.xml
    /etc/hadoop/conf/mapred-site.xml: templates/mapred-site.xml
    /etc/hadoop/conf/yarn-site.xml: templates/yarn-site.xml
    /etc/krb5.conf: templates/krb5.conf
  services: [{unit: hadoop-watch.service, early: true}]
  ready: {run: scripts/ready.sh, timeout: 86400} # a successor without a disk copies its share
  reload: {run: hadoop-admin reload, timeout: 300}
  check: scripts/check.sh
  metrics: hadoop-admin metrics
  symptoms:
    starting: {cause: it is starting, working: true}
    catching-up: {cause: HDFS is copying what the node has missed, working: true}
    no-quorum: {cause: it finds no active NameNode or no majority of the servers, advice: start the servers' hosts, remedy: none}
    no-manager: {cause: it is not registered with the ResourceManager, advice: check the servers first, degraded: true}
    stalled:
      cause: HDFS cannot give all blocks enough copies
      advice: delete files, or run 'pleiad cluster update NAME --data-disk-size GB'; see /manual/use/hadoop on the server
      degraded: true

roles:
  - name: server
    description: Keeps blocks and the journal. Two of the three are NameNodes.
    group: controlPlane
    counts: [3]
    count: 3
    votes: true
    together: true # they compare their disks, which may come from a deleted cluster
    flavor: {cpus: 2, memoryGb: 4, minimumMemoryMb: 2048}
    disk: {path: /data, sizeGb: 50, owner: hdfs, sharded: true}
    ports: [88, 8020, 8032, 8090, 9865-9867, 9871, 10020, 19890]
    certificates: [{dir: /etc/hadoop/peers, issuer: peers, lasting: true}] # ZooKeeper's clients never read a renewed one
    files: {/etc/hadoop/racks: templates/racks}
    services: [hadoop-kdc.service, hadoop-zookeeper.service, hadoop-journalnode.service, hadoop-datanode.service]
    logs: [hadoop-namenode.service, hadoop-zkfc.service]
    found: {run: hadoop-admin found, timeout: 3600}
    join: {run: hadoop-admin join, timeout: 3600}
    complete: {run: hadoop-admin complete "$PLEIAD_ROSTER", timeout: 3600}
    rekey: {run: scripts/rekey.sh, timeout: 600}
    demote: "true" # the vote belongs to a slot, which the successor takes
    duty: scripts/duty.sh
    shed: hadoop-admin shed # it refuses, because no server can leave
    review: hadoop-admin review
    fewest: hadoop-admin fewest
    backup: {run: scripts/backup.sh, timeout: 43200}
    unpack: {run: hadoop-admin unpack "$PLEIAD_BACKUP_ID", timeout: 43200}
    restore: {run: hadoop-admin restore "$PLEIAD_BACKUP_ID", timeout: 86400}
    testRestore: {run: hadoop-admin test-restore "$PLEIAD_BACKUP_ID" "$PLEIAD_MARK" "$PLEIAD_SCRATCH", timeout: 86400}
  - name: storage
    description: Keeps blocks.
    group: extra
    count: 0
    disk: {path: /data, sizeGb: 50, owner: hdfs, sharded: true}
    ports: [9865, 9866, 9867]
    certificates: [{dir: /etc/hadoop/peers, issuer: peers, lasting: true}]
    services: [hadoop-datanode.service]
    shed: hadoop-admin shed
    forget: {run: scripts/forget.sh, timeout: 86400}
    backup: {run: scripts/backup.sh, timeout: 43200}
  - name: compute
    description: Runs the jobs of YARN, and keeps no data.
    group: workers
    count: 0
    flavor: {cpus: 4, memoryGb: 8, minimumMemoryMb: 2048}
    ports: [8044, 41000-41199]
    services: [hadoop-nodemanager.service]
    prepare: scripts/needs-distribution.sh
    drain: {run: hadoop-admin drain "$PLEIAD_SUBJECT_ADDRESS" "$PLEIAD_FORCE", timeout: 120}
    return: hadoop-admin admit "$PLEIAD_SUBJECT_ADDRESS"
    forget: hadoop-admin admit "$PLEIAD_SUBJECT_ADDRESS"

access:
  issuer: users
  minimumRole: viewer
  loginRoles:
    - {name: writer, description: The rights of a contributor.}
    - {name: reader, description: The rights of a viewer.}
  loginEnvironment: true
  files:
    keytab: templates/keytab
    krb5.conf: templates/krb5.conf
    core-site.xml: templates/core-site.xml
    hdfs-site.xml: templates/hdfs-site.xml
    mapred-site.xml: templates/mapred-site.xml
    yarn-site.xml: templates/yarn-site.xml
  env:
    HADOOP_CONF_DIR: "{{.Dir}}"
    HADOOP_OPTS: -Djava.security.krb5.conf={{.Dir}}/krb5.conf
    SPARK_SUBMIT_OPTS: -Djava.security.krb5.conf={{.Dir}}/krb5.conf
    KRB5KEYTAB: "{{.Dir}}/keytab"
    KRB5PRINCIPAL: templates/principal
    WEBHDFS_URL: https://{{.Cluster.Endpoint}}:9871/webhdfs/v1
    # These are for programs with MIT's library, such as curl.
    KRB5_CONFIG: "{{.Dir}}/krb5.conf"
    KRB5_CLIENT_KTNAME: "{{.Dir}}/keytab"
    KRB5CCNAME: "MEMORY:"
  loginAdvice: The application logs in to Kerberos with the keytab, as the user in the realm HADOOP.
  client: {command: [hdfs, dfs], defaultArguments: [-ls, /]}
  example: hdfs dfs -ls /
