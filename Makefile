# `make devbox` starts Pleiad and a cluster on this machine. `make test` is what CI runs.
# As root on Debian 12 or 13, both install what they need. `make help` lists the other targets.

SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
# A nested make must get the same PATH, on which the results in Go's test cache depend.
ifeq ($(findstring /usr/local/go/bin,$(PATH)),)
export PATH := $(PATH):/usr/local/go/bin
endif

# The program, the linters, the tests and the image builder use the same compiler settings,
# so that they share Go's build cache. None of them needs debug information.
export CGO_ENABLED := 0
export GOFLAGS += -trimpath -gcflags=all=-dwarf=false

LDFLAGS := -s -w -X github.com/pleiad/pleiad/internal/version.revision=$(shell hack/revision)

# The servers that tests start must not read the settings of an installed one.
export PLEIAD_SERVER_CONFIG := /dev/null

KUBERNETES := v1.37.1
IMAGE := dist/kubernetes-$(KUBERNETES).tar
# The same image with disks for VMs. It is four times as large, so LXD's tests do not use it.
MACHINE_IMAGE := dist/kubernetes-$(KUBERNETES)-all.tar
SWARM := v26.1.5
SWARM_IMAGE := dist/swarm-$(SWARM).tar
SWARM_MACHINE_IMAGE := dist/swarm-$(SWARM)-all.tar
# The image builder's cache; see docs/develop/node-images.md. Remove it to build from scratch.
CACHE ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/pleiad/nodeimage

.PHONY: help
help: ## list the targets
	@grep -hE '^[a-z0-9-]+:.*##' $(MAKEFILE_LIST) | sed -E 's/:.*##/\t/' | expand -t 24

# RUN selects Go tests by name in every target, and PACKAGES selects the packages of unit and conformance.
RUN ?=
PACKAGES ?= ./...
list = $(shell PATH='$(PATH)' go list -find $(1))
# $(call on,COMMAND,IMPORT PATHS) runs the command on those that PACKAGES selects, if there are any.
on = $(call if_any,$(1),$(filter $(call list,$(PACKAGES)),$(2)))
if_any = $(if $(2),$(1) $(2))
# EACH makes all targets after it, also if one fails. A "+" before it lets `make -n` show their commands.
EACH = $(MAKE) --no-print-directory --keep-going

.PHONY: go
go:
	@hack/install go

NPM := npm --prefix web --silent
WEB_PACKAGES := web/node_modules/.package-lock.json

$(WEB_PACKAGES): web/package-lock.json
	@hack/install web
	npm --prefix web ci

# The built page is committed, so that building the program needs no Node.js.
.PHONY: web
web: $(WEB_PACKAGES) ## check the types of the web page, and build it into web/dist
	$(NPM) run build

.PHONY: build
build: go ## build the program: bin/pleiad
	GOGC=400 go build -ldflags "$(LDFLAGS)" -o bin/pleiad ./cmd/pleiad

.PHONY: provider
provider: go ## build the provider for Terraform and OpenTofu: bin/terraform-provider-pleiad
	GOGC=400 go -C provider build -ldflags "$(LDFLAGS)" -o ../bin/terraform-provider-pleiad .

.PHONY: portable
portable: ## compile the command line for macOS and Windows
	@hack/install go
	GOGC=400 GOOS=darwin GOARCH=arm64 go build -ldflags "$(LDFLAGS)" -o bin/darwin/ ./cmd/pleiad
	GOGC=400 GOOS=windows GOARCH=amd64 go build -ldflags "$(LDFLAGS)" -o bin/windows/ ./cmd/pleiad

.PHONY: image
image: build ## build the Kubernetes node image
	@hack/install image
	@mkdir -p $(dir $(IMAGE))
	bin/pleiad image build kubernetes --version $(KUBERNETES) --file $(IMAGE) --cache-dir $(CACHE)

.PHONY: machine-image
machine-image: build ## build the Kubernetes node image for LXD, KVM and vSphere
	@hack/install image disk
	@mkdir -p $(dir $(MACHINE_IMAGE))
	bin/pleiad image build kubernetes --version $(KUBERNETES) --format lxd,qcow2,ova --file $(MACHINE_IMAGE) --cache-dir $(CACHE)

.PHONY: swarm-image
swarm-image: build ## build the Docker Swarm node image
	@hack/install image
	@mkdir -p $(dir $(SWARM_IMAGE))
	bin/pleiad image build swarm --version $(SWARM) --file $(SWARM_IMAGE) --cache-dir $(CACHE)

.PHONY: swarm-machine-image
swarm-machine-image: build ## build the Docker Swarm node image for LXD and KVM
	@hack/install image disk
	@mkdir -p $(dir $(SWARM_MACHINE_IMAGE))
	bin/pleiad image build swarm --version $(SWARM) --format lxd,qcow2 --file $(SWARM_MACHINE_IMAGE) --cache-dir $(CACHE)

# A folder's image is named after the folder. IMAGE_FLAGS takes flags such as --source.
.PHONY: kind-image
kind-image: build ## build dist/NAME.tar for KIND, a kind that ships with Pleiad or a folder
	@hack/install image
	@mkdir -p dist
	bin/pleiad image build $(or $(KIND),$(error set KIND, such as nomad or ./my-kind)) \
	  --file dist/$(notdir $(abspath $(KIND))).tar --cache-dir $(CACHE) $(IMAGE_FLAGS)

# The folders that test-kinds and bench use. Mesos needs a package from elsewhere.
KINDS ?= kinds/nomad kinds/postgresql kinds/spark kinds/swarm kinds/valkey examples/rabbitmq examples/zookeeper
KIND_IMAGES := dist

.PHONY: kind-images
kind-images: build ## build dist/NAME.tar for each folder in KINDS
	@hack/install image
	@mkdir -p $(KIND_IMAGES)
	for folder in $(abspath $(KINDS)); do \
	  bin/pleiad image build "$$folder" --file "$(KIND_IMAGES)/$${folder##*/}.tar" --cache-dir $(CACHE) $(IMAGE_FLAGS); \
	done

SCENARIO_KINDS := kinds/nomad kinds/postgresql kinds/valkey

.PHONY: images
images: machine-image image swarm-image ## build the node images that test needs
	$(MAKE) --no-print-directory --old-file=build kind-images KINDS='$(SCENARIO_KINDS)'

.PHONY: release
release: $(WEB_PACKAGES) ## build the archives and packages of a release into dist/
	@hack/install go
	$(NPM) run check
	hack/release

# Only these two: operators build the other kinds, some from software that we may not distribute.
.PHONY: release-images
release-images: machine-image swarm-image ## add the node images to the release in dist/
	hack/release images $(MACHINE_IMAGE) $(SWARM_IMAGE)

.PHONY: record-release
record-release: ## record what the release VERSION offers to programs, from its tag or COMMIT
	@hack/install go
	$(TEST) -count=1 -v ./test/released -run TestRecord -record $(or $(VERSION),$(error set VERSION, such as v0.5.0)) -commit '$(COMMIT)'

.PHONY: docs
docs: ## rewrite the generated pages of the manual, and the types of the Go client
	$(TEST) ./client/internal/typegen -update
	$(TEST) ./cmd/pleiad ./test/manual -run Reference -update
	$(TEST) ./internal/cli -run PhotonCommands -update
	$(TEST) ./internal/api/compat -run Compat -update

.PHONY: devbox
devbox: image ## start Pleiad and a cluster on this machine
	@hack/install run
	bin/pleiad devbox up --image $(IMAGE) $(DEVBOX_FLAGS)

.PHONY: devbox-down
devbox-down: ## remove the devbox
	bin/pleiad devbox down

# The parts of `make test`, each with its budget in seconds on two cores with warm caches. Together
# they have 25 minutes. A part with "&" uses the CPU while the next ones wait. lint must end before
# web-test, which rebuilds the page that lint verifies.
QUICK_TESTS := packages:5 build:10 'images&' portable:10 unit:300 conformance-quick:150 images:5 'lint&' soak-short:20 \
  faults-quick:60 kvm-short:50 ova-short:10 lint:20 web-test:150 'artifacts-test&' e2e-quick:700 artifacts-test:10
SLOW_TESTS := race conformance faults slow-scenarios e2e test-providers test-kinds test-kind-try test-essentials test-reports test-partitions test-lost-quorum test-kinds-kvm test-databases test-recovery test-incus test-install test-upgrade test-upstream test-server-upgrade test-template test-machines test-terraform test-kind-image test-kvm test-ironic test-openstack test-ec2 fuzz conformance-kubernetes soak

.PHONY: check
check: go ## test what has changed since the last check that passed, or since the commit BASE
	@hack/check $(BASE)

.PHONY: test
test: ## run all quick tests, and list the time of each part and all failures
	@hack/timed $(QUICK_TESTS)

.PHONY: test-all
test-all: export SOAK ?= 10m
test-all: ## run test and every slow target, which takes hours and leaves a devbox
	@hack/timed $(QUICK_TESTS) $(SLOW_TESTS)

.PHONY: packages
packages: ## install all Debian packages that building and testing need
	@hack/install go web lint browser test release run lxd incus image disk kvm tofu

.PHONY: lint lint-page lint-form lint-code
lint: go $(WEB_PACKAGES) ## run the linters, and verify the modules and the built page
	@hack/install lint
	+@$(EACH) --jobs=2 --output-sync=target lint-code lint-page lint-form
lint-page:
	$(NPM) run check
	$(NPM) run lint
lint-form:
	hack/lint
lint-code:
	hack/lint-code

# lint has already run vet, and GOGC trades memory for CPU time. Without the GORACE option,
# each program would sleep for a second before it exits.
TEST := GOGC=400 go test -vet=off $(if $(RUN),-run '$(RUN)')
RACE := CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 $(TEST) -race

# These packages are tested against LXD, libvirt, etcd clusters, loop devices and nftables.
CONFORMANCE := ./internal/store ./internal/hypervisor/... ./internal/node/csi ./internal/devbox/... ./nodeimage/kubernetes/modules/network-policy

# These packages start no goroutines, and run ten times faster without the race detector.
PURE := ./internal/input/... ./internal/model/... ./internal/quota/... \
  ./internal/policy/... ./internal/placement/... ./internal/plan/... ./internal/setup/... ./internal/health/... \
  ./internal/webhook/... ./internal/manifest/... ./internal/addon/... ./internal/kind/... ./kinds/...

# The tests of this package kill controllers at every step, which takes minutes with the race detector.
CONTROL := ./internal/control

# These parts of CONFORMANCE are slow with the race detector: the packages whose hosts are simulated, and
# the store's tests with much data. unit runs them without it, and conformance with it.
SIMULATED := ./internal/hypervisor/ec2 ./internal/hypervisor/vsphere ./internal/devbox
LARGE_STORES := ^Test(UpgradeOfRelease|LimitsAreMeasured|OpenRepeatsEach.*|LargeUpdate.*|NestKeeps.*|TooLarge|.*FullStore.*|StoreFull.*|CrowdedStore.*)$$

# These take several times as long with the race detector, and other tests run the same server with it.
# unit runs them without it, and race with it.
HEAVY := ./cmd/pleiad ./internal/cli ./internal/api ./internal/api/compat ./internal/imagefile ./internal/manual \
  ./internal/control/cluster/datadisks ./internal/control/cluster/volumes

PLAIN := $(CONTROL) $(PURE) $(SIMULATED) ./test/photon ./test/files ./test/uplink
RACED = $(filter-out $(call list,$(PLAIN) $(HEAVY) $(CONFORMANCE)),$(call list,./client/... ./cmd/... ./internal/... ./nodeimage/... ./test/bench/...))
# These tests read the repository through other programs, which Go's test cache does not see.
UNCACHED := ./test/house ./test/manual ./test/released

.PHONY: unit unit-plain unit-race unit-uncached unit-stores
unit: go ## run the unit tests
	@hack/install test image
	+@$(EACH) --jobs=2 --output-sync=target unit-race unit-plain unit-stores unit-uncached
unit-plain:
	@$(call on,$(TEST) -parallel 8,$(call list,$(PLAIN) $(HEAVY)))
unit-race:
	@$(call on,$(RACE) -short,$(RACED))
unit-uncached:
	@$(call on,$(TEST) -count=1 -parallel 8,$(call list,$(UNCACHED)))
unit-stores:
	@$(call on,$(TEST) -run '$(or $(RUN),Release|$(LARGE_STORES))',$(call list,./internal/store))

.PHONY: race
race: go ## run the heavy unit tests with the race detector
	@hack/install test image
	@$(call on,$(RACE) -timeout 20m,$(call list,$(HEAVY)))

.PHONY: unit-repeat
unit-repeat: ## run the unit tests ROUNDS times (10) with 1 thread and with 8, to find those that fail by chance
	@status=0; for round in $$(seq $(or $(ROUNDS),10)); do for threads in 1 8; do \
	  echo "== round $$round with GOMAXPROCS=$$threads"; \
	  GOMAXPROCS=$$threads GOFLAGS=-count=1 $(EACH) unit || status=1; \
	done; done; exit $$status

# The tests in other packages that compare a page of the manual with the program.
MANUAL_TESTS := ^Test(ManualNamesRealCommands|.*Reference|PhotonCommands|Compat|GuideMatchesDriver|Recipes|UpgradePage.*)$$

.PHONY: manual
manual: go ## check the manual and the repository's rules
	$(TEST) -count=1 -parallel 8 ./test/manual ./test/house ./internal/manual
	$(TEST) -run '$(MANUAL_TESTS)' ./cmd/pleiad ./internal/cli ./internal/api/compat ./internal/hypervisor/vsphere ./internal/idp ./test/released

# A real server with simulated hosts, for the targets that need a browser.
.PHONY: webserver
webserver: web
	@hack/install go
	GOGC=400 go build -ldflags "$(LDFLAGS)" -o bin/webserver ./test/webserver

.PHONY: web-test
web-test: webserver ## test the web page in Chromium
	@hack/install browser
	$(NPM) test

.PHONY: web-dev
web-dev: webserver ## serve the web page with sample data, and rebuild it after every change
	trap 'kill $$!' EXIT; bin/webserver -demo -step 500ms -page web/.cache/development & $(NPM) run watch

.PHONY: web-scale
web-scale: webserver ## measure the web page with 1,000 clusters and 10,000 VMs
	@hack/install browser
	$(NPM) run scale

.PHONY: screenshots
screenshots: webserver ## take screenshots of all web pages, and update those in docs/
	@hack/install browser
	$(NPM) run screenshots

# Other tests cover these: the suite also uses HTTPS on Incus, the store's suite also runs on three etcd
# members, and unit has the large stores.
REPEATED := ^TestConformanceHTTPS$$|^TestConformance$$/^external$$|$(LARGE_STORES)

# These tests mostly wait, so four can share two cores. Go's test cache does not see the daemons:
# after an upgrade of one, run conformance.
.PHONY: conformance-quick
conformance-quick: go ## like conformance, without the repeated cases
	@hack/install test run lxd incus image kvm
	@$(call on,$(RACE) -p 4 -timeout 20m -skip '$(REPEATED)',$(filter-out $(call list,$(SIMULATED)),$(call list,$(CONFORMANCE))))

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
faults: ## kill controllers at every step, and each part of a three-server installation
	@hack/install go test
	$(RACE) -count=1 -parallel 4 -timeout 20m $(CONTROL)
	$(RACE) -count=1 -timeout 20m -v ./test/faults/...

E2E = PLEIAD_DEVBOX_DAEMON=lxd PLEIAD=$(CURDIR)/bin/pleiad PLEIAD_NODE_IMAGE=$(CURDIR)/$(IMAGE) PLEIAD_SWARM_IMAGE=$(CURDIR)/$(SWARM_IMAGE) \
  go test -vet=off $(if $(RUN),-run '$(RUN)') -count=1 -parallel 3 -timeout 2h -v ./test/e2e

e2e-quick scenario e2e ova-short: export PLEIAD_MACHINE_IMAGE = $(CURDIR)/$(MACHINE_IMAGE)

.PHONY: ova-short
ova-short: machine-image ## import the appliance into a simulated vSphere
	@hack/install test
	$(TEST) -count=1 -short ./test/ova

.PHONY: e2e-quick
e2e-quick: images ## run the scenarios on real clusters, except the slow ones
	@hack/install run lxd test
	$(E2E) -quick -skip-scenarios '$(SLOW_SCENARIOS)'

# These do not fit the budget of e2e-quick. hack/check runs each when its code changes.
SLOW_SCENARIOS := company-network company-services containers lifecycle moves nodes own-network pool-subnet settings shared-etcd spares vsphere

.PHONY: slow-scenarios
slow-scenarios: ## run the scenarios that e2e-quick leaves out
	$(MAKE) --no-print-directory scenario NAME='$(SLOW_SCENARIOS)'

.PHONY: scenario
scenario: image swarm-image $(if $(filter vsphere,$(NAME)),machine-image) ## run the scenarios in NAME on real clusters
	@hack/install run lxd test $(if $(filter containers,$(NAME)),compose)
	$(if $(NAMED_KINDS),$(MAKE) --no-print-directory --old-file=build kind-images KINDS='$(NAMED_KINDS)')
	$(E2E) -quick -run TestScenarios -scenarios '$(or $(NAME),$(error set NAME, such as lifecycle; see docs/develop/testing.md))'
NAMED_KINDS = $(filter $(addprefix kinds/,$(NAME) $(if $(filter spares,$(NAME)),nomad postgresql) $(if $(filter company-services,$(NAME)),nomad) $(if $(filter containers,$(NAME)),valkey)),$(SCENARIO_KINDS))

.PHONY: e2e
e2e: images ## test real clusters in long and repeated cases
	@hack/install run lxd test
	$(E2E)

kvm-short test-devices test-ec2 test-ironic test-kvm test-openstack: export PLEIAD = $(CURDIR)/bin/pleiad
kvm-short test-ec2 test-ironic test-kvm test-openstack: export PLEIAD_MACHINE_IMAGE = $(CURDIR)/$(MACHINE_IMAGE)

.PHONY: kvm-short
kvm-short: machine-image ## boot the node image on libvirt until its agent registers
	@hack/install run lxd test kvm
	$(TEST) -count=1 -timeout 20m -v -run TestNodeRegisters ./test/kvm

.PHONY: test-devices
test-devices: build ## pass emulated PCI devices through libvirt, on a host that is an emulated VM
	@hack/install run test kvm
	$(TEST) -count=1 -timeout 1h -v -run TestDevices ./test/kvm

.PHONY: test-ec2
test-ec2 test-kvm: export PLEIAD_SWARM_IMAGE = $(CURDIR)/$(SWARM_MACHINE_IMAGE)
test-ec2: machine-image swarm-machine-image ## test the driver against moto, an imitation of EC2, with real nodes behind it
	@hack/install run lxd test kvm ec2
	$(TEST) -count=1 -timeout 1h -v ./test/ec2

.PHONY: test-ironic
test-ironic: machine-image ## test the driver against a real Ironic, and deploy a node to an emulated machine
	@hack/install run test kvm ironic
	$(TEST) -count=1 -timeout 2h -v ./test/ironic

# The test takes files from these packages. Installing them would set up the system's own services.
.PHONY: test-openstack
test-openstack: export PLEIAD_OPENSTACK_PACKAGES = $(CURDIR)/dist/openstack
test-openstack: machine-image ## test the driver against real services of OpenStack, and boot a node from its config drive
	@hack/install run test kvm openstack
	rm -rf dist/openstack && mkdir dist/openstack && cd dist/openstack && apt-get -qq download cinder-common glance-common neutron-common nova-common
	$(TEST) -count=1 -timeout 1h -v ./test/openstack

.PHONY: test-kvm
test-kvm: machine-image swarm-machine-image ## test real VMs, a cluster and containers on libvirt
	@hack/install run lxd test kvm lxd-vm storage-servers
	$(TEST) -count=1 -p 1 -timeout 2h -v ./test/kvm ./test/ova
	$(E2E) -quick -machines -run '$(or $(RUN),TestWorkerInVM)'

# make builds the release, because a build in the background of make test can outlast a test's deadline.
.PHONY: release-test
release-test: build ## check the contents of the packages
	@hack/install release tofu
	rm -rf bin/release
	DIST=bin/release PROGRAM=bin/pleiad PLATFORMS=linux/$$(go env GOARCH) hack/release
	PLEIAD_RELEASE=$(CURDIR)/bin/release $(TEST) -count=1 -run TestRelease ./test/install

provider-test test-terraform: export PLEIAD_PROVIDER = $(CURDIR)/bin/terraform-provider-pleiad

.PHONY: provider-test
provider-test: provider ## test the provider with OpenTofu, against a server with simulated hosts
	@hack/install tofu
	cd provider && $(TEST)
	$(TEST) -count=1 -timeout 20m ./test/terraform

# hack/timed runs one part in the background at a time.
.PHONY: artifacts-test
artifacts-test:
	+@$(EACH) release-test provider-test

.PHONY: test-terraform
test-terraform: provider image ## apply the Terraform example to an empty installation with real hosts
	@hack/install run lxd test tofu tofu-providers
	$(MAKE) --no-print-directory --old-file=build kind-images KINDS=kinds/postgresql
	$(E2E) -run TestTerraformExample

.PHONY: test-install
test-install: image $(WEB_PACKAGES) ## build clusters from the package on Debian 13, and from go install
	@hack/install run lxd test release browser install-test
	PLEIAD=$(CURDIR)/bin/pleiad PLEIAD_NODE_IMAGE=$(CURDIR)/$(IMAGE) $(TEST) -count=1 -timeout 60m -v -run TestInstall ./test/install

.PHONY: test-incus
test-incus: image ## test the driver and a real cluster on Incus
	@hack/install run incus test
	PLEIAD_DEVBOX_DAEMON=incus $(TEST) -count=1 -run 'TestOnTheHost|TestConnectAndTrust' ./internal/hypervisor/lxd
	PLEIAD=$(CURDIR)/bin/pleiad PLEIAD_NODE_IMAGE=$(CURDIR)/$(IMAGE) $(TEST) -count=1 -timeout 20m -v ./test/incus

.PHONY: test-providers
test-providers: ## sign in at a real Samba domain controller, and at the Dex in PLEIAD_DEX or on the PATH
	@hack/install go test samba
	PLEIAD_REAL_PROVIDERS=1 $(TEST) -count=1 -timeout 20m -v -run '^TestReal(Dex|Samba)$$' $(CONTROL)

.PHONY: test-kinds
test-kinds: image swarm-image kind-images ## take a cluster of each folder in KINDS through its life
	@hack/install run lxd test
	$(E2E) -run '$(or $(RUN),TestKinds)' -kinds '$(abspath $(KINDS))'

.PHONY: kind-life
kind-life: ## like test-kinds, without the minutes in which certificates expire
	$(MAKE) --no-print-directory test-kinds RUN='TestKinds\b'

.PHONY: test-kind-try
test-kind-try: ## mend a kind with "kind try", and take the examples of "kind init" through their lives
	$(MAKE) --no-print-directory test-kinds KINDS='$(wildcard internal/cli/examplekinds/*)' RUN='$(or $(RUN),TestKindTry|TestKinds\b)'

.PHONY: test-partitions
test-partitions: ## cut a minority of the voters off from a cluster of each folder in KINDS
	$(MAKE) --no-print-directory test-kinds RUN=TestPartitions

.PHONY: test-lost-quorum
test-lost-quorum: ## recover Kubernetes and each folder in KINDS from a survivor and from a backup
	$(MAKE) --no-print-directory test-kinds RUN='$(or $(RUN),TestLostQuorum)'

.PHONY: test-kinds-kvm
test-kinds-kvm: image ## run each folder in KINDS in emulated virtual machines
	@hack/install run lxd test disk kvm
	$(MAKE) --no-print-directory --old-file=build kind-images KIND_IMAGES=dist/kvm IMAGE_FLAGS='--format lxd,qcow2 $(IMAGE_FLAGS)'
	$(E2E) -run '$(or $(RUN),TestKindsInVMs)' -machines -kinds '$(abspath $(KINDS))' -kind-images $(CURDIR)/dist/kvm

.PHONY: test-essentials
test-essentials: image ## delete what Pleiad relies on in real clusters
	@hack/install run lxd test
	$(MAKE) --no-print-directory --old-file=build kind-images KINDS='kinds/nomad kinds/postgresql'
	$(E2E) -run '$(or $(RUN),TestEssentials)' -essentials

.PHONY: test-reports
test-reports: image ## replay public bug reports on real Kubernetes, Nomad and Swarm clusters
	@hack/install run lxd test
	$(MAKE) --no-print-directory --old-file=build kind-images KINDS='kinds/nomad kinds/swarm'
	$(E2E) -run '$(or $(RUN),TestReports)' -reports

.PHONY: test-databases
test-databases: image ## fill, damage and cut off real PostgreSQL and Valkey clusters
	@hack/install run lxd test
	$(MAKE) --no-print-directory --old-file=build kind-images KINDS='kinds/postgresql kinds/valkey'
	$(E2E) -run '$(or $(RUN),TestDatabases)' -databases

.PHONY: test-recovery
test-recovery: ## restore a real PostgreSQL to points in time, and from an S3 server after Pleiad is lost
	$(MAKE) --no-print-directory test-databases RUN='$(or $(RUN),TestRecovery)'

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
test-machines: image swarm-image ## run clusters on plain Debian containers and a VM that have the package pleiad-machine
	@hack/install run lxd test release kvm
	$(MAKE) --no-print-directory --old-file=build kind-images KINDS=kinds/postgresql
	rm -rf bin/machines
	DIST=bin/machines PROGRAM=bin/pleiad FORMATS=deb PLATFORMS=linux/$$(go env GOARCH) hack/release
	PLEIAD_MACHINE_PACKAGE=$$(echo $(CURDIR)/bin/machines/pleiad-machine_*.deb) $(E2E) -run '$(or $(RUN),TestOwnMachines|TestOwnSystem|TestOwnVM)'

.PHONY: test-kind-image
test-kind-image: ## build an image from a folder with a signed repository, and look into it
	@hack/install go test image
	PLEIAD_IMAGE_CACHE=$(CACHE) $(TEST) -count=1 -timeout 30m -run TestBuildFolder ./nodeimage

.PHONY: test-upgrade
test-upgrade: export PLEIAD_IMAGE_CACHE = $(CACHE)
test-upgrade: KINDS := kinds/nomad kinds/spark kinds/swarm kinds/valkey
test-upgrade: image ## upgrade add-ons, Kubernetes under load, and the kinds in KINDS from Debian 12
	@hack/install run lxd test
	$(MAKE) --no-print-directory --old-file=build kind-images KINDS='$(KINDS)'
	$(E2E) -run '$(or $(RUN),TestUpgrade)' -kinds '$(abspath $(KINDS))'

.PHONY: test-upstream
test-upstream: image ## build an image from local mirrors of upstream without Go, and run a cluster on it
	@hack/install run lxd test release
	$(E2E) -run TestUpstream -upstream

.PHONY: test-server-upgrade
test-server-upgrade: export PLEIAD_IMAGE_CACHE = $(CACHE)
test-server-upgrade: build ## upgrade the last release's server under running clusters
	@hack/install image run lxd test
	$(E2E) -run '$(or $(RUN),TestServerUpgrade)'

.PHONY: conformance-kubernetes
conformance-kubernetes: devbox ## run Kubernetes' conformance tests on the devbox
	@hack/install conformance
	test/conformance/build $(KUBERNETES) dist/conformance-$(KUBERNETES)
	test/conformance/run dist/conformance-$(KUBERNETES)

.PHONY: fuzz
fuzz: ## run every fuzz target for FUZZTIME (10s)
	hack/fuzz $(or $(FUZZTIME),10s)

.PHONY: fuzz-short
fuzz-short: ## run every fuzz target for a second
	@hack/install go test
	UNGUIDED=1 hack/fuzz 1s

.PHONY: soak
soak: export PLEIAD_SOAK = $(or $(SOAK),1h)
soak: ## inject random faults for SOAK (1h); see docs/develop/testing.md
	@hack/install go test
	$(RACE) -count=1 -timeout 0 -v -run 'TestSoak|TestContention' $(CONTROL)
	$(TEST) -count=1 -timeout 0 -run 'TestConverges|TestQuorum|TestTellsTheTruth' ./internal/kind/...

.PHONY: bench
bench: image kind-images ## run the benchmarks and compare them with their baselines
	@hack/install run lxd test
	hack/bench

.PHONY: bench-scale
bench-scale: image ## measure 10,000 clusters on simulated hosts, and compare with the commit BASELINE
	@hack/install run lxd test
	hack/bench -parts fleet,replicas,large -raw dist/bench-scale.txt
