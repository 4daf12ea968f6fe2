# A kind with every part that the page shows. Simulated nodes do not run its scripts.
type: QUEUE
title: Message queue
description: Brokers that keep <messages> on their data disks.
endpoint: {scheme: amqps, port: 5671}
backups: {format: json, changeLog: true}
secrets: {ca: {type: ca, rotation: announced, description: the CA of the <brokers>}}

settings:
  - {name: durable, type: boolean, default: "true", description: Writes each message to disk}
  - {name: maxMemory, type: integer, default: "256", minimum: 64, maximum: 4096, change: restart, description: Memory of a broker in MiB}
  - {name: overflow, type: string, default: block, choices: [block, drop], change: reload, description: What a full queue does}
  - {name: virtualHost, type: string, default: main, pattern: "[a-z]+", description: Name of the first virtual host}
  - {name: protocols, type: list, default: amqp, choices: [amqp, mqtt, stomp], description: What the brokers speak}
  - {name: queues, type: list, default: jobs, description: Queues that exist from the start}

refusals:
  - {setting: maxMemory, when: gt .Settings.maxMemory .Node.MemoryMB, message: "it has only {{.Node.MemoryMB}} MB"}

actions:
  - {name: purge-queues, description: Delete all <messages> of a broker., roles: [broker], needsNode: true, destroys: all messages, script: queuectl purge}

defaults:
  reload: queuectl reload
  ready: systemctl is-active queue.service
  services: [queue.service]

roles:
  - name: broker
    description: Accepts and delivers messages.
    group: controlPlane
    ports: [5671]
    disk: {path: /var/lib/queue, sizeGb: 10}
    backup: queuectl export
    unpack: pleiad-agent backup "$PLEIAD_BACKUP_ID" | queuectl stage
    restore: queuectl import
    testRestore: queuectl verify
  - name: registry
    description: Knows which broker has which queue.
    group: service
    votes: true
    ports: [2181]
  - name: dashboard
    description: Shows the queues in a browser.
    group: extra
    count: 0
    ports: [8443]
    untested: The dashboard has never run on real nodes.

access:
  loginRoles: [{name: producer, description: Sends messages.}, {name: consumer, description: Receives messages.}]
  loginEnvironment: true
  files: {keytab: '{{keytab "queue@MAIL" .Login.Password}}'}
  env: {QUEUE_URL: "{{.Cluster.URL}}"}
  example: queuectl list
