package bgp

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// kernelRoutes has the addresses whose routes were in the kernel after the last pass.
type kernelRoutes struct{ local, announced []netip.Addr }

func (a *Announcer) setLocal(addresses []netip.Addr) error {
	return a.ensureRoutes("local_route", &a.confirmed.local, addresses, a.Routes.SetLocal)
}

func (a *Announcer) setAnnounced(addresses []netip.Addr) error {
	return a.ensureRoutes("announced_route", &a.confirmed.announced, addresses, a.Routes.SetAnnounced)
}

// ensureRoutes writes one kind of route, and reports those that another program has removed since the last pass.
func (a *Announcer) ensureRoutes(field string, confirmed *[]netip.Addr, wanted []netip.Addr,
	ensure func([]netip.Addr) ([]netip.Addr, error),
) error {
	added, err := ensure(wanted)
	for _, address := range added {
		if slices.Contains(*confirmed, address) {
			a.reportRestored(field, address)
		}
	}

	*confirmed = wanted
	if err != nil {
		*confirmed = nil // any of them may be missing
	}
	return err
}

func (a *Announcer) reportRestored(field string, address netip.Addr) {
	name := a.inForce.AnycastAt(address)
	a.Log.Warn("restored a missing anycast route", "anycast_address", name, "field", field, "want", address.String())
	a.Publish(spec.KindAnycastAddress.Named(name).RestoredEvent(field, address.String()))
}
