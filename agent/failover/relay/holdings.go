package relay

import (
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// A request may be lost, or precede the address on a partner that has just taken over. So up to maxSolicitations are
	// sent, with a wait that doubles from firstWait.
	maxSolicitations = 5
	firstWait        = 20 * time.Millisecond

	// anyMAC accepts the response of any host.
	anyMAC = ""
)

// holdings are the instances in which a partner's API reports it active, by the network of their VIPs. The API may use another
// network, so a holding counts only if the partner also responds for a VIP there. One response covers a network, so that
// hundreds of instances cause no flood of broadcasts.
type holdings map[network]*holding

// network is an address family on a local interface and one of the partner.
type network struct {
	iface, partnerIface string
	family              spec.Family
}

type holding struct {
	// instances has the partner's states by their local names, and vips one of the partner's VIPs for each.
	instances map[string]spec.ElectionState
	vips      []spec.ElectionVIP
	path      ipPath
	// contested means that this director is active too.
	contested bool
}

// add files an instance under the first VIP that both directors have on a network with MAC addresses. Without such a VIP,
// the holding cannot be checked and is dropped.
func (all holdings) add(name string, here, there spec.ElectionState) {
	// Adverts may be missing because the partner has lost their network, so a VIP on that network comes first.
	withAdverts := slices.DeleteFunc(slices.Clone(here.VIPs), func(v spec.ElectionVIP) bool { return v.Interface != here.Interface })

	for _, own := range slices.Concat(withAdverts, here.VIPs) {
		i := slices.IndexFunc(there.VIPs, func(v spec.ElectionVIP) bool { return v.Address == own.Address && v.MAC != "" })
		if i < 0 {
			continue
		}

		on := network{own.Interface, there.VIPs[i].Interface, spec.FamilyOf(own.Address)}
		if all[on] == nil {
			all[on] = &holding{instances: map[string]spec.ElectionState{}, path: ipPath{here.Interface, there.Source}}
		}
		all[on].instances[name] = there
		all[on].contested = all[on].contested || here.State == spec.InstanceActive
		all[on].vips = append(all[on].vips, there.VIPs[i])
		return
	}
}

// relayHoldings checks all networks concurrently, and relays the holdings on each as soon as the partner has responded there.
// It reports whether it has relayed any.
func (p *poller) relayHoldings(ctx context.Context, requested time.Time, all holdings, limit time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	var checks sync.WaitGroup
	var relayed atomic.Bool
	for on, c := range all {
		checks.Go(func() {
			if p.responds(ctx, on.iface, c.vips) && p.passesIP(ctx, c) {
				p.Engine.Relay(requested, c.instances)
				relayed.Store(true)
			}
		})
	}

	checks.Wait()
	return relayed.Load()
}

// responds reports whether the partner responds for one of its VIPs. A reply with another MAC may be proxy ARP.
func (p *poller) responds(ctx context.Context, iface string, vips []spec.ElectionVIP) bool {
	slices.SortFunc(vips, func(a, b spec.ElectionVIP) int { return a.Address.Compare(b.Address) })

	for i := 0; i < maxSolicitations && ctx.Err() == nil; i++ {
		vip := vips[i%len(vips)]

		attempt, cancel := context.WithTimeout(ctx, firstWait<<i)
		isPartner := func(mac net.HardwareAddr) bool { return vip.MAC == anyMAC || mac.String() == vip.MAC }
		replied, err := p.Neighbors.Solicit(attempt, iface, vip.Address, isPartner)
		cancel()
		p.Budget.Spend(iface, neighbor.Cost(vip.Address))

		if replied || err != nil {
			return err == nil
		}
	}
	return false
}
