package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	churnInterval = 20 * time.Millisecond
	// syncTime is enough for the kernel to report the open connections.
	syncTime = 5 * time.Second
)

// losses counts broken connections.
type losses struct{ busy, idle, short float64 }

func measureReboots(ctx context.Context, s settings, r *bench.Report) error {
	var lost [2]losses
	for i, install := range []installer{installAgent(s, defaultSync), installKeepalived} {
		if err := withSite(ctx, install, func(at *site) (err error) {
			lost[i], err = at.rebootInTurn(ctx, s.connections/len(services))
			return err
		}); err != nil {
			return err
		}
	}
	add := func(what string, ours, theirs float64) {
		r.Add(what, bench.Number, bench.Bound{Below: 1}, bench.Ours(ours), bench.Peer("keepalived", theirs))
	}
	count := bench.Number.Format(float64(s.connections))
	add(fmt.Sprintf("Each director reboots, %s busy and %[1]s idle connections: broken busy connections", count), lost[0].busy, lost[1].busy)
	add("  broken idle connections", lost[0].idle, lost[1].idle)
	add(fmt.Sprintf("  failed new connections, at %d per second", time.Second/churnInterval), lost[0].short, lost[1].short)
	return nil
}

// rebootInTurn reboots the backup and then the active director, under n busy and n idle connections to each service.
func (s *site) rebootInTurn(ctx context.Context, n int) (lost losses, err error) {
	var endpoints []netip.AddrPort
	var busy []*traffic.Connections
	for _, v := range services {
		c, err := traffic.Connect(ctx, s.Client, v.at, n)
		if err != nil {
			return lost, err
		}
		defer c.Close()
		endpoints, busy = append(endpoints, v.at), append(busy, c)
	}
	idle, err := traffic.OpenIdle(ctx, s.Client, endpoints, n)
	defer func() {
		for _, conn := range idle {
			_ = conn.Close()
		}
	}()
	if err != nil {
		return lost, err
	}
	time.Sleep(syncTime)
	if known, err := number(ctx, s.Directors[1], "grep -c ESTABLISHED /proc/net/ip_vs_conn"); known < float64(2*len(idle)) {
		return lost, errors.Join(fmt.Errorf("connection sync does not work: the backup knows %.0f connections", known), err)
	}

	churn := traffic.StartChurn(ctx, s.Client, endpoints, churnInterval)
	if err = s.reboot(ctx, s.Directors[1]); err == nil {
		err = s.reboot(ctx, s.Directors[0])
	}
	_, failures := churn.Stop()
	if err != nil {
		return lost, err
	}
	if len(failures) > 0 {
		fmt.Fprintln(os.Stderr, "first failed connection:", failures[0])
	}
	lost.short, lost.idle = float64(len(failures)), countBroken(idle)
	for _, c := range busy {
		if err := c.Settle(ctx); err != nil {
			return lost, err
		}
		lost.busy += float64(len(c.Broken()))
	}
	return lost, nil
}

func countBroken(idle []net.Conn) float64 {
	var broken atomic.Int64
	var wg sync.WaitGroup
	for _, conn := range idle {
		time.Sleep(2 * time.Millisecond) // a burst would overflow the VM's interface
		wg.Go(func() {
			if traffic.Echo(conn) != nil {
				broken.Add(1)
			}
		})
	}
	wg.Wait()
	return float64(broken.Load())
}
