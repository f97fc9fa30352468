# Benchmarks. Included by the GNUmakefile.

# Each part writes a report to bin/bench. BENCH_NOTE='...' records conditions for the page, such as other load on the host.
.PHONY: bench
bench: ## run all benchmarks, as root (about 40 minutes), then bench-page
	@status=0; for b in bench-vrrp bench-reboot bench-ipvs bench-nftables bench-check bench-api bench-provider bench-growth; do $(MAKE) $$b || status=1; done; \
	  $(MAKE) bench-page && exit $$status

.PHONY: bench-page
bench-page: ## publish the newest reports: the committed results, the benchmark guide and the README's figures
	@$(GO) run ./internal/bench/cmd/bench-page && $(MAKE) generate

.PHONY: bench-compare
bench-compare: NEEDED += stress-ng:stress-ng
bench-compare: needed ## whether the agent became slower since REV=origin/main, as root: ratios, and which of them are no noise
	@$(GO) build -o bin/ ./internal/bench/cmd/bench-{compare,growth,api,vrrp,ipvs} && bin/bench-compare -with '$(REV)' $(BENCH)

.PHONY: bench-vrrp
bench-vrrp: NEEDED += stress-ng:stress-ng
bench-vrrp: needed build $(TOOLS)/frr ## VRRP beside keepalived and FRR, as root: takeovers, cost, 250 routers under load; BENCH='-parts flood', '-parts load -load 5m'
	@$(GO) build -o bin/bench-vrrp ./internal/bench/cmd/bench-vrrp && bin/bench-vrrp $(BENCH)

.PHONY: bench-reboot
bench-reboot: needed build ## reboots of two machines with systemd, as root: broken connections beside keepalived, time and memory to learn 100,000
	@$(MAKE) packages PACKAGES=bin/bench-package PACKAGE_ARCHS="$$($(GO) env GOARCH)" PACKAGE_FORMATS=deb >/dev/null
	@$(GO) build -o bin/ ./internal/bench/cmd/bench-reboot && bin/bench-reboot -package bin/bench-package/*.deb $(BENCH)

.PHONY: bench-nftables
bench-nftables: needed build $(TOOLS)/kernel ## a change of one source NAT service among 10 and among 1,000
	@$(GO) build -o bin/ ./internal/bench/cmd/bench-nftables && bin/bench-nftables $(BENCH)

.PHONY: bench-ipvs
bench-ipvs: needed build ## the kernel's table beside ipvsadm and moby/ipvs, in a guest: first apply, comparison, after a start, memory; BENCH='-parts table'
	@$(GO) build -o bin/bench-ipvs ./internal/bench/cmd/bench-ipvs && bin/bench-ipvs $(BENCH)

.PHONY: bench-check
bench-check: needed build ## health checks: CPU, memory, delay and failure detection, compared with keepalived; BENCH='-parts growth -duration 10m'
	@$(GO) build -o bin/bench-check ./internal/bench/cmd/bench-check && bin/bench-check $(BENCH)

.PHONY: bench-api
bench-api: needed build ## the API of an active director, as root: writes and reads a second, and its adverts meanwhile; BENCH='-duration 1m'
	@$(GO) build -tags grpcnotrace,memoryipvs -o bin/lvs-agent-memoryipvs ./agent/cmd/lvs-agent && \
	  $(GO) build -o bin/bench-api ./internal/bench/cmd/bench-api && bin/bench-api $(BENCH)

.PHONY: bench-provider
bench-provider: terraform build ## the provider on two agents in memory: a plan of 500 real servers compared with an empty provider, a group of 5,000; as root, the cost of verification; BENCH='-parts group'
	@$(GO) build -tags grpcnotrace,memoryipvs -o bin/lvs-agent-memoryipvs ./agent/cmd/lvs-agent
	@$(GO) build -o bin/ ./internal/bench/cmd/bench-provider ./internal/bench/cmd/bench-provider/terraform-provider-empty && \
	  bin/bench-provider -terraform '$(TERRAFORM)' $(BENCH)

.PHONY: bench-growth
bench-growth: build ## how the agent's work grows with what it keeps, in memory: order 1 is with the work; BENCH='-parts services -larger 10'
	@$(GO) build -o bin/bench-growth ./internal/bench/cmd/bench-growth && bin/bench-growth $(BENCH)
