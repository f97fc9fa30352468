package ruleset

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/kmod"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has the Reconciler's methods for allowed clients. The unexported ones require mu.

// writeFilters brings the client tables up to date, and publishes the result.
func (r *Reconciler) writeFilters() (failed bool) {
	if !r.known || r.suspended {
		return false
	}

	unfiltered := map[string]string{}
	revisit := len(r.filters.retired) > 0
	if len(r.filters.byID) > 0 && !r.Simulated {
		r.setMonitor(true)
	}

	for _, t := range r.clientTables {
		t.update(r.filters.policyOf(t.family.name))
		for _, name := range t.unfiltered {
			if _, restricted := r.filters.byService[name]; restricted {
				unfiltered[name] = fmt.Sprintf("cannot write the nftables rules for clients (%v), so the service accepts no client", t.failure.Err())
			}
		}
		failed = failed || t.failure.Err() != nil
		revisit = revisit || t.leftovers
	}

	if r.SimulateFilters != nil {
		var services []spec.VirtualServer
		for _, f := range r.filters.byID {
			services = append(services, f.service)
		}
		r.SimulateFilters(services, r.filters.witnesses)
	}

	// Retired filters and leftovers can be removed only by a later pass.
	if revisit && r.revisiting.CompareAndSwap(false, true) {
		time.AfterFunc(retirePause, func() {
			r.revisiting.Store(false)
			r.trigger()
		})
	}

	before := *r.unfiltered.Swap(&unfiltered)
	if !maps.Equal(before, unfiltered) {
		r.UnfilteredChanged(slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(unfiltered))...)
	}
	return failed
}

// repairFilters ignores the drift policy, because a firewall reload must not leave a service open.
func (r *Reconciler) repairFilters() (failed bool) {
	if !r.known || r.suspended {
		return false
	}

	var changes []spec.Drift
	for _, t := range r.clientTables {
		for _, name := range t.repair() {
			changes = append(changes, spec.Drift{
				Kind:   spec.KindVirtualServer,
				Name:   name,
				Field:  "clients",
				Actual: "changed",
				Want:   "nftables rules",
			})
		}
	}

	r.watch.Notice(changes, changes, drift.Repair)
	r.filters.expire(r.Balanced)
	return r.writeFilters()
}

// releaseFilters deletes the client tables, unless IPVS still has a service that they protect.
func (r *Reconciler) releaseFilters() {
	for id := range r.filters.retired {
		r.filters.retired[id] = time.Time{}
	}
	r.repairFilters()
}

// checkFilter reports whether this kernel can filter the clients of a service.
func (r *Reconciler) checkFilter(v spec.VirtualServer) spec.FieldErrors {
	wanted := newFilter(spec.Desired{}, "", v)
	for _, t := range r.clientTables {
		if t.family.name != wanted.family {
			continue
		}

		// A filter that is already in the kernel proves the support, unless the rate limit is new.
		written := t.written.filters[wanted.chain]
		addsRate := written != nil && written.service.Clients.Rate == nil && v.Clients.Rate != nil
		if written != nil && !addsRate {
			continue
		}

		o := policy{}.shared(t.family)
		wanted.addTo(o, t.family, nil)
		if err := r.kernel.probeClients(t.family, o); err != nil {
			if missing := kmod.Check("nf_tables"); missing != nil {
				return spec.FieldErrors{{Pointer: "/clients", Detail: missing.Error()}}
			}
			return spec.FieldErrors{{Pointer: "/clients", Detail: fmt.Sprintf(
				"it needs nftables for %s and, for a rate, nft_limit, which this kernel lacks (%v): use a distribution's kernel", wanted.family, err)}}
		}
	}
	return nil
}

// AdmitWitnesses lets the probes of other directors through all filters. It reports whether there is a filter.
func (r *Reconciler) AdmitWitnesses(sources []netip.Addr) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.filters.witnesses = sources
	failed := r.writeFilters()
	if failed {
		r.trigger()
	}
	return len(r.filters.byID) > 0
}

// Unfiltered returns why the filter of a service is not in the kernel, or "". IPVS must not forward such a service.
func (r *Reconciler) Unfiltered(service string) string { return (*r.unfiltered.Load())[service] }

// Drops counts the packets that the filter of a service has dropped.
type Drops struct{ NotAllowed, OverRate uint64 }

// Drops reads the counters of the restricted services. It omits those that it cannot read.
func (r *Reconciler) Drops() map[string]Drops {
	r.mu.Lock()
	defer r.mu.Unlock()

	all := map[string]Drops{}
	for _, t := range r.clientTables {
		for chain, f := range t.written.filters {
			if r.suspended || r.filters.byService[f.name] != f.filterID {
				continue
			}

			var drops Drops
			var err error
			drops.NotAllowed, err = r.kernel.dropped(t.family, chain+deniedSuffix)
			if err == nil && f.service.Clients.Rate != nil {
				drops.OverRate, err = r.kernel.dropped(t.family, chain+limitedSuffix)
			}
			if err == nil {
				all[f.name] = drops
			}
		}
	}
	return all
}
