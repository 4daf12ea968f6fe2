# The scripts call kafka-admin, whose source is in files/usr/local/lib/kafka.
format: 1
type: KAFKA
title: Kafka
description: A log of events, whose topics are spread over all nodes.
endpoint:
  scheme: kafka
  port: 9092
  quorum: scripts/ready.sh
  otherPorts: [{name: certificates, port: 9093}]
backups: {format: tar.zst}
secrets:
  ca: {type: ca, commonName: kafka, rotation: announced, description: the CA that clients trust}
  users: {type: ca, rotation: quiet, description: the CA of people's certificates}
  peers: {type: ca, rotation: quiet, description: the CA with which the nodes know each other}
versions: {upgrade: minor, downgrade: patch}
words: {server: the broker, force: does not let the node move its partitions to the others}

settings:
  - name: retentionHours
    type: integer
    description: How long a topic keeps its records, unless it has its own retention. With 0, it keeps them forever.
    default: 168
    maximum: 876000
    change: restart
  - name: sync
    type: boolean
    description: Whether a record is on the disks before it is acknowledged. Without that, a power cut of all nodes loses records.
    default: true
    change: restart

conditions: # see review in health.py
  - {type: WritesPossible, sound: each partition takes writes}
  - {type: DataReplicated, sound: each partition has enough copies}

actions:
  - name: add-copies
    description: Give each topic three copies, or one on each node if there are fewer.
    script: {run: kafka-admin add-copies, timeout: 86400}
  - name: remove-lost-members
    description: Remove the brokers that are down and belong to no node, and copy their partitions from the others.
    script: {run: kafka-admin remove-lost, timeout: 86400}

defaults:
  disk: {path: /data, sizeGb: 20, owner: kafka, sharded: true}
  flavor: {cpus: 2, memoryGb: 4, minimumMemoryMb: 1536}
  ports: [9092, 9093]
  certificates:
    - {dir: /etc/kafka/tls}
    - {dir: /etc/kafka/peers, issuer: peers, lasting: true} # KRaft's own connections never read a renewed certificate
  files:
    /etc/kafka/node.json: templates/node.json
    /etc/kafka/logins.json: {text: "{{with .Logins}}{{json .}}{{else}}[]{{end}}", mode: "0600"}
    /etc/kafka/users-ca.pem: {text: '{{.Secret "users"}}', owner: kafka}
  services:
    - {unit: kafka-peers.service, early: true}
    - kafka.service
    - kafka-watch.service
    - kafka-tend.service
  join: {run: kafka-admin join "$PLEIAD_LEADER", timeout: 86400} # a new node copies its share
  ready: {run: scripts/ready.sh, timeout: 3600}
  reload: {run: scripts/reload.sh, timeout: 300}
  rekey: {run: scripts/rekey.sh, timeout: 3600}
  apply: {run: kafka-admin restart, timeout: 3600}
  check: scripts/check.sh
  metrics: kafka-admin metrics
  space: echo "$1" >/run/kafka-space # see upkeep.py
  shed: kafka-admin shed
  forget: {run: scripts/forget.sh, timeout: 86400}
  backup: {run: scripts/backup.sh, timeout: 43200}
  symptoms:
    starting: {cause: it is starting, working: true}
    catching-up: {cause: it is copying the records that it has missed, working: true}
    no-quorum: {cause: it does not reach a majority of the servers, advice: start the other servers' hosts, remedy: none}
    behind: {cause: it does not keep up with the other copies of its partitions, advice: write less or choose a larger flavor, degraded: true}
    full:
      cause: its data disk is full, so clients can only read and delete
      advice: delete topics, or run 'pleiad cluster update NAME --data-disk-size GB'; see /manual/use/kafka on the server
      degraded: true

roles:
  - name: server
    description: A broker that is also a controller. It votes, and can have the cluster's address.
    group: controlPlane
    counts: [1, 3, 5]
    count: 3
    votes: true
    together: true # they compare their disks, which may come from a deleted cluster
    found: {run: kafka-admin found, timeout: 86400}
    complete: {run: kafka-admin complete "$PLEIAD_ROSTER", timeout: 3600}
    survey: scripts/survey.sh
    review: kafka-admin review
    fewest: kafka-admin fewest
    demote: {run: scripts/demote.sh, timeout: 300}
    unpack: {run: kafka-admin unpack "$PLEIAD_BACKUP_ID", timeout: 43200}
    restore: {run: kafka-admin restore "$PLEIAD_BACKUP_ID", timeout: 86400}
    testRestore: {run: kafka-admin test-restore "$PLEIAD_BACKUP_ID" "$PLEIAD_MARK" "$PLEIAD_SCRATCH", timeout: 86400}
  - name: worker
    description: A further broker.
    group: workers
    count: 0

access:
  issuer: users
  name: 'pleiad-{{if eq .User.Role "viewer"}}reader{{else}}writer{{end}}' # a principal in accounts.py
  minimumRole: viewer
  loginRoles:
    - {name: writer, description: The rights of a contributor.}
    - {name: reader, description: The rights of a viewer.}
  files:
    client.pem: "{{.Key}}{{.Certificate}}"
    client.properties: |
      {{$dir := slice (json .Dir) 1 (add (len (json .Dir)) -1)}}{{/* with escaped backslashes */ -}}
      bootstrap.servers={{.Cluster.Endpoint}}:9093
      security.protocol=SSL
      ssl.truststore.type=PEM
      ssl.truststore.location={{$dir}}/ca.pem
      ssl.keystore.type=PEM
      ssl.keystore.location={{$dir}}/client.pem
    kcat.conf: |
      bootstrap.servers={{.Cluster.Endpoint}}:9093
      security.protocol=ssl
      ssl.ca.location={{.Dir}}/ca.pem
      ssl.certificate.location={{.Dir}}/cert.pem
      ssl.key.location={{.Dir}}/key.pem
  env:
    KAFKA_BOOTSTRAP: "{{.Cluster.Endpoint}}:9093"
    KAFKA_CONFIG: "{{.Dir}}/client.properties"
    KAFKA_CA: "{{.Dir}}/ca.pem"
    KCAT_CONFIG: "{{.Dir}}/kcat.conf"
  loginAdvice: The application must use SASL_SSL with SCRAM-SHA-512, and trust the CA.
  client: {command: [kcat], defaultArguments: [-L]}
  example: kafka-topics.sh --bootstrap-server "$KAFKA_BOOTSTRAP" --command-config "$KAFKA_CONFIG" --list
