package confirm

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
)

const (
	// flowSample bounds the flows whose routes are compared.
	flowSample = 64
	// resolveTimeout covers two ARP or neighbor solicitations.
	resolveTimeout = 1500 * time.Millisecond
)

// Flow is traffic that this host sends. From is unset if the kernel chooses the source.
type Flow struct {
	From, To netip.Addr
	// Server means that To is a real server. A route that rejects any other host is an access restriction, which is never
	// rolled back.
	Server bool
}

// Routes inspects the host's routes. It is the witness for remote clients, whose path another director does not share.
type Routes interface {
	NextHop(from, to netip.Addr) (_ vipprobe.Hop, leaves bool)
	Responds(context.Context, vipprobe.Hop) bool
}

// hops has the next hop of each flow before a write.
type hops map[Flow]vipprobe.Hop

// hopsOf looks up the next hops for a sample of some flows.
func hopsOf(routes Routes, flows []Flow) hops {
	all := hops{}
	for _, f := range sampleFlows(flows) {
		if hop, leaves := routes.NextHop(f.From, f.To); leaves && hop.Neighbor.IsValid() {
			all[f] = hop
		}
	}
	return all
}

// sampleFlows returns at most flowSample flows. It begins with one for each /24 or /96 network, so that many neighbors do not
// hide a remote client.
func sampleFlows(flows []Flow) []Flow {
	var first, rest []Flow
	networks := map[Flow]bool{}
	for _, f := range flows {
		if !f.To.IsGlobalUnicast() {
			continue
		}

		network, _ := f.To.Prefix(f.To.BitLen() * 3 / 4) // the length is valid
		key := Flow{From: f.From, To: network.Addr(), Server: f.Server}
		switch {
		case !networks[key]:
			networks[key] = true
			first = append(first, f)
		case len(rest) < flowSample && !slices.Contains(rest, f):
			rest = append(rest, f)
		}
	}

	sample := append(first, rest...)
	return sample[:min(len(sample), flowSample)]
}

// cutOff returns how a write has rerouted flows to next hops of which none responds, or "". The evidence describes the flow
// with the lowest address.
func (before hops) cutOff(ctx context.Context, routes Routes) (evidence string) {
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()

	var probes sync.WaitGroup
	var responds atomic.Bool
	descending := func(a, b Flow) int { return cmp.Or(b.To.Compare(a.To), b.From.Compare(a.From)) }
	for _, f := range slices.SortedFunc(maps.Keys(before), descending) {
		hop, leaves := routes.NextHop(f.From, f.To)
		rerouted := leaves && hop != before[f]
		restrictsAccess := hop.Rejected && !f.Server
		if !rerouted || restrictsAccess {
			continue
		}

		evidence = describeReroute(f.To, before[f], hop)
		probes.Go(func() {
			if routes.Responds(ctx, hop) {
				responds.Store(true)
				cancel()
			}
		})
	}
	probes.Wait()

	if responds.Load() {
		return ""
	}
	return evidence
}

func describeReroute(to netip.Addr, before, after vipprobe.Hop) string {
	switch {
	case !after.Neighbor.IsValid():
		return fmt.Sprintf("it removes the route to %s, which has traffic", to)
	case after.Neighbor != to:
		return fmt.Sprintf("it routes %s, which has traffic, through %s, which does not respond", to, after.Neighbor)
	case before.Neighbor != to:
		return fmt.Sprintf("%s has traffic through %s, and the change makes it a neighbor that does not respond "+
			"(check the prefix lengths)", to, before.Neighbor)
	}
	return fmt.Sprintf("it moves %s, which has traffic, to an interface where it does not respond", to)
}
