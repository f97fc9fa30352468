# Static checks. Included by the GNUmakefile.

# The linter caches results by absolute path, so a cache shared with a deleted clone would give wrong results.
lint: export GOLANGCI_LINT_CACHE := $(CURDIR)/bin/golangci-lint
.PHONY: lint
lint: golangci-lint unit-file ## run the linters in .golangci.yml, including gofmt and go vet
	@$(GO) mod tidy -diff
	@$(TOOLS)/golangci-lint run ./...

.PHONY: alerts
alerts: $(TOOLS)/promtool ## test the alert rules in examples/monitoring
	@$(TOOLS)/promtool test rules examples/monitoring/alerts_test.yml

.PHONY: unit-file
# The score would be 2.9 if scripts and hooks did not need the host's processes, its /tmp and writable directories.
unit-file: NEEDED := systemd-analyze:systemd
unit-file: needed ## check that the systemd unit's exposure score is at most 3.3
	@systemd-analyze security --offline=true --threshold=33 --no-pager agent/packaging/lvs-agent.service | tail -1
