# Mutation testing of the packages that decide about traffic. Included by the GNUmakefile.

# As package:floor. The floor is the percentage of mutants that the package's own short tests must kill. Raise it with the score.
MUTATED := \
  agent/change/grant:96 agent/change/ownership:97 agent/failover/readiness:87 agent/change/staging:90 \
  agent/change/confirm:80 agent/evidence/witness:80 agent/change/trial:90 agent/vrrp/internal/election:88 internal/serving:86 \
  provider/internal/edits:90 provider/internal/impact:88 provider/internal/missed:92 provider/internal/ownership:92 \
  provider/internal/rollout:90 provider/internal/vipmove:85

GREMLINS_VERSION := v0.6.0
GREMLINS         := $(TOOLS)/gremlins-$(GREMLINS_VERSION)/gremlins

$(GREMLINS):
	@echo 'building gremlins'; cd / && GOBIN='$(@D)' $(GO) install github.com/go-gremlins/gremlins/cmd/gremlins@$(GREMLINS_VERSION)

# Gremlins lists the mutants, and internal/tools/mutants runs them. Gremlins copies the whole module, so it gets one without bin/.
.PHONY: mutants
mutants: $(GREMLINS) ## list the mutants of the safety packages that their tests miss, and enforce a minimum score; ONLY=./agent/change/trial
	@work="$$(mktemp -d)"; trap 'rm -rf "$$work"' EXIT; mkdir "$$work/module"; \
	  cp -r go.mod go.sum agent internal provider "$$work/module"; $(GO) build -o "$$work" ./internal/tools/mutants; \
	  only="$$($(GO) list $(ONLY))"; module="$$($(GO) list -m)"; status=0; \
	  for entry in $(MUTATED); do \
	    package="$${entry%:*}"; grep -qxF "$$module/$$package" <<<"$$only" || continue; \
	    (cd "$$work/module" && GOFLAGS="$$GOFLAGS -vet=off -run=NONE" '$(GREMLINS)' unleash --dry-run --workers 1 \
	      --invert-logical --invert-negatives=false --output "$$work/list" "./$$package") >"$$work/log" || { cat "$$work/log"; exit 1; }; \
	    "$$work/mutants" -list "$$work/list" -package "$$package" -floor "$${entry#*:}" || status=1; \
	  done; \
	  [ -e "$$work/list" ] || { echo 'mutants: ONLY matches no package in internal/tools/make/mutants.mk' >&2; exit 1; }; exit $$status
