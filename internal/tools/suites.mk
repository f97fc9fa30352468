# The Go test suites: their packages, and how each runs. Included by the GNUmakefile.

# The lab suite: packages whose tests need a kernel with IPVS (the host's or a guest's), and the development tools. The
# slowest come first, so that none runs alone at the end. monitoringtest needs its check scripts to run on time, so it
# starts after the compilers have finished.
GUEST := $(addprefix ./internal/e2e/,servicetest convertedtest monitoringtest doctortest pairtest examples ...) \
  ./agent/.../kerneltest $(addprefix ./internal/,lab/... bench/... soak/... demo/... release/... testrun)

# Packages whose tests need root to create network namespaces. For other users they run in a guest.
WIRE := ./agent/.../wiretest
ifneq ($(shell id -u),0)
GUEST += $(WIRE)
endif

# Their long tests run alone: the first at real-time priority, the second with five guests, the third on an emulated CPU.
CLUSTER := ./internal/demo/cmd/demo-cluster ./internal/soak/cmd/model ./internal/e2e/stocktest

# Restricts every suite to some packages: make lab ONLY=./internal/e2e/pairtest
ONLY ?= ./...

# Omits the tests that call testmark.Long.
SHORT = $(if $(LVS_ALL_CASES),,-short)

COMMA := ,

SHORT_SUITES := unit acc lab
LONG_SUITES  := unit-long acc-long lab-long cluster

export LVS_LAB_REQUIRED := 1

# select-packages PATTERNS,EXCLUDED prints import paths.
define select-packages
only="$$($(GO) list $(ONLY))" && excluded="$(if $(2),$$($(GO) list $(2)))" && \
$(GO) list $(1) | { grep -xF "$$only" | grep -vxF "$$excluded" || true; }
endef

# run-suite NAME,PATTERNS,EXCLUDED,ARGUMENTS. `make lint` vets the tests.
define run-suite
packages="$$($(call select-packages,$(2),$(3)))"; \
bin/testrun run -dir '$(REPORT)' -gotestsum '$(TOOLS)/gotestsum' -name $(1) -packages "$$packages" \
  -rerun "$$($(GO) list $(GUEST) $(WIRE))" $(4) -vet=off -timeout 40m
endef

SUMMARY = bin/testrun summary -dir '$(REPORT)'

# Prefix for jobs other than suites: a test that has to run alone waits for them.
SHARING = mkdir -p '$(REPORT)' && flock --shared --close '$(REPORT)/lock'

# The slowest package mostly waits for timers, so it starts first.
UNIT     = ./agent/vrrp/wiretest ./...
NOT_UNIT = $(GUEST) ./provider/...
CGO_ENV  = export CGO_ENABLED=$(if $(RACE),1,0)
ACC_ENV  = $(CGO_ENV) TF_ACC=1 TF_ACC_TERRAFORM_PATH='$(TERRAFORM)' TOFU='$(TOFU)'
LAB_ENV  = export TERRAFORM='$(TERRAFORM)' TOFU='$(TOFU)' LVS_LAB_PROGRAMS='$(CURDIR)/bin' PATH="$$PATH:$(TOOLS)"

.PHONY: testrun unit-tools acc-tools lab-tools
testrun: gotestsum
	@$(GO) build -o bin/ ./internal/testrun
unit-tools: testrun $(TOOLS)/frr $(TOOLS)/bird
acc-tools: testrun terraform tofu build
lab-tools: needed unit-tools terraform $(TOOLS)/prometheus $(TOOLS)/kernel build

.PHONY: unit unit-long
unit: unit-tools ## run the tests that need no guest kernel; ONLY=./agent/store, RACE=-race, LVS_ALL_CASES=1 includes the long ones
	@$(CGO_ENV); $(call run-suite,unit,$(UNIT),$(NOT_UNIT),-- -p 4 -parallel 4 $(RACE) $(SHORT))

unit-long: unit-tools
	@$(CGO_ENV); $(call run-suite,unit-long,$(UNIT),$(NOT_UNIT),-omitted-by unit -- $(RACE))

# Only rawsys has nosplit functions and build tags, so it stands in for an unoptimized build of the whole agent.
.PHONY: build-variants
build-variants: ## test agent/internal/rawsys as a debugger builds it, and its portable implementation
	@$(GO) test -vet=off -gcflags='all=-N -l -dwarf=false' ./agent/internal/rawsys
	@$(GO) test -vet=off -tags=portable ./agent/internal/rawsys ./agent/internal/nlbatch
	@$(GO) test -vet=off -tags=portable -run '^TestMachineLoop' ./agent/vrrp

.PHONY: testacc testacc-long
testacc: acc-tools ## run the provider's acceptance tests with the real terraform binary; RACE=-race, LVS_ALL_CASES=1
	@$(ACC_ENV); $(call run-suite,acc,./provider/...,,-- -parallel 4 $(RACE) $(SHORT))

testacc-long: acc-tools
	@$(ACC_ENV); $(call run-suite,acc-long,./provider/...,,-omitted-by acc -rerun "$$($(GO) list ./provider)" -- -parallel 4 $(RACE))

.PHONY: testacc-tofu
testacc-tofu: terraform tofu ## run testacc with OpenTofu
	@[ -n '$(TOFU)' ] || { echo 'testacc-tofu: skipped: OpenTofu is not installed'; exit 0; }; \
	  $(MAKE) testacc TERRAFORM='$(TOFU)' REPORT='$(REPORT)/tofu'

.PHONY: lab lab-long lab-cluster
lab: lab-tools ## run the tests that need real networks and a kernel with IPVS; ONLY=./internal/e2e/pairtest, LVS_ALL_CASES=1
	@$(LAB_ENV); $(call run-suite,lab,$(GUEST),,-- -exec 'env -u GOGC' $(SHORT))

lab-long: lab-tools
	@$(LAB_ENV); $(call run-suite,lab-long,$(GUEST),$(CLUSTER),-omitted-by lab --)

lab-cluster: lab-tools
	@$(LAB_ENV); $(call run-suite,cluster,$(CLUSTER),,-omitted-by lab -alone -- -p 1)

# The build tag keeps these tests out of the other suites.
.PHONY: lab-stock
lab-stock: lab-tools ## test getting started and host firewalls on stock Debian 11 and 13 under QEMU (as root, amd64)
	@$(LAB_ENV); $(call run-suite,stock,./internal/e2e/servicetest,,-- -tags=grpcnotrace$(COMMA)stock -run '^TestStock')

# A binary built with the race detector does not start in a guest.
.PHONY: test-race race-build
test-race: RACE := -race
test-race: needed unit-tools ## run the tests of `make unit` with the race detector
	@$(CGO_ENV); $(call run-suite,race,$(UNIT),$(NOT_UNIT),-- -p 3 -parallel 4 -race $(SHORT))

# Fills the build cache for test-race.
race-build:
	@packages="$$($(call select-packages,$(UNIT),$(NOT_UNIT)))"; \
	  $(SHARING) env CGO_ENABLED=1 $(GO) list -race -export -test -deps $$packages >/dev/null

.PHONY: test-summary
test-summary: testrun ## summarize the results of the last test, test-long and test-race; fails if a test failed or never ran
	@$(SUMMARY) -complete $(SHORT_SUITES) $(LONG_SUITES) race

.PHONY: testacc-list
testacc-list: ## list the cases that the last `make testacc` ran for each resource
	@sed -nE 's#.*"Action":"(pass|fail)".*"Test":"Test([^/"]+)/((virtual|real)_server|real_server_group|check_script|vrrp_instance|IPVS_settings)".*#\3\t\2\t\1#p' $(REPORT)/acc*.json | sort -u | expand -t 20,100

.PHONY: slowest
slowest: ## list the five slowest packages of the last test run, in seconds
	@sed -nE 's/.*"Action":"(pass|fail)","Package":"([^"]*)","Elapsed":([0-9.]+).*/\3\t\2/p' $(REPORT)/*.json | sort -rn | sed -n 1,5p
