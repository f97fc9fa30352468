# The entry points: build, demos and tests. internal/tools/*.mk has one file for each other job. `make help` lists the targets.

SHELL       := /usr/bin/env bash
.SHELLFLAGS := -eu -o pipefail -c
MAKEFLAGS   += --no-print-directory

VERSION   ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
GO        ?= go
TOOLS     := $(CURDIR)/bin/tools
REPORT    := $(CURDIR)/bin/test

# The lab's Debian or Ubuntu dependencies, as program:package.
NEEDED := linux.uml:user-mode-linux modprobe:kmod ipvsadm:ipvsadm ip:iproute2 busybox:busybox-static killall:psmisc keepalived:keepalived tcpdump:tcpdump iptables-legacy:iptables nginx:nginx-light gcc:gcc curl:curl mmdebstrap:mmdebstrap mke2fs:e2fsprogs chromium:chromium git:git qemu-system-x86_64:qemu-system-x86 qemu-img:qemu-utils nft:nftables xz:xz-utils

# Binaries, tests and linters use the same flags so that they share the build cache, which halves the work on a new host.
# The race detector needs a separate build with CGO. Debug information is omitted to speed up compiling and linking.
export CGO_ENABLED := 0
export GOFLAGS     := -trimpath -tags=grpcnotrace -gcflags=all=-dwarf=false -ldflags=-w

# Compilers, linters and Terraform use a fifth less CPU with less frequent garbage collection.
build lint generate unit generate-check lab testacc testacc-long race-build $(TOOLS)/%: export GOGC := 400

.DEFAULT_GOAL := help
.PHONY: help
help: ## list the targets
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 16

.PHONY: demo
demo: needed terraform build ## demonstrate setup, failover and drift detection on a real kernel (under 2 minutes)
	@TERRAFORM='$(TERRAFORM)' $(GO) run ./internal/demo/cmd/demo

.PHONY: demo-cluster
demo-cluster: needed terraform build $(TOOLS)/frr ## demonstrate BGP anycast on three directors alongside a VRRP pair (as root, 3 minutes)
	@TERRAFORM='$(TERRAFORM)' $(GO) run ./internal/demo/cmd/demo-cluster $(if $(UPGRADES),-upgrades $(UPGRADES))

.PHONY: test
test: setup ## run the linters, the docs check, a short soak and all tests except the long ones (about 12 minutes)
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
test-long: lab-tools acc-tools ## run the long tests that the last `make test` omitted
	@rm -f $(foreach suite,$(LONG_SUITES),'$(REPORT)/$(suite).report')
	@status=0; $(MAKE) -k -j2 lab-long computing-long || status=$$?; \
	  $(MAKE) -k unit-long lab-cluster || status=$$?; \
	  $(SUMMARY) -complete $(SHORT_SUITES) $(LONG_SUITES); exit $$status

computing-long:
	@nice -n 10 $(MAKE) testacc-long

.PHONY: test-all test-extras
test-all: ## run the CI targets (test, test-long, test-race), then test-extras
	@.ci/run
	@$(MAKE) test-extras

test-extras: ## run the targets that CI omits: testacc-tofu with its long tests, release-sample, lint-packages, lab-stock, model-nftables, crash and moves
	@$(MAKE) -k testacc-tofu release-sample lint-packages lab-stock model-nftables crash moves LVS_ALL_CASES=1

# `make test` runs a two-minute soak with a fixed seed. A plain `make soak` uses a new seed each time.
test: export SOAK := -seed 1 -duration 2m

.PHONY: build
build: ## build bin/terraform-provider-lvs and bin/lvs-agent
	@$(GO) build -ldflags '-s -w -X main.version=$(VERSION)' -o bin/ . ./agent/cmd/lvs-agent

.PHONY: clean
clean: ## remove bin/
	@rm -rf bin

include $(sort $(wildcard internal/tools/*.mk))
