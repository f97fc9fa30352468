# Every task of this repository. `make` or `make help` lists them.

SHELL       := /usr/bin/env bash
.SHELLFLAGS := -eu -o pipefail -c
MAKEFLAGS   += --no-print-directory

VERSION   ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
GO        ?= go
TOOLS     := $(CURDIR)/bin/tools
REPORT    := $(CURDIR)/bin/test

# What the lab needs from Debian or Ubuntu, as program:package.
NEEDED := linux.uml:user-mode-linux modprobe:kmod ipvsadm:ipvsadm ip:iproute2 busybox:busybox-static killall:psmisc keepalived:keepalived tcpdump:tcpdump iptables-legacy:iptables nginx:nginx-light gcc:gcc curl:curl mmdebstrap:mmdebstrap mke2fs:e2fsprogs chromium:chromium git:git

# Programs, tests and linters share what the compiler makes: on a new machine that is half of the work. The race detector
# wants another, and CGO. What debuggers read is left out, which compiles and links faster.
export CGO_ENABLED := 0
export GOFLAGS     := -trimpath -tags=grpcnotrace -gcflags=all=-dwarf=false -ldflags=-w

# Compilers, linters and Terraform need a fifth less of a processor when they collect garbage less often.
build lint generate unit generate-check lab testacc race-build $(TOOLS)/%: export GOGC := 400

.DEFAULT_GOAL := help
.PHONY: help
help: ## list the tasks
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 16

##### What a newcomer runs

.PHONY: demo
demo: needed terraform build ## show the main job on a real kernel, from nothing, in under two minutes
	@TERRAFORM='$(TERRAFORM)' $(GO) run ./internal/demo/cmd/demo

.PHONY: demo-cluster
demo-cluster: needed terraform build $(TOOLS)/frr ## as root: three directors that serve one address behind a router, beside a VRRP pair, in three minutes
	@TERRAFORM='$(TERRAFORM)' $(GO) run ./internal/demo/cmd/demo-cluster $(if $(UPGRADES),-upgrades $(UPGRADES))

.PHONY: test
test: lab-tools acc-tools ## linters, docs, a short soak, and all tests but the long ones, in about 12 minutes
	@rm -f '$(REPORT)'/*.{json,report}
	@status=0; $(MAKE) -k side-by-side slowest || status=$$?; $(SUMMARY) $(SHORT_SUITES); exit $$status
	@echo 'make test: passed. CI also runs `make test-long` and `make test-race`.'

# The lab and the soak mostly wait for networks. CPU-bound jobs get the time that is left.
.PHONY: side-by-side waiting computing
side-by-side: lab-tools acc-tools
	@$(MAKE) -j2 --output-sync=target waiting computing

waiting:
	@$(MAKE) lab soak

computing:
	@status=0; $(SHARING) nice -n 10 $(MAKE) lint build-variants alerts generate-check || status=$$?; \
	  nice -n 10 $(MAKE) testacc || status=$$?; $(MAKE) unit; exit $$status

.PHONY: test-long computing-long
test-long: lab-tools acc-tools ## the long tests that the last `make test` omitted
	@rm -f $(foreach suite,$(LONG_SUITES),'$(REPORT)/$(suite).report')
	@status=0; $(MAKE) -k -j2 lab-long computing-long || status=$$?; \
	  $(MAKE) -k unit-long lab-cluster || status=$$?; \
	  $(SUMMARY) -complete $(SHORT_SUITES) $(LONG_SUITES); exit $$status

computing-long:
	@nice -n 10 $(MAKE) testacc-long

.PHONY: test-all test-extras
test-all: ## everything: what CI runs (test, test-long, test-race), then test-extras
	@.ci/run
	@$(MAKE) test-extras

test-extras: ## what CI does not run: testacc-tofu with its long tests, release-sample, crash and moves
	@$(MAKE) -k testacc-tofu release-sample crash moves LVS_ALL_CASES=1

# Two minutes of random faults, the same each time. By itself `make soak` takes others each time.
test: export SOAK := -seed 1 -duration 2m

.PHONY: build
build: ## bin/terraform-provider-lvs and bin/lvs-agent
	@$(GO) build -ldflags '-s -w -X main.version=$(VERSION)' -o bin/ . ./agent/cmd/lvs-agent

##### Tests other than the suites of internal/tools/suites.mk

FUZZTIME ?= 60s

.PHONY: fuzz
fuzz: ## every fuzz target, 60 s each; FUZZTIME=10m; what fails is written to testdata/fuzz, to be committed with its mend
	@status=0; for package in $$($(GO) list ./...); do \
	  for target in $$($(GO) test -list '^Fuzz' $$package | grep '^Fuzz'); do \
	    echo "$$package $$target"; $(GO) test -run '^$$' -fuzz "^$$target\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 5s $$package || status=1; \
	  done; done; exit $$status

.PHONY: crash
crash: needed ## end the agent 200 times between the steps of a write, on a real kernel, and compare with what it acknowledged
	@$(GO) test -count 1 -timeout 30m -v -run Crash ./internal/e2e/crashtest -kills 200

.PHONY: soak
soak: needed terraform build ## random faults on a pair of directors, and rules that hold meanwhile; SOAK='-seed 7', '-duration 1h', '-h' lists the faults
	@$(GO) build -o bin/soak ./internal/soak/cmd/soak && $(SHARING) bin/soak -terraform '$(TERRAFORM)' $(SOAK)

.PHONY: moves
moves: terraform ## 300 random renames, insertions and moves in configurations, beside which every server has to go on serving; MOVES=1000
	@TF_ACC=1 TF_ACC_TERRAFORM_PATH='$(TERRAFORM)' $(GO) test -count 1 -timeout 60m ./provider -run TestMovesTakeNothingOutOfService -moves $(or $(MOVES),300)

.PHONY: testacc-list
testacc-list: ## what the last `make testacc` proved of each resource, a case a line
	@sed -nE 's#.*"Action":"(pass|fail)".*"Test":"Test([^/"]+)/((virtual|real)_server|real_server_group|check_script|vrrp_instance|IPVS_settings)".*#\3\t\2\t\1#p' $(REPORT)/acc*.json | sort -u | expand -t 20,100

.PHONY: slowest
slowest: ## the five packages whose last tests took longest, in seconds
	@sed -nE 's/.*"Action":"(pass|fail)","Package":"([^"]*)","Elapsed":([0-9.]+).*/\3\t\2/p' $(REPORT)/*.json | sort -rn | sed -n 1,5p

##### Code and documents

# The linter remembers files by their whole path. What it has from a clone that is gone would be false in this one.
lint: export GOLANGCI_LINT_CACHE := $(CURDIR)/bin/golangci-lint
.PHONY: lint
lint: golangci-lint unit-file ## the linters of .golangci.yml, gofmt and go vet among them
	@$(GO) mod tidy -diff
	@$(TOOLS)/golangci-lint run ./...

.PHONY: alerts
alerts: $(TOOLS)/promtool ## the alert rules of examples/monitoring, each with its cause
	@$(TOOLS)/promtool test rules examples/monitoring/alerts_test.yml

.PHONY: unit-file
# Without what check scripts and hooks need it would be 2.9: the machine's processes, its /tmp, and folders to write to.
unit-file: NEEDED := systemd-analyze:systemd
unit-file: needed ## how exposed the agent's systemd service is: at most 3.3, or it fails
	@systemd-analyze security --offline=true --threshold=33 --no-pager agent/packaging/lvs-agent.service | tail -1

.PHONY: generate
generate: tfplugindocs terraform build ## docs/ from schema, templates and examples
	@TERRAFORM='$(TERRAFORM)' TFPLUGINDOCS=$(TOOLS)/tfplugindocs templates/generate

.PHONY: images
images: needed ## docs/images/: the agent's page as a browser shows it, in four minutes
	@LVS_IMAGES='$(CURDIR)/docs/images' $(GO) test -count=1 -run '^TestPageShowsWhatHappens$$' ./agent

.PHONY: drift-guide
drift-guide: terraform ## the plan in the guide "Drift", written by a plan; then docs/
	@mkdir -p examples/guides/drift
	@TF_ACC=1 TF_ACC_TERRAFORM_PATH='$(TERRAFORM)' WRITE_DRIFT_GUIDE=1 $(GO) test -count=1 -run TestPlanOfTheDriftGuide ./provider
	@$(MAKE) generate

.PHONY: module-readmes
module-readmes: terraform ## inputs and outputs in examples/modules/*/README.md, from the modules
	@WRITE_MODULE_READMES=1 $(GO) test -count=1 -run TestReadmesOfModules ./provider

.PHONY: generate-check
generate-check: tfplugindocs terraform build
	@TERRAFORM='$(TERRAFORM)' TFPLUGINDOCS=$(TOOLS)/tfplugindocs templates/generate --check

.PHONY: clean
clean: ## remove what was built
	@rm -rf bin

include $(sort $(wildcard internal/tools/*.mk))
