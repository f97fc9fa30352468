# The container image, and the programs that test it and the rpm on VMs. Included by the GNUmakefile.

IMAGES ?= bin/container

.PHONY: container
container: patched-go ## build the agent's container images for amd64 and arm64 in bin/container/
	@mkdir -p '$(IMAGES)' && rm -f '$(IMAGES)'/lvs-agent_*.tar
	@set -e; VERSION='$(PACKAGE_VERSION)' work="$$(mktemp -d)"; trap 'rm -r "$$work"' EXIT; \
	  for ARCH in $(PACKAGE_ARCHS); do \
	    $(call build-agent,"$$work"); \
	    $(GO) run ./internal/tools/release/cmd/build-image -agent "$$work/lvs-agent" -arch $$ARCH -version "$$VERSION" \
	      -epoch "$$SOURCE_DATE_EPOCH" -dir '$(IMAGES)'; done

lab-tools: $(addprefix $(TOOLS)/vm-,docker compose podman rpm)

# VMs mount these directories. Installing the packages would start a container engine on the host.
$(TOOLS)/vm-docker: UNPACKED := docker.io 'docker-cli?' containerd runc tini
$(TOOLS)/vm-podman: UNPACKED := podman crun conmon catatonit golang-github-containers-common
$(TOOLS)/vm-rpm: UNPACKED := rpm rpm-common
$(addprefix $(TOOLS)/vm-,docker podman rpm): | needed
	@$(DEBS) unpack '$@' $(UNPACKED)

# Debian 12 has only Compose 1.
COMPOSE_VERSION := 2.40.1
$(TOOLS)/vm-compose:
	@rm -rf '$@.new' && mkdir -p '$@.new/usr/bin' && \
	if command -v micromamba >/dev/null && \
	  micromamba create -y -q -p '$@.new/conda' --no-deps --override-channels -c conda-forge docker-compose=$(COMPOSE_VERSION) >/dev/null; then \
	  cp "$$(find '$@.new/conda' -type f -name docker-compose -print -quit)" '$@.new/usr/bin/' && rm -r '$@.new/conda'; \
	else echo 'building docker-compose'; cd / && GOBIN='$@.new' $(GO) install github.com/docker/compose/v2/cmd@v$(COMPOSE_VERSION) && \
	  mv '$@.new/cmd' '$@.new/usr/bin/docker-compose'; fi && mv '$@.new' '$@'
