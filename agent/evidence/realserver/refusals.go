package realserver

import (
	"context"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// refusalWatch listens for the resets of nat servers, whose refusals look like short connections in the counts. Its filter sees every
// packet, so it runs only for busy services.
type refusalWatch struct {
	// stops has the watch of each address family, by its unspecified address.
	stops map[netip.Addr]func()
}

func (r *refusalWatch) follow(ctx context.Context, w *Watch, busy reading) {
	needed := w.natFamilies(busy)

	for family, stop := range r.stops {
		if !needed[family] {
			stop()
			delete(r.stops, family)
		}
	}

	for family := range needed {
		if r.stops[family] != nil {
			continue
		}

		listening, stop := context.WithCancel(ctx)
		if r.stops == nil {
			r.stops = map[netip.Addr]func(){}
		}
		r.stops[family] = stop
		w.examinations.Go(func() {
			w.config.Network.WatchRefusals(listening, family, func(from netip.AddrPort, to netip.Addr) { w.refused(ctx, from, to) })
		})
	}
}

func (r *refusalWatch) stop() {
	for _, stop := range r.stops {
		stop()
	}
}

func (w *Watch) natFamilies(busy reading) map[netip.Addr]bool {
	d, families := w.config.Running(), map[netip.Addr]bool{}

	w.mu.Lock()
	defer w.mu.Unlock()

	for _, v := range busy.services {
		switch {
		case len(recommended.NATServers(d, v.name)) == 0:
		case v.spec.Address.Is4():
			families[netip.IPv4Unspecified()] = true
		default:
			families[netip.IPv6Unspecified()] = true
		}
	}
	return families
}

func (w *Watch) refused(ctx context.Context, from netip.AddrPort, to netip.Addr) {
	w.mu.Lock()
	defer w.mu.Unlock()

	for _, v := range w.services {
		for _, address := range []netip.AddrPort{from, netip.AddrPortFrom(from.Addr(), 0)} {
			s := v.servers[address]
			if s == nil || s.pile.weight == 0 || v.spec.Protocol != spec.TCP {
				continue
			}

			if isClient := !w.directors[to] || v.spec.SourceNAT != nil; isClient {
				s.hints.refusedClientAt = time.Now()
				w.hint(ctx, s, refusal)
			} else {
				w.hint(ctx, s, failedCheck)
			}
		}
	}
}
