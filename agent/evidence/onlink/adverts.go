package onlink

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

const vrrpProtocol = 112

// MaxListening is the longest time to wait for adverts, however long their interval is.
const MaxListening = 5 * time.Second

// Router identifies the adverts of a virtual router. Interface is an index.
type Router struct{ Interface, VirtualRouterID int }

// HasActivePeer reports whether another router sends adverts for an instance, and so may hold its addresses. It also returns
// true if that cannot be determined, because a failed probe is not a conflict.
func HasActivePeer(ctx context.Context, v spec.VRRPInstance) bool {
	i, err := net.InterfaceByName(v.Interface)
	if err != nil {
		return true
	}

	found := false
	listening := min(MaxListening, 2*v.AdvertisementInterval.Std())
	err = receiveAdverts(ctx, v.Family(), listening, func(key Router) bool {
		found = key == Router{i.Index, v.VirtualRouterID}
		return found
	})
	return found || err != nil
}

// CountAdverts counts adverts of a family as they arrive, before the firewall.
func CountAdverts(ctx context.Context, family spec.Family, atMost time.Duration, count map[Router]int) error {
	return receiveAdverts(ctx, family, atMost, func(key Router) bool {
		count[key]++
		return false
	})
}

// receiveAdverts passes each advert to a function until that returns true.
func receiveAdverts(ctx context.Context, family spec.Family, atMost time.Duration, done func(Router) bool) (err error) {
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
		return len(advert) > 1 && done(Router{h.index, int(advert[1])})
	})
}
