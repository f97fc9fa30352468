package main

import (
	"context"
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// frr is FRR's vrrpd. It needs an interface with the virtual MAC and address, which it brings up and down.
type frr struct {
	host     *lab.Host
	interval int64 // milliseconds
	priority int
	end      context.CancelFunc
}

// newFRRPair returns a pair with FRR on both directors, for a single virtual router.
func newFRRPair(ctx context.Context, dir string, v virtualRouters) (*pair, error) {
	p, err := newPair(ctx, "FRR", "", dir)
	if err != nil {
		return nil, err
	}
	p.preferred = &frr{host: p.D1.Host, interval: v.interval.Milliseconds(), priority: preferredPriority}
	p.other = &frr{host: p.D2.Host, interval: v.interval.Milliseconds(), priority: otherPriority}
	return p, nil
}

func (f *frr) start(ctx context.Context) error {
	for _, argv := range [][]string{
		{"ip", "link", "add", "vrrp1", "link", "eth0", "type", "macvlan", "mode", "bridge"},
		{"ip", "link", "set", "vrrp1", "address", "00:00:5e:00:01:01"},
		{"ip", "address", "add", virtual(1).String(), "dev", "vrrp1"},
		{"ip", "link", "set", "vrrp1", "up"},
	} {
		if _, err := f.host.Output(ctx, argv...); err != nil {
			return err
		}
	}
	ctx, f.end = context.WithCancel(context.WithoutCancel(ctx))
	_, err := f.host.StartFRR(ctx, fmt.Sprintf("interface eth0\n vrrp 1 version 3\n vrrp 1 priority %d\n "+
		"vrrp 1 advertisement-interval %d\n vrrp 1 ip %s\n", f.priority, f.interval, virtual(1).Addr()), "vrrpd")
	return err
}

func (f *frr) stop() error {
	f.end()
	return nil
}

func (f *frr) group() int { return 0 } // its cost is not measured
