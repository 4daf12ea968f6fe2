format: 1
type: RABBITMQ
title: RabbitMQ
description: A message broker. Quorum queues are on all nodes; other queues are lost when their node is replaced.
endpoint: {scheme: amqps, port: 5671, quorum: scripts/quorum.sh}
secrets: {cookie: password}

roles:
  - name: broker
    group: controlPlane
    count: 3
    votes: true
    ports: [5671] # Erlang's own ports have no TLS, and stay behind the firewall
    certificates: [{dir: /etc/rabbitmq/tls, owner: rabbitmq}]
    files:
      /var/lib/rabbitmq/.erlang.cookie: {text: '{{.Secret "cookie"}}', owner: rabbitmq}
      /etc/rabbitmq/rabbitmq-env.conf:
        text: |
          NODENAME=rabbit@{{.Node.Address}}
          USE_LONGNAME=true
      /etc/rabbitmq/brokers: {text: '{{len .Nodes.broker}}'}
    services: [{unit: rabbitmq-server.service, early: true}] # only a running node can join
    join: {run: scripts/join.sh, timeout: 300}
    ready: ss -Hltn sport = :5671 | grep -q . # also the periodic check, for which rabbitmqctl is too heavy
    reload: rabbitmqctl eval 'ssl:clear_pem_cache().'
    demote: {run: scripts/demote.sh, timeout: 300}

access:
  name: client # the account in definitions.json, which has no password
  env:
    RABBITMQ_URL: "{{.Cluster.URL}}"
    RABBITMQ_CA: "{{.Dir}}/ca.pem"
    RABBITMQ_CERT: "{{.Dir}}/cert.pem"
    RABBITMQ_KEY: "{{.Dir}}/key.pem"
