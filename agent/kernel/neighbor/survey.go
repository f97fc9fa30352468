package neighbor

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"time"
)

// Observe passes all replies and announcements to a function, which must not block. It starts with the first query.
func (k *Kernel) Observe(observer func(Reply)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.observer = observer
}

// Probe asks which hosts have an address, and leaves the replies to the observer. Like Survey, it waits for the Budget.
func (k *Kernel) Probe(ctx context.Context, iface string, address netip.Addr) error {
	if !k.Budget.AwaitSurvey(ctx, iface, Cost(address)) {
		return context.Cause(ctx)
	}

	k.mu.Lock()
	err := k.open(address)
	k.mu.Unlock()
	if err != nil {
		return err
	}

	if _, err = k.query(iface, address, senderLasts, probeSources); err != nil {
		// The interface may have been replaced.
		_, err = k.query(iface, address, 0, probeSources)
	}
	return err
}

// probeSources returns the source of a probe. Linux replies to 0.0.0.0 only for its own addresses, and never as a proxy.
func probeSources(target netip.Addr, own []netip.Prefix) []netip.Addr {
	if target.Is4() {
		return []netip.Addr{netip.IPv4Unspecified()}
	}
	return sourcesFor(target, own)
}

// Survey probes some addresses, and returns all replies within a time, except those that are marked as coming from a proxy.
func (k *Kernel) Survey(ctx context.Context, iface string, addresses []netip.Addr, wait time.Duration) (all []Reply, err error) {
	var index int
	replies := make(chan received, queuedReplies*len(addresses))
	defer func() {
		for _, address := range addresses {
			k.unsubscribe(address, replies)
		}
	}()

	for _, address := range addresses {
		if !k.Budget.AwaitSurvey(ctx, iface, Cost(address)) {
			return nil, context.Cause(ctx)
		}
		if err := k.subscribe(address, replies); err != nil {
			return nil, err
		}
		if index, err = k.query(iface, address, senderIsFresh, probeSources); err != nil {
			return nil, fmt.Errorf("probe %s on %s: %w", address, iface, err)
		}
	}

	select {
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-time.After(wait):
	}

	for range len(replies) {
		if r := <-replies; r.index == index && r.isFromOwner() {
			all = append(all, r.Reply)
		}
	}
	return all, nil
}

func (r received) isFromOwner() bool { return r.MAC != nil && !r.proxied }

// Identity returns the addresses of an interface without the VIPs, and the MAC addresses of all interfaces of this host.
func (k *Kernel) Identity(iface string) (own []netip.Prefix, macs []net.HardwareAddr, _ error) {
	from, err := k.senderOn(iface, senderIsFresh)
	if err != nil {
		return nil, nil, err
	}

	interfaces, err := net.Interfaces()
	if err != nil {
		return nil, nil, fmt.Errorf("list the network interfaces: %w", err)
	}
	for _, i := range interfaces {
		macs = append(macs, i.HardwareAddr)
	}
	return from.own, macs, nil
}
