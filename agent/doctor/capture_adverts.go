package doctor

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	vrrpProtocol = 112
	// listenIntervals is the capture time in advert intervals, clamped to the limits below.
	listenIntervals            = 4
	minListening, maxListening = time.Second, 5 * time.Second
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
		listening = max(listening, min(maxListening, listenIntervals*v.AdvertisementInterval.Std()))
	}

	results := make(chan error)
	counts := map[spec.Family]map[advertKey]int{spec.IPv4: {}, spec.IPv6: {}}
	for family, count := range counts {
		go func() { results <- countAdverts(ctx, family, listening, count) }()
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
		all.arrived[name] = counts[v.Family()][advertKey{i.Index, v.VirtualRouterID}]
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

// advertKey identifies adverts by interface and virtual router ID.
type advertKey struct{ index, virtualRouterID int }

// countAdverts counts adverts of a family as they arrive, before the firewall.
func countAdverts(ctx context.Context, family spec.Family, atMost time.Duration, count map[advertKey]int) error {
	return receiveAdverts(ctx, family, atMost, func(key advertKey) bool {
		count[key]++
		return false
	})
}

// receiveAdverts passes each advert to a function until that returns true.
func receiveAdverts(ctx context.Context, family spec.Family, atMost time.Duration, done func(advertKey) bool) (err error) {
	etherType := uint16(unix.ETH_P_IP)
	protocolAt := uint32(9)
	if family == spec.IPv6 {
		etherType, protocolAt = unix.ETH_P_IPV6, 6
	}

	s, err := listenForPackets(etherType,
		bpf.LoadAbsolute{Off: protocolAt, Size: 1},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: vrrpProtocol, SkipFalse: 1},
		bpf.RetConstant{Val: 1 << 16},
		bpf.RetConstant{Val: 0})
	if err != nil {
		return fmt.Errorf("listen for adverts: %w", err)
	}
	defer func() { err = errors.Join(err, s.Close()) }()

	return s.receive(ctx, atMost, func(h receivedPacket) bool {
		advert := ipPayload(h.packet)
		return len(advert) > 1 && done(advertKey{h.index, int(advert[1])})
	})
}
