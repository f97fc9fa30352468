# Generated documentation. Included by the GNUmakefile.

.PHONY: generate
generate: tfplugindocs terraform build ## docs/ from schema, templates and examples
	@TERRAFORM='$(TERRAFORM)' TFPLUGINDOCS=$(TOOLS)/tfplugindocs templates/generate

.PHONY: images
images: needed ## docs/images/: the agent's page as a browser shows it, in four minutes
	@LVS_IMAGES='$(CURDIR)/docs/images' $(GO) test -count=1 -run '^TestPage(ShowsWhatHappens|SaysWhenItDoesNotKnow)$$' ./agent

.PHONY: drift-guide
drift-guide: terraform ## the plan in the guide "Drift", written by a plan; then docs/
	@mkdir -p examples/guides/drift
	@TF_ACC=1 TF_ACC_TERRAFORM_PATH='$(TERRAFORM)' WRITE_DRIFT_GUIDE=1 $(GO) test -count=1 -run TestPlanOfTheDriftGuide ./provider
	@$(MAKE) generate

.PHONY: module-readmes
module-readmes: terraform ## inputs and outputs in examples/modules/*/README.md, from the modules
	@WRITE_MODULE_READMES=1 $(GO) test -count=1 -run TestReadmesOfModules ./provider

.PHONY: generate-check
generate-check: tfplugindocs terraform build
	@TERRAFORM='$(TERRAFORM)' TFPLUGINDOCS=$(TOOLS)/tfplugindocs templates/generate --check
