# The recipes of the slow targets. targets.yaml splits them into parts, and says when each is due.
# The Makefile includes this file; see docs/develop/slow-tests.md.

.PHONY: portable
portable: ## compile and lint the command line for macOS and Windows
	@hack/install go
	GOGC=400 GOOS=darwin GOARCH=arm64 go build -ldflags "$(LDFLAGS)" -o bin/darwin/ ./cmd/pleiad
	GOGC=400 GOOS=windows GOARCH=amd64 go build -ldflags "$(LDFLAGS)" -o bin/windows/ ./cmd/pleiad
	@hack/install lint
	hack/lint-code other-systems

.PHONY: test-windows
test-windows: go ## use the command line for Windows under Debian 13's Wine
	@hack/install fresh test
	test/install/wine.sh dist/wine
	GOGC=400 GOOS=windows GOARCH=amd64 go build -ldflags "$(LDFLAGS)" -o bin/windows/ ./cmd/pleiad
	GOGC=400 go build -ldflags "$(LDFLAGS)" -o bin/webserver ./test/webserver
	PLEIAD_WINE=$(CURDIR)/dist/wine PLEIAD_WINDOWS=$(CURDIR)/bin/windows/pleiad.exe PLEIAD_WEBSERVER=$(CURDIR)/bin/webserver \
		$(TEST) -count=1 -exec $(CURDIR)/test/install/offline.sh -v -run TestWindows ./test/install

.PHONY: race
race: go ## run the heavy unit tests with the race detector
	@hack/install test image
	@$(call on,$(RACE) -timeout 20m,$(call list,$(HEAVY)))

.PHONY: web-test
web-test: webserver ## test the web page in Chromium
	@hack/install browser
	$(NPM) test

# These tests mostly wait, so four can share two cores. Go's test cache does not see the daemons:
# after an upgrade of one, run conformance.
.PHONY: conformance-quick
conformance-quick: go ## like conformance, without the repeated cases and those that unit has
	@hack/install test run lxd incus image kvm
	@$(call on,$(RACE) -p 4 -timeout 20m -skip '$(REPEATED)',$(filter-out $(call list,$(SIMULATED) ./internal/devbox ./internal/store),$(call list,$(CONFORMANCE))))
	@$(call on,$(TEST) -parallel 8,$(call list,$(SIMULATED)))

.PHONY: conformance
conformance: go ## test the store and the drivers against real etcd, LXD and libvirt daemons
	@hack/install test run lxd incus image kvm
	@$(call on,$(RACE) -count=1 -timeout 20m,$(call list,$(CONFORMANCE)))

.PHONY: soak-short
soak-short: ## inject a few rounds of random faults, with the race detector
	@hack/install go test
	$(RACE) -count=1 -run '^TestSoak$$' $(CONTROL)

.PHONY: faults-quick
faults-quick: ## inject two faults into a three-server installation
	@hack/install go test
	$(RACE) -count=1 -timeout 20m -v ./test/faults -quick

.PHONY: faults
faults: go ## kill controllers at every step, and each part of a three-server installation
	@hack/install go test
	@$(call on,$(RACE) -count=1 -parallel 4 -timeout 20m,$(call list,$(CONTROL)))
	@$(call on,$(RACE) -count=1 -timeout 20m -v,$(call list,./test/faults/...))

e2e ova-short: export PLEIAD_MACHINE_IMAGE = $(CURDIR)/$(MACHINE_IMAGE)

.PHONY: ova-short
ova-short: machine-image ## import the appliance into a simulated vSphere
	@hack/install test
	$(TEST) -count=1 -short ./test/ova

.PHONY: slow-scenarios
slow-scenarios: ## run the scenarios that e2e-quick leaves out
	$(MAKE) --no-print-directory scenario NAME='$(SCENARIOS)'

.PHONY: e2e
e2e: image swarm-image $(if $(findstring VSphere,$(or $(RUN),VSphere)),machine-image) ## test real clusters in long and repeated cases
	@hack/install run lxd test
	$(E2E)

kvm-short test-devices test-ec2 test-ironic test-kvm test-openstack: export PLEIAD = $(CURDIR)/bin/pleiad
kvm-short test-ec2 test-kvm: export PLEIAD_MACHINE_IMAGE = $(CURDIR)/$(MACHINE_IMAGE)

.PHONY: kvm-short
kvm-short: machine-image ## boot the node image on libvirt until its agent registers
	@hack/install run lxd test kvm
	$(TEST) -count=1 -timeout 20m -v -run TestNodeRegisters ./test/kvm

.PHONY: test-devices
test-devices: build ## pass emulated PCI devices through libvirt, on a host that is an emulated VM
	@hack/install run test kvm
	$(TEST) -count=1 -timeout 1h -v -run TestDevices ./test/kvm

test-ec2 test-ironic test-kvm: export PLEIAD_SWARM_IMAGE = $(CURDIR)/$(SWARM_MACHINE_IMAGE)
test-ec2 test-openstack: export PLEIAD_POSTGRESQL_IMAGE = $(CURDIR)/dist/kvm/postgresql.tar

.PHONY: test-ec2
test-ec2: $(if $(findstring Clusters,$(or $(RUN),Clusters)),machine-image swarm-machine-image)
test-ec2: postgresql-machine-image ## test the driver against moto, an imitation of EC2, with real nodes behind it
	@hack/install run lxd test kvm ec2 psql
	$(TEST) -count=1 -timeout 1h -v ./test/ec2

.PHONY: test-ironic
test-ironic: export PLEIAD_IRONIC_AGENT = $(CURDIR)/dist/ironic-agent
test-ironic: export PLEIAD_HARDWARE_IMAGE = $(CURDIR)/dist/hardware/swarm.tar
test-ironic: swarm-machine-image ## test the driver against a real Ironic, and deploy nodes to an emulated machine
	@hack/install run test kvm ironic fresh
	$(if $(findstring Hardware,$(or $(RUN),Hardware)),$(call kind_images,kinds/swarm) KIND_IMAGES=dist/hardware IMAGE_FLAGS='--format qcow2 --hardware')
	test/ironic/agent-system.sh $$PLEIAD_IRONIC_AGENT
	$(TEST) -count=1 -timeout 2h -v ./test/ironic

# The test takes files from these packages. Installing them would set up the system's own services.
.PHONY: test-openstack
test-openstack: export PLEIAD_OPENSTACK_PACKAGES = $(CURDIR)/dist/openstack
test-openstack: postgresql-machine-image ## test the driver against real services of OpenStack, with a database in an emulated machine
	@hack/install run test kvm openstack psql
	rm -rf dist/openstack && mkdir dist/openstack && cd dist/openstack && apt-get -qq download cinder-common glance-common neutron-common nova-common
	$(TEST) -count=1 -timeout 1h -v ./test/openstack

.PHONY: test-kvm
test-kvm: image machine-image swarm-machine-image ## test real VMs, a cluster and containers on libvirt
	@hack/install run lxd test kvm lxd-vm storage-servers
	$(TEST) -count=1 -p 1 -timeout 2h -v ./test/kvm ./test/ova
	$(if $(findstring Worker,$(or $(RUN),Worker)),$(E2E) -quick -machines -run '$(or $(RUN),TestWorkerInVM)')

# make builds the release, because that can outlast a test's deadline.
.PHONY: release-test
release-test: build ## check the contents of the packages
	@hack/install release signing tofu
	rm -rf bin/release
	DIST=bin/release PROGRAM=bin/pleiad PLATFORMS=linux/$$(go env GOARCH) hack/release
	PLEIAD_RELEASE=$(CURDIR)/bin/release $(TEST) -count=1 -run TestRelease ./test/install

provider-test test-terraform: export PLEIAD_PROVIDER = $(CURDIR)/bin/terraform-provider-pleiad

.PHONY: provider-test
provider-test: provider ## test the provider with OpenTofu, against a server with simulated hosts
	@hack/install tofu test
	cd provider && $(TEST)
	$(TEST) -count=1 -timeout 20m ./test/terraform

.PHONY: test-terraform
test-terraform: provider image ## apply the Terraform example to an empty installation with real hosts
	@hack/install run lxd test tofu tofu-providers
	$(call kind_images,kinds/postgresql)
	$(E2E) -run TestTerraformExample

.PHONY: test-install
test-install: image $(WEB_PACKAGES) ## build clusters from the package on Debian 13, and from go install
	@hack/install run lxd test release browser install-test
	PLEIAD=$(CURDIR)/bin/pleiad PLEIAD_NODE_IMAGE=$(CURDIR)/$(IMAGE) $(TEST) -count=1 -timeout 60m -v -run TestInstall ./test/install

.PHONY: test-host
test-host: export PLEIAD_HOST_DISKS = $(CURDIR)/dist/hosts
test-host: export PLEIAD_HOST_FILES = $(CURDIR)/bin/host
test-host: core-image ## install the package, and start a devbox, on an emulated Debian 13 with Incus or LXD
	@hack/install release emulated-host
	$(call kind_images,kinds/postgresql kinds/swarm)
	[ bin/host/SHA256SUMS -nt bin/pleiad ] || { rm -rf bin/host && DIST=bin/host PROGRAM=bin/pleiad FORMATS=deb PLATFORMS=linux/amd64 hack/release; }
	ln -f dist/postgresql.tar dist/swarm.tar bin/host && ln -f $(CORE_IMAGE) bin/host/kubernetes.tar
	$(TEST) -count=1 -timeout 3h -v ./test/host $(HOST_FLAGS)

.PHONY: test-incus
test-incus: image ## test the driver and a real cluster on Incus
	@hack/install run incus test
	PLEIAD_DEVBOX_DAEMON=incus $(TEST) -count=1 -run 'TestOnTheHost|TestConnectAndTrust' ./internal/hypervisor/lxd
	PLEIAD=$(CURDIR)/bin/pleiad PLEIAD_NODE_IMAGE=$(CURDIR)/$(IMAGE) $(TEST) -count=1 -timeout 20m -v ./test/incus

.PHONY: test-providers
test-providers: ## sign in at a real Samba domain controller, and at the Dex in PLEIAD_DEX or on the PATH
	@hack/install go test samba
	PLEIAD_REAL_PROVIDERS=1 $(TEST) -count=1 -timeout 20m -v -run '^TestReal(Dex|Samba)$$' ./internal/control/tenant/accounts

# These need no add-ons, so they take the image that `make test` has built.
test-databases test-essentials test-kinds test-kinds-kvm: E2E_IMAGE = $(CORE_IMAGE)
test-histories test-large-database test-machines test-recovery test-server-upgrade: E2E_IMAGE = $(CORE_IMAGE)

# These need no Kubernetes, which takes long to compile, so their devbox starts with the image of PostgreSQL.
test-cassandra test-hadoop test-kafka test-mongodb test-yarn: E2E_IMAGE = dist/postgresql.tar

.PHONY: test-kinds
test-kinds: core-image kind-images ## take a cluster of each folder in KINDS through its life
	@hack/install run lxd test
	$(E2E) -run '$(or $(RUN),TestKinds)' -kinds '$(abspath $(KINDS))' $(E2E_FLAGS)

.PHONY: test-kind-try
test-kind-try: ## mend a kind with "kind try", and take the examples of "kind init" through their lives
	$(MAKE) --no-print-directory test-kinds KINDS='$(wildcard internal/cli/kindcmd/examplekinds/*)' RUN='$(or $(RUN),TestKindTry|TestKinds\b)'

.PHONY: test-ageing
test-ageing: ## repeat the periodic jobs of Kubernetes and of each folder in KINDS, ROUNDS (200) times; nothing may grow
	$(MAKE) --no-print-directory test-kinds RUN='$(or $(RUN),TestKindsAge)' E2E_FLAGS='-age-rounds $(or $(ROUNDS),200) -age-validity $(or $(VALIDITY),1m)'

.PHONY: test-partitions
test-partitions: ## cut a minority of the voters off from a cluster of each folder in KINDS
	$(MAKE) --no-print-directory test-kinds RUN=TestPartitions

.PHONY: test-keys
test-keys: ## rotate all keys of Kubernetes and of each folder in KINDS while clients use them
	$(MAKE) --no-print-directory test-kinds RUN='$(or $(RUN),TestKeys)'

.PHONY: test-sources
test-sources: image ## send packets to clusters with allowed sources, also to load balancers and published ports
	@hack/install run lxd test
	$(call kind_images,kinds/swarm kinds/postgresql)
	$(E2E) -run '$(or $(RUN),TestSources)' -kinds ''

.PHONY: test-lost-quorum
test-lost-quorum: ## recover Kubernetes and each folder in KINDS from a survivor and from a backup
	$(MAKE) --no-print-directory test-kinds RUN='$(or $(RUN),TestLostQuorum)'

.PHONY: test-kinds-kvm
test-kinds-kvm: core-image ## run each folder in KINDS in emulated virtual machines
	@hack/install run lxd test disk kvm
	$(MAKE) --no-print-directory --old-file=build kind-images KIND_IMAGES=dist/kvm IMAGE_FLAGS='--format lxd,qcow2 $(IMAGE_FLAGS)'
	$(E2E) -run '$(or $(RUN),TestKindsInVMs)' -machines -kinds '$(abspath $(KINDS))' -kind-images $(CURDIR)/dist/kvm

.PHONY: test-essentials
test-essentials: core-image ## delete what Pleiad relies on in real clusters
	@hack/install run lxd test
	$(call kind_images,kinds/nomad kinds/postgresql)
	$(E2E) -run '$(or $(RUN),TestEssentials)' -essentials

.PHONY: test-reports
test-reports: image ## replay public bug reports on real Kubernetes, Nomad and Swarm clusters
	@hack/install run lxd test
	$(call kind_images,kinds/nomad kinds/swarm)
	$(E2E) -run '$(or $(RUN),TestReports)' -reports

.PHONY: test-advice
test-advice: E2E_IMAGE = $(CORE_IMAGE)
test-advice: core-image ## damage real clusters, and mend them with the command that their check prints
	@hack/install run lxd test
	$(call kind_images,kinds/swarm kinds/nomad kinds/postgresql)
	$(E2E) -run '$(or $(RUN),TestAdvice)' -advice

.PHONY: test-databases
test-databases: core-image ## fill, damage and cut off real PostgreSQL and Valkey clusters
	@hack/install run lxd test django
	$(call kind_images,kinds/postgresql kinds/valkey)
	$(E2E) -run '$(or $(RUN),TestDatabases|TestOperationsMeet|TestMistakes|TestRestoreTests|TestApplicationNeeds|TestImports)' -databases

.PHONY: test-cassandra
test-cassandra: build ## take real Cassandra clusters through losses, resizes and an upgrade while a client writes
	@hack/install run lxd test
	$(call kind_images,kinds/postgresql kinds/cassandra)
	$(if $(findstring upgrade,$(or $(RUN),upgrade)),bin/pleiad image build cassandra --file dist/cassandra-earlier.tar --cache-dir $(CACHE) \
	  --version v5.0.6 --source cassandra=kinds/cassandra/test/earlier.lock)
	$(E2E) -run '$(or $(RUN),TestCassandra)' -databases

.PHONY: test-hadoop
test-hadoop: build ## take real Hadoop clusters through losses, resizes and an upgrade while a client writes
	@hack/install run lxd test
	$(call kind_images,kinds/postgresql kinds/hadoop)
	$(if $(findstring upgrade,$(or $(RUN),upgrade)),bin/pleiad image build hadoop --file dist/hadoop-earlier.tar --cache-dir $(CACHE) \
	  --version v3.4.3 --source hadoop=kinds/hadoop/test/earlier.lock)
	$(E2E) -run '$(or $(RUN),TestHadoop)' -databases

.PHONY: test-yarn
test-yarn: build ## run MapReduce and Spark on a real Hadoop cluster, with Apache's binary release in HADOOP
	@hack/install run lxd test
	$(call kind_images,kinds/postgresql kinds/spark)
	bin/pleiad image build hadoop --file dist/hadoop-yarn.tar --cache-dir $(CACHE) \
	  --source distribution=$(or $(HADOOP),$(error set HADOOP to the path of hadoop-3.5.0.tar.gz))
	$(E2E) -run TestYARN -databases

.PHONY: test-kafka
test-kafka: build ## take real Kafka clusters through losses, resizes and an upgrade while a client writes
	@hack/install run lxd test
	$(call kind_images,kinds/postgresql kinds/kafka)
	$(if $(findstring upgrade,$(or $(RUN),upgrade)),bin/pleiad image build kafka --file dist/kafka-earlier.tar --cache-dir $(CACHE) \
	  --version v4.3.2 --source kafka=kinds/kafka/test/earlier.lock)
	$(E2E) -run '$(or $(RUN),TestKafka)' -databases

.PHONY: test-mongodb
test-mongodb: build ## take real MongoDB clusters through losses, restores to a time and an upgrade while a client writes
	@hack/install run lxd test
	$(call kind_images,kinds/postgresql kinds/mongodb)
	$(if $(findstring upgrade,$(or $(RUN),upgrade)),bin/pleiad image build mongodb --file dist/mongodb-earlier.tar --cache-dir $(CACHE) \
	  --version v7.0.34 --source mongodb=kinds/mongodb/test/earlier.lock)
	$(E2E) -run '$(or $(RUN),TestMongoDB)' -databases

.PHONY: test-database-metrics
test-database-metrics: image ## send the metrics of real PostgreSQL and Valkey clusters to a monitoring store
	@hack/install run lxd test
	$(call kind_images,kinds/postgresql kinds/valkey)
	$(E2E) -run '$(or $(RUN),TestDatabaseMetrics)' -databases

.PHONY: test-recovery
test-recovery: core-image ## restore a real PostgreSQL to points in time, and from an S3 server after Pleiad is lost
	@hack/install run lxd test
	$(call kind_images,kinds/postgresql)
	$(E2E) -run '$(or $(RUN),TestRecovery)' -databases

.PHONY: test-large-database
test-large-database: core-image ## take a throttled PostgreSQL with GB (8) of data through a backup, a restore, new standbys and a failover
	@hack/install run lxd test
	$(call kind_images,kinds/postgresql)
	$(E2E) -run TestLargeDatabase -databases -database-gb $(or $(GB),8)

.PHONY: test-histories
test-histories: core-image ## take a real PostgreSQL through SEEDS (3) random histories, from SEED on, and compare its copies with them
	@hack/install run lxd test
	$(call kind_images,kinds/postgresql)
	$(E2E) -run '$(or $(RUN),TestHistories|TestHandovers)' -databases -history-seeds $(or $(SEEDS),3) -history-seed $(or $(SEED),0)

.PHONY: test-mesos
test-mesos: ## like test-kinds for Mesos, with the Debian package MESOS
	$(MAKE) test-kinds KINDS=kinds/mesos IMAGE_FLAGS='--source mesos=$(or $(MESOS),$(error set MESOS to the path of a Debian package of Mesos))'

.PHONY: test-template
test-template: export PLEIAD_NODE_PACKAGE = $(CURDIR)/dist/pleiad-node.deb
test-template: image ## test a cluster from a Debian system with the node package
	@hack/install run lxd test
	bin/pleiad image build kubernetes --version $(KUBERNETES) --format deb --file $(PLEIAD_NODE_PACKAGE) --cache-dir $(CACHE)
	$(E2E) -run TestOwnTemplate

.PHONY: test-machines
test-machines: export PLEIAD_IMAGE_CACHE = $(CACHE)
test-machines: core-image swarm-image ## run clusters on plain Debian containers and a VM that have the package pleiad-machine
	@hack/install run lxd test release kvm storage-servers
	$(call kind_images,kinds/postgresql)
	$(WITH_MACHINE_PACKAGE) $(E2E) -run '$(or $(RUN),TestOwnMachine|TestOwnSystem|TestOwnVM)'

WITH_MACHINE_PACKAGE = rm -rf bin/machines/$(PART) && \
  DIST=bin/machines/$(PART) PROGRAM=bin/pleiad FORMATS=deb PLATFORMS=linux/$$(go env GOARCH) hack/release && \
  PLEIAD_MACHINE_PACKAGE=$$(echo $(CURDIR)/bin/machines/$(PART)/pleiad-machine_*.deb)

ROUTED_INGRESS := $(findstring Ingress,$(or $(RUN),Ingress))
.PHONY: test-routed
test-routed: E2E_IMAGE = $(if $(ROUTED_INGRESS),$(IMAGE),$(CORE_IMAGE))
test-routed: $(if $(ROUTED_INGRESS),image,core-image) ## run clusters behind a load balancer or a name, on machines that have only a /32
	@hack/install run lxd test release haproxy psql
	$(call kind_images,$(KINDS))
	$(WITH_MACHINE_PACKAGE) $(E2E) -run '$(or $(RUN),TestRouted)' -kinds '$(abspath $(KINDS))'

.PHONY: test-kind-image
test-kind-image: ## build an image from a folder with a signed repository, and look into it
	@hack/install go test image
	PLEIAD_IMAGE_CACHE=$(CACHE) $(TEST) -count=1 -timeout 30m -run TestBuildFolder ./nodeimage

.PHONY: test-upgrade
test-upgrade: export PLEIAD_IMAGE_CACHE = $(CACHE)
test-upgrade: KINDS := kinds/nomad kinds/spark kinds/swarm kinds/valkey
test-upgrade: image ## upgrade add-ons, Kubernetes under load, and the kinds in KINDS from Debian 12
	@hack/install run lxd test
	$(call kind_images,$(KINDS))
	$(E2E) -run '$(or $(RUN),TestUpgrade)' -kinds '$(abspath $(KINDS))'

.PHONY: test-upstream
test-upstream: image ## build an image from local mirrors of upstream without Go, and run a cluster on it
	@hack/install run lxd test release
	$(E2E) -run TestUpstream -upstream

.PHONY: test-server-upgrade
test-server-upgrade: export PLEIAD_IMAGE_CACHE = $(CACHE)
test-server-upgrade: core-image ## upgrade the last release's server under running clusters
	@hack/install image run lxd test
	$(E2E) -run '$(or $(RUN),TestServerUpgrade)'

.PHONY: test-major-upgrade
test-major-upgrade: E2E_IMAGE = $(CORE_IMAGE)
test-major-upgrade: export PLEIAD_IMAGE_CACHE = $(CACHE)
test-major-upgrade: core-image ## upgrade real clusters from PostgreSQL 17 to 18, one of them from v0.6.0
	@hack/install image run lxd test postgresql-18
	$(call kind_images,kinds/postgresql)
	$(E2E) -run '$(or $(RUN),TestMajorUpgrade)' -databases $(E2E_FLAGS)

.PHONY: conformance-kubernetes
# A part gets a new cluster, because a run leaves out the tests that its cluster has passed.
conformance-kubernetes: export CLUSTER ?= $(if $(PART),conformance,demo)
conformance-kubernetes: ## run Kubernetes' conformance tests on the devbox
	@hack/install conformance
	$(MAKE) --no-print-directory devbox KIND=kubernetes FROM=source DEVBOX_FLAGS="--cluster $$CLUSTER"
	test/conformance/build $(KUBERNETES) dist/conformance-$(KUBERNETES)
	test/conformance/run dist/conformance-$(KUBERNETES)
	$(if $(PART),eval "$$(bin/pleiad devbox env)" && pleiad --yes cluster delete "$$CLUSTER" --delete-volumes)

.PHONY: fuzz
fuzz: ## run every fuzz target for FUZZTIME (10s)
	@hack/install go test
	hack/fuzz $(or $(FUZZTIME),10s) $(PACKAGES:%/...=%)

.PHONY: soak
soak: export PLEIAD_SOAK = $(or $(SOAK),10m)
soak: ## inject random faults, also for a time in SOAK; see docs/develop/testing.md
	@hack/install go test
	$(if $(filter kinds,$(PART)),,$(RACE) -count=1 -timeout 0 -v -run 'TestSoak|TestContention' $(CONTROL))
	$(if $(filter controller,$(PART)),,$(TEST) -count=1 -timeout 0 -run 'TestConverges|TestQuorum|TestTellsTheTruth' ./internal/kind/...)

.PHONY: simulate
simulate: export PLEIAD_MOVES = $(or $(MOVES),1000000)
simulate: export PLEIAD_SEED = $(SEED)
simulate: export PLEIAD_PAIRS = 1
simulate: go ## simulate operations that meet on one cluster: MOVES moves from SEED, and each pair; see docs/develop/simulation.md
	$(if $(filter pairs,$(PART)),,$(TEST) -count=1 -timeout 0 -v -run TestSeeds ./test/simulation)
	$(if $(filter seeds,$(PART)),,$(TEST) -count=1 -timeout 0 -run TestPairs ./test/simulation)

.PHONY: vulncheck
vulncheck: ## look for known vulnerabilities in the modules, and in the programs of a node
	@hack/install go curl
	@hack/vulncheck $(IMAGE)

FRESH_devbox := trixie 'test/install/devbox.sh KIND=postgresql'
FRESH_kubernetes := trixie 'test/install/devbox.sh FROM=source'
FRESH_test := bookworm 'make test'

.PHONY: test-fresh
test-fresh: ## run the README's commands on a new Debian with only git and make
	@hack/install fresh
	hack/fresh $(or $(FRESH_$(PART)),$(error run test-fresh/devbox, test-fresh/kubernetes or test-fresh/test))
