package reach

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
)

// probes are requests to some hosts, the most important first.
type probes struct {
	iface string
	to    []netip.Addr
	// A host has to reply so many times in a row within the timeout, which begins with its turn in the budget.
	times   int
	timeout time.Duration
}

// replies is the result of probes. A host that is in neither list has missed its probe, unless err is set.
type replies struct {
	replied, unsent []netip.Addr
	err             error
}

// solicit probes each host once, however long that has to wait for the budget.
func (w *Watcher) solicit(ctx context.Context, iface string, to []netip.Addr, timeout time.Duration) (replied []netip.Addr, _ error) {
	result := w.send(ctx, ctx, probes{iface: iface, to: to, times: 1, timeout: timeout})
	return result.replied, result.err
}

// send sends the probes for which the budget has room before turn is done.
func (w *Watcher) send(ctx, turn context.Context, p probes) (result replies) {
	var mu sync.Mutex
	probe := func(address netip.Addr) {
		replied, err := w.exchange(ctx, p, address)

		mu.Lock()
		defer mu.Unlock()
		result.err = cmp.Or(result.err, err)
		if replied {
			result.replied = append(result.replied, address)
		}
	}

	var running sync.WaitGroup
	for i, address := range p.to {
		switch {
		case !w.Budget.AwaitProbe(turn, p.iface, p.times*neighbor.Cost(address)):
			result.unsent = append(result.unsent, address)
		case i == len(p.to)-1:
			probe(address) // usually the only one, for which a goroutine would wake another thread
		default:
			running.Go(func() { probe(address) })
		}
	}

	running.Wait()
	return result
}

func (w *Watcher) exchange(ctx context.Context, p probes, address netip.Addr) (replied bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, p.timeout)
	defer cancel()

	replied = true
	for i := 0; replied && i < p.times; i++ {
		replied, err = w.Neighbors.Solicit(ctx, p.iface, address, func(net.HardwareAddr) bool { return true })
	}
	return replied, err
}

// concurrently calls a function for each item. It starts no goroutine for a single one, which would wake another thread.
func concurrently[T comparable](items []T, do func(T)) {
	if len(items) == 0 {
		return
	}

	var others sync.WaitGroup
	for _, item := range items[1:] {
		others.Go(func() { do(item) })
	}
	do(items[0])
	others.Wait()
}
