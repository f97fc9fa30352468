# The Go test suites: their packages, and how each runs. Included by the GNUmakefile.

# Packages whose tests need a kernel with IPVS (the host's or a guest's). The slowest come first, so that none runs alone at
# the end.
SLOW_GUEST := $(addprefix ./internal/test/e2e/,servicetest monitoringtest pairtest containertest mistaketest convertedtest examples doctortest advicetest) \
  ./internal/test/model/cmd/... ./internal/test/soak/cmd/...
GUEST := $(SLOW_GUEST) ./agent/.../kerneltest $(addprefix ./internal/,test/e2e/... test/lab/... test/stacks/... tools/demo/...)

# Their short tests are the main job: Terraform sets up a pair that serves clients through a failover, and IPVS is programmed.
MAIN := ./internal/test/e2e/examples ./agent/kernel/ipvs/kerneltest

# Packages whose tests run compilers.
TOOLING := $(addprefix ./internal/,test/e2e/installtest tools/release/... tools/testrun tools/mutants)

# Packages whose tests need root to create network namespaces. For other users they run in a guest.
WIRE := ./agent/vrrp/wiretest ./agent/.../wiretest
ifneq ($(shell id -u),0)
GUEST += $(WIRE)
endif

# These run alone: the first at raised priority, the second with several guests, and the third with eight sites on one CPU.
CLUSTER := ./internal/tools/demo/cmd/demo-cluster ./internal/test/model/cmd/model ./internal/test/e2e/matrixtest

# An emulated CPU needs a whole host CPU. Two guests divide the tests by this pattern.
EMULATED      := ./internal/test/e2e/stocktest
EMULATED_HALF := ^Test(Example|Apply|Rejected|StatusReportsAForward)

# Slow packages that start no goroutine and share no state, which the race detector omits.
SEQUENTIAL := ./internal/test/model/edit ./internal/test/doctest ./agent/vrrp/internal/election

# The same for slow tests in other packages.
SEQUENTIAL_TESTS := ^Test(Checklist_|NoPrefixOfATokenFile|RankingDependsNeither|PropertiesOfAll)

# Its tests run on one thread and a simulated clock, so they can use the CPU time that lab-scenarios leaves.
SIMULATION := ./agent/sim

# How many lab packages run at a time. Each keeps almost half a CPU busy, and needs the rest for its peaks: on a saturated host,
# guests stall for long enough to fail over.
LAB_JOBS ?= $(shell echo $$((($$(nproc) * 3 + 1) / 2)))

# Restricts every suite to some packages: make lab ONLY=./internal/test/e2e/pairtest
ONLY ?= ./...

# Omits the tests that call testmark.Long. LVS_ALL_CASES=1 includes them, and those that call testmark.Full.
SHORT = $(if $(LVS_ALL_CASES),,-short)

# With all cases, servicetest alone takes over an hour.
SUITE_TIMEOUT = $(if $(LVS_ALL_CASES),100m,50m)

COMMA := ,

SHORT_SUITES := unit acc main
PR_SUITES    := guides unit-long
LONG_SUITES  := acc-long tools scenarios sim-long stacks emulated-run emulated-skip cluster
RACE_SUITES  := race race-provider race-wire

# A missing prerequisite of the lab is a failure, except in `make test`.
export LVS_LAB_REQUIRED ?= 1

# select-packages PATTERNS,EXCLUDED prints import paths.
define select-packages
only="$$($(GO) list $(ONLY))" && excluded="$(if $(2),$$($(GO) list $(2)))" && \
$(GO) list $(1) | { grep -xF "$$only" | grep -vxF "$$excluded" || true; }
endef

# run-suite NAME,PATTERNS,EXCLUDED,ARGUMENTS. `make lint` vets the tests. The agent checks the modes of its files, so the
# tests need a known umask.
define run-suite
umask 022; packages="$$($(call select-packages,$(2),$(3)))"; \
bin/testrun run -dir '$(REPORT)' -gotestsum '$(TOOLS)/gotestsum' -name $(1) -packages "$$packages" \
  -flaky internal/test/flaky.txt $(4) -vet=off -timeout $(SUITE_TIMEOUT)
endef

# No target can install the previous release, which a shallow clone or a source archive lacks.
HAS_HISTORY = $(filter false,$(shell git --git-dir=.git rev-parse --is-shallow-repository 2>/dev/null))
SUMMARY     = bin/testrun summary -dir '$(REPORT)' $(if $(HAS_HISTORY),,-without 'Git history')

# Prefix for jobs other than suites: a test that has to run alone waits for them.
SHARING = mkdir -p '$(REPORT)' && flock --shared --close '$(REPORT)/lock'

UNIT     = ./...
NOT_UNIT = $(GUEST) $(TOOLING) ./provider $(if $(filter ./...,$(ONLY)),$(WIRE) $(SIMULATION))
NOT_RACE = $(GUEST) $(TOOLING) $(SIMULATION) $(SEQUENTIAL)
ACC      = $(if $(filter ./...,$(ONLY)),./provider,./provider/...)
CGO_ENV  = export CGO_ENABLED=$(if $(RACE),1,0)
ACC_ENV  = $(CGO_ENV) TF_ACC=1 TF_ACC_TERRAFORM_PATH='$(TERRAFORM)' TOFU='$(TOFU)'
# Go's test cache does not know that these tests run the binaries in bin/.
LAB_ENV  = export GOFLAGS='$(GOFLAGS) -count=1' TERRAFORM='$(TERRAFORM)' TOFU='$(TOFU)' LVS_LAB_PROGRAMS='$(CURDIR)/bin' PATH="$(LAB_PATH)"
LAB_PATH = $$PATH:/usr/sbin:/sbin:$(TOOLS)

.PHONY: testrun unit-tools acc-tools lab-tools
testrun: gotestsum
	@$(GO) build -o bin/ ./internal/tools/testrun
unit-tools: testrun $(TOOLS)/frr $(TOOLS)/bird
acc-tools: testrun terraform tofu $(TOOLS)/providers build
lab-tools: needed unit-tools terraform $(TOOLS)/providers $(TOOLS)/prometheus $(TOOLS)/kernel build

# compile PATTERNS,EXCLUDED,FLAGS fills the build cache, so that a suite only has to link.
define compile
packages="$$($(call select-packages,$(1),$(2)))"; $(call progress,Compiling the tests) $(GO) list $(3) -export -test -deps -f '{{""}}' $$packages
endef

.PHONY: test-build lab-build race-build
# A failure here only leaves the work to the suites, which report compiler errors. Unlike them, `go list` cannot use a cache
# with entries of another user, as after `sudo make demo`.
test-build:
	@$(call compile,./...,$(GUEST) $(TOOLING) $(WIRE) $(SIMULATION)/...) || echo 'The suites compile the rest.'

# Also builds what the tests would build on first use: the agent with failpoints, the VM image and the packages.
lab-build: lab-tools
	@$(call compile,./...)
	@$(GO) list -export -deps -tags grpcnotrace,failpoints . ./agent/cmd/lvs-agent >/dev/null
	@[ "$$(id -u)" = 0 ] || exit 0; $(LAB_ENV); $(GO) run ./internal/test/lab/cmd/lab machine true & status=0; \
	  $(GO) test -vet=off -count=1 -run '^TestPackageAndPreviousReleaseBuild$$' ./internal/test/e2e/servicetest || status=$$?; \
	  wait $$! && exit $$status

race-build:
	@export CGO_ENABLED=1; $(call compile,./...,$(NOT_RACE),-race)

.PHONY: quick-suite unit unit-long unit-sim sim-long wire test-tools
quick-suite:
	@$(call run-suite,quick,./...,$(GUEST) $(WIRE) ./provider,-- -p 4 -parallel 4 -short)

unit: testrun $(if $(findstring wiretest,$(ONLY)),unit-tools) ## run the unit tests; ONLY=./agent/state/store, RACE=-race, LVS_ALL_CASES=1 includes the long ones
	@$(CGO_ENV); $(call run-suite,unit,$(UNIT),$(NOT_UNIT),-- -p 4 -parallel 4 $(RACE) $(SHORT))

unit-long: testrun
	@$(CGO_ENV); $(call run-suite,unit-long,$(UNIT),$(NOT_UNIT) $(SIMULATION),-omitted-by unit -- -parallel 4 $(RACE))

unit-sim: testrun
	@$(call run-suite,sim,$(SIMULATION),,-- $(SHORT))

# SHORT_SIM is the suite of unit-sim if that has run, whose cases then need no repeat. `go test -exec nice` would bypass the test cache.
SHORT_SIM = $(if $(wildcard $(REPORT)/sim.report),sim)
sim-long: testrun
	@renice --priority 15 $$$$ >/dev/null; $(call run-suite,sim-long,$(SIMULATION),,$(addprefix -omitted-by ,$(SHORT_SIM)) --)

wire: needed unit-tools ## run the tests that use network namespaces; CI runs them in test-race
	@$(CGO_ENV); $(call run-suite,wire,$(WIRE),,-- -p 3 -parallel 4 $(RACE))

test-tools: testrun terraform tofu
	@$(LAB_ENV); $(call run-suite,tools,$(TOOLING),,--)

# Only rawsys has nosplit functions and build tags, so it stands in for an unoptimized build of the whole agent.
.PHONY: build-variants
build-variants: ## test agent/kernel/rawsys as a debugger builds it, and its portable implementation
	@$(GO) test -vet=off -gcflags='all=-N -l -dwarf=false' ./agent/kernel/rawsys
	@$(GO) test -vet=off -tags=portable ./agent/kernel/rawsys ./agent/kernel/nlbatch
	@$(GO) test -vet=off -tags=portable -run '^TestEventLoop' ./agent/vrrp

.PHONY: testacc testacc-long
testacc: testrun terraform $(if $(LVS_ALL_CASES),acc-tools) ## run the provider's short acceptance tests; RACE=-race, LVS_ALL_CASES=1 runs all, LVS_REAL_TERRAFORM=1 uses no stand-in
	@$(ACC_ENV); $(call run-suite,acc,$(ACC),,-- -parallel 8 $(RACE) $(SHORT))

testacc-long: acc-tools
	@$(ACC_ENV); $(call run-suite,acc-long,$(ACC),,-omitted-by acc -- -count=1 -parallel 8 $(RACE))

# These include long tests, because a stale guide should not wait for test-long.
.PHONY: test-guides
test-guides: testrun terraform build ## run the guides' commands that need no kernel, and compare their sample output
	@$(ACC_ENV); $(call run-suite,guides,./agent/daemon ./provider,,-- -run 'Guide|Runbooks')

.PHONY: testacc-tofu
testacc-tofu: terraform tofu ## run testacc with OpenTofu
	@[ -n '$(TOFU)' ] || { echo 'testacc-tofu: skipped: OpenTofu is not installed'; exit 0; }; \
	  $(MAKE) testacc TERRAFORM='$(TOFU)' REPORT='$(REPORT)/tofu'

.PHONY: lab lab-long lab-main lab-scenarios lab-emulated emulated-run emulated-skip lab-cluster
lab: lab-tools ## run the tests that need real networks and a kernel with IPVS; ONLY=./internal/test/e2e/pairtest, LVS_ALL_CASES=1
	@$(LAB_ENV); $(call run-suite,lab,$(GUEST) $(TOOLING),,-- -exec 'env -u GOGC' $(SHORT))

lab-long: lab-tools
	@$(LAB_ENV); $(call run-suite,lab-long,$(GUEST) $(TOOLING),$(CLUSTER),-omitted-by lab --)

lab-main: testrun terraform demo-needed build
	@$(LAB_ENV); $(call run-suite,main,$(MAIN),,-- -short)

lab-scenarios: lab-tools ## run each real-kernel and systemd scenario, as CI does; ONLY=./internal/test/e2e/pairtest, LAB_JOBS=2
	@$(LAB_ENV); $(call run-suite,scenarios,$(SLOW_GUEST) $(GUEST),$(CLUSTER) $(EMULATED) $(TOOLING) $(STACK_TESTS),-- -p $(LAB_JOBS))

lab-emulated: lab-tools
	@$(MAKE) -k -j2 --output-sync=target emulated-run emulated-skip

emulated-run emulated-skip: emulated-%:
	@$(LAB_ENV); $(call run-suite,$@,$(EMULATED),,-- -$* '$(EMULATED_HALF)')

lab-cluster: lab-tools
	@$(LAB_ENV); $(call run-suite,cluster,$(CLUSTER),,-alone -- -p 1)

# The build tag keeps these tests out of the other suites.
.PHONY: lab-stock
lab-stock: lab-tools ## test getting started and host firewalls on stock Debian 11 and 13 under QEMU (as root, amd64)
	@$(LAB_ENV); $(call run-suite,stock,./internal/test/e2e/servicetest,,-- -tags=grpcnotrace$(COMMA)stock -run '^TestStock')

# A binary built with the race detector does not start in a guest, and the simulation is too slow with it.
.PHONY: race-unit race-provider race-wire
race-unit race-provider race-wire: RACE := -race
# By default, each test binary and each of its child processes sleeps for a second before it exits.
race-unit race-provider race-wire: export GORACE := atexit_sleep_ms=50
race-unit: unit-tools
	@$(CGO_ENV); $(call run-suite,race,$(UNIT),$(NOT_RACE) $(WIRE) ./provider,-- -p 4 -parallel 4 -race -skip '$(SEQUENTIAL_TESTS)' $(SHORT))

race-provider: acc-tools
	@$(ACC_ENV); $(call run-suite,race-provider,./provider,,-- -parallel 4 -race -run '^TestConcurrent')

race-wire: unit-tools
	@$(CGO_ENV); $(call run-suite,race-wire,$(WIRE),$(GUEST),-- -p 4 -parallel 6 -race)

.PHONY: test-summary
test-summary: testrun ## summarize the results of the last test, test-pr, test-long and test-race; fails if a test failed or never ran
	@$(SUMMARY) -complete $(SHORT_SUITES) $(SHORT_SIM) $(PR_SUITES) $(LONG_SUITES) $(RACE_SUITES)

.PHONY: testacc-list
testacc-list: ## list the cases that the last `make testacc` ran for each resource
	@sed -nE 's#.*"Action":"(pass|fail)".*"Test":"Test([^/"]+)/((virtual|real)_server|real_server_group|check_script|vrrp_instance|IPVS_settings)".*#\3\t\2\t\1#p' $(REPORT)/acc*.json | sort -u | expand -t 20,100

.PHONY: slowest
slowest: ## list the five slowest packages of the last test run, in seconds
	@sed -nE 's/.*"Action":"(pass|fail)","Package":"([^"]*)","Elapsed":([0-9.]+).*/\3\t\2/p' $(REPORT)/*.json | sort -rn | sed -n 1,5p
