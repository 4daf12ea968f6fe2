# The ZooKeeper of kinds/mesos on its own, so that it can be tested without a package of Mesos. A
# test keeps the two the same. Only the members use TLS; clients send their password in the clear.
format: 1
type: ZOOKEEPER
title: ZooKeeper
description: A coordination service.
endpoint: {scheme: zk, port: 2181, check: scripts/zookeeper-ready.sh}
secrets:
  zookeeper: {type: ca, rotation: quiet, description: the CA of the members}
  zookeeperAdmin: password
  zookeeperClient: password

roles:
  - name: zookeeper
    description: Keeps the data, and votes.
    group: controlPlane
    ports: [2181]
    count: 3
    votes: true
    certificates: [{dir: /etc/zookeeper/tls, owner: zookeeper, issuer: zookeeper}]
    files:
      /etc/zookeeper/url: {text: 'zk://super:{{.Secret "zookeeperAdmin"}}@127.0.0.1:2181'}
      /var/lib/zookeeper/zoo.cfg: {template: templates/zookeeper.cfg, owner: zookeeper, once: true} # ZooKeeper rewrites it
    services: [zookeeper.service]
    found: scripts/zookeeper-found.sh
    join: {run: scripts/zookeeper-join.sh, timeout: 300}
    ready: {run: scripts/zookeeper-ready.sh, timeout: 300}
    restart: systemctl restart zookeeper.service
    configure: {run: zk protect /, stdin: 'client:{{.Secret "zookeeperClient"}}'}
    check: scripts/zookeeper-check.sh
    survey: scripts/zookeeper-survey.sh
    revive: {run: scripts/zookeeper-revive.sh, timeout: 300}
    demote: zk remove-server $((PLEIAD_SUBJECT_NUMBER + 1)) "$PLEIAD_SUBJECT_ADDRESS"
    symptoms:
      no-quorum: {cause: it has no quorum, advice: start the hosts of the other ZooKeeper nodes}

access:
  refusal: all users share one password, which can change all data
  files: {url: 'zk://client:{{.Secret "zookeeperClient"}}@{{.Cluster.Endpoint}}:2181'}
  env: {ZOOKEEPER_URL_FILE: "{{.Dir}}/url"}
