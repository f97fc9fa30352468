# Benchmarks. Included by the GNUmakefile.

# Each part writes a report to bin/bench. BENCH_NOTE='...' records conditions for the page, such as other load on the host.
# The page publishes a comparison only if the last three runs (bench.Runs) are of one agent version, and agree.
BENCHMARKS := vrrp tracker failures balancer reboot ipvs check nftables datapath overload api status witness discovery provider growth cost
BENCH_PAGE  = $(GO) run ./internal/tools/bench/cmd/bench-page

# A part that misses a bound is not published, so that it does not become the baseline. VERSION is fixed because publishing
# changes the work tree.
.PHONY: bench bench-list
bench: ## measure parts and publish those that a page quotes, as root; PARTS='vrrp-cpu ipvs-table' (default: the quoted ones)
	@parts="$(or $(PARTS),$$($(BENCH_PAGE) -list))" failed=; for part in $$parts; do \
	  reports="bin/bench/$$part" start=$$SECONDS; rm -f "$$reports/$$part.json"; \
	  $(MAKE) "bench-$${part%%-*}" BENCH="$(BENCH) -parts $${part#*-} -reports $$reports" VERSION='$(VERSION)' && \
	    $(BENCH_PAGE) -reports "$$reports" -pages=false || failed+=" $$part"; \
	  echo "$$part took $$((SECONDS - start)) s"; done; \
	  status=0; $(MAKE) bench-page REPORTS= VERSION='$(VERSION)' || status=1; \
	  [ -z "$$failed" ] || { echo "failed and not published:$$failed" >&2; status=1; }; exit $$status

bench-list: ## list all parts that `make bench` can measure
	@for name in $(BENCHMARKS); do $(GO) run ./internal/tools/bench/cmd/bench-$$name -list; done

.PHONY: bench-page
bench-page: REPORTS ?= bin/bench
bench-page: ## regenerate the benchmark guide and the README's figures from the newest reports; REPORTS=bin/bench
	@$(BENCH_PAGE) -reports '$(REPORTS)' && $(MAKE) generate

.PHONY: bench-compare
bench-compare: NEEDED += stress-ng:stress-ng
bench-compare: needed ## check whether the agent is significantly slower than at REV=origin/main (as root)
	@$(GO) build -o bin/ ./internal/tools/bench/cmd/bench-{compare,growth,api,vrrp,ipvs} && bin/bench-compare -with '$(REV)' $(BENCH)

.PHONY: bench-vrrp
bench-vrrp: NEEDED += stress-ng:stress-ng
bench-vrrp: needed build $(TOOLS)/frr ## compare VRRP with keepalived and FRR (as root): failover, CPU, memory and load; BENCH='-parts flood', '-parts load -load 5m'
	@$(GO) build -o bin/bench-vrrp ./internal/tools/bench/cmd/bench-vrrp && bin/bench-vrrp $(BENCH)

.PHONY: bench-package
bench-package:
	@$(MAKE) packages PACKAGES=bin/bench-package PACKAGE_ARCHS="$$($(GO) env GOARCH)" PACKAGE_FORMATS=deb $(if $(LVS_UNPATCHED_GO),GOTOOLCHAIN=local) >/dev/null

.PHONY: bench-balancer
bench-balancer: NEEDED := $(GUEST_NEEDS) keepalived:keepalived mmdebstrap:mmdebstrap mke2fs:e2fsprogs
bench-balancer: needed terraform build bench-package ## compare what clients of an IPVS service see in failures with keepalived (as root); BENCH='-rows vip,crash'
	@$(GO) build -o bin/ ./internal/tools/bench/cmd/bench-balancer && \
	  bin/bench-balancer -terraform '$(TERRAFORM)' -package bin/bench-package/*.deb $(BENCH)

.PHONY: bench-reboot
bench-reboot: needed build bench-package ## reboot two guests with systemd (as root): broken connections compared with keepalived, and the cost of learning 100,000
	@$(GO) build -o bin/ ./internal/tools/bench/cmd/bench-reboot && bin/bench-reboot -package bin/bench-package/*.deb $(BENCH)

.PHONY: bench-tracker
bench-tracker: needed build $(TOOLS)/kernel ## compare the failover after a tracked process exits with keepalived's vrrp_track_process (as root)
	@$(GO) build -o bin/ ./internal/tools/bench/cmd/bench-tracker && bin/bench-tracker $(BENCH)

.PHONY: bench-failures bench-steady
bench-failures bench-steady: NEEDED := ip:iproute2 nft:nftables haproxy:haproxy
bench-failures: NEEDED += keepalived:keepalived arping:iputils-arping curl:curl /usr/share/doc/postgresql:postgresql
bench-failures: needed build ## compare what clients of HAProxy and PostgreSQL see in failures with keepalived (as root); BENCH='-rows router,reboot -v'
	@$(GO) build -o bin/ ./internal/tools/bench/cmd/bench-failures && bin/bench-failures $(BENCH)

bench-steady: needed build ## check that CPU load, a slow API and packet loss move no VIP in 30 minutes (as root); BENCH='-duration 1m -burners 0'
	@$(GO) build -o bin/ ./internal/tools/bench/cmd/bench-failures && bin/bench-failures -parts steady $(BENCH)

.PHONY: bench-nftables
bench-nftables: needed build $(TOOLS)/kernel ## time a change to one source NAT service among 10 and among 1,000, and to one allowed network
	@$(GO) test -run XXX -bench ChangeOneNetwork ./agent/balance/ruleset/wiretest
	@$(GO) build -o bin/ ./internal/tools/bench/cmd/bench-nftables && bin/bench-nftables $(BENCH)

.PHONY: bench-datapath
bench-datapath: needed build $(TOOLS)/kernel ## count the instructions per connection and per packet, against IPVS set up by ipvsadm; BENCH='-parts dr'
	@$(GO) build -o bin/ ./internal/tools/bench/cmd/bench-datapath && bin/bench-datapath $(BENCH)

.PHONY: bench-ipvs
bench-ipvs: needed build ## compare IPVS updates with ipvsadm and moby/ipvs in a guest: full write, resync, cold start and memory; BENCH='-parts table'
	@$(GO) build -o bin/bench-ipvs ./internal/tools/bench/cmd/bench-ipvs && bin/bench-ipvs $(BENCH)

.PHONY: bench-check
bench-check: needed build ## compare health checks with keepalived: CPU, memory, delay and failure detection; BENCH='-parts growth -duration 10m'
	@$(GO) build -o bin/bench-check ./internal/tools/bench/cmd/bench-check && bin/bench-check $(BENCH)

.PHONY: memory-agent
memory-agent:
	@$(GO) build -tags grpcnotrace,memoryipvs -o bin/lvs-agent-memoryipvs ./agent/cmd/lvs-agent

.PHONY: bench-status
bench-status: needed build memory-agent ## measure what the status page, /servedz, a scrape and status --cluster cost (as root); BENCH='-parts 1000'
	@$(GO) build -o bin/ ./internal/tools/bench/cmd/bench-status && bin/bench-status $(BENCH)

.PHONY: bench-overload
bench-overload: needed memory-agent ## measure memory, adverts and status while connection sync cannot keep up (as root); BENCH='-duration 2m'
	@$(GO) build -o bin/ ./internal/tools/bench/cmd/bench-overload && bin/bench-overload $(BENCH)

.PHONY: bench-witness
bench-witness: needed build ## measure the witness's CPU time and what it adds to a write, against witness = false; BENCH='-parts port,ports'
	@$(GO) build -o bin/ ./internal/tools/bench/cmd/bench-witness && bin/bench-witness $(BENCH)

.PHONY: bench-discovery
bench-discovery: needed build memory-agent ## measure the CPU time of DNS discovery, and the time from a new record to traffic; BENCH='-parts unchanged'
	@$(GO) build -o bin/ ./internal/tools/bench/cmd/bench-discovery && bin/bench-discovery $(BENCH)

.PHONY: bench-api
bench-api: needed build memory-agent ## measure API throughput on an active director and its effect on adverts (as root); BENCH='-duration 1m'
	@$(GO) build -o bin/bench-api ./internal/tools/bench/cmd/bench-api && bin/bench-api $(BENCH)

.PHONY: bench-provider
bench-provider: terraform build memory-agent ## time plans of 500 real servers, of 500 services and of a group of 5,000 and, as root, verified applies; BENCH='-parts group'
	@$(GO) build -o bin/ ./internal/tools/bench/cmd/bench-provider ./internal/tools/bench/cmd/bench-provider/terraform-provider-empty && \
	  bin/bench-provider -terraform '$(TERRAFORM)' $(BENCH)

.PHONY: bench-growth
bench-growth: build ## measure how the agent's CPU time scales with the number of objects (order 1 is linear); BENCH='-parts services -larger 10'
	@$(GO) build -o bin/bench-growth ./internal/tools/bench/cmd/bench-growth && bin/bench-growth $(BENCH)

.PHONY: bench-cost
bench-cost: NEEDED += time:time
bench-cost: needed terraform build memory-agent ## compare an idle pair, and the growth for ten times the services, with the previous release and keepalived (as root); BENCH='-parts idle'
	@$(GO) build -o bin/ ./internal/tools/bench/cmd/bench-cost && bin/bench-cost -terraform '$(TERRAFORM)' $(BENCH)
