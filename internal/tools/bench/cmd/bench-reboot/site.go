package main

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench/vms"
)

// service is an echo service on a VIP. Its real servers listen on port 7.
type service struct {
	at      netip.AddrPort
	method  string
	servers [2]string
}

var services = []service{
	{netip.MustParseAddrPort("192.0.2.100:7"), "dr", [2]string{"192.0.2.21", "192.0.2.22"}},
	{netip.MustParseAddrPort("192.0.2.100:8"), "nat", [2]string{"192.0.2.21", "192.0.2.22"}},
	{netip.MustParseAddrPort("[2001:db8::100]:7"), "dr", [2]string{"2001:db8::21", "2001:db8::22"}},
	{netip.MustParseAddrPort("[2001:db8::100]:8"), "nat", [2]string{"2001:db8::21", "2001:db8::22"}},
}

// instances has the VIPs of the two VRRP instances. The addresses that end in 99 are the servers' gateway.
var instances = map[string][]string{
	"v4": {"192.0.2.100/24", "192.0.2.99/24"},
	"v6": {"fe80::33/64", "2001:db8::100/64", "2001:db8::99/64"},
}

// priorities are those of d1 and d2.
var priorities = [2]int{150, 100}

// site is a client, two directors and two real servers on one network.
type site struct {
	*vms.Site
	serving sync.WaitGroup
}

// withSite boots a site, has install set up each director, and calls measure when d1 is active.
func withSite(ctx context.Context, install installer, measure func(*site) error) (err error) {
	s := &site{}
	if s.Site, err = vms.Boot(ctx); err != nil {
		return err
	}
	running, stop := context.WithCancel(ctx)
	defer func() {
		stop()
		s.serving.Wait()
		err = errors.Join(err, s.Close())
	}()
	for i, d := range s.Directors {
		if err := s.addServer(running, 21+i); err != nil {
			return err
		}
		if _, err := vms.Shell(ctx, d, `
			printf 'net.ipv4.ip_forward=1\nnet.ipv6.conf.all.forwarding=1\nnet.ipv4.conf.*.send_redirects=0\nnet.ipv4.conf.all.send_redirects=0\n' >/etc/sysctl.d/nat.conf
			systemctl restart systemd-sysctl`); err != nil {
			return err
		}
		if err := install(ctx, s.Site, i); err != nil {
			return err
		}
	}
	if err := s.awaitPreferred(ctx); err != nil {
		return err
	}
	return measure(s)
}

// addServer starts a real server for both methods: responses from its own address go through the gateway VIP.
func (s *site) addServer(ctx context.Context, number int) error {
	h, err := s.Network.AddHost(fmt.Sprintf("rs%d", number), vms.Addresses(number)...)
	if err != nil {
		return err
	}
	if err := errors.Join(h.RealServerDR(services[0].at.Addr()), h.RealServerDR(services[2].at.Addr())); err != nil {
		return err
	}
	if _, err := h.Output(ctx, "sh", "-ec", fmt.Sprintf(`
		ip route add 192.0.2.1 via 192.0.2.99 table 9; ip rule add from 192.0.2.%[1]d table 9
		ip route add 2001:db8::1 via 2001:db8::99 table 9; ip -6 rule add from 2001:db8::%[1]d table 9
		sysctl -qw net.ipv6.conf.eth0.accept_redirects=0`, number)); err != nil {
		return err
	}
	echo, err := traffic.ListenEcho(ctx, h, netip.AddrPortFrom(netip.IPv6Unspecified(), 7))
	if err == nil {
		s.serving.Go(func() { _ = echo.Run(ctx) }) // the clients notice a failure
	}
	return err
}

// awaitPreferred returns when d1 has had all VIPs for a while, and d2 none.
func (s *site) awaitPreferred(ctx context.Context) error {
	const settle = 5 * time.Second
	if err := s.AwaitHolder(ctx, vms.D1, services[0].at.Addr(), services[2].at.Addr()); err != nil {
		return err
	}
	time.Sleep(settle)
	return nil
}

// reboot runs systemctl reboot on a director, and returns when it is back and d1 is active.
func (s *site) reboot(ctx context.Context, d *machine.Machine) error {
	if err := d.Reboot(ctx); err != nil {
		return err
	}
	if err := d.WaitBooted(ctx); err != nil {
		return err
	}
	return s.awaitPreferred(ctx)
}
