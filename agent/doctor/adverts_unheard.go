package doctor

import (
	"context"
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func advertsUnheard() Cause {
	return Cause{
		Name:    "adverts_unheard",
		Symptom: "Risk of a split brain: adverts do not pass between the directors",
		Remedy: "Use the same `virtual_router_id` on both. Let the switches forward multicast to `224.0.0.18` (IPv6: " +
			"`ff02::12`), or set `unicast = true`. Allow IP protocol 112 in the other director's firewall",
		find: findAdvertsUnheard,
	}
}

func findAdvertsUnheard(_ context.Context, d *Director) (all spec.Warnings, _ error) {
	if d.hasFound("adverts_at_odds", "adverts_dropped") {
		return nil, nil
	}

	holders, err := d.holders()
	if err != nil {
		return nil, err
	}
	counts, err := d.adverts()
	if err != nil {
		return nil, err
	}

	named := map[string]bool{}
	for _, h := range holders {
		if h.Server.IsValid() || !d.active(h.Instance) || named[h.Instance] {
			continue
		}
		named[h.Instance] = true

		f := spec.Warning{
			Object:  spec.KindVRRPInstance.Named(h.Instance),
			Message: fmt.Sprintf("the instance is active here, but another host (%s) also has %s: adverts are sent, but none are received", h.MAC, h.Address),
			Fix: "if that host is a director, give both the same virtual_router_id, and let the switches forward multicast to " +
				"224.0.0.18 and ff02::12, or set unicast = true; otherwise remove the address from it",
		}

		v := d.Desired.VRRPInstances[h.Instance]
		switch {
		case counts.arrived[h.Instance] > 0:
			f.Message = fmt.Sprintf("the instance is active both here and on another router (%s), which does not receive this director's adverts", h.MAC)
			f.Fix = "allow IP protocol 112 from this director in that router's firewall"
		case v.Unicasts():
			f.Fix = "check that each director lists the other's address as a unicast peer, and that the network between them allows IP protocol 112"
		}
		all = append(all, f)
	}
	return all, nil
}
