# Static checks. Included by the GNUmakefile.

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
# Without what check scripts and hooks need it would be 2.9: the machine's processes, its /tmp, and writable directories.
unit-file: NEEDED := systemd-analyze:systemd
unit-file: needed ## how exposed the agent's systemd service is: at most 3.3, or it fails
	@systemd-analyze security --offline=true --threshold=33 --no-pager agent/packaging/lvs-agent.service | tail -1
