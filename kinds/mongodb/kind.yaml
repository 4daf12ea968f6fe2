# The scripts call mongodb-admin, whose source is in files/usr/local/lib/mongodb.
format: 1
type: MONGODB
title: MongoDB
description: A document database with replicas and automatic failover.
endpoint: {scheme: mongodb, port: 27017, check: scripts/is-primary.sh}
backups: {format: archive.zst, changeLog: true}
secrets:
  ca: {type: ca, commonName: mongodb, rotation: announced, description: the CA of the nodes}
  users: {type: ca, rotation: quiet, description: the CA of people's certificates}
  members: {type: password, rotation: quiet, description: the key with which the members and Pleiad log in}
versions: {upgrade: patch, downgrade: patch, series: [v7.0, v8.0, v8.2, v8.3]}
words: {server: the database}

settings:
  - name: cacheMb
    type: integer
    description: WiredTiger's cache in MB. With 0, it gets half of a node's memory beyond the first GB.
    default: 0
    maximum: 10000000
    change: restart
  - name: slowMs
    type: integer
    description: The milliseconds from which an operation is written to the log.
    default: 100
    change: reload
  - name: javascript
    type: boolean
    description: Whether the server runs JavaScript, as in $where and $function.
    default: false
    change: restart

refusals:
  - setting: cacheMb
    when: gt (mul 4 .Settings.cacheMb) (mul 3 .Node.MemoryMB)
    message: the cache can have at most {{div (mul 3 .Node.MemoryMB) 4}} of its {{.Node.MemoryMB}} MB
  - setting: cacheMb
    when: and (gt .Settings.cacheMb 0) (lt .Settings.cacheMb 256)
    message: the cache needs at least 256 MB

conditions: # see review in health.py
  - {type: WritesPossible, sound: a write reaches a majority}
  - {type: StandbysAdvance, sound: the standbys keep up with the primary}

actions:
  - name: switchover
    description: Make a standby the primary. No write is lost, and drivers follow by themselves.
    duty: standby
    becomes: primary
    script: scripts/switchover.sh

roles:
  - name: server
    description: Keeps the data, and votes. One server is the primary.
    group: controlPlane
    counts: [1, 3, 5, 7]
    count: 3
    votes: true
    together: true # they compare their disks, which may come from a deleted cluster
    disk: {path: /data, sizeGb: 20, owner: mongodb}
    flavor: {cpus: 2, memoryGb: 4, minimumMemoryMb: 1024}
    ports: [27017]
    certificates: [{dir: /etc/mongodb/tls, owner: mongodb}]
    files:
      /etc/mongodb/mongod.conf: templates/mongod.conf
      /etc/mongodb/node.json: templates/node.json
      /etc/mongodb/logins.json: {text: "{{with .Logins}}{{json .}}{{else}}[]{{end}}", mode: "0600"}
      /etc/mongodb/keys: {text: "{{range .Secrets \"members\"}}- \"{{.}}\"\n{{end}}", owner: mongodb}
      /etc/mongodb/clients-ca.pem: {text: '{{.Secret "ca"}}{{.Secret "users"}}', owner: mongodb}
    services:
      - {unit: mongod.service, early: true}
      - {unit: mongodb-watch.service, early: true}
      - mongodb-tend.service
      - mongodb-changes.service
    found: {run: mongodb-admin found, timeout: 86400}
    join: {run: mongodb-admin join, timeout: 86400} # a new member copies the whole database
    ready: {run: scripts/ready.sh, timeout: 3600}
    reload: scripts/reload.sh
    rekey: {run: scripts/rekey.sh, timeout: 600}
    apply: {run: scripts/apply.sh, timeout: 600}
    duty: scripts/duty.sh
    check: scripts/check.sh
    metrics: mongodb-admin metrics
    space: echo "$1" >/run/mongodb-space # see accounts.py
    rejoin: {run: mongodb-admin rejoin, timeout: 600}
    complete: {run: mongodb-admin complete "$PLEIAD_ROSTER", timeout: 3600}
    survey: scripts/survey.sh
    review: mongodb-admin review
    drain: {run: mongodb-admin drain "$PLEIAD_SUBJECT_ADDRESS", timeout: 300}
    demote: &demote {run: mongodb-admin demote "$PLEIAD_SUBJECT_ADDRESS", timeout: 300}
    forget: *demote # a repair may have added it again
    revive: {run: mongodb-admin revive "$PLEIAD_RESTORE_ID", timeout: 3600}
    backup: {run: scripts/backup.sh, timeout: 43200}
    unpack: {run: mongodb-admin unpack "$PLEIAD_BACKUP_ID" "$PLEIAD_RESTORE_TIME" "$PLEIAD_RESTORE_ID", timeout: 86400}
    restore: {run: mongodb-admin restore "$PLEIAD_RESTORE_ID", timeout: 3600}
    beforeTest: {run: mongodb-admin before-test "$PLEIAD_MARK", timeout: 600}
    testRestore: {run: mongodb-admin test-restore "$PLEIAD_BACKUP_ID" "$PLEIAD_MARK" "$PLEIAD_SCRATCH", timeout: 86400}
    symptoms:
      starting: {cause: it is starting, working: true}
      copying: {cause: it is copying the database, working: true}
      catching-up: {cause: it is applying the writes that it has missed, working: true}
      no-primary: {cause: its replica set has no primary, advice: start the other servers' hosts, remedy: none}
      stale: {cause: it is too far behind the primary to catch up, permanent: true, remedy: rejoin}
      removed: {cause: it is no member of the replica set, remedy: rejoin}
      damaged: {cause: its data is damaged, remedy: reset}
      full:
        cause: its data disk is full, so clients can only read and delete
        advice: drop collections, or run 'pleiad cluster update NAME --data-disk-size GB'; see /manual/use/mongodb on the server
        degraded: true

access:
  issuer: users
  name: '{{if eq .User.Role "viewer"}}reader{{else}}writer{{end}}' # a user in accounts.py
  minimumRole: viewer
  loginRoles:
    - {name: writer, description: The rights of a contributor.}
    - {name: reader, description: The rights of a viewer.}
  files:
    client.pem: "{{.Certificate}}{{.Key}}"
  env:
    MONGODB_URL: "{{.Cluster.URL}}/?replicaSet=pleiad&tls=true&authMechanism=MONGODB-X509"
    MONGODB_CA: "{{.Dir}}/ca.pem"
    MONGODB_CERT: "{{.Dir}}/client.pem"
  loginPath: /?replicaSet=pleiad&tls=true&authSource=admin
  loginAdvice: Save the CA as ca.pem, and add &tlsCAFile=ca.pem to the URL.
  client: {command: [mongosh, $MONGODB_URL, --tlsCAFile, $MONGODB_CA, --tlsCertificateKeyFile, $MONGODB_CERT]}
  example: mongosh "$MONGODB_URL" --tlsCAFile "$MONGODB_CA" --tlsCertificateKeyFile "$MONGODB_CERT"
