# Packages and releases. Included by the GNUmakefile.

PACKAGE_VERSION ?= $(shell internal/tools/source-version package)
PACKAGE_ARCHS   ?= amd64 arm64
PACKAGE_FORMATS ?= deb rpm
PACKAGES        ?= bin/packages

packages container release release-check release-sample: export SOURCE_DATE_EPOCH ?= $(shell internal/tools/source-version epoch)
release-check release-sample: export SNAPSHOT_VERSION = $(firstword $(subst +, ,$(PACKAGE_VERSION)))

# build-agent DIRECTORY builds the agent for $$ARCH and $$VERSION, with its licenses.
define build-agent
GOOS=linux GOARCH=$$ARCH $(GO) build -ldflags "-s -w -X main.version=$$VERSION" -o $(1)/ ./agent/cmd/lvs-agent; \
$(GO) run ./internal/tools/release/cmd/collect-licenses $(1)/lvs-agent $(1)
endef

# Recipes that also run on macOS need `set -e`, because its GNU Make 3.81 ignores .SHELLFLAGS.
.PHONY: packages
packages: patched-go $(TOOLS)/nfpm ## build the agent's deb and rpm packages for amd64 and arm64 in bin/packages/
	@rm -rf '$(PACKAGES)' bin/package-files && mkdir -p '$(PACKAGES)'
	@set -e; export VERSION='$(PACKAGE_VERSION)'; \
	  $(GO) run ./internal/tools/release/cmd/package-files -version "$$VERSION" -epoch "$$SOURCE_DATE_EPOCH" -dir bin/package-files; \
	  for ARCH in $(PACKAGE_ARCHS); do export ARCH; \
	    $(call build-agent,bin/package-files); \
	    for format in $(PACKAGE_FORMATS); do \
	      '$(TOOLS)/nfpm' package --config agent/packaging/nfpm.yml --packager $$format --target '$(PACKAGES)/' >/dev/null; done; done
	@ls '$(PACKAGES)'/*

.PHONY: lint-packages
lint-packages: NEEDED += lintian:lintian rpmlint:rpmlint rpm:rpm
lint-packages: needed ## check the packages with lintian and rpmlint; the overrides are in agent/packaging
	@$(MAKE) packages PACKAGES=bin/lint-packages PACKAGE_ARCHS=$(HOST_ARCH) $(if $(LVS_UNPATCHED_GO),GOTOOLCHAIN=local) >/dev/null
	@lintian --allow-root --fail-on error,warning bin/lint-packages/*.deb
	@rpmlint --strict --config agent/packaging/rpmlint.toml bin/lint-packages/*.rpm

release release-check release-sample: NEEDED := gpg:gnupg

CHECK_RELEASE = $(GO) run ./internal/tools/release/cmd/check-release -terraform '$(TERRAFORM)' -tofu '$(TOFU)'

# A release does not publish the image, but operators distribute it, so it gets the same checks.
SNAPSHOT_IMAGES := bin/release-images
SNAPSHOT_CONTAINER = container IMAGES=$(SNAPSHOT_IMAGES) PACKAGE_VERSION="$$SNAPSHOT_VERSION"

# Gives the rest of a recipe line a signing key that is deleted afterward.
define temporary-key
set -e; GNUPGHOME="$$(mktemp -d)"; export GNUPGHOME GPG_FINGERPRINT=release-check; trap 'gpgconf --kill all; rm -r "$$GNUPGHOME"' EXIT; \
gpg --batch --quiet --passphrase '' --quick-generate-key release-check rsa2048 sign
endef

.PHONY: release-check
release-check: patched-go needed terraform tofu $(TOOLS)/goreleaser $(TOOLS)/syft ## build and check a release in dist/ with a temporary key, without publishing it
	@$(TOOLS)/goreleaser check
	@$(MAKE) $(SNAPSHOT_CONTAINER)
	@$(temporary-key); PATH='$(TOOLS)':"$$PATH" $(TOOLS)/goreleaser release --snapshot --clean; \
	  $(CHECK_RELEASE) -images $(SNAPSHOT_IMAGES) dist

# A cheap subset of release-check: only the host's platform, and no SBOMs.
.PHONY: release-sample
release-sample: patched-go needed terraform tofu $(TOOLS)/goreleaser ## build and check a release for the host's platform only
	@$(MAKE) $(SNAPSHOT_CONTAINER) PACKAGE_ARCHS="$$($(GO) env GOARCH)"
	@$(temporary-key); os="$$($(GO) env GOOS)" arch="$$($(GO) env GOARCH)"; \
	  { echo 'dist: bin/release'; sed -E "s/(goos): \[.*\]/\1: [$$os]/; s/(goarch): \[.*\]/\1: [$$arch]/" .goreleaser.yml; } >bin/release.yml; \
	  { $(TOOLS)/goreleaser check && PACKAGE_ARCHS="$$arch" $(TOOLS)/goreleaser release --snapshot --clean --skip=sbom --config bin/release.yml; } \
	    >bin/release.log 2>&1 || { cat bin/release.log >&2; exit 1; }; \
	  $(CHECK_RELEASE) -provider "$${os}_$$arch" -agent "$${os}_$$arch" -images $(SNAPSHOT_IMAGES) -sbom=false bin/release

.PHONY: record-release
record-release: ## name the committed sources, so that every copy of them builds with that version; RELEASE=1.3.0
	@internal/tools/source-version record '$(RELEASE)'

.PHONY: vulncheck
vulncheck: ## look for published vulnerabilities in the code that the binaries call; needs Go's online database
	@$(GO) run golang.org/x/vuln/cmd/govulncheck@v1.11.0 . ./agent/cmd/lvs-agent

.PHONY: release
release: patched-go needed terraform tofu $(TOOLS)/goreleaser $(TOOLS)/syft ## create and check a draft GitHub release from the current tag; requires GITHUB_TOKEN and GPG_FINGERPRINT
	@internal/tools/release/sign --check-key
	@PATH='$(TOOLS)':"$$PATH" $(TOOLS)/goreleaser release --clean
	@$(CHECK_RELEASE) dist

# release-tool PACKAGE,VERSION takes a binary from conda-forge if possible, because compiling one takes minutes. These tools
# are not in internal/tools/pinned/go.mod, whose dependencies they would triple.
define release-tool
if command -v micromamba >/dev/null && \
  micromamba create -y -q -p '$@-$(2)' --override-channels -c conda-forge '$(@F)=$(2)' >/dev/null 2>&1; then \
  ln -sf '$(@F)-$(2)/bin/$(@F)' '$@'; \
else rm -rf '$@-$(2)'; echo 'building $(@F)'; cd / && GOBIN='$(TOOLS)' $(GO) install $(1)@v$(2); fi
endef

$(TOOLS)/goreleaser:
	@$(call release-tool,github.com/goreleaser/goreleaser/v2,2.11.2)

$(TOOLS)/nfpm:
	@$(call release-tool,github.com/goreleaser/nfpm/v2/cmd/nfpm,2.45.0)

$(TOOLS)/syft:
	@$(call release-tool,github.com/anchore/syft/cmd/syft,1.44.0)
