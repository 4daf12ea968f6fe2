# Every connection to a master or an agent needs a certificate of the CA "ca" and the password of a
# principal. ZooKeeper's members have a CA of their own, because tasks can read a certificate of "ca".
format: 1
type: MESOS
title: Mesos
description: Apache Mesos or ClusterD with ZooKeeper, and optionally Marathon and Chronos.
endpoint: {scheme: https, port: 5050, check: scripts/master-elected.sh}
egress: {services: [mesos-agent.service]}
words: {force: does not wait for tasks to end}
secrets:
  zookeeper: ca
  zookeeperAdmin: password
  zookeeperClient: password
  executors: key
  # The principals of templates/acls.json.
  pleiad: password
  agent: password
  framework: password
  user: password

settings:
  - name: isolation
    type: list
    description: The isolators of the agents. Add filesystem/linux and docker/runtime for container images.
    default: cgroups/cpu,cgroups/mem

roles:
  - name: zookeeper
    description: Elects the leading master, and keeps the data of Marathon and Chronos.
    group: service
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

  - name: master
    description: Offers the agents' resources to frameworks. One master leads.
    group: controlPlane
    count: 3
    votes: true
    disk: {path: /data, sizeGb: 1, owner: mesos} # for the replicated log; it implies stopFirst
    ports: [5050]
    certificates: [{dir: /etc/mesos/tls, owner: mesos}]
    files:
      /etc/zookeeper/url: {template: templates/mesos.url, owner: mesos}
      /etc/mesos/master.env: templates/master.env
      /etc/mesos/credentials.json: {template: templates/credentials.json, owner: mesos}
      /etc/mesos/acls.json: templates/acls.json
      /etc/mesos/curlrc: templates/node.curlrc
    services: [mesos-master.service]
    found: scripts/master-found.sh
    join: {run: scripts/master-join.sh, timeout: 300}
    ready: {run: scripts/master-ready.sh, timeout: 300}
    restart: systemctl restart mesos-master.service
    check: scripts/master-check.sh
    complete: {run: scripts/complete.sh, timeout: 300}
    survey: scripts/survey.sh
    revive: scripts/master-found.sh # the master restarts with a quorum of one
    demote: scripts/master-demote.sh
    forget: zk delete "/pleiad/masters/$PLEIAD_SUBJECT_ADDRESS"
    symptoms:
      no-log: {cause: it has not recovered the replicated log, advice: start the other masters' hosts}

  - name: agent
    description: Runs tasks.
    group: workers
    workload: containers
    ports: [5051, 31000-32000]
    certificates:
      - {dir: /etc/mesos/tls}
      - {dir: /etc/mesos/executor, owner: tasks, lasting: true} # executors read it only when they start
    files:
      /etc/mesos/agent.env: templates/agent.env
      /etc/mesos/executor.json: templates/executor.json
      /etc/mesos/executors.key: {text: '{{.Secret "executors"}}'}
      /etc/mesos/credential.json: {text: '{"principal": "agent", "secret": "{{.Secret "agent"}}"}'}
      /etc/mesos/credentials.json: templates/credentials.json
      /etc/mesos/acls.json: templates/acls.json
      /etc/mesos/curlrc: templates/node.curlrc
    services: [mesos-agent.service]
    ready: {run: scripts/agent-ready.sh, timeout: 300}
    restart: systemctl restart mesos-agent.service
    check: scripts/agent-check.sh
    drain: scripts/agent-drain.sh
    forget: scripts/agent-forget.sh
    return: scripts/agent-return.sh
    symptoms:
      unregistered: {cause: it is not registered with a master}

  - name: marathon
    description: Keeps services running.
    group: extra
    counts: [0, 1]
    stopFirst: true
    untested: Marathon has never run in a test; its configuration follows its manual
    ports: [8443]
    certificates: [{dir: /etc/mesos/tls, owner: mesos}]
    files:
      /etc/mesos/framework.env: templates/framework.env
      /etc/mesos/framework.secret: {text: '{{.Secret "framework"}}', owner: mesos}
      /etc/mesos/marathon.env: templates/marathon.env
    services: [marathon.service]
    prepare: {run: scripts/framework-prepare.sh, args: marathon /opt/marathon/lib}
    ready: {run: scripts/framework-ready.sh, timeout: 300}
    restart: systemctl restart marathon.service

  - name: chronos
    description: Runs jobs on a schedule.
    group: extra
    counts: [0, 1]
    stopFirst: true
    untested: Chronos has never run in a test; its configuration follows its manual
    ports: [8443]
    certificates: [{dir: /etc/mesos/tls, owner: mesos}]
    files:
      /etc/mesos/framework.env: templates/framework.env
      /etc/mesos/framework.secret: {text: '{{.Secret "framework"}}', owner: mesos}
      /etc/mesos/chronos.args: {template: templates/chronos.args, owner: mesos}
    services: [chronos.service]
    prepare: {run: scripts/framework-prepare.sh, args: chronos /opt/chronos/chronos.jar}
    ready: {run: scripts/framework-ready.sh, timeout: 300}
    restart: systemctl restart chronos.service

access:
  refusal: all users share one principal, which can run tasks
  files:
    curlrc: templates/user.curlrc
    secret: '{{.Secret "user"}}'
  env:
    MESOS_URL: "{{.Cluster.URL}}"
    MESOS_CURLRC: "{{.Dir}}/curlrc"
    MESOS_MASTER: "{{.Cluster.Endpoint}}:5050"
    MESOS_PRINCIPAL: user
    MESOS_SECRET: file://{{.Dir}}/secret
    MARATHON_URL: "{{range .Nodes.marathon}}https://{{.Address}}:8443{{end}}"
    CHRONOS_URL: "{{range .Nodes.chronos}}https://{{.Address}}:8443{{end}}"
    LIBPROCESS_SSL_ENABLED: "true"
    LIBPROCESS_SSL_CA_FILE: "{{.Dir}}/ca.pem"
    LIBPROCESS_SSL_CERT_FILE: "{{.Dir}}/cert.pem"
    LIBPROCESS_SSL_KEY_FILE: "{{.Dir}}/key.pem"
    LIBPROCESS_SSL_CIPHERS: ECDHE-ECDSA-AES128-GCM-SHA256
    LIBPROCESS_SSL_VERIFY_SERVER_CERT: "true"
    LIBPROCESS_SSL_VERIFY_IPADD: "true"
    LIBPROCESS_SSL_HOSTNAME_VALIDATION_SCHEME: openssl
  client: {command: [curl, -K, $MESOS_CURLRC], defaultArguments: [$MESOS_URL/slaves]}
  example: curl -K "$MESOS_CURLRC" "$MESOS_URL/slaves"
