package sim

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/sim/membgp"
	"github.com/lvs-director/terraform-provider-lvs/agent/sim/memsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

var anycastVIPs = netip.MustParsePrefix("203.0.113.0/24")

func linkLocal(number byte) netip.Addr { return netip.MustParseAddr(fmt.Sprintf("fe80::%d", number)) }

func (w *world) addRouters() {
	if w.layout.Topology != edit.Anycast {
		return
	}
	for i, number := range []byte{50, 60} {
		peerings := map[netip.Addr]membgp.Peering{linkLocal(number): {RouterAS: 65000, DirectorAS: 65001}}
		for offset, p := range model.Peerings {
			peering := membgp.Peering{RouterAS: p.RouterAS, DirectorAS: p.DirectorAS, Password: p.Password, TTLSecurity: p.TTLSecurity}
			if p.BFD {
				peering.BFD = &spec.BFD{Interval: spec.Duration(time.Second), Multiplier: 5}
			}
			peerings[model.HostAddress(number+byte(offset))] = peering
		}
		w.bgp.Routers = append(w.bgp.Routers, &membgp.Router{Name: fmt.Sprintf("r%d", i+1), Lag: model.RouterLag, Peerings: peerings})
	}
}

// router implements model.Router.
type router struct{ *membgp.Router }

func (r router) NextHops(vip netip.Addr) ([]string, error) {
	return slices.Clone(r.Router.NextHops(vip)), nil
}

func (r router) HasSession(_ context.Context, routerID string) (bool, error) {
	return slices.Contains(r.RouterIDs(), routerID), nil
}

func (w *world) Routers() (all []model.Router) {
	for _, r := range w.bgp.Routers {
		all = append(all, router{r})
	}
	return all
}

// nextHop returns the director that gets the packets of a connection, or nil. Neither router backs up the other.
func (w *world) nextHop(key memsync.Key) *director {
	vip := key.Virtual.Addr()
	if !anycastVIPs.Contains(vip) {
		return w.arp.resolve(vip, w.directors)
	}
	flow := w.hash(uint64(key.Client.Port()))
	hops := w.bgp.Routers[flow%2].NextHops(vip)
	if len(hops) == 0 {
		return nil
	}
	return w.director(hops[flow/2%uint64(len(hops))])
}
