package ipvssettings

import (
	"context"
	"errors"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has net.ipv4.vs.conntrack where nobody has configured it: for source NAT, and for nat servers behind a stateful firewall.

// fieldImplicit is the field of a ledger entry which records that the agent has turned conntrack on for one of these. Its value is
// forFirewall or 0.
const (
	fieldImplicit field = "source_nat"
	forFirewall   int   = 1
)

// ImplicitConntrack reports whether conntrack is on because of the agent's own services, which may have been removed since.
func (r *Reconciler) ImplicitConntrack() bool {
	own, _, _ := readOriginals(r.Ledger, r.Identity) // a pass reports the error
	_, recorded := own[fieldImplicit]
	return recorded
}

// deriveConntrack returns the account of conntrack if the firewall needs it, or nil.
//
// It stays on while a nat server exists, also across a reboot. The rules may be missing for a moment, as during a reload, and a
// connection that begins without conntrack never gets it.
func (r *Reconciler) deriveConntrack(needed needs, configured, actual numbers, o originals, otherBoots []Original) []spec.DerivedSysctl {
	if _, isConfigured := configured[sysctlConntrack]; isConfigured || !needed.translates {
		return nil
	}

	isForFirewall := func(e Original) bool { return field(e.Field) == fieldImplicit && e.Value == forFirewall }
	derived := spec.DerivedSysctl{Name: recommended.Conntrack, Value: 1, Reason: "the firewall would drop the responses of nat servers"}

	if wasNeeded := isForFirewall(o[fieldImplicit]) || slices.ContainsFunc(otherBoots, isForFirewall); !wasNeeded {
		var isNeeded bool
		if isNeeded, derived.LeftOut = r.FirewallNeeds(); !isNeeded {
			return nil
		}
	}

	current, present := actual[sysctlConntrack]
	switch {
	case current != 0:
		derived.LeftOut = "" // whatever it harms, it does so already
	case derived.LeftOut != "":
	case !present:
		derived.LeftOut = "the agent cannot read it"
	case r.writeSysctl(sysctlConntrack, current) != nil:
		derived.LeftOut = "the agent cannot write it"
	}
	return []spec.DerivedSysctl{derived}
}

// wasOnlyImplicit reports whether a sysctl is conntrack, and only served the agent's own services. It affects the others too, and no
// plan warns of it, so it stays on only if another program has IPVS services that may rely on it.
func (r *Reconciler) wasOnlyImplicit(ctx context.Context, o originals, f field) bool {
	_, isImplicit := o[fieldImplicit]
	return f == sysctlConntrack && isImplicit && !r.SharesIPVS(ctx)
}

// trackImplicitConntrack keeps the ledger's entry for ImplicitConntrack, from the pass that turns conntrack on until it is off or
// configured explicitly.
func (r *Reconciler) trackImplicitConntrack(o originals, needed needs, actual, requested numbers) error {
	original, hasChanged := o[sysctlConntrack]
	_, isExplicit := requested[sysctlConntrack]
	isOurs := hasChanged && original.Value == 0 && actual[sysctlConntrack] != 0 && !isExplicit

	entry := Original{Machine: r.Identity, Field: string(fieldImplicit)}
	if needed.firewall {
		entry.Value = forFirewall
	}

	switch recorded, isRecorded := o[fieldImplicit]; {
	case isRecorded && !isOurs:
		defer r.ConntrackChanged()
		return r.Ledger.Forget(recorded)
	case isRecorded && recorded != entry:
		return errors.Join(r.Ledger.Record(entry), r.Ledger.Forget(recorded))
	case !isRecorded && isOurs && (needed.sourceNAT || needed.firewall):
		defer r.ConntrackChanged()
		return r.Ledger.Record(entry)
	}
	return nil
}
