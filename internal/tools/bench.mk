# Benchmarks. Included by the GNUmakefile.

# Each part writes a report to bin/bench. BENCH_NOTE='...' records conditions for the page, such as other load on the host.
# The page publishes a comparison only if three runs agree (bench.Runs), so the targets that compare programs run three times.
COMPARING := bench-vrrp bench-reboot bench-ipvs bench-check
.PHONY: bench
bench: ## run all benchmarks, as root (about three hours), then bench-page
	@status=0; for b in $(COMPARING) $(COMPARING) $(COMPARING) bench-nftables bench-api bench-provider bench-growth; do $(MAKE) $$b || status=1; done; \
	  $(MAKE) bench-page && exit $$status

.PHONY: bench-page
bench-page: ## regenerate the benchmark guide and the README's figures from the newest reports
	@$(GO) run ./internal/bench/cmd/bench-page && $(MAKE) generate

.PHONY: bench-compare
bench-compare: NEEDED += stress-ng:stress-ng
bench-compare: needed ## check whether the agent is significantly slower than at REV=origin/main (as root)
	@$(GO) build -o bin/ ./internal/bench/cmd/bench-{compare,growth,api,vrrp,ipvs} && bin/bench-compare -with '$(REV)' $(BENCH)

.PHONY: bench-vrrp
bench-vrrp: NEEDED += stress-ng:stress-ng
bench-vrrp: needed build $(TOOLS)/frr ## compare VRRP with keepalived and FRR (as root): failover, CPU, memory and load; BENCH='-parts flood', '-parts load -load 5m'
	@$(GO) build -o bin/bench-vrrp ./internal/bench/cmd/bench-vrrp && bin/bench-vrrp $(BENCH)

.PHONY: bench-reboot
bench-reboot: needed build ## reboot two guests with systemd (as root): broken connections compared with keepalived, and the cost of learning 100,000
	@$(MAKE) packages PACKAGES=bin/bench-package PACKAGE_ARCHS="$$($(GO) env GOARCH)" PACKAGE_FORMATS=deb >/dev/null
	@$(GO) build -o bin/ ./internal/bench/cmd/bench-reboot && bin/bench-reboot -package bin/bench-package/*.deb $(BENCH)

.PHONY: bench-nftables
bench-nftables: needed build $(TOOLS)/kernel ## time a change to one source NAT service among 10 and among 1,000
	@$(GO) build -o bin/ ./internal/bench/cmd/bench-nftables && bin/bench-nftables $(BENCH)

.PHONY: bench-ipvs
bench-ipvs: needed build ## compare IPVS updates with ipvsadm and moby/ipvs in a guest: full write, resync, cold start and memory; BENCH='-parts table'
	@$(GO) build -o bin/bench-ipvs ./internal/bench/cmd/bench-ipvs && bin/bench-ipvs $(BENCH)

.PHONY: bench-check
bench-check: needed build ## compare health checks with keepalived: CPU, memory, delay and failure detection; BENCH='-parts growth -duration 10m'
	@$(GO) build -o bin/bench-check ./internal/bench/cmd/bench-check && bin/bench-check $(BENCH)

.PHONY: bench-api
bench-api: needed build ## measure API throughput on an active director and its effect on adverts (as root); BENCH='-duration 1m'
	@$(GO) build -tags grpcnotrace,memoryipvs -o bin/lvs-agent-memoryipvs ./agent/cmd/lvs-agent && \
	  $(GO) build -o bin/bench-api ./internal/bench/cmd/bench-api && bin/bench-api $(BENCH)

.PHONY: bench-provider
bench-provider: terraform build ## time plans of 500 real servers and of a group of 5,000 and, as root, verified applies; BENCH='-parts group'
	@$(GO) build -tags grpcnotrace,memoryipvs -o bin/lvs-agent-memoryipvs ./agent/cmd/lvs-agent
	@$(GO) build -o bin/ ./internal/bench/cmd/bench-provider ./internal/bench/cmd/bench-provider/terraform-provider-empty && \
	  bin/bench-provider -terraform '$(TERRAFORM)' $(BENCH)

.PHONY: bench-growth
bench-growth: build ## measure how the agent's CPU time scales with the number of objects (order 1 is linear); BENCH='-parts services -larger 10'
	@$(GO) build -o bin/bench-growth ./internal/bench/cmd/bench-growth && bin/bench-growth $(BENCH)
