# Generated documentation. Included by the GNUmakefile.

.PHONY: generate
generate: tfplugindocs terraform build agent-info ## generate docs/ from the schema, templates and examples, and the source of the man pages
	@TERRAFORM='$(TERRAFORM)' TFPLUGINDOCS=$(TOOLS)/tfplugindocs templates/generate

.PHONY: agent-info
agent-info:
	@WRITE_AGENT_INFO=1 $(GO) test -count=1 -run '^TestPackagingDescriptionIsCurrent$$' ./agent/cmd/lvs-agent

.PHONY: images
images: needed ## regenerate the status page screenshots in docs/images/ (4 minutes)
	@LVS_IMAGES='$(CURDIR)/docs/images' $(GO) test -count=1 -run '^TestPage(ShowsLiveChanges|ReportsUnknownState)$$' ./agent/daemon

.PHONY: drift-guide
drift-guide: terraform ## regenerate the sample plan in the drift guide, then docs/
	@mkdir -p examples/guides/drift
	@TF_ACC=1 TF_ACC_TERRAFORM_PATH='$(TERRAFORM)' WRITE_DRIFT_GUIDE=1 $(GO) test -count=1 -run TestPlanOfTheDriftGuide ./provider
	@$(MAKE) generate

.PHONY: module-readmes
module-readmes: terraform ## regenerate the inputs and outputs in examples/modules/*/README.md
	@WRITE_MODULE_READMES=1 $(GO) test -count=1 -run TestReadmesOfModules ./provider

.PHONY: generate-check
generate-check: tfplugindocs terraform build
	@TERRAFORM='$(TERRAFORM)' TFPLUGINDOCS=$(TOOLS)/tfplugindocs templates/generate --check
