# Prerequisites that the other targets install on demand. Included by the GNUmakefile.

DEBS := internal/tools/debian-packages

.PHONY: needed demo-needed demo-cluster-needed
demo-cluster-needed: NEEDED := $(GUEST_NEEDS) killall:psmisc
needed demo-cluster-needed:
	@$(DEBS) install $(NEEDED)

# The demo and `make test` work without these, and say what they lack. The package of ipvsadm would enable a service.
demo-needed:
	@[ "$$(id -u)" = 0 ] || exit 0; export PATH="$(LAB_PATH)"; \
	  if [ -e /proc/net/ip_vs ] || modprobe -q ip_vs 2>/dev/null; then needs=ip:iproute2; \
	  else needs='$(filter-out ipvsadm:%,$(GUEST_NEEDS))'; fi; \
	  { $(DEBS) install $$needs && $(DEBS) program '$(TOOLS)' ipvsadm; } || echo 'Continuing without these packages.' >&2

# Terraform and OpenTofu come from conda-forge if micromamba is installed, and otherwise from PATH. TERRAFORM and TOFU
# are evaluated on each use, so a recipe that depends on the target `terraform` or `tofu` sees what that installed.
TERRAFORM_VERSION := 1.15.5
TOFU_VERSION      := 1.11.5
TOFU      ?= $(shell command -v '$(TOOLS)/opentofu-$(TOFU_VERSION)/bin/tofu' || command -v tofu)
TERRAFORM ?= $(shell command -v '$(TOOLS)/terraform-$(TERRAFORM_VERSION)/bin/terraform' || command -v terraform || command -v tofu)

# conda-install VARIABLE,PACKAGE,PROGRAM does nothing if the caller has set the variable.
define conda-install
prefix='$(TOOLS)/$(2)-$($(1)_VERSION)'; \
if [ '$(origin $(1))' = file ] && [ ! -x "$$prefix/bin/$(3)" ] && command -v micromamba >/dev/null; then \
  echo 'installing $(2) $($(1)_VERSION) from conda-forge'; \
  micromamba create -y -q -p "$$prefix" --override-channels -c conda-forge '$(2)=$($(1)_VERSION)' >/dev/null || \
    { rm -rf "$$prefix"; echo 'warning: could not install $(2); looking for $(3) in PATH' >&2; }; fi
endef

.PHONY: conda-terraform terraform tofu
tofu:
	@$(call conda-install,TOFU,opentofu,tofu)

conda-terraform:
	@$(call conda-install,TERRAFORM,terraform,terraform)

terraform: conda-terraform
	@[ -n '$(TERRAFORM)' ] || { echo 'missing: Terraform 1.11 or later (https://developer.hashicorp.com/terraform/install) or OpenTofu, in PATH or as TERRAFORM=/path/of/it' >&2; exit 1; }

# A filesystem mirror with hashicorp/tls, which the cloud-init module uses. It comes from conda-forge or else the registry.
TLS_PROVIDER_VERSION := 4.1.0
$(TOOLS)/providers: | terraform
	@mkdir -p $(TOOLS) && download="$$(mktemp -d -p $(TOOLS))" && cd "$$download" && \
	  if command -v micromamba >/dev/null && \
	    micromamba create -y -q -p "$$download/conda" --override-channels -c conda-forge --no-deps terraform-provider-tls=$(TLS_PROVIDER_VERSION) >/dev/null; \
	  then cp -rL conda/plugins $@; else \
	    printf 'terraform {\n required_providers {\n tls = "$(TLS_PROVIDER_VERSION)"\n}\n}\n' >main.tf && \
	    '$(TERRAFORM)' init >/dev/null && cp -rL .terraform/providers $@; fi && rm -r "$$download"

.PHONY: golangci-lint tfplugindocs gotestsum
golangci-lint tfplugindocs gotestsum: %: $(TOOLS)/%

# Unpack Prometheus instead of installing it, which would start its service.
$(TOOLS)/promtool $(TOOLS)/prometheus:
	@mkdir -p $(TOOLS); if command -v $(@F) >/dev/null; then ln -sf "$$(command -v $(@F))" '$@'; else \
	  [ -d '$(TOOLS)/monitoring' ] || $(DEBS) unpack '$(TOOLS)/monitoring' prometheus 'promtool?'; \
	  ln -sf monitoring/usr/bin/$(@F) '$@'; fi

# The linter reads the standard library only up to the Go series that compiled it, so each series needs its own binary.
LINTER_VERSION := 2.16.0
LINTER          = golangci-lint-$(LINTER_VERSION)-$(basename $(firstword $(shell GOTOOLCHAIN='$(GOTOOLCHAIN)' $(GO) env GOVERSION)))
.PHONY: $(TOOLS)/golangci-lint
$(TOOLS)/golangci-lint:
	@linter='$(LINTER)'; if [ ! -x "$(TOOLS)/$$linter/golangci-lint" ]; then echo 'building golangci-lint'; \
	  GOBIN="$(TOOLS)/$$linter" $(GO) install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v$(LINTER_VERSION); fi; \
	  ln -sf "$$linter/golangci-lint" '$@'

# The routing daemons and LXC are unpacked for the same reason as Prometheus.
$(TOOLS)/frr $(TOOLS)/bird $(TOOLS)/lxc:
	@$(DEBS) unpack '$@' $(subst bird,bird2,$(@F))

# Debian's kernel for guests that need nftables, with the modules that a guest can use. Installing it would change how the
# host boots. To test another, unpack it like this and set LVS_LAB_KERNEL.
KERNEL_MODULES := net lib crypto arch drivers/virtio drivers/char/hw_random fs/9p fs/netfs fs/fscache \
  $(addprefix drivers/net/,veth* macvlan* dummy* vrf*)
$(TOOLS)/kernel: | needed
	@$(DEBS) kernel '$@' $(foreach m,$(KERNEL_MODULES),'$(m)')

$(TOOLS)/%: internal/tools/pinned/go.mod
	@echo 'building $*'; cd internal/tools/pinned && $(GO) build -o $@ $$($(GO) list -f '{{.ImportPath}}' tool | grep '/$*$$')
