# Installing the provider without a registry. Included by the GNUmakefile.

PROVIDER_VERSION ?= $(shell internal/tools/source-version provider)
HOST_PLATFORM     = $(HOST_OS)_$(HOST_ARCH)
MIRROR           ?= bin/mirror
MIRROR_PLATFORMS ?= $(HOST_PLATFORM)

.PHONY: install
install: ## install the provider in ~/.terraform.d/plugins, where Terraform and OpenTofu find it
	@GO='$(GO)' internal/tools/mirror-provider "$${HOME:?}/.terraform.d/plugins" '$(PROVIDER_VERSION)' $(HOST_PLATFORM)
	@echo 'Run `terraform init`, or `terraform init -upgrade` where a lock file has an earlier version.'
	@if [ -n "$${TF_CLI_CONFIG_FILE:-}" ]; then files=("$$TF_CLI_CONFIG_FILE"); \
	  else files=(~/.terraformrc ~/.tofurc ~/.terraform.d/*.tfrc "$${XDG_CONFIG_HOME:-$$HOME/.config}/opentofu/tofurc"); fi; \
	  for file in "$${files[@]}"; do \
	    if grep -qs '^[[:space:]]*provider_installation' "$$file" && ! grep -qF '.terraform.d/plugins' "$$file"; then \
	      echo "warning: the provider_installation block in $$file hides this directory: see docs/guides/installation.md" >&2; fi; done

# Other users read a mirror, whatever the umask of its publisher.
.PHONY: mirror
mirror: patched-go ## add the provider to a mirror directory for teams and CI; MIRROR=bin/mirror MIRROR_PLATFORMS='linux_amd64 darwin_arm64'
	@umask a+rx; GO='$(GO)' internal/tools/mirror-provider '$(MIRROR)' '$(PROVIDER_VERSION)' $(MIRROR_PLATFORMS)

# internal/test/e2e/installtest runs both CLIs.
lab-tools: tofu
