# The slow tests: all that `make test` leaves out. Their recipes are in slow.mk, and their latest
# passes in passed.tsv. docs/develop/slow-tests.md explains how they are run.
#
#   target     its name in slow.mk
#   shows      what a pass shows, for docs/reference/tested-platforms.md
#   protects   data, upgrades, repair, installation, features or platforms: the order in which stale ones run
#   days       the greatest age of a pass
#   minutes    how long it takes on two cores once its images are built; at most 20
#   waits      it mostly waits for real clusters, so JOBS may run its parts beside others of that sort
#   computes   marks a part of such a target that needs the cores, and so runs alone
#   paths      a change of these makes it stale
#   check      a change of these also makes `make check` run it
#   unitTests  tests outside test/ count as its files too
#   maySkip    a pattern for the tests that it skips by design; any other skip records no pass
#   needs      a variable without which it cannot run
#   parts      split it; each has a name, minutes, the variables of make in `with`, and further paths or check
#
# A path is the start of a file's name. It may have {a,b} and *, and +NAME stands for a group.
groups:
  folder: internal/kind/{declared,lifecycle,floating}/ internal/node/*.go nodeimage/{folder,common/}
  kubernetes: internal/kind/{kubernetes,lifecycle,floating}/ internal/node/*.go nodeimage/kubernetes/{files,modules,versions}
  data: internal/control/cluster/{backups,changelogs,copies,datadisks}/ internal/control/infra/{buckets,disks}/ internal/store/blob/
  contents: internal/control/cluster/{contents,databackups,datarestores,mounts}/ internal/control/infra/repositories/ internal/{store/restic,kind/kubeobjects}/
  repair: internal/control/cluster/{clusters,nodefacts,observer,servicing}/ internal/control/infra/{nodes,vms}/
  addons: nodeimage/kubernetes/addons/ internal/node/{csi,installer}/ internal/control/cluster/{addons,volumes}/
  trial: test/e2e/{kinds,kindclient}_
  drivers: internal/hypervisor/{conformance,cloudkit}/

targets:
  - target: test-recovery
    shows: PostgreSQL is restored to points in time, through failovers and outages, and from SeaweedFS after the server is lost
    protects: data
    days: 14
    waits: true
    paths: kinds/postgresql/ +folder +data test/e2e/{recovery,databases}_
    parts:
      - {name: times, minutes: 15, with: {RUN: "TestRecovery/(download|dropped|idle|gap)"}}
      - {name: losses, minutes: 15, computes: true, with: {RUN: TestRecovery, SKIP: "TestRecovery/(download|dropped|idle|gap)"}}

  - target: test-histories
    shows: after seeded switchovers, failovers, restores and recoveries, a copy of PostgreSQL has the rows of its time; restores can be undone
    protects: data
    days: 14
    waits: true
    paths: kinds/postgresql/ +folder +data test/e2e/{history,handover}_
    parts:
      - {name: seeds, minutes: 18, with: {RUN: TestHistories}}
      - {name: handovers, minutes: 15, with: {RUN: TestHandovers}}

  - target: test-ageing
    shows: the files, processes, memory, objects and records of a cluster stop growing within 200 backups, checks and logins (60 for Cassandra)
    protects: data
    days: 30
    paths: +data +trial test/e2e/{ageing_,testdata/census}
    parts:
      - {name: postgresql, minutes: 18, paths: +folder kinds/postgresql/, with: {KINDS: kinds/postgresql, RUN: TestKindsAge/postgresql}}
      - {name: valkey, minutes: 12, paths: +folder kinds/valkey/, with: {KINDS: kinds/valkey, RUN: TestKindsAge/valkey}}
      - name: cassandra
        minutes: 20
        paths: +folder kinds/cassandra/
        with: {KINDS: kinds/cassandra, RUN: TestKindsAge/cassandra, ROUNDS: "60", VALIDITY: 10m}
      - {name: kafka, minutes: 20, paths: +folder kinds/kafka/, with: {KINDS: kinds/kafka, RUN: TestKindsAge/kafka}}
      - name: hadoop
        minutes: 15
        paths: +folder kinds/hadoop/
        with: {KINDS: kinds/hadoop, RUN: TestKindsAge/hadoop, ROUNDS: "60"}
      - {name: mongodb, minutes: 15, paths: +folder kinds/mongodb/, with: {KINDS: kinds/mongodb, RUN: TestKindsAge/mongodb}}
      - {name: kubernetes, minutes: 12, paths: +kubernetes, with: {KINDS: kinds/valkey, RUN: TestKindsAge/kubernetes}}
      - name: schedulers
        minutes: 20
        paths: +folder kinds/{nomad,swarm}/
        with: {KINDS: kinds/nomad kinds/swarm, RUN: "TestKindsAge/(nomad|swarm)"}
      - name: others
        minutes: 20
        paths: +folder kinds/spark/ examples/*/
        with: {KINDS: kinds/spark examples/rabbitmq examples/zookeeper, RUN: "TestKindsAge/(spark|rabbitmq|zookeeper)"}

  - target: test-large-database
    shows: a PostgreSQL with 8 GB and a slow network goes through a backup, a restore, new standbys and a failover
    protects: data
    days: 30
    minutes: 20
    paths: kinds/postgresql/ +folder +data test/e2e/largedata_

  - target: test-cassandra
    shows: Cassandra keeps each acknowledged write through the loss of a node or a disk, resizes, and an upgrade from 5.0.6; a copy is equal
    protects: data
    days: 14
    paths: kinds/cassandra/ +folder +data test/e2e/{cassandra,kindparts}_
    parts:
      - {name: losses, minutes: 18, with: {RUN: TestCassandra/losses}}
      - {name: sizes, minutes: 20, with: {RUN: TestCassandra/sizes}}
      - {name: disasters, minutes: 18, with: {RUN: TestCassandra/disasters}}
      - {name: upgrade, minutes: 12, with: {RUN: TestCassandra/upgrade}}
      - {name: reports, minutes: 15, with: {RUN: TestCassandra/reports}}
      - {name: operation, minutes: 15, with: {RUN: TestCassandra/operation}}

  - target: test-hadoop
    shows: HDFS keeps each acknowledged write through the loss of a node or a disk, resizes, and an upgrade from 3.4; a copy is equal
    protects: data
    days: 14
    paths: kinds/hadoop/ +folder +data test/e2e/{hadoop,kindparts}_
    parts:
      - {name: losses, minutes: 15, with: {RUN: TestHadoop/losses}}
      - {name: copy, minutes: 10, with: {RUN: TestHadoop/copy}}
      - {name: upgrade, minutes: 12, with: {RUN: TestHadoop/upgrade}}
      - {name: resizes, minutes: 12, with: {RUN: TestHadoop/resizes}}
      - {name: reports, minutes: 15, with: {RUN: TestHadoop/reports}}
      - {name: operation, minutes: 8, with: {RUN: TestHadoop/operation}}

  - target: test-kafka
    shows: Kafka keeps each acknowledged record through the loss of a node or a disk, resizes, and an upgrade from 4.3; a copy is equal
    protects: data
    days: 14
    paths: kinds/kafka/ +folder +data test/e2e/{kafka,kindparts}_
    parts:
      - {name: losses, minutes: 12, with: {RUN: TestKafka/losses}}
      - {name: copy, minutes: 10, with: {RUN: TestKafka/copy}}
      - {name: disasters, minutes: 12, with: {RUN: TestKafka/disasters}}
      - {name: upgrade, minutes: 10, with: {RUN: TestKafka/upgrade}}
      - {name: reports, minutes: 15, with: {RUN: TestKafka/reports}}
      - {name: operation, minutes: 10, with: {RUN: TestKafka/operation}}

  - target: test-mongodb
    shows: MongoDB keeps each acknowledged write through the loss of a node or a disk, resizes, and an upgrade from 7.0; a copy at a time is equal
    protects: data
    days: 14
    waits: true
    paths: kinds/mongodb/ +folder +data test/e2e/{mongodb,kindparts}_
    parts:
      - {name: losses, minutes: 10, with: {RUN: TestMongoDB/losses}}
      - {name: reports, minutes: 12, with: {RUN: TestMongoDB/reports}}
      - {name: times, minutes: 10, with: {RUN: TestMongoDB/times}}
      - {name: upgrade, minutes: 10, with: {RUN: TestMongoDB/upgrade}}

  - target: test-databases
    shows: PostgreSQL and Valkey keep their data through full disks, damaged files, hangs, partitions and changes
    protects: data
    days: 14
    waits: true
    paths: +folder +data internal/control/cluster/{actions,logins,updates}/ test/e2e/{databases_,databasechanges_,lastcopy_,postgresql_}
    parts:
      - name: postgresql-faults
        minutes: 15
        paths: kinds/postgresql/
        with: {RUN: "TestDatabases/postgresql3/(idle|full|hung|damaged|empty)"}
      - name: postgresql-changes
        minutes: 15
        computes: true
        paths: kinds/postgresql/
        with: {RUN: TestDatabases/postgresql3, SKIP: "TestDatabases/postgresql3/(idle|full|hung|damaged|empty)"}
      - {name: postgresql-alone, minutes: 15, paths: kinds/postgresql/, with: {RUN: TestDatabases/postgresql1}}
      - {name: valkey, minutes: 15, paths: kinds/valkey/ test/e2e/valkey_, with: {RUN: TestDatabases/valkey}}
      - {name: meetings, minutes: 10, paths: test/e2e/arbiter_ internal/control/cluster/servicing/, with: {RUN: TestOperationsMeet}}
      - {name: mistakes, minutes: 10, paths: test/e2e/mistakes_ internal/control/cluster/backups/ internal/control/cluster/deleted/, with: {RUN: TestMistakes}}
      - name: applications
        minutes: 15
        paths: kinds/{postgresql,valkey}/ internal/model/parameter.go test/e2e/{parameters_,testdata/shop}
        with: {RUN: TestApplicationNeeds}
      - name: imports
        minutes: 8
        paths: kinds/{postgresql,valkey}/ internal/control/cluster/imports/ internal/cli/clustercmd/clusterimport.go test/e2e/imports_
        with: {RUN: TestImports}
      - name: restore-tests
        minutes: 20
        paths: kinds/{postgresql,valkey}/ internal/control/cluster/restoretests/ internal/kind/diskspace/ test/e2e/restoretest_
        with: {RUN: TestRestoreTests}

  - target: test-keys
    shows: all keys of each type rotate while a client works, old credentials are refused afterwards, and older backups still restore
    protects: data
    days: 30
    waits: true
    paths: +data internal/control/cluster/rotations/ test/e2e/keys_
    parts:
      - {name: kubernetes, minutes: 20, paths: +kubernetes, with: {KINDS: "", RUN: TestKeys/kubernetes}}
      - {name: masters, minutes: 20, paths: +kubernetes, with: {KINDS: "", RUN: TestKeys/masters}}
      - {name: etcd, minutes: 10, paths: +kubernetes, with: {KINDS: "", RUN: TestKeys/etcd}}
      - name: databases
        minutes: 15
        paths: +folder kinds/{postgresql,valkey}/
        with: {KINDS: kinds/postgresql kinds/valkey, SKIP: "TestKeys/(kubernetes|masters|etcd)"}
      - {name: mongodb, minutes: 8, paths: +folder kinds/mongodb/, with: {KINDS: kinds/mongodb, SKIP: "TestKeys/(kubernetes|masters|etcd)"}}
      - {name: hadoop, minutes: 12, paths: +folder kinds/hadoop/, with: {KINDS: kinds/hadoop, SKIP: "TestKeys/(kubernetes|masters|etcd)"}}
      - {name: kafka, minutes: 15, paths: +folder kinds/kafka/, with: {KINDS: kinds/kafka, SKIP: "TestKeys/(kubernetes|masters|etcd)"}}
      - {name: cassandra, minutes: 15, paths: +folder kinds/cassandra/, with: {KINDS: kinds/cassandra, SKIP: "TestKeys/(kubernetes|masters|etcd)"}}
      - name: others
        minutes: 20
        paths: +folder kinds/{nomad,spark,swarm}/ examples/zookeeper/
        with: {KINDS: kinds/nomad kinds/spark kinds/swarm examples/zookeeper, SKIP: "TestKeys/(kubernetes|masters|etcd)"}

  - target: test-lost-quorum
    shows: Kubernetes and each kind with a script `revive` recover from one survivor of three, and from a backup
    protects: data
    days: 21
    waits: true
    paths: +data test/e2e/quorum_
    maySkip: /(swarm|zookeeper)/backup$
    parts:
      - {name: postgresql, minutes: 8, paths: +folder kinds/postgresql/, with: {KINDS: kinds/postgresql, SKIP: /kubernetes}}
      - {name: valkey, minutes: 6, paths: +folder kinds/valkey/, with: {KINDS: kinds/valkey, SKIP: /kubernetes}}
      - {name: kubernetes, minutes: 15, paths: +kubernetes, with: {KINDS: "", RUN: TestLostQuorum/kubernetes}}
      - {name: mongodb, minutes: 8, paths: +folder kinds/mongodb/, with: {KINDS: kinds/mongodb, SKIP: /kubernetes}}
      - name: others
        minutes: 12
        paths: +folder kinds/{nomad,swarm}/ examples/zookeeper/
        with: {KINDS: kinds/nomad kinds/swarm examples/zookeeper, SKIP: /kubernetes}

  - target: test-partitions
    shows: a minority of five voters or of three is cut off, and no acknowledged write is lost
    protects: data
    days: 21
    waits: true
    paths: +folder test/e2e/partition_
    parts:
      - {name: databases, minutes: 12, paths: "kinds/{postgresql,valkey}/", with: {KINDS: kinds/postgresql kinds/valkey}}
      - {name: mongodb, minutes: 8, paths: kinds/mongodb/, with: {KINDS: kinds/mongodb}}
      - {name: hadoop, minutes: 8, paths: kinds/hadoop/, with: {KINDS: kinds/hadoop}}
      - {name: kafka, minutes: 12, paths: kinds/kafka/, with: {KINDS: kinds/kafka}}
      - {name: cassandra, minutes: 20, paths: kinds/cassandra/, with: {KINDS: kinds/cassandra}}
      - {name: schedulers, minutes: 12, paths: "kinds/{nomad,swarm}/", with: {KINDS: kinds/nomad kinds/swarm}}
      - {name: examples, minutes: 15, paths: "examples/*/", with: {KINDS: examples/rabbitmq examples/zookeeper}}

  - target: test-server-upgrade
    shows: a new server leaves the last release's Kubernetes and swarm alone, and mends the PostgreSQL of v0.6.0
    protects: upgrades
    days: 14
    waits: true
    paths: internal/{store,rules/plan,devbox}/ test/e2e/{serverupgrade,release}_
    parts:
      - {name: clusters, minutes: 10, paths: +kubernetes +folder kinds/swarm/, with: {RUN: 'TestServerUpgrade\b'}}
      - name: mends
        minutes: 15
        paths: +folder kinds/{mends,postgresql/} test/e2e/mend_
        with: {RUN: TestServerUpgradeMendsPostgreSQL}
      - name: histories
        minutes: 15
        paths: +folder +data kinds/{mends,postgresql/} test/e2e/{mend,history}_
        with: {RUN: TestServerUpgradeMendsHistories}
      - {name: benchmark, minutes: 12, paths: +kubernetes test/e2e/benchmark_, with: {RUN: TestServerUpgradeHardens}}

  - target: test-major-upgrade
    shows: PostgreSQL goes from 17 to 18, also in a cluster of v0.6.0, and stays at 17 if that fails
    protects: upgrades
    days: 21
    waits: true
    paths: +folder kinds/postgresql/ internal/control/cluster/conversions/ test/e2e/majorupgrade_
    parts:
      - {name: release, minutes: 20, with: {RUN: TestMajorUpgradeOfRelease}}
      - {name: alone, minutes: 12, with: {RUN: TestMajorUpgradeAlone}}

  - target: test-upgrade
    shows: add-ons, Kubernetes v1.36 under load, and Swarm, Nomad, Valkey and Spark on Debian 12 are upgraded
    protects: upgrades
    days: 21
    waits: true
    paths: internal/control/cluster/upgrades/
    parts:
      - {name: add-ons, minutes: 15, paths: +addons test/e2e/upgrade_, with: {KINDS: "", RUN: 'TestUpgrade\b'}}
      - {name: kubernetes, minutes: 15, paths: +kubernetes test/e2e/debian_, with: {KINDS: "", RUN: TestUpgradeUnderLoad}}
      - name: swarm-valkey
        minutes: 12
        paths: +folder kinds/{swarm,valkey}/ test/e2e/debian_
        with: {KINDS: kinds/swarm kinds/valkey, RUN: TestUpgradeOfKinds}
      - name: nomad-spark
        minutes: 15
        paths: +folder kinds/{nomad,spark}/ test/e2e/debian_
        with: {KINDS: kinds/nomad kinds/spark, RUN: TestUpgradeOfKinds}

  - target: soak-short
    shows: a few rounds of random faults in the controller, with the race detector
    protects: repair
    days: 14
    minutes: 3
    check: internal/control/

  - target: faults-quick
    shows: three servers go on through two faults
    protects: repair
    days: 14
    minutes: 4
    check: internal/{store,base/retry}/ internal/control/base/reconcile/ test/{faults,etcdmember}/

  - target: faults
    shows: the controller is killed at every step, and so is each part of an installation with three servers
    protects: repair
    days: 30
    maySkip: ^TestReal
    parts:
      - {name: controller, minutes: 15, paths: internal/control/, with: {PACKAGES: ./internal/control}}
      - {name: servers, minutes: 10, paths: "internal/{store,base/retry,server}/ test/faults/", with: {PACKAGES: ./test/faults/...}}

  - target: e2e
    shows: Kubernetes and Swarm through long cases, such as frozen nodes, lost members and certificates that expire
    protects: repair
    days: 30
    waits: true
    paths: +kubernetes
    parts:
      - {name: cluster, minutes: 18, paths: +repair test/e2e/cluster_, with: {RUN: TestCluster}}
      - {name: control-plane, minutes: 18, paths: +repair test/e2e/controlplane_, with: {RUN: TestControlPlane}}
      - {name: mishaps, minutes: 18, paths: +repair test/e2e/mishaps_, with: {RUN: TestMishaps}}
      - {name: swarm-mishaps, minutes: 12, paths: +repair kinds/swarm/ test/e2e/mishaps_, with: {RUN: TestSwarmMishaps}}
      - {name: add-ons, minutes: 15, paths: +addons test/e2e/addons_, with: {RUN: TestAddOns, SKIP: "TestAddOns/(warm|backups|failover)"}}
      - {name: backups, minutes: 15, paths: +addons +data test/e2e/backups_, with: {RUN: "TestAddOns/(warm|backups|failover)"}}
      - {name: undo, minutes: 10, paths: test/e2e/mistakes_ internal/control/cluster/deleted/, with: {RUN: TestUndo}}
      - {name: volume-backups, minutes: 15, paths: +contents test/e2e/databackups_, with: {RUN: TestVolumeBackups}}
      - {name: lost-host, minutes: 15, paths: +contents test/e2e/databackups_, with: {RUN: TestLostHost}}
      - {name: defaults, minutes: 8, paths: nodeimage/common/ test/e2e/defaults_, with: {RUN: TestNodeDefaults}}
      - {name: tour, minutes: 12, paths: test/e2e/tour_, with: {RUN: TestTour}}
      - {name: vsphere, minutes: 10, paths: internal/hypervisor/vsphere/ test/e2e/vsphere_, with: {RUN: TestVSphere}}

  - target: test-essentials
    shows: Kubernetes, Nomad and PostgreSQL get back what Pleiad needs in them after a user has deleted it
    protects: repair
    days: 30
    waits: true
    minutes: 15
    paths: +kubernetes +folder kinds/{nomad,postgresql}/ test/e2e/essentials_

  - target: test-reports
    shows: mishaps from public bug reports on Kubernetes, Nomad and Swarm end well
    protects: repair
    days: 30
    waits: true
    parts:
      - {name: kubernetes, minutes: 12, paths: +kubernetes test/e2e/reports_, with: {RUN: "TestReports/(kubernetes|first)"}}
      - {name: others, minutes: 15, paths: "+folder kinds/{nomad,swarm}/ test/e2e/reports_", with: {SKIP: "TestReports/(kubernetes|first)"}}

  - target: test-advice
    shows: after a crash loop, a damaged etcd, a lost quorum or a start that fails, the check has one finding, and its command mends the cluster
    protects: repair
    days: 30
    waits: true
    paths: +repair internal/{rules/health,kind/programs}/ test/e2e/advice_
    parts:
      - {name: kubernetes, minutes: 18, paths: +kubernetes, with: {RUN: TestAdvice/kubernetes}}
      - {name: quorum, minutes: 18, paths: +kubernetes, with: {RUN: TestAdvice/quorum}}
      - {name: others, minutes: 18, paths: "+folder kinds/{nomad,postgresql,swarm}/", with: {SKIP: "TestAdvice/(kubernetes|quorum)"}}

  - target: race
    shows: the unit tests of the API and the command line, with the race detector
    protects: repair
    days: 30
    minutes: 15
    paths: cmd/pleiad/ internal/{api,cli,store/imagefile,server/manual}/ internal/control/cluster/{datadisks,volumes}/ internal/control/tenant/accounts/
    maySkip: ^Fuzz

  - target: soak
    shows: random faults from new seeds, in the controller and in each kind's decisions
    protects: repair
    days: 30
    parts:
      - {name: controller, minutes: 12, paths: internal/control/, with: {SOAK: 5m}}
      - {name: kinds, minutes: 12, paths: internal/kind/, with: {SOAK: 1m}}

  - target: simulate
    shows: operations and faults that meet on one cluster, from new seeds and in pairs
    protects: repair
    days: 14
    parts:
      - {name: seeds, minutes: 3, paths: "internal/control/ internal/kind/ test/simulation/"}
      - {name: pairs, minutes: 15, paths: "internal/control/cluster/ internal/kind/lifecycle/"}

  - target: fuzz
    shows: each parser takes ten seconds of new inputs
    protects: repair
    days: 30
    minutes: 20
    paths: internal/{input,rules/manifest,model,store/imagefile}/

  - target: test-fresh
    shows: on a new Debian with only git and make, `make devbox` with PostgreSQL and with Kubernetes (13), and `make test` (12)
    protects: installation
    days: 30
    paths: go.mod Makefile hack/{build,fresh,install}
    maySkip: it_grows_and_shrinks
    parts:
      - {name: devbox, minutes: 10, paths: hack/devbox internal/devbox/ test/install/devbox.sh}
      - {name: kubernetes, minutes: 40, paths: hack/devbox internal/devbox/ test/install/devbox.sh}
      - {name: test, minutes: 60}

  - target: vulncheck
    shows: Go's database has no vulnerability that reaches Pleiad or the Go programs of a Kubernetes node
    protects: installation
    days: 7
    minutes: 10
    paths: go.mod */go.mod */module.mod

  - target: release-test
    shows: the packages and archives have the right files, and the manual's commands verify their signature
    protects: installation
    days: 14
    minutes: 6
    paths: go.mod
    check: deploy/ tools/release/ test/install/{release,signature}_ hack/release attachments.go cmd/pleiad/man

  - target: portable
    shows: the command line compiles for macOS and Windows
    protects: installation
    days: 14
    minutes: 6
    paths: cmd/pleiad/ internal/cli/
    check: go.mod internal/cli/*{windows,darwin,other}

  - target: test-windows
    shows: the command line for Windows logs in, uploads, creates a cluster and writes a kubeconfig, under Wine
    protects: installation
    days: 30
    minutes: 10
    paths: cmd/pleiad/ internal/cli/ test/install/{windows_,wine,offline}

  - target: test-install
    shows: the `.deb`, the `.rpm` and `go install` on Debian 13 with systemd, up to a cluster from a terminal and from Chromium
    protects: installation
    days: 30
    paths: deploy/package/ tools/release/ internal/{rules/setup,cli/wizard}/ test/install/
    parts:
      - {name: package, minutes: 15, with: {SKIP: "TestInstall/(go|package_alone)"}}
      - {name: others, minutes: 15, with: {SKIP: 'TestInstall/^package(_and_page)?\b'}}

  - target: test-upstream
    shows: a cluster from `--from upstream`, with a local web server and a local registry that hold our own builds
    protects: installation
    days: 30
    minutes: 12
    check: nodeimage/{fetch,origin,extension,internal/upstream/,kubernetes/upstream} test/e2e/{upstream_,mirrors_,testdata/publish}

  - target: test-template
    shows: a cluster from an operator's own template with Debian 12 and cloud-init, in a container
    protects: installation
    days: 60
    minutes: 12
    paths: nodeimage/{deb.go,common/} test/e2e/template_

  - target: web-test
    shows: all scenarios of the web page, and its accessibility, in Chromium
    protects: features
    days: 14
    minutes: 6
    unitTests: true
    check: web/ test/webserver/ internal/server/manual/ internal/api/testdata/openapi

  - target: provider-test
    shows: the provider with OpenTofu, against simulated hosts
    protects: features
    days: 14
    minutes: 6
    unitTests: true
    check: go.mod provider/ client/ internal/{rules/manifest,control/files}/ test/terraform/

  - target: slow-scenarios
    shows: the [scenarios](../develop/testing.md#scenarios-on-real-clusters) that `make test` leaves out, such as add-ons, Swarm and containers
    maySkip: /nodes_trust_two_CAs$
    protects: features
    days: 21
    waits: true
    parts:
      - name: add-ons
        minutes: 9
        with: {SCENARIOS: add-ons backups}
        paths: +kubernetes internal/control/cluster/{backups,warm}/ test/e2e/{features,warm,backups,tour}_
        check: +addons examples/web
      - {name: kinds, minutes: 4, with: {SCENARIOS: swarm nomad valkey}, paths: "kinds/{nomad,swarm,valkey}/", check: +folder test/e2e/swarm_}
      - {name: company-network, minutes: 6, with: {SCENARIOS: company-network}, check: internal/kind/*egress test/e2e/egress_}
      - name: company-services
        minutes: 8
        with: {SCENARIOS: company-services}
        check: internal/*{egress,outbound,passwordcheck} *{docker-mtu,gateway-bridge} test/e2e/company
      - name: containers
        minutes: 10
        with: {SCENARIOS: containers}
        check: internal/{docker/,api/docker,control/*solo,node/call} kinds/swarm/{files/,recipe} test/{e2e/containers,e2e/testdata/compose,noderoot/}
      - name: lifecycle
        minutes: 10
        with: {SCENARIOS: lifecycle}
        check: internal/kind/{lifecycle,floating,kubernetes}/ internal/control/cluster/upgrades/ test/e2e/{lifecycle,controlplane,change,rollout}_
      - {name: moves, minutes: 4, with: {SCENARIOS: moves}, check: "internal/{control/infra/moves/,hypervisor/lxd/copy} test/e2e/moves_"}
      - name: nodes
        minutes: 6
        with: {SCENARIOS: nodes}
        check: internal/node/{call,program,terminal} internal/control/cluster/{nodeaccess,servicing,workloads}/ test/e2e/nodes_
      - name: pool-subnet
        minutes: 5
        with: {SCENARIOS: pool-subnet}
        check: internal/control/cluster/admission/{poolsubnets,addresses} test/e2e/poolsubnet_
      - name: settings
        minutes: 15
        with: {SCENARIOS: settings own-network}
        check: internal/kind/kubesettings/ internal/kind/kubernetes/{setting,marks,room,endpoint,ownnetwork,scripts/*{-settings,programs,marks}} test/e2e/settings_
      - {name: shared-etcd, minutes: 4, with: {SCENARIOS: shared-etcd}, check: internal/kind/kubernetes/etcd test/e2e/etcd_}
      - {name: spares, minutes: 10, with: {SCENARIOS: spares}, check: "internal/*/{spare,hostname,grow} test/e2e/spares_"}
      - {name: vsphere, minutes: 6, with: {SCENARIOS: vsphere}, check: "internal/hypervisor/vsphere/ test/{lxdimage,vcenter}/ test/e2e/{vsphere,lab}_"}

  - target: test-kinds
    shows: each folder but Mesos passes [the conformance test of kinds](../develop/adding-a-kind.md#testing-on-real-nodes) in containers
    protects: features
    days: 30
    waits: true
    paths: +folder +trial
    maySkip: /(spark|swarm|rabbitmq|zookeeper)/restore$
    parts:
      - {name: postgresql, minutes: 18, check: kinds/postgresql/, with: {KINDS: kinds/postgresql, RUN: 'TestKinds\b'}}
      - {name: valkey, minutes: 12, check: kinds/valkey/, with: {KINDS: kinds/valkey, RUN: 'TestKinds\b'}}
      - {name: mongodb, minutes: 14, check: kinds/mongodb/, with: {KINDS: kinds/mongodb, RUN: 'TestKinds\b'}}
      - name: hadoop-nodes
        minutes: 20
        computes: true
        paths: kinds/hadoop/
        with: {KINDS: kinds/hadoop, RUN: 'TestKinds\b', SKIP: "TestKinds/hadoop/^(upgrade|restore|replace)"}
      - name: hadoop-data
        minutes: 20
        computes: true
        check: kinds/hadoop/
        with: {KINDS: kinds/hadoop, RUN: 'TestKinds\b', SKIP: "TestKinds/hadoop/^(grow|restart|labels|lose|shrink|replace)"}
      - name: kafka-nodes
        minutes: 20
        computes: true
        paths: kinds/kafka/
        with: {KINDS: kinds/kafka, RUN: 'TestKinds\b', SKIP: "TestKinds/kafka/^(upgrade|restore|replace)"}
      - name: kafka-data
        minutes: 15
        computes: true
        check: kinds/kafka/
        with: {KINDS: kinds/kafka, RUN: 'TestKinds\b', SKIP: "TestKinds/kafka/^(grow|restart|labels|lose|shrink)"}
      - name: cassandra-nodes
        minutes: 20
        computes: true
        paths: kinds/cassandra/
        with: {KINDS: kinds/cassandra, RUN: 'TestKinds\b', SKIP: "TestKinds/cassandra/^(upgrade|restore|replace)"}
      - name: cassandra-data
        minutes: 15
        computes: true
        check: kinds/cassandra/
        with: {KINDS: kinds/cassandra, RUN: 'TestKinds\b', SKIP: "TestKinds/cassandra/^(grow|restart|labels|lose|shrink)"}
      - {name: swarm, minutes: 12, check: kinds/swarm/, with: {KINDS: kinds/swarm, RUN: 'TestKinds\b'}}
      - {name: nomad, minutes: 14, check: kinds/nomad/, with: {KINDS: kinds/nomad, RUN: 'TestKinds\b'}}
      - {name: spark, minutes: 15, check: kinds/spark/, with: {KINDS: kinds/spark, RUN: 'TestKinds\b'}}
      - {name: rabbitmq, minutes: 18, check: examples/rabbitmq/, with: {KINDS: examples/rabbitmq, RUN: 'TestKinds\b'}}
      - {name: zookeeper, minutes: 15, check: examples/zookeeper/, with: {KINDS: examples/zookeeper, RUN: 'TestKinds\b'}}
      - name: first-pages
        minutes: 18
        paths: internal/cli/clustercmd/ test/e2e/firstpages_
        with: {KINDS: kinds/postgresql kinds/valkey kinds/swarm kinds/nomad kinds/spark, RUN: TestFirstPages}
      - name: more-first-pages
        minutes: 12
        paths: internal/cli/clustercmd/ test/e2e/firstpages_
        with: {KINDS: kinds/cassandra kinds/hadoop kinds/kafka, RUN: TestFirstPages}
      - name: certificates
        minutes: 12
        paths: kinds/{postgresql,valkey,swarm}/
        with: {KINDS: kinds/postgresql kinds/valkey kinds/swarm, RUN: TestKindsRenewCertificates}
      - name: more-certificates
        minutes: 20
        paths: kinds/{nomad,spark}/ examples/*/
        with: {KINDS: kinds/nomad kinds/spark examples/rabbitmq examples/zookeeper, RUN: TestKindsRenewCertificates}

  - target: test-database-metrics
    shows: PostgreSQL and Valkey send their metrics to a monitoring store
    protects: features
    days: 60
    waits: true
    minutes: 8
    paths: kinds/{postgresql,valkey}/ nodeimage/kubernetes/addons/monitoring test/e2e/{databasemetrics,monitoring}_

  - target: test-kind-try
    shows: "`kind try` mends a kind, and the examples of `kind init` pass the conformance test"
    protects: features
    days: 60
    paths: +folder internal/cli/kindcmd/{kindtr,examplekinds/}
    maySkip: /restore$
    parts:
      - {name: try, minutes: 8, paths: test/e2e/kindtry_, with: {RUN: TestKindTry}}
      - {name: examples, minutes: 20, paths: +trial, with: {RUN: 'TestKinds\b'}}

  - target: test-kind-image
    shows: an image is built from a folder with a signed repository
    protects: features
    days: 60
    minutes: 6
    paths: nodeimage/{folder,apt,internal/kindrecipe/}

  - target: test-sources
    shows: only allowed sources reach a cluster's API, database, node ports, published ports and load balancers
    protects: features
    days: 30
    waits: true
    paths: +kubernetes +folder internal/{control/infra/firewalls,input/sources}/ kinds/{postgresql,swarm}/ test/e2e/sources_
    parts:
      - {name: all, minutes: 20}

  - target: test-terraform
    shows: the Terraform example is applied to an empty installation with real hosts
    protects: features
    days: 60
    waits: true
    minutes: 12
    paths: provider/ test/e2e/terraform_
    check: deploy/terraform/

  - target: conformance-quick
    shows: the drivers for LXD 5.0, Incus 6.0, libvirt and own machines pass their suite against real daemons, and those for vSphere and EC2 against simulators
    protects: platforms
    days: 14
    minutes: 9
    unitTests: true
    paths: go.mod
    check: internal/{hypervisor,node/machined,node/csi,base/process,testutil}/ nodeimage/kubernetes/modules/network-policy/
    maySkip: ^Test\w*Conformance\w*/

  - target: conformance
    shows: the same, also over HTTPS, and the store on three etcd members
    protects: platforms
    days: 30
    unitTests: true
    maySkip: ^Test\w*Conformance\w*/
    parts:
      - {name: store, minutes: 10, paths: internal/store/, with: {PACKAGES: ./internal/store}}
      - name: drivers
        minutes: 18
        paths: internal/{hypervisor,node/csi,devbox,base/process}/
        with: {PACKAGES: ./internal/hypervisor/... ./internal/node/... ./internal/devbox ./internal/base/process ./nodeimage/...}

  - target: kvm-short
    shows: the node image boots in an emulated VM on libvirt, and its agent registers
    protects: platforms
    days: 21
    minutes: 4
    paths: internal/hypervisor/libvirt/ internal/node/{guest,bootstrap/}
    check: nodeimage/machine test/kvm/{inst,kvm_}

  - target: ova-short
    shows: govmomi's importer accepts the OVA
    protects: platforms
    days: 21
    minutes: 2
    check: nodeimage/{machine,ova} test/ova/
    maySkip: ^Test(Boot|Fork)

  - target: test-machines
    shows: Kubernetes, PostgreSQL and Swarm on plain Debian containers with `pleiad-machine`, and a worker with NFS, iSCSI and AppArmor in an emulated VM
    protects: platforms
    days: 30
    paths: internal/{node/machined,hypervisor/machine}/ test/e2e/own{machines,system,clients}_
    check: cmd/pleiad-machine/ deploy/machine internal/node/machined/{boot/,systemd}
    parts:
      - {name: clusters, minutes: 15, with: {RUN: TestOwnMachines}}
      - {name: system, minutes: 12, with: {RUN: TestOwnSystemIsLeftAlone}}
      - {name: upgrade, minutes: 8, paths: internal/kind/firewall/, with: {RUN: TestOwnMachineOfV060}}
      - {name: vm, minutes: 15, paths: nodeimage/kubernetes/files, with: {RUN: TestOwnVM}}

  - target: test-routed
    shows: on machines with a /32 behind a router, three voters behind HAProxy outlast the replacement of all and the loss of one; ingress at a worker's address; other folders behind a name
    protects: platforms
    days: 30
    paths: internal/node/endpoint/ internal/kind/{floating/,lifecycle/endpoint} test/e2e/routed_
    parts:
      - {name: postgresql, minutes: 15, paths: kinds/postgresql/, with: {KINDS: kinds/postgresql, RUN: TestRoutedPostgreSQL}}
      - {name: kubernetes, minutes: 15, with: {KINDS: "", RUN: TestRoutedKubernetes}}
      - {name: ingress, minutes: 8, paths: nodeimage/kubernetes/addons/ingress/, with: {KINDS: "", RUN: TestRoutedIngress}}
      - name: swarm-valkey
        minutes: 15
        paths: kinds/{swarm,valkey}/ test/e2e/routedkinds_
        with: {KINDS: kinds/swarm kinds/valkey, RUN: TestRoutedKinds}
      - name: nomad-spark
        minutes: 15
        paths: kinds/{nomad,spark}/ test/e2e/routedkinds_
        with: {KINDS: kinds/nomad kinds/spark, RUN: TestRoutedKinds}
      - name: examples
        minutes: 15
        paths: examples/*/ test/e2e/routedkinds_
        with: {KINDS: examples/rabbitmq examples/zookeeper, RUN: TestRoutedKinds}

  - target: test-host
    shows: on an emulated Debian 13 with AppArmor and control groups v2, Incus and LXD run the package's clusters and the devbox, also after a reboot
    protects: platforms
    days: 60
    paths: internal/hypervisor/lxd/ deploy/package/ nodeimage/common/ test/host/
    parts:
      - {name: incus-postgresql, minutes: 12, paths: kinds/postgresql/ internal/control/cluster/trials/, with: {RUN: TestPackage/incus-postgresql}}
      - {name: incus-swarm, minutes: 12, paths: kinds/swarm/, with: {RUN: TestPackage/incus-swarm}}
      - {name: incus-kubernetes, minutes: 12, paths: nodeimage/kubernetes/files, with: {RUN: TestPackage/incus-kubernetes}}
      - {name: lxd-postgresql, minutes: 12, paths: kinds/postgresql/ internal/control/cluster/trials/, with: {RUN: TestPackage/lxd-postgresql}}
      - {name: lxd-swarm, minutes: 12, paths: kinds/swarm/, with: {RUN: TestPackage/lxd-swarm}}
      - {name: lxd-kubernetes, minutes: 12, paths: nodeimage/kubernetes/files, with: {RUN: TestPackage/lxd-kubernetes}}
      - {name: incus-devbox, minutes: 16, paths: internal/devbox/, with: {RUN: TestDevbox/incus}}
      - {name: lxd-devbox, minutes: 16, paths: internal/devbox/, with: {RUN: TestDevbox/lxd}}

  - target: test-incus
    shows: a Kubernetes cluster on Incus 6.0
    protects: platforms
    days: 30
    minutes: 6
    paths: internal/hypervisor/lxd internal/hypervisor/lxd/lxdhost/ test/incus/

  - target: test-kvm
    shows: in emulated VMs, a control plane, a worker with NFS and a volume that was saved on LXD, containers, a company's services, and the boot of the OVA's disk
    protects: platforms
    days: 60
    paths: internal/hypervisor/libvirt/ nodeimage/{machine,common/} test/kvm/
    maySkip: ^Test(LXD|Devices)
    parts:
      - {name: cluster, minutes: 15, with: {RUN: TestCluster|TestLXD}}
      - {name: containers, minutes: 18, paths: internal/docker/, with: {RUN: TestContainers|TestCompanyServices}}
      - {name: worker, minutes: 12, paths: test/e2e/workervm_, with: {RUN: TestWorkerInVM}}
      - {name: ova, minutes: 12, paths: test/ova/, with: {RUN: TestBoot|TestFork|TestImport}}

  - target: test-kinds-kvm
    shows: each folder but Mesos in emulated VMs with control groups v2, through a power cut and the replacement of all nodes
    protects: platforms
    days: 90
    paths: nodeimage/{machine,folder,common/} test/e2e/machines_
    maySkip: /enlarge_the_disk$
    parts:
      - {name: postgresql, minutes: 20, paths: kinds/postgresql/, with: {KINDS: kinds/postgresql}}
      - {name: valkey, minutes: 12, paths: kinds/valkey/, with: {KINDS: kinds/valkey}}
      - {name: swarm, minutes: 15, paths: kinds/swarm/, with: {KINDS: kinds/swarm}}
      - {name: nomad, minutes: 20, paths: kinds/nomad/, with: {KINDS: kinds/nomad}}
      - {name: spark, minutes: 20, paths: kinds/spark/, with: {KINDS: kinds/spark}}
      - {name: rabbitmq, minutes: 20, paths: examples/rabbitmq/, with: {KINDS: examples/rabbitmq}}
      - {name: zookeeper, minutes: 15, paths: examples/zookeeper/, with: {KINDS: examples/zookeeper}}

  - target: test-devices
    shows: libvirt and VFIO pass QEMU's `edu` device to VMs, on an emulated host with an IOMMU
    protects: platforms
    days: 90
    minutes: 20
    check: internal/hypervisor/libvirt/{cards.go,passthrough,libvirttest/emulated} internal/testutil/borrowed/ test/kvm/devices_

  - target: test-openstack
    shows: the driver against OpenStack Zed with fake servers; a trial node and PostgreSQL in an emulated one, with encrypted volumes, also behind a floating IP
    protects: platforms
    days: 60
    paths: +drivers
    check: test/{lab,openstack}/ internal/hypervisor/{cloudkit,openstack}/
    maySkip: /conformance/
    parts:
      - {name: driver, minutes: 8, with: {SKIP: TestOpenStack/cluster}}
      - {name: emulated, minutes: 12, paths: internal/kind/diskspace/, with: {RUN: TestOpenStack/^cluster}}
      - {name: floating-ip, minutes: 12, paths: "internal/{node/endpoint,control/cluster/endpoints}/", with: {RUN: TestOpenStack/nat-cluster}}

  - target: test-ec2
    shows: the driver against moto 5.1, Kubernetes and Swarm in containers behind it, and a trial node and PostgreSQL in an emulated machine
    protects: platforms
    days: 60
    paths: +drivers
    check: test/{ec2,lab,lxdimage}/ internal/{hypervisor/ec2/,node/ec2,control/cluster/endpoints/}
    maySkip: /conformance/
    parts:
      - {name: driver, minutes: 3, with: {RUN: TestDriver}}
      - {name: emulated, minutes: 10, paths: internal/kind/diskspace/, with: {RUN: TestEmulatedNodes}}
      - {name: clusters, minutes: 18, with: {RUN: TestClusters|TestSwarm}}

  - target: test-ironic
    shows: the driver against Ironic 21.4 with fake hardware; an emulated machine gets a swarm with `direct` and UEFI, also with Secure Boot and software RAID, and a trial node with `ansible` and BIOS
    protects: platforms
    days: 60
    paths: +drivers
    check: test/{ironic,lab}/ internal/hypervisor/{cloudkit,ironic}/
    maySkip: /conformance/
    parts:
      - {name: driver, minutes: 10, with: {RUN: TestDriver}}
      - {name: direct, minutes: 15, with: {RUN: TestDirect}}
      - {name: hardware, minutes: 20, paths: nodeimage/machine, with: {RUN: TestHardware}}
      - {name: ansible, minutes: 20, with: {RUN: TestAnsible}}

  - target: test-providers
    shows: the manual's recipes for sign-in, against Samba 4.17 and Dex
    protects: platforms
    days: 90
    paths: internal/auth/idp/
    parts:
      - {name: samba, minutes: 4, with: {SKIP: Dex}}
      - {name: dex, minutes: 2, with: {SKIP: Samba}}

  - target: conformance-kubernetes
    shows: "[Kubernetes' conformance tests](#kubernetes)"
    protects: platforms
    days: 90
    paths: nodeimage/kubernetes/{files,modules,versions} internal/kind/kubernetes/ test/conformance/
    parts:
      - {name: api, minutes: 12, with: {FOCUS: '\[sig-api'}}
      - {name: apps, minutes: 15, with: {FOCUS: '\[sig-a([^p]|p[^i])'}}
      - {name: nodes, minutes: 15, with: {FOCUS: '\[sig-[b-r]'}}
      - {name: others, minutes: 15, with: {FOCUS: '\[sig-[^a-r]'}}

  - target: test-yarn
    shows: with the programs of an operator's release of Hadoop, MapReduce and Spark run on YARN, which keeps its state through a failover
    protects: platforms
    days: 90
    minutes: 15
    needs: HADOOP
    paths: kinds/hadoop/ test/e2e/hadoop_

  - target: test-mesos
    shows: Mesos from an operator's package passes the conformance test of kinds
    protects: platforms
    days: 90
    minutes: 20
    needs: MESOS
    paths: kinds/mesos/
    maySkip: /restore$
