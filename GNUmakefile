# The entry points: build, demos and tests. internal/tools/make/*.mk has one file for each other job.

SHELL       := /usr/bin/env bash
.SHELLFLAGS := -eu -o pipefail -c
MAKEFLAGS   += --no-print-directory

VERSION   ?= $(shell internal/tools/source-version package)
GO        ?= go
TOOLS     := $(CURDIR)/bin/tools
REPORT    := $(CURDIR)/bin/test

# Debian dependencies, as program:package: those of a guest with IPVS, of test-pr, and of all tests.
GUEST_NEEDS := linux.uml:user-mode-linux modprobe:kmod ipvsadm:ipvsadm ip:iproute2 busybox:busybox-static gcc:gcc /usr/include/stdio.h:libc6-dev
PR_NEEDS    := redis-server:redis-server openssl:openssl curl:curl chromium:chromium git:git
NEEDED      := $(GUEST_NEEDS) $(PR_NEEDS) killall:psmisc keepalived:keepalived tcpdump:tcpdump iptables-legacy:iptables nginx:nginx-light mmdebstrap:mmdebstrap mke2fs:e2fsprogs qemu-system-x86_64:qemu-system-x86 qemu-img:qemu-utils nft:nftables dnsmasq:dnsmasq-base xz:xz-utils systemd-nspawn:systemd-container

# Binaries, tests and linters use the same flags so that they share the build cache, which halves the work on a new host.
# The race detector needs a separate build with CGO. Debug information is omitted to speed up compiling and linking.
# VERSION names the commit. VCS data would also differ between a clone and an archive, and with every untracked file.
export CGO_ENABLED := 0
export GOFLAGS     := -trimpath -buildvcs=false -tags=grpcnotrace -gcflags=all=-dwarf=false -ldflags=-w

# Compilers, linters and Terraform use a fifth less CPU with less frequent garbage collection.
build lint generate unit unit-sim unit-long testrun generate-check lab testacc testacc-long quick test-build lab-build race-build mutants \
  test-tools build-variants $(TOOLS)/%: export GOGC := 400

COMMON_TARGETS := demo build install packages unit quick test test-pr lint generate sim clean help-all

# describe PATTERN prints the matching targets with their descriptions.
describe = grep -hE "^$(1):.*\#\# " $(MAKEFILE_LIST) | sed -E 's/:.*\#\# /\t/' | expand -t 16

# progress TEXT is the prefix of a command that is silent for minutes on a new host.
progress = internal/tools/progress '$(1)'

.DEFAULT_GOAL := help
.PHONY: help help-all
help: ## list the common targets
	@for target in $(COMMON_TARGETS); do $(call describe,$$target); done

help-all: ## list all targets, including the long tests, benchmarks and releases
	@$(call describe,[a-z-]+)

.PHONY: demo
demo: terraform demo-needed ## demonstrate setup, failover and drift detection, on a real kernel if possible
	@$(call progress,Building the provider and the agent) $(MAKE) build
	@$(call progress,Building the demo) $(GO) build -o bin/ ./internal/tools/demo/cmd/demo
	@GO='$(GO)' TERRAFORM='$(TERRAFORM)' PATH="$(LAB_PATH)" bin/demo

.PHONY: demo-cluster
demo-cluster: demo-cluster-needed terraform build $(TOOLS)/frr ## demonstrate BGP anycast on three directors alongside a VRRP pair (as root, 3 minutes)
	@TERRAFORM='$(TERRAFORM)' $(GO) run ./internal/tools/demo/cmd/demo-cluster $(if $(UPGRADES),-upgrades $(UPGRADES))

# in-turn TARGETS makes one target at a time, so that no timing test competes with a compiler or linter. It continues after
# a failure, and sets $$status.
define in-turn
status=0; for target in $(1); do start=$$SECONDS outcome=passed; $(MAKE) -j1 -k $$target || { outcome=FAILED status=1; }; \
  times+=("  make $$target: $$outcome in $$((SECONDS - start)) s"); done; \
mkdir -p '$(REPORT)'; printf '%s\n' "$${times[@]}" | tee '$(REPORT)/$@.times'
endef

.PHONY: quick
quick: testrun ## run the unit tests of uncommitted changes (or of the last commit) and of their importers; SINCE=origin/main
	@changes() { git diff -z --name-only --no-renames "$$1" -- && git ls-files -z --others --exclude-standard; }; \
	  since='$(or $(SINCE),$(if $(shell git status --porcelain),HEAD,HEAD~))'; \
	  affected="$$(changes "$$since" | xargs -0 bin/testrun affected | xargs)"; \
	  if [ -n "$$affected" ]; then $(MAKE) quick-suite ONLY="$$affected"; else echo "no package has changed since $$since"; fi

# This has to pass on any Linux host and for any user, so it lists the tests that cannot run instead of failing.
.PHONY: test
test: setup ## run the unit and acceptance tests, and a pair on a real kernel if possible; needs only Go and Terraform
	@rm -f '$(REPORT)'/*.{json,report,times}
	@export LVS_LAB_REQUIRED=0; $(call in-turn,test-build unit testacc lab-main); $(SUMMARY) $(SHORT_SUITES); exit $$status
	@echo 'make test: passed. `make test-pr` adds the linters, the docs checks and the tests with other software.'

# On a new host, compile while the packages download.
.PHONY: setup
setup: terraform
	@$(MAKE) -s demo-needed & $(call progress,Building the provider and the agent) $(MAKE) -s build testrun; wait $$!

.PHONY: test-pr pr-tools
test-pr: pr-tools ## after `make test`, run the linters, the docs checks, and the unit tests that it omitted; installs packages
	@rm -f $(foreach suite,$(PR_SUITES),'$(REPORT)/$(suite).report')
	@$(call in-turn,checks test-guides unit-long); $(SUMMARY) -available $(SHORT_SUITES) sim $(PR_SUITES); exit $$status

pr-tools:
	@$(MAKE) -s golangci-lint tfplugindocs & status=0; \
	  $(MAKE) -s needed $(TOOLS)/promtool NEEDED='$(PR_NEEDS)' || status=$$?; \
	  wait $$! && exit $$status

.PHONY: checks
checks: ## run what does not depend on timing: the linters, the alert rules, the docs check and the simulation
	@$(MAKE) -k -j2 --output-sync=target sim-fixed lint unit-sim alerts generate-check

# test-long also works without test-pr, and then includes its suites.
REMAINING = $(if $(wildcard $(REPORT)/unit-long.report),testacc-long,test-guides unit-and-acc-long)

.PHONY: test-long
test-long: lab-tools acc-tools ## after `make test`, run the remaining long tests, and each real-kernel and systemd scenario
	@rm -f $(foreach suite,$(LONG_SUITES),'$(REPORT)/$(suite).report')
	@$(call in-turn,builds-and-tools $(REMAINING) scenarios-and-sim lab-stacks lab-emulated lab-cluster); \
	  $(SUMMARY) -complete $(SHORT_SUITES) $(SHORT_SIM) $(PR_SUITES) $(LONG_SUITES); exit $$status

# Each of these pairs parts that would leave a CPU idle. Only the first runs compilers at normal priority.
.PHONY: builds-and-tools unit-and-acc-long scenarios-and-sim sim-and-spare
builds-and-tools:
	@$(MAKE) -k -j2 --output-sync=target stack-tools test-tools lab-build build-variants

unit-and-acc-long:
	@$(MAKE) -k -j2 --output-sync=target testacc-long unit-long

scenarios-and-sim:
	@$(MAKE) -k -j2 --output-sync=target lab-scenarios sim-and-spare

# The simulation ends long before the scenarios. SPARE names a target that then gets their idle CPU time.
sim-and-spare:
	@status=0; $(MAKE) sim-long || status=$$?; $(if $(SPARE),nice -n 19 $(MAKE) $(SPARE);) exit $$status

.PHONY: test-race
test-race: needed unit-tools acc-tools ## run the short unit tests, the wire tests and the provider with the race detector
	@$(call in-turn,race-build race-unit race-provider race-wire); exit $$status

.PHONY: test-all all-unit all-acc all-lab all-random random-pairs all-stock all-release test-extras
test-all: setup lab-tools pr-tools ## run checks, test-race, mutants and the all-* targets, each of which also runs alone
	@rm -f '$(REPORT)'/*.{json,report,times}
	@$(call in-turn,checks all-unit all-acc all-lab test-race all-random mutants all-stock all-release); \
	  $(SUMMARY) -full unit sim wire tools acc scenarios stacks emulated-run emulated-skip cluster $(RACE_SUITES) stock; exit $$status

all-unit all-acc all-lab: export LVS_ALL_CASES := 1
all-unit: needed ## run the unit, wire and tool tests with all cases
	@$(call in-turn,test-build unit unit-sim wire build-variants test-tools); exit $$status

all-acc: ## run the acceptance tests with all cases, and the short ones with OpenTofu
	@$(call in-turn,'testacc LVS_REAL_TERRAFORM=1' 'testacc-tofu LVS_ALL_CASES='); exit $$status

all-lab: ## run the real-kernel and systemd tests with all cases
	@$(call in-turn,lab-build lab-scenarios lab-stacks lab-emulated lab-cluster); exit $$status

all-random: export SIM ?= -duration 10m
all-random: ## run sim with new seeds, fuzz for 10 s per target, differential, crash and moves
	@$(call in-turn,'fuzz FUZZTIME=10s' random-pairs); exit $$status

# Each of these keeps about one CPU busy.
random-pairs:
	@$(MAKE) -k -j2 --output-sync=target sim differential moves crash

all-stock: ## run lab-stock and model-nftables
	@$(call in-turn,lab-stock model-nftables); exit $$status

all-release: ## run release-sample and lint-packages
	@$(call in-turn,release-sample lint-packages); exit $$status

test-extras: ## run testacc-tofu with all cases, all-release, all-stock, crash and moves
	@$(MAKE) -k testacc-tofu all-release all-stock crash moves LVS_ALL_CASES=1

.PHONY: build
build: ## build bin/terraform-provider-lvs and bin/lvs-agent
	@$(GO) build -ldflags '-s -w -X main.version=$(VERSION)' -o bin/ . ./agent/cmd/lvs-agent

.PHONY: clean
clean: ## remove bin/
	@rm -rf bin

include $(sort $(wildcard internal/tools/make/*.mk))
