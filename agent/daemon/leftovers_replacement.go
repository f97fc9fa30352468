package daemon

import (
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/process"
	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
)

// replacement is the evidence that another program has replaced the agent on this host. The ledgers outlive the agent, so
// they may list what that program now serves. The zero value means that there is no evidence.
type replacement struct {
	// reason describes the evidence.
	reason string
	// isAgent means that the program is an agent with another state, which uses the same marks and names.
	isAgent bool
	// addresses are in the ledger, but may have been added by that program.
	addresses []link.ClaimedAddress
}

// findReplacement collects the evidence from the kernel and the running processes.
func findReplacement(addresses link.Ledger) (replacement, error) {
	unmarked, err := link.Unmarked(addresses)
	if err != nil {
		return replacement{}, err
	}
	agents, err := process.Agents()
	if err != nil {
		return replacement{}, fmt.Errorf("list the running programs: %w", err)
	}

	// On a backup, only its process shows such a program, which needs the services at the next failover.
	managers, err := process.Find("keepalived", "kube-vip", "pacemakerd")
	if err != nil {
		return replacement{}, fmt.Errorf("list the running programs: %w", err)
	}

	r := replacement{addresses: unmarked}
	switch {
	case len(agents) > 0:
		r.reason, r.isAgent = "another agent is running", true
	case len(managers) > 0:
		r.reason = managers[0].Program() + " is running"
	case len(unmarked) > 0 && link.KernelKeepsMarks():
		r.reason = fmt.Sprintf("another program has added %s to %s", unmarked[0].Prefix.Addr(), unmarked[0].Interface)
	default:
		return replacement{}, nil
	}
	return r, nil
}

func (r replacement) found() bool { return r.reason != "" }

// overruled returns what still applies if the operator rejects the evidence: only the addresses that the kernel proves
// to be foreign.
func (r replacement) overruled() replacement {
	if !link.KernelKeepsMarks() {
		return replacement{}
	}
	return replacement{addresses: r.addresses}
}

// restrict hides the entries that must stay in the kernel.
func (r replacement) restrict(ledgers link.Ledgers) link.Ledgers {
	if r.found() || len(r.addresses) > 0 {
		ledgers.Addresses = ledgerView{ledgers.Addresses, r.addresses}
	}
	if r.found() {
		// keepalived's virtual MACs need the same ARP settings.
		ledgers.Settings = &link.MemoryLedgerOf[link.Setting]{}
	}
	return ledgers
}

// ledgerView omits some entries of a ledger. It deletes none, because the next release needs them as evidence.
type ledgerView struct {
	link.Ledger
	hidden []link.ClaimedAddress
}

// Entries implements link.Ledger.
func (l ledgerView) Entries() ([]link.ClaimedAddress, error) {
	all, err := l.Ledger.Entries()
	return sets.Difference(all, l.hidden), err
}

// Forget implements link.Ledger.
func (ledgerView) Forget(...link.ClaimedAddress) error { return nil }
