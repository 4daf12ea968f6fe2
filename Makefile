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
# These generated packages are the largest, and compile in half the time without inlining.
GENERATED := github.com/aws/aws-sdk-go-v2/service/ec2 github.com/vmware/govmomi/vim25/types
GOFLAGS += $(GENERATED:%='-gcflags=%=-dwarf=false -l')

# One release of Go builds everything, whichever one the machine has.
export GOTOOLCHAIN := $(shell sed -n 's/^toolchain //p' go.mod)

LDFLAGS := -s -w -X github.com/pleiad/pleiad/internal/base/version.revision=$(shell hack/revision)

# The servers that tests start must not read the settings of an installed one.
export PLEIAD_SERVER_CONFIG := /dev/null

KUBERNETES := v1.37.1
IMAGE := dist/kubernetes-$(KUBERNETES).tar
# The same image without add-ons, which `make test` does not have the time to compile.
CORE_IMAGE := dist/kubernetes-$(KUBERNETES)-core.tar
# The same image with disks for VMs. It is four times as large, so LXD's tests do not use it.
MACHINE_IMAGE := dist/kubernetes-$(KUBERNETES)-all.tar
SWARM := v26.1.5
SWARM_IMAGE := dist/swarm-$(SWARM).tar
SWARM_MACHINE_IMAGE := dist/swarm-$(SWARM)-all.tar
# The image builder's cache; see docs/develop/node-images.md. Remove it to build from scratch.
CACHE ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/pleiad/nodeimage

.PHONY: help
help: ## list the targets
	@grep -hE '^[a-z0-9-]+:.*##' Makefile test/slow.mk | sed -E 's/:.*##/\t/' | expand -t 24

# RUN and SKIP select Go tests by name in every target, and PACKAGES selects the packages of unit and conformance.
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
	@hack/build bin/pleiad ./cmd/pleiad -ldflags "$(LDFLAGS)"

.PHONY: provider
provider: go ## build the provider for Terraform and OpenTofu: bin/terraform-provider-pleiad
	GOGC=400 go -C provider build -ldflags "$(LDFLAGS)" -o ../bin/terraform-provider-pleiad .

.PHONY: image
image: build ## build the Kubernetes node image
	@hack/install image
	@mkdir -p $(dir $(IMAGE))
	bin/pleiad image build kubernetes --version $(KUBERNETES) --file $(IMAGE) --cache-dir $(CACHE)

.PHONY: core-image
core-image: build ## build the Kubernetes node image without add-ons
	@hack/install image
	@mkdir -p $(dir $(CORE_IMAGE))
	bin/pleiad image build kubernetes --version $(KUBERNETES) --add-on none --file $(CORE_IMAGE) --cache-dir $(CACHE)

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

# $(call kind_images,FOLDERS) builds their images in a recipe.
kind_images = $(MAKE) --no-print-directory --old-file=build kind-images KINDS='$(1)'

.PHONY: postgresql-machine-image
postgresql-machine-image: build ## build the PostgreSQL node image for LXD and KVM: dist/kvm/postgresql.tar
	@hack/install disk
	$(call kind_images,kinds/postgresql) KIND_IMAGES=dist/kvm IMAGE_FLAGS='--format lxd,qcow2'

.PHONY: images
images: build ## build the node images that test needs
	@hack/install image
	+@$(EACH) --jobs=2 --output-sync=target --old-file=build core-image kind-images KINDS=kinds/postgresql

.PHONY: release
release: $(WEB_PACKAGES) ## build the archives and packages of a release into dist/, and sign them with SIGNING_KEY
	@hack/install go signing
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
	hack/schedule page

.PHONY: devbox devbox-builder devbox-packages devbox-image
devbox: ## start Pleiad and a cluster of KIND (kubernetes) on this machine
	@hack/devbox $(KUBERNETES)
devbox-builder:
	@hack/build bin/pleiad-builder ./cmd/pleiad-builder -ldflags "$(LDFLAGS)"
devbox-packages:
	@hack/install image run
# Through a pipe, the builder writes lines, which mix with those of the compiler. cat must outlast its clean-up.
devbox-image:
	@mkdir -p dist
	@bin/pleiad-builder image build $(DEVBOX_IMAGE) --cache-dir $(CACHE) 2>&1 | (trap '' INT && cat)

.PHONY: devbox-down
devbox-down: ## remove the devbox
	bin/pleiad devbox down

# The parts of `make test`, each with its budget in seconds on two cores with warm caches. Together
# they have 25 minutes. A part with "&" uses the CPU while the next ones wait. lint must start after
# web-quick, which rebuilds the page that lint verifies.
QUICK_TESTS := packages:5 build:15 'images&' unit:720 web-quick:120 images:60 'lint&' e2e-quick:480 lint:100
SLOW_TESTS := $(shell sed -n 's/^  - target: //p' test/targets.yaml)

.PHONY: check
check: go ## test what has changed since the last check that passed, or since the commit BASE
	@hack/check $(BASE)

.PHONY: test
test: ## run all quick tests, and list the time of each part and all failures
	@hack/timed $(QUICK_TESTS)

.PHONY: test-all
test-all: ## run test and every slow target, which takes hours and leaves a devbox
	@hack/timed $(QUICK_TESTS) $(SLOW_TESTS)

.PHONY: test-stale
test-stale: go ## run the slow tests that are due, for MINUTES (30), with JOBS (1) side by side
	@hack/schedule run-stale "$${MINUTES:-30}"

.PHONY: stale
stale: go ## list the slow tests that are due
	@hack/schedule stale

.PHONY: packages
packages: ## install the programs that test needs
	@hack/install go web lint browser test run lxd image

.PHONY: lint lint-page lint-form lint-code
lint: go $(WEB_PACKAGES) ## run the linters, and verify the modules and the built page
	@hack/install lint
	+@$(EACH) --jobs=2 --output-sync=target lint-code lint-page lint-form lint-python
lint-page:
	$(NPM) run check
	$(NPM) run lint
lint-form:
	hack/lint
lint-python:
	hack/lint-python
lint-code:
	hack/lint-code

# lint has already run vet, and GOGC trades memory for CPU time. Without the GORACE option,
# each program would sleep for a second before it exits.
# The schedule reads the verbose output of a PART, to see what it has skipped.
SELECT = $(if $(RUN),-run '$(RUN)') $(if $(SKIP),-skip '$(SKIP)')
TEST := GOGC=400 go test -vet=off $(SELECT) $(if $(PART),-v)
RACE := CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 $(TEST) -race

# These packages are tested against LXD, libvirt, etcd clusters, loop devices and nftables.
CONFORMANCE := ./internal/store ./internal/hypervisor/... ./internal/node/csi ./internal/devbox ./internal/base/process ./nodeimage/kubernetes/modules/network-policy

# These packages start no goroutines, and run ten times faster without the race detector.
PURE := ./internal/input/... ./internal/model/... ./internal/rules/... ./internal/kind/... ./kinds/...

# The tests of this package kill controllers at every step, which takes minutes with the race detector.
CONTROL := ./internal/control

# These parts of CONFORMANCE are slow with the race detector: the packages whose hosts are simulated, and
# the store's tests with much data. unit or conformance-quick runs them without it, and conformance with it.
SIMULATED := ./internal/hypervisor/ec2 ./internal/hypervisor/vsphere
LARGE_STORES := ^Test(UpgradeOfRelease|LimitsAreMeasured|OpenRepeatsEach.*|LargeUpdate.*|NestKeeps.*|TooLarge|.*FullStore.*|StoreFull.*|CrowdedStore.*)$$

# Other tests cover these: the suite also uses HTTPS on Incus, the store's suite also runs on three etcd
# members, and unit has the large stores.
REPEATED := ^TestConformanceHTTPS$$|^TestConformance$$/^external$$|$(LARGE_STORES)

# These take several times as long with the race detector, and other tests run the same server with it.
# unit runs them without it, and race with it.
HEAVY := ./cmd/pleiad ./internal/cli/... ./internal/api ./internal/api/compat ./internal/store/imagefile ./internal/server/manual \
  ./internal/control/cluster/datadisks ./internal/control/cluster/volumes ./internal/control/tenant/accounts

PLAIN := $(CONTROL) $(PURE) ./internal/devbox ./test/photon ./test/files ./test/uplink ./test/simulation
RACED = $(filter-out $(call list,$(PLAIN) $(HEAVY) $(CONFORMANCE)),$(call list,./client/... ./cmd/... ./internal/... ./nodeimage/... ./test/bench/...))
# These tests read the repository through other programs, which Go's test cache does not see.
UNCACHED := ./test/house ./test/manual ./test/released ./test/schedule

.PHONY: unit unit-plain unit-race unit-uncached unit-store unit-large-stores
unit: go ## run the unit tests
	@hack/install test image
	+@$(EACH) --jobs=2 --output-sync=target unit-race unit-plain unit-store unit-uncached unit-large-stores
unit-plain:
	@$(call on,$(TEST) -parallel 8,$(call list,$(PLAIN) $(HEAVY)))
unit-race:
	@$(call on,$(RACE) -short,$(RACED))
unit-uncached:
	@$(call on,$(TEST) -count=1 -parallel 8,$(call list,$(UNCACHED)))
unit-large-stores:
	@$(call on,$(TEST) -run '$(or $(RUN),Release|$(LARGE_STORES))',$(call list,./internal/store))
unit-store:
	@$(call on,$(RACE) -skip '$(REPEATED)',$(call list,./internal/store))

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
	$(TEST) -count=1 -parallel 8 ./test/manual ./test/house ./internal/server/manual
	$(TEST) -run '$(MANUAL_TESTS)' ./cmd/pleiad ./internal/cli ./internal/api/compat ./internal/hypervisor/vsphere ./internal/auth/idp ./test/released

# A real server with simulated hosts, for the targets that need a browser.
.PHONY: webserver
webserver: web
	@hack/install go
	GOGC=400 go build -ldflags "$(LDFLAGS)" -o bin/webserver ./test/webserver

.PHONY: web-quick
web-quick: webserver ## check the page's types, and run its main scenarios in Chromium
	@hack/install browser
	$(NPM) test '^(a contributor creates, |a user signs in with|the setup link|the browser runs no|an owner backs up|a viewer is)'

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

E2E_IMAGE = $(IMAGE)
E2E = PLEIAD_DEVBOX_DAEMON=lxd PLEIAD=$(CURDIR)/bin/pleiad PLEIAD_NODE_IMAGE=$(CURDIR)/$(E2E_IMAGE) PLEIAD_SWARM_IMAGE=$(CURDIR)/$(SWARM_IMAGE) \
  go test -vet=off $(SELECT) -count=1 -parallel 3 -timeout 2h -v ./test/e2e

# These scenarios need neither add-ons nor another kind than PostgreSQL. The others are parts of slow-scenarios.
QUICK_SCENARIOS := installation vms features postgresql

.PHONY: e2e-quick
e2e-quick: E2E_IMAGE = $(CORE_IMAGE)
e2e-quick: images ## run the quick scenarios on real clusters
	@hack/install run lxd test
	$(E2E) -quick -run TestScenarios -scenarios '$(QUICK_SCENARIOS)'

.PHONY: scenario
SLOW_NAMES = $(filter-out $(QUICK_SCENARIOS),$(NAME))
NAMES_WITH_ADD_ONS = $(filter-out containers nomad swarm valkey,$(SLOW_NAMES))
scenario: E2E_IMAGE = $(if $(NAMES_WITH_ADD_ONS),$(IMAGE),$(CORE_IMAGE))
scenario: export PLEIAD_MACHINE_IMAGE = $(CURDIR)/$(MACHINE_IMAGE)
scenario: $(if $(SLOW_NAMES),swarm-image) $(if $(filter vsphere,$(NAME)),machine-image)
scenario: $(if $(NAMES_WITH_ADD_ONS),image,core-image) ## run the scenarios in NAME on real clusters
	@hack/install run lxd test $(if $(filter containers,$(NAME)),compose)
	$(if $(NAMED_KINDS),$(call kind_images,$(NAMED_KINDS)))
	$(E2E) -quick -run TestScenarios -scenarios '$(or $(NAME),$(error set NAME, such as lifecycle; see docs/develop/testing.md))'
NAMED_KINDS = $(filter $(addprefix kinds/,$(NAME) $(if $(filter spares,$(NAME)),nomad postgresql) $(if $(filter company-services,$(NAME)),nomad) $(if $(filter containers,$(NAME)),valkey)),kinds/nomad kinds/postgresql kinds/valkey)

.PHONY: kind-life
kind-life: ## like test-kinds, without the minutes in which certificates expire
	$(MAKE) --no-print-directory test-kinds RUN='TestKinds\b'

.PHONY: fuzz-short
fuzz-short: ## run every fuzz target for a second
	@hack/install go test
	UNGUIDED=1 hack/fuzz 1s

# A slow target runs part by part through the schedule, which records each pass. With a variable
# that selects tests, it runs its recipe at once and records nothing. The schedule sets PART.
SELECTORS := PART RUN SKIP PACKAGES KINDS SCENARIOS IMAGE_FLAGS FUZZTIME SOAK FOCUS CLUSTER SEED SEEDS
ifneq ($(filter command environment,$(foreach variable,$(SELECTORS),$(origin $(variable)))),)
include test/slow.mk
else
.PHONY: $(SLOW_TESTS)
$(SLOW_TESTS): go
	@hack/schedule run $@
endif

# TARGET/PART runs one part.
define part_rule
$(1)/%: go
	@hack/schedule run $$@
endef
$(foreach target,$(SLOW_TESTS),$(eval $(call part_rule,$(target))))

.PHONY: bench
bench: image kind-images ## run the benchmarks and compare them with their baselines
	@hack/install run lxd test
	hack/bench

.PHONY: bench-backups
bench-backups: RUN = TestBackupRate
bench-backups: image ## compare the backup of a volume of VOLUME_GB (10) with restic by hand
	@hack/install run lxd test
	$(E2E) -volume-gb $(or $(VOLUME_GB),10)

.PHONY: bench-kinds
bench-kinds: RUN = TestKindRate
bench-kinds: KINDS = kinds/cassandra kinds/hadoop kinds/kafka kinds/mongodb
bench-kinds: ## compare the writes of each folder in KINDS (Cassandra, Hadoop, Kafka and MongoDB) with the same set-up by hand
	$(MAKE) --no-print-directory test-kinds KINDS='$(KINDS)' RUN='$(RUN)' E2E_FLAGS='-rate-rounds 3'

.PHONY: bench-scale
bench-scale: image ## measure 10,000 clusters on simulated hosts, and compare with the commit BASELINE
	@hack/install run lxd test
	hack/bench -parts fleet,replicas,large -raw dist/bench-scale.txt
