# The entry points: build, demos and tests. internal/tools/*.mk has one file for each other job. `make help` lists all tasks.

SHELL       := /usr/bin/env bash
.SHELLFLAGS := -eu -o pipefail -c
MAKEFLAGS   += --no-print-directory

VERSION   ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
GO        ?= go
TOOLS     := $(CURDIR)/bin/tools
REPORT    := $(CURDIR)/bin/test

# What the lab needs from Debian or Ubuntu, as program:package.
NEEDED := linux.uml:user-mode-linux modprobe:kmod ipvsadm:ipvsadm ip:iproute2 busybox:busybox-static killall:psmisc keepalived:keepalived tcpdump:tcpdump iptables-legacy:iptables nginx:nginx-light gcc:gcc curl:curl mmdebstrap:mmdebstrap mke2fs:e2fsprogs chromium:chromium git:git qemu-system-x86_64:qemu-system-x86 qemu-img:qemu-utils nft:nftables xz:xz-utils

# Programs, tests and linters share what the compiler makes: on a new machine that is half of the work. The race detector
# wants another, and CGO. What debuggers read is left out, which compiles and links faster.
export CGO_ENABLED := 0
export GOFLAGS     := -trimpath -tags=grpcnotrace -gcflags=all=-dwarf=false -ldflags=-w

# Compilers, linters and Terraform need a fifth less of a processor when they collect garbage less often.
build lint generate unit generate-check lab testacc testacc-long race-build $(TOOLS)/%: export GOGC := 400

.DEFAULT_GOAL := help
.PHONY: help
help: ## list the tasks
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 16

.PHONY: demo
demo: needed terraform build ## show the main job on a real kernel, from nothing, in under two minutes
	@TERRAFORM='$(TERRAFORM)' $(GO) run ./internal/demo/cmd/demo

.PHONY: demo-cluster
demo-cluster: needed terraform build $(TOOLS)/frr ## as root: three directors that serve one address behind a router, beside a VRRP pair, in three minutes
	@TERRAFORM='$(TERRAFORM)' $(GO) run ./internal/demo/cmd/demo-cluster $(if $(UPGRADES),-upgrades $(UPGRADES))

.PHONY: test
test: setup ## linters, docs, a short soak, and all tests but the long ones, in about 12 minutes
	@rm -f '$(REPORT)'/*.{json,report}
	@status=0; $(MAKE) -k side-by-side slowest || status=$$?; $(SUMMARY) $(SHORT_SUITES); exit $$status
	@echo 'make test: passed. CI also runs `make test-long` and `make test-race`.'

# On a new host, compile while the packages and tools download.
.PHONY: setup
setup:
	@$(MAKE) -s build testrun tfplugindocs & status=0; \
	  $(MAKE) -s needed terraform tofu golangci-lint $(addprefix $(TOOLS)/,frr bird prometheus kernel) || status=$$?; \
	  wait $$! && exit $$status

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

test-extras: ## what CI does not run: testacc-tofu with its long tests, release-sample, lint-packages, lab-stock, model-nftables, crash and moves
	@$(MAKE) -k testacc-tofu release-sample lint-packages lab-stock model-nftables crash moves LVS_ALL_CASES=1

# Two minutes of random faults, the same each time. By itself `make soak` takes others each time.
test: export SOAK := -seed 1 -duration 2m

.PHONY: build
build: ## bin/terraform-provider-lvs and bin/lvs-agent
	@$(GO) build -ldflags '-s -w -X main.version=$(VERSION)' -o bin/ . ./agent/cmd/lvs-agent

.PHONY: clean
clean: ## remove what was built
	@rm -rf bin

include $(sort $(wildcard internal/tools/*.mk))
