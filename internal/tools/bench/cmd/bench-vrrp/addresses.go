package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	// Virtual routers, each with as many addresses as it may have.
	addressRouters = 10
	addressesEach  = 1000
)

// addressOf returns the i-th address of a virtual router, of which the first is in adverts.
func addressOf(vrid, i int) netip.Prefix {
	if i == 0 {
		return virtual(vrid)
	}
	return netip.PrefixFrom(netip.AddrFrom4([4]byte{198, 18, byte(16 + 4*vrid + i/250), byte(1 + i%250)}), 16)
}

// measureAddresses measures how long it takes until many addresses respond on the director that takes over, with virtual
// MACs and without.
func measureAddresses(ctx context.Context, s settings, dir string, r *bench.Report) error {
	for _, virtualMAC := range []bool{true, false} {
		took, err := addressTakeovers(ctx, s, dir, virtualMAC)
		if err != nil {
			return err
		}
		what, bound := "without virtual_mac", bench.Bound{}
		if virtualMAC {
			what, bound.Regression = "with virtual_mac", bench.TimeRegression
		}
		r.Add(fmt.Sprintf("%d instances of %d VIPs, %s: all VIPs respond", addressRouters, addressesEach, what), bench.Seconds, bound,
			bench.Ours(bench.In(took...)...))
	}
	return nil
}

func addressTakeovers(ctx context.Context, s settings, dir string, virtualMAC bool) (took []time.Duration, err error) {
	v := virtualRouters{count: addressRouters, interval: time.Second, addresses: addressesEach, virtualMAC: virtualMAC}
	p, err := newAgentPair(ctx, s.agent, dir, v)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, p.close()) }()
	if err := p.startInTurn(ctx, v); err != nil {
		return nil, err
	}
	client, err := startSweeper(p.Client)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, client.close()) }()
	for len(took) < s.runs {
		one, err := p.addressTakeover(ctx, v, client)
		if err != nil {
			return nil, err
		}
		if one < 0 {
			fmt.Fprintln(os.Stderr, "the other director was active before its turn: measuring again")
			continue
		}
		took = append(took, one)
	}
	return took, errors.Join(p.preferred.stop(), p.other.stop())
}

func (p *pair) addressTakeover(ctx context.Context, v virtualRouters, client *sweeper) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	if err := p.waitForElection(ctx, v); err != nil {
		return 0, err
	}
	client.reset()
	if _, err := client.waitForAll(ctx); err != nil {
		return 0, err
	}
	if err := p.D1.Host.Isolate(); err != nil {
		return 0, err
	}
	time.Sleep(10 * pingInterval) // wait for replies in flight
	client.reset()
	begun, err := p.wire.next(ctx, from(bench.Address2()))
	if err != nil {
		return 0, err
	}
	last, err := client.waitForAll(ctx)
	if err != nil {
		return 0, err
	}
	return last.Sub(begun.at), p.D1.Host.Restore()
}

// body returns the request body that configures a virtual router.
func (v virtualRouters) body(vrid, priority int) string {
	var excluded []string
	optional := ""
	if v.addresses > 1 {
		optional = `,"sync_group":"all"` // otherwise each would take over at a time of its own
	}
	optional += v.protection.instanceFields()
	for i := 1; i < v.addresses; i++ {
		excluded = append(excluded, fmt.Sprintf(`{"address":"%s"}`, addressOf(vrid, i)))
	}
	return fmt.Sprintf(
		`{"virtual_router_id":%d,"interface":"eth0","priority":%d,"advertisement_interval":%q,`+
			`"virtual_addresses":["%s"],"excluded_addresses":[%s],"virtual_mac":%t,"recommended":true%s}`,
		vrid, priority, v.interval, virtual(vrid), strings.Join(excluded, ","), v.virtualMAC, optional)
}

// sweeper is a client that pings the last address of each virtual router every millisecond. An agent adds that address
// after all others.
type sweeper struct {
	fd      int
	targets []unix.SockaddrInet4
	done    atomic.Bool
	ended   sync.WaitGroup

	mu    sync.Mutex
	first map[[4]byte]time.Time // arrival of the first reply since reset
}

func startSweeper(h *lab.Host) (*sweeper, error) {
	s := &sweeper{first: map[[4]byte]time.Time{}}
	for vrid := 1; vrid <= addressRouters; vrid++ {
		s.targets = append(s.targets, unix.SockaddrInet4{Addr: addressOf(vrid, addressesEach-1).Addr().As4()})
	}
	err := h.Do(func() (err error) {
		s.fd, err = bench.TimedSocket(unix.IPPROTO_ICMP)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("open the client's socket: %w", err)
	}
	s.ended.Go(s.send)
	s.ended.Go(func() { bench.ReceiveTimed(s.fd, s.received) })
	return s, nil
}

func (s *sweeper) send() {
	runtime.LockOSThread() // never unlocked, so the real-time thread exits
	bench.UseRealtimePriority()
	echo := make([]byte, 16)
	echo[0] = icmpEcho
	binary.BigEndian.PutUint16(echo[2:], checksum(echo))
	var now unix.Timespec
	for !s.done.Load() {
		for i := range s.targets {
			_ = unix.Sendto(s.fd, echo, 0, &s.targets[i]) // failures are expected during an outage
		}
		_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now)
		bench.SleepUntil(now.Nano() + int64(pingInterval))
	}
}

func (s *sweeper) received(at time.Time, datagram []byte) {
	message := datagram[int(datagram[0]&0x0f)*4:]
	if len(message) < 8 || message[0] != icmpEchoReply {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	from := [4]byte(datagram[12:])
	if _, known := s.first[from]; !known {
		s.first[from] = at
	}
}

func (s *sweeper) reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.first)
}

// waitForAll waits until every target has replied, and returns the time of the slowest target's first reply.
func (s *sweeper) waitForAll(ctx context.Context) (last time.Time, err error) {
	for {
		s.mu.Lock()
		replied := len(s.first)
		for _, at := range s.first {
			if at.After(last) {
				last = at
			}
		}
		s.mu.Unlock()
		if replied == len(s.targets) {
			return last, nil
		}
		select {
		case <-time.After(2 * time.Millisecond):
		case <-ctx.Done():
			return time.Time{}, fmt.Errorf("%d of %d addresses answer: %w", replied, len(s.targets),
				context.Cause(ctx))
		}
	}
}

func (s *sweeper) close() error {
	s.done.Store(true)
	err := unix.Shutdown(s.fd, unix.SHUT_RDWR)
	if errors.Is(err, unix.ENOTCONN) {
		err = nil // a raw socket is never connected; Shutdown still wakes its reader
	}
	s.ended.Wait()
	return errors.Join(err, unix.Close(s.fd))
}

// put configures a virtual router.
func (a *agent) put(ctx context.Context, vrid int) error {
	return a.call(ctx, http.MethodPut, fmt.Sprintf("/v1/vrrp-instances/v%d", vrid), a.routers.body(vrid, a.priority))
}
