package witness

import (
	"context"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// sources has the address from which each partner probes each VIP. A stored map is never modified.
type sources map[sourceKey]netip.Addr

type sourceKey struct {
	partner string
	vip     netip.Addr
}

// Sources returns the addresses from which the partners have probed this director's VIPs.
func (w *Witness) Sources() []netip.Addr {
	w.admitting.Lock()
	defer w.admitting.Unlock()
	return slices.Collect(maps.Values(w.sources))
}

// askAdmitted sends a request. It repeats the request if a client filter may have dropped probes from a new address.
func (w *Witness) askAdmitted(ctx context.Context, partner string, r spec.WitnessRequest) (spec.WitnessReport, error) {
	w.admitting.Lock()
	known := w.sources
	w.admitting.Unlock()

	report, err := w.askOnce(ctx, partner, r)

	learned := sources{}
	silent := false
	for _, endpoint := range r.Endpoints {
		result := report.Results[endpoint]
		key := sourceKey{partner, endpoint.Addr()}
		if result.Client.IsValid() && known[key] != result.Client.Addr() {
			learned[key] = result.Client.Addr()
			silent = silent || result.Outcome == spec.HandshakeSilent
		}
	}
	if len(learned) == 0 {
		return report, err
	}

	filtered := w.admit(learned)
	if filtered && silent {
		return w.askOnce(ctx, partner, r)
	}
	return report, err
}

func (w *Witness) askOnce(ctx context.Context, partner string, r spec.WitnessRequest) (spec.WitnessReport, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return w.director.Ask(ctx, partner, r)
}

// admit adds sources, forgets those of former partners, and returns the result of Admit.
func (w *Witness) admit(learned sources) bool {
	partners := w.director.Partners()

	w.admitting.Lock()
	defer w.admitting.Unlock()
	for key, address := range w.sources {
		if _, isPartner := partners[key.partner]; isPartner && !learned[key].IsValid() {
			learned[key] = address
		}
	}
	w.sources = learned

	addresses := slices.SortedFunc(maps.Values(learned), netip.Addr.Compare)
	return w.Admit(slices.Compact(addresses))
}
