package doctor

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/onlink"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// listenIntervals is the capture time in advert intervals, at least minListening and at most onlink.MaxListening.
	listenIntervals = 4
	minListening    = time.Second
	// manyAdverts is the minimum count that is conclusive. A single advert may still be on its way to the agent.
	manyAdverts = 2
)

// adverts holds the advert counts of one capture, by instance.
type adverts struct {
	// arrived counts other routers' adverts on the instance's interface. seen counts those that the agent read, whether it
	// accepted or dropped them.
	arrived, seen map[string]int
	// unsent counts this director's adverts that the kernel failed to send.
	unsent map[string]int
}

// captureAdverts captures adverts, and compares what arrives with what the agent has read since its status was read.
func (d *Director) captureAdverts(ctx context.Context) (adverts, error) {
	all := adverts{arrived: map[string]int{}, seen: map[string]int{}, unsent: map[string]int{}}
	if len(d.Desired.VRRPInstances) == 0 {
		return all, nil
	}

	listening := minListening
	for _, v := range d.Desired.VRRPInstances {
		listening = max(listening, min(onlink.MaxListening, listenIntervals*v.AdvertisementInterval.Std()))
	}

	results := make(chan error)
	counts := map[spec.Family]map[onlink.Router]int{spec.IPv4: {}, spec.IPv6: {}}
	for family, count := range counts {
		go func() { results <- onlink.CountAdverts(ctx, family, listening, count) }()
	}
	if err := errors.Join(<-results, <-results); err != nil {
		return all, err
	}

	after, err := d.Now(ctx)
	if err != nil {
		return all, err
	}

	for name, v := range d.Desired.VRRPInstances {
		then, now := d.Status.VRRPInstances[name], after.VRRPInstances[name]
		i, err := net.InterfaceByName(v.Interface)
		if err != nil || !participates(then) || !participates(now) {
			continue // its status reports why it receives nothing
		}
		all.arrived[name] = counts[v.Family()][onlink.Router{Interface: i.Index, VirtualRouterID: v.VirtualRouterID}]
		all.seen[name] = int(seenBy(now) - seenBy(then))
		all.unsent[name] = int(now.AdvertsUnsent - then.AdvertsUnsent)
	}
	return all, nil
}

func participates(v spec.VRRPInstanceStatus) bool {
	return v.State == spec.InstanceActive || v.State == spec.InstanceBackup
}

// seenBy returns how many adverts of other routers the agent has read.
func seenBy(v spec.VRRPInstanceStatus) uint64 {
	n := v.AdvertsReceived
	for _, dropped := range v.Drops {
		n += dropped
	}
	return n
}
