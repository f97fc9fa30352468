# Randomized tests: fuzzing, crashes, faults, edits and renames. Included by the GNUmakefile.

FUZZTIME ?= 60s

.PHONY: fuzz
fuzz: ## run each fuzz target for 60 s (or FUZZTIME=10m); commit failing inputs in testdata/fuzz with their fix
	@status=0; for package in $$(grep -rl --include='*_test.go' '^func Fuzz' ./agent ./internal ./provider | xargs dirname | sort -u); do \
	  for target in $$(sed -nE 's/^func (Fuzz\w*).*/\1/p' $$package/*_test.go); do \
	    echo "$$package $$target"; $(GO) test -vet=off -run '^$$' -fuzz "^$$target\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 5s $$package || status=1; \
	  done; done; exit $$status

.PHONY: crash
crash: needed ## kill the agent 200 times during writes on a real kernel, and check that acknowledged writes survive
	@$(GO) test -count 1 -timeout 30m -v -run Crash ./internal/test/e2e/crashtest -kills 200

.PHONY: soak
soak: needed terraform build ## inject random faults into a pair of directors and check invariants; SOAK='-seed 7', '-duration 1h', '-h' lists the faults
	@$(GO) build -o bin/soak ./internal/test/soak/cmd/soak && $(SHARING) bin/soak -terraform '$(TERRAFORM)' $(SOAK)

SIM ?= -duration 5m

.PHONY: sim sim-fixed
sim: ## simulate clusters under edits and faults, 5 CPU-minutes of new seeds; SIM='-seed 7', '-duration 30m', "-replay '…'", '-h'
	@$(GO) test -vet=off -c -o bin/sim ./agent/sim && bin/sim -test.run Campaign -logs bin/sim-logs $(SIM)

sim-fixed: ## simulate the same seeds as always, for about a minute
	@$(MAKE) sim SIM='-seed 2 -seeds 15'

.PHONY: model
model: needed terraform build $(TOOLS)/bird $(TOOLS)/kernel ## apply 500 random Terraform edits under client traffic, in all topologies; MODEL='-seed 7', '-h' lists the edits
	@$(GO) build -o bin/model ./internal/test/model/cmd/model && $(SHARING) bin/model -terraform '$(TERRAFORM)' $(MODEL)

.PHONY: model-nftables
model-nftables: ## run the model's edits of source NAT, additional ports and allowed clients on Debian's kernel
	@$(MAKE) model MODEL="-guests 1 -topology pair -edit 'source_nat|additional_ports|clients' \
	  -replay 'pair/group/10: virtual_server.additional_ports=443; virtual_server.additional_ports=30050-31000 @reboot:1' \
	  -replay 'pair/servers/1: virtual_server.source_nat.address=192.0.2.99; real_server.weight=5 @reinstall:1; real_server.weight=2 @down:1' $(MODEL)"

.PHONY: matrix
matrix: needed build $(TOOLS)/kernel ## compare the defaults with recommended = false on real IPVS; MATRIX='-seed 7', '-agent PROGRAM', a row, '-h' lists them
	@$(GO) build -o bin/matrix ./internal/test/matrix/cmd/matrix && rm -rf bin/matrix-logs && $(SHARING) bin/matrix $(MATRIX)

# VRRP needs no IPVS, so that half runs outside a guest, which is much faster. It generates 1,100,
# because keepalived rejects some.
.PHONY: differential
differential: needed ## convert 1,000 generated keepalived.conf files and compare with keepalived, as root; DIFFERENTIAL='-seed 5000'
	@for half in vrrp ipvs; do \
	  $(GO) test -count 1 -timeout 30m -v -exec 'env -u GOGC' ./internal/test/e2e/differentialtest -only $$half -configurations 1100 $(DIFFERENTIAL) || exit; done

.PHONY: moves
moves: terraform ## apply 300 random renames, insertions and moves, and check that every server stays in service; MOVES=1000
	@TF_ACC=1 TF_ACC_TERRAFORM_PATH='$(TERRAFORM)' $(GO) test -count 1 -timeout 60m ./provider -run TestMovesTakeNothingOutOfService -moves $(or $(MOVES),300)
