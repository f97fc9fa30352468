package doctor

import (
	"context"
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func advertsUnheard() Cause {
	return Cause{
		Name:    "adverts_unheard",
		Symptom: "both directors are active: adverts do not pass between them",
		Remedy:  "the same `virtual_router_id` on both; switches that pass multicast to `224.0.0.18` (IPv6: `ff02::12`), or `unicast = true`; run `lvs-agent doctor` on the other director, too",
		find: func(_ context.Context, d *Director) (all spec.Warnings, _ error) {
			if d.hasFound("adverts_at_odds", "adverts_dropped") {
				return nil, nil
			}
			holders, err := d.holders()
			if err != nil {
				return nil, err
			}
			heard, err := d.adverts()
			if err != nil {
				return nil, err
			}
			named := map[string]bool{}
			for _, h := range holders {
				if h.server.IsValid() || !d.active(h.instance) || named[h.instance] {
					continue
				}
				named[h.instance] = true
				f := spec.Warning{
					Object:  spec.KindVRRPInstance.Named(h.instance),
					Message: fmt.Sprintf("it is active here, and another machine (%s) has %s as well: adverts are sent, and none is heard", h.mac, h.address),
					Fix:     "if that is a director, give both the same virtual_router_id, and let the switches pass multicast to 224.0.0.18 and ff02::12, or set unicast = true; otherwise take the address off it",
				}
				v := d.Desired.VRRPInstances[h.instance]
				switch {
				case heard.arrived[h.instance] > 0:
					f.Message = fmt.Sprintf("it is active here, and on another router (%s), which does not hear this one", h.mac)
					f.Fix = "run lvs-agent doctor there, too: its firewall may drop protocol 112"
				case v.Unicasts():
					f.Fix = "see that each director has the other's address among its unicast peers, and that what is between them passes protocol 112"
				}
				all = append(all, f)
			}
			return all, nil
		},
	}
}
