# Prerequisites that the other targets install on demand. Included by the GNUmakefile.

.PHONY: needed
needed:
	@missing=(); for p in $(NEEDED); do PATH="$$PATH:/usr/sbin:/sbin" command -v "$${p%%:*}" >/dev/null || missing+=("$${p##*:}"); done; \
	if [ $${#missing[@]} -gt 0 ]; then \
	  if [ "$$(id -u)" = 0 ] && command -v apt-get >/dev/null; then \
	    echo "installing $${missing[*]}"; \
	    { apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$${missing[@]}"; } >/dev/null; \
	  else echo "missing: $${missing[*]}; as root: apt-get install $${missing[*]}" >&2; exit 1; fi; fi

.PHONY: terraform
terraform:
	@[ -n '$(TERRAFORM)' ] || { echo 'missing: Terraform 1.11 or later (https://developer.hashicorp.com/terraform/install) or OpenTofu, in PATH or as TERRAFORM=/path/of/it' >&2; exit 1; }

.PHONY: golangci-lint tfplugindocs gotestsum
golangci-lint tfplugindocs gotestsum: %: $(TOOLS)/%

# Installing Prometheus would start it.
$(TOOLS)/promtool $(TOOLS)/prometheus &:
	@mkdir -p $(TOOLS) && if command -v promtool >/dev/null && command -v prometheus >/dev/null; then ln -sf "$$(command -v promtool)" "$$(command -v prometheus)" $(TOOLS); else \
	  download="$$(mktemp -d -p $(TOOLS))" && cd "$$download" && apt-get download -qq -o APT::Sandbox::User="$$(id -un)" prometheus && \
	  dpkg-deb --fsys-tarfile prometheus_*.deb | tar -xm ./usr/bin && mv usr/bin/* $(TOOLS) && rm -r "$$download"; fi

# A ready one saves minutes of a processor.
$(TOOLS)/golangci-lint:
	@if ! { command -v micromamba && micromamba create -y -q -p $(TOOLS)/conda -c conda-forge golangci-lint=2.12.2 && \
	  ln -sf conda/bin/golangci-lint $@; } >/dev/null 2>&1; then \
	  echo 'building golangci-lint'; cd / && GOBIN=$(TOOLS) $(GO) install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.12.2; fi

# Installing routing daemons would start them, too.
$(TOOLS)/frr: UNPACKED := frr libyang2 libc-ares2 libprotobuf-c1
$(TOOLS)/bird: UNPACKED := bird2 libssh-gcrypt-4
$(TOOLS)/frr $(TOOLS)/bird:
	@mkdir -p $(TOOLS) && download="$$(mktemp -d -p $(TOOLS))" && cd "$$download" && apt-get download -qq -o APT::Sandbox::User="$$(id -un)" $(UNPACKED) && \
	  mkdir all && for package in *.deb; do dpkg-deb -x "$$package" all; done && mv all $@ && rm -r "$$download"

$(TOOLS)/%: internal/tools/go.mod
	@echo 'building $*'; cd internal/tools && $(GO) build -o $@ $$($(GO) list -f '{{.ImportPath}}' tool | grep '/$*$$')
