package doctor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func advertsDropped() Cause {
	return Cause{
		Name:    "adverts_dropped",
		Symptom: "Risk of a split brain: this host's firewall drops IP protocol 112 (VRRP)",
		Remedy:  "Run the printed commands, which accept protocol 112. See [Host firewalls](firewalls.md)",
		find:    findAdvertsDropped,
	}
}

func findAdvertsDropped(_ context.Context, d *Director) (all spec.Warnings, _ error) {
	counts, err := d.adverts()
	if err != nil {
		return nil, err
	}

	for _, name := range slices.Sorted(maps.Keys(d.Desired.VRRPInstances)) {
		f := spec.Warning{Object: spec.KindVRRPInstance.Named(name)}
		v := d.Desired.VRRPInstances[name]
		accept := func(direction string) string {
			return cmp.Or(d.openingFor(f.Object), "accept "+direction+" IP protocol 112 with the tool that manages the firewall")
		}

		if counts.arrived[name] >= manyAdverts && counts.seen[name] == 0 {
			f.Message = fmt.Sprintf("another router's adverts arrive on %s, but this host's firewall drops them before they reach the agent", v.Interface)
			f.Fix = accept("incoming")
			all = append(all, f)
		}
		if counts.unsent[name] >= manyAdverts {
			f.Message = fmt.Sprintf("the kernel refuses to send adverts on %s, which suggests that a firewall drops outgoing adverts", v.Interface)
			f.Fix = accept("outgoing")
			all = append(all, f)
		}
	}
	return all, nil
}
