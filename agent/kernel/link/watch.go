package link

import (
	"context"
	"fmt"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

const (
	// resubscribeDelay is the pause before the next subscription. The library closes a subscription after any error, such
	// as an overflow of the socket's buffer.
	resubscribeDelay = time.Second
	// watchQueue is the number of events that may wait between the library's goroutine and ours.
	watchQueue = 64
)

// Watch calls changed when an interface or address may have changed, until ctx is done. Events can be lost, so it also
// calls changed before and after an interruption. It returns an error if the kernel provides no events.
func (k *Kernel) Watch(ctx context.Context, changed func()) error {
	for first := true; ctx.Err() == nil; first = false {
		if err := k.subscribe(ctx, changed); err != nil && first {
			return err
		}
		changed()
		goroutine.Sleep(ctx, resubscribeDelay)
	}
	return nil
}

// subscribe forwards events until one of the subscriptions closes.
func (k *Kernel) subscribe(ctx context.Context, changed func()) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	links := make(chan netlink.LinkUpdate, watchQueue)
	if err := netlink.LinkSubscribe(links, ctx.Done()); err != nil {
		return fmt.Errorf("subscribe to changes of interfaces: %w", err)
	}

	addresses := make(chan netlink.AddrUpdate, watchQueue)
	if err := netlink.AddrSubscribe(addresses, ctx.Done()); err != nil {
		cancel()
		drain(links)
		return fmt.Errorf("subscribe to changes of addresses: %w", err)
	}

	// Interfaces may have changed or been deleted while there was no subscription.
	changed()
	k.closeStaleAnnouncers()

	for open := true; open; {
		var l netlink.LinkUpdate
		select {
		case l, open = <-links:
		case _, open = <-addresses:
		}

		changed()
		if l.Header.Type == unix.RTM_DELLINK {
			k.closeStaleAnnouncers()
		}
	}

	cancel()
	drain(links)
	drain(addresses)
	return nil
}

// drain discards events until the library's goroutine exits, so that it does not block forever on a send.
func drain[T any](events <-chan T) {
	for range events {
		continue
	}
}
