# Packages and releases. Included by the GNUmakefile.

# After a release a package's version counts commits, so that a later one is an upgrade: 1.2.0+14.g0123abc.
PACKAGE_VERSION ?= $(shell { git describe --tags --match 'v[0-9]*' 2>/dev/null || \
  echo "v0.0.0-$$(git rev-list --count HEAD)-g$$(git rev-parse --short HEAD)"; } | sed -E 's/^v//; s/-([0-9]+)-(g[0-9a-f]+)$$/+\1.\2/')
PACKAGE_ARCHS   ?= amd64 arm64
PACKAGE_FORMATS ?= deb rpm
PACKAGES        ?= bin/packages

.PHONY: packages
packages: $(TOOLS)/nfpm ## bin/packages/: the agent as deb and rpm, for amd64 and arm64
	@rm -rf '$(PACKAGES)' bin/package-files && mkdir -p '$(PACKAGES)'
	@export SOURCE_DATE_EPOCH="$$(git show -s --format=%ct)" VERSION='$(PACKAGE_VERSION)'; \
	  said="$$(PACKAGE_FILES='$(CURDIR)/bin/package-files' $(GO) test -count=1 -run '^TestPackageFiles$$' ./agent/cmd/lvs-agent 2>&1)" || { echo "$$said" >&2; exit 1; }; \
	  for ARCH in $(PACKAGE_ARCHS); do export ARCH; \
	    GOOS=linux GOARCH=$$ARCH $(GO) build -ldflags "-s -w -X main.version=$$VERSION" -o bin/package-files/ ./agent/cmd/lvs-agent; \
	    for format in $(PACKAGE_FORMATS); do \
	      $(TOOLS)/nfpm package --config agent/packaging/nfpm.yml --packager $$format --target '$(PACKAGES)/' >/dev/null; done; done
	@ls '$(PACKAGES)'/*

.PHONY: release-check
release-check: terraform $(TOOLS)/goreleaser $(TOOLS)/syft ## dist/ as a release would be, checked, without signing or publishing it; its tools take minutes to build
	@$(TOOLS)/goreleaser check
	@PATH='$(TOOLS)':"$$PATH" $(TOOLS)/goreleaser release --snapshot --clean --skip=sign
	@$(GO) run ./internal/lab/cmd/check-release -terraform '$(TERRAFORM)' dist

# What can go wrong with a release and costs little to find out: this machine's platform, and no lists of modules.
.PHONY: release-sample
release-sample: terraform ## the same for this platform alone, where its tool can be built
	@$(MAKE) -s $(TOOLS)/goreleaser || { echo 'release-sample: skipped, for there is no goreleaser' >&2; exit 0; }; \
	  mkdir -p bin && { echo 'dist: bin/release'; sed -E 's/(goos): \[.*\]/\1: ['"$$($(GO) env GOOS)"']/; s/(goarch): \[.*\]/\1: ['"$$($(GO) env GOARCH)"']/' .goreleaser.yml; } >bin/release.yml && \
	  { { $(TOOLS)/goreleaser check && PACKAGE_ARCHS="$$($(GO) env GOARCH)" $(TOOLS)/goreleaser release --snapshot --clean --skip=sign,sbom --config bin/release.yml; } >bin/release.log 2>&1 || { cat bin/release.log >&2; exit 1; }; } && \
	  platform="$$($(GO) env GOOS)_$$($(GO) env GOARCH)" && \
	  $(GO) run ./internal/lab/cmd/check-release -terraform '$(TERRAFORM)' -provider "$$platform" -agent "$$platform" -sbom=false bin/release

.PHONY: release
release: $(TOOLS)/goreleaser $(TOOLS)/syft ## a draft on GitHub of the tag that is checked out; wants GITHUB_TOKEN and GPG_FINGERPRINT
	@PATH='$(TOOLS)':"$$PATH" $(TOOLS)/goreleaser release --clean

# By themselves, for they would triple what the other tools need.
$(TOOLS)/goreleaser:
	@echo 'building goreleaser'; cd / && GOBIN=$(TOOLS) $(GO) install github.com/goreleaser/goreleaser/v2@v2.14.3

# The version that goreleaser has in it.
$(TOOLS)/nfpm:
	@echo 'building nfpm'; cd / && GOBIN=$(TOOLS) $(GO) install github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.45.0

$(TOOLS)/syft:
	@echo 'building syft'; cd / && GOBIN=$(TOOLS) $(GO) install github.com/anchore/syft/cmd/syft@v1.44.0
