# The modules with real proxies and databases: see internal/test/stacks. Included by the GNUmakefile.

STACK_TESTS := ./internal/test/stacks/...

# Without micromamba, the Kubernetes stacks need kube-apiserver in PATH.
KUBERNETES_VERSION := 1.34.3
$(TOOLS)/kube-apiserver:
	@if command -v micromamba >/dev/null; then mkdir -p $(TOOLS) && download="$$(mktemp -d -p $(TOOLS))" && \
	  micromamba create -y -q -p "$$download/conda" --override-channels -c conda-forge --no-deps kubernetes-server=$(KUBERNETES_VERSION) >/dev/null && \
	  mv "$$download/conda/bin/kube-apiserver" $@ && rm -r "$$download"; fi

# Only make stacks uses MySQL, so CI does not download it.
MYSQL_VERSION := 9.6.0
$(TOOLS)/mysql/bin/mysqld:
	@if command -v micromamba >/dev/null; then \
	  micromamba create -y -q -p $(TOOLS)/mysql --override-channels -c conda-forge mysql-server=$(MYSQL_VERSION) >/dev/null; fi

.PHONY: stack-tools stacks lab-stacks
stack-tools: needed terraform build $(TOOLS)/lxc $(TOOLS)/kube-apiserver
	@$(GO) build -o bin/ ./internal/test/stacks/cmd/stacks
	@[ "$$(id -u)" != 0 ] || bin/stacks -prepare

stacks: stack-tools $(TOOLS)/mysql/bin/mysqld ## compare each module with keepalived or vip-manager in each failure (as root); STACKS='-run patroni/crash -count 3'
	@$(LAB_ENV); bin/stacks $(STACKS)

lab-stacks: stack-tools testrun $(TOOLS)/providers ## run a short case of each stack, and the runbooks (as root); ONLY=./internal/test/stacks/proxy
	@$(LAB_ENV); $(call run-suite,stacks,$(STACK_TESTS),,-- -p $(LAB_JOBS))
