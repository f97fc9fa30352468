package stranger

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// previewReplyTime is enough on a LAN. Every dry run with a new VIP waits this long.
	previewReplyTime = 50 * time.Millisecond
	previewTimeout   = 5 * time.Second
	// Probes wait for the ARP budget. These limits keep that from slowing down a large plan, whose other VIPs are probed once
	// they are held.
	maxPreviewed = 10
	maxPreviews  = 6
)

// Preview warns of the VIPs that an instance would add to this director although a stranger has them.
func (w *Watcher) Preview(ctx context.Context, instance spec.VRRPInstance) (all spec.Warnings) {
	// A peer with rare adverts would be mistaken for a stranger.
	if w.Network == nil || 2*instance.AdvertisementInterval.Std() > previewTimeout {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, previewTimeout)
	defer cancel()

	w.mu.Lock()
	added := slices.DeleteFunc(vipsOf("", instance), func(v vip) bool { return w.vips[v.address] != vip{} })
	w.mu.Unlock()

	if len(added) == 0 {
		return nil
	}

	concurrent := w.previews.Add(1)
	defer w.previews.Add(-1)
	if concurrent > maxPreviews {
		return nil
	}

	found := w.find(ctx, added[:min(len(added), maxPreviewed)], previewReplyTime)
	hasActivePeer := sync.OnceValue(func() bool { return w.HasActivePeer(ctx, instance) })

	for _, v := range added {
		mac := found[v.address]
		asPeer := excuse{address: v.address, mac: mac, peerID: instance.VirtualRouterID}
		if mac == "" || w.isGranted(asPeer) {
			continue
		}

		// Waiting for an advert is slow, and an apply has several dry runs.
		if w.isUnicastPeer(ctx, instance, mac) || hasActivePeer() || w.OnPartner(ctx, v.address) {
			w.grant(asPeer)
			continue
		}
		if ctx.Err() != nil {
			break // there was no time to recognize a peer
		}

		all = append(all, spec.Warning{
			Code: spec.WarningDuplicateAddress, Pointer: v.pointer,
			Message: fmt.Sprintf("another host (%s) already has %s, and sends no adverts with virtual_router_id %d, so both would get its clients",
				mac, v.address, instance.VirtualRouterID),
			Fix: spec.KeepVIPOnServers + "; if that host runs keepalived, use its virtual_router_id; otherwise choose an unused address",
		})
	}
	return all
}

// isUnicastPeer recognizes a peer that sends no adverts to this director yet.
func (w *Watcher) isUnicastPeer(ctx context.Context, instance spec.VRRPInstance, mac string) bool {
	if !instance.Unicasts() {
		return false
	}
	if link, has := instance.VirtualLink(); has && link.MAC == mac {
		return true
	}

	peers := instance.UnicastPeers[:min(len(instance.UnicastPeers), maxPreviewed)]
	replies, _ := w.Network.Survey(ctx, instance.Interface, peers, previewReplyTime) // after an error, the adverts decide
	return slices.ContainsFunc(replies, func(r neighbor.Reply) bool { return r.MAC.String() == mac })
}
