package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func advertsDropped() Cause {
	return Cause{
		Name:    "adverts_dropped",
		Symptom: "both directors are active: this machine's firewall drops protocol 112 (VRRP)",
		Remedy:  "have it accept protocol 112, in and out: `nft insert rule inet filter input meta l4proto 112 accept`, `iptables -I INPUT -p 112 -j ACCEPT`, or `firewall-cmd --add-protocol=vrrp`",
		find: func(_ context.Context, d *Director) (all spec.Warnings, _ error) {
			heard, err := d.adverts()
			if err != nil {
				return nil, err
			}
			for _, name := range slices.Sorted(maps.Keys(d.Desired.VRRPInstances)) {
				f := spec.Warning{Object: spec.KindVRRPInstance.Named(name)}
				v := d.Desired.VRRPInstances[name]
				iptables := "iptables"
				if v.Family() == spec.IPv6 {
					iptables = "ip6tables"
				}
				accept := func(chain string) string {
					return fmt.Sprintf("have it accept protocol 112 from now on, with the tool that made its rules: nft insert rule inet filter %s meta l4proto 112 accept, or %s -I %s -p 112 -j ACCEPT",
						chain, iptables, strings.ToUpper(chain))
				}
				if heard.arrived[name] >= manyAdverts && heard.seen[name] == 0 {
					f.Message = fmt.Sprintf("another router's adverts arrive on %s, and this machine's firewall drops them before the agent hears them", v.Interface)
					f.Fix = accept("input") + ", or firewall-cmd --add-protocol=vrrp, and again with --permanent"
					all = append(all, f)
				}
				if heard.unsent[name] >= manyAdverts {
					f.Message = fmt.Sprintf("the kernel refuses to send adverts on %s, as with a firewall that drops them on their way out", v.Interface)
					f.Fix = accept("output")
					all = append(all, f)
				}
			}
			return all, nil
		},
	}
}
