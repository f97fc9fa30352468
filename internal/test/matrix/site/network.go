package site

import (
	"context"
	"errors"
	"fmt"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/matrix"
)

// Host numbers, in addition to those of the fixture.
const (
	routerNumber    = 2
	firstDirector   = 11
	firstServer     = 21
	firstClient     = 31
	newClientNumber = firstClient + matrix.Clients
	vipNumber       = 100
)

const (
	serverCount = 2
	servicePort = 80
	// otherPort is that of matrix.OtherService.
	otherPort = 81
)

// subnet formats a host number as an address with its prefix length.
type subnet string

func (n subnet) prefix(number int) netip.Prefix {
	return netip.MustParsePrefix(fmt.Sprintf(string(n), number))
}

func (n subnet) address(number int) netip.Addr { return n.prefix(number).Addr() }

// addresses are the subnets of a site, in the family of its row.
type addresses struct {
	// front has the clients and the VIP, and back is behind the directors.
	front, back subnet
	// serverNet is one of those, or behind a router on back.
	serverNet subnet
}

func addressesOf(r matrix.Row) addresses {
	a, routed := addresses{front: "192.0.2.%d/24", back: "198.51.100.%d/24"}, subnet("203.0.113.%d/24")
	if r.Has(matrix.IPv6) {
		a, routed = addresses{front: "2001:db8::%d/64", back: "2001:db8:1::%d/64"}, "2001:db8:2::%d/64"
	}

	switch {
	case !r.Has(matrix.NAT):
		a.serverNet = a.front
	case r.Has(matrix.RoutedServers):
		a.serverNet = routed
	default:
		a.serverNet = a.back
	}
	return a
}

func (a addresses) vip() netip.Addr { return a.front.address(vipNumber) }

func (a addresses) service() netip.AddrPort { return netip.AddrPortFrom(a.vip(), servicePort) }

// connect adds the clients' addresses and the servers, where the guide places them for the forwarding method.
func (s *site) connect(ctx context.Context) (err error) {
	for number := firstClient; number <= newClientNumber; number++ {
		if err := s.Client.AddAddress(s.front.prefix(number)); err != nil {
			return err
		}
	}

	network, gateway := s.Network, netip.Addr{}
	if s.row.Has(matrix.NAT) {
		if network, gateway, err = s.connectBack(ctx); err != nil {
			return err
		}
	}

	for i := range serverCount {
		if s.row.Has(matrix.AlsoServers) {
			err = s.startServer(ctx, s.Directors[i].Host, firstDirector+i, gateway)
		} else {
			err = s.addServer(ctx, network, firstServer+i, gateway)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// connectBack returns the network of nat servers, and their gateway.
func (s *site) connectBack(ctx context.Context) (_ *lab.Network, gateway netip.Addr, _ error) {
	back, err := s.addNetwork(ctx)
	if err != nil {
		return nil, gateway, err
	}
	for i, d := range s.Directors {
		if err := d.Host.PlugInto(back, "eth1", s.back.prefix(firstDirector+i)); err != nil {
			return nil, gateway, err
		}
	}

	// Any host on the VIP's network can try to use a director as its router.
	if err := s.Client.AddDefaultRoute(s.front.address(firstDirector)); err != nil {
		return nil, gateway, err
	}

	switch {
	case s.row.Has(matrix.DefaultRouteNoGateway):
		return back, s.back.address(firstDirector), nil
	case s.row.Has(matrix.RoutedServers):
		routed, err := s.addRouter(ctx, back)
		return routed, s.serverNet.address(routerNumber), err
	}
	return back, s.back.address(vipNumber), nil
}

// addRouter returns the network behind it.
func (s *site) addRouter(ctx context.Context, back *lab.Network) (*lab.Network, error) {
	routed, err := s.addNetwork(ctx)
	if err != nil {
		return nil, err
	}
	router, err := back.AddHost("router", s.back.prefix(routerNumber))
	if err != nil {
		return nil, err
	}

	err = errors.Join(router.PlugInto(routed, "eth1", s.serverNet.prefix(routerNumber)), router.AddDefaultRoute(s.back.address(vipNumber)),
		router.SetSysctl("net.ipv4.ip_forward", "1"), router.SetSysctl("net.ipv6.conf.all.forwarding", "1"))
	for _, d := range s.Directors {
		route := fmt.Sprintf("route add %s via %s", s.serverNet.prefix(0), s.back.address(routerNumber))
		err = errors.Join(err, d.Host.IP(ctx, route))
	}
	return routed, err
}

func (s *site) addNetwork(ctx context.Context) (*lab.Network, error) {
	n, err := lab.NewNetwork(ctx)
	if err == nil {
		s.networks = append(s.networks, n)
	}
	return n, err
}

func (s *site) addServer(ctx context.Context, n *lab.Network, number int, gateway netip.Addr) error {
	host, err := n.AddHost(fmt.Sprintf("rs%d", len(s.servers)+1), s.serverNet.prefix(number))
	if err != nil {
		return err
	}
	return s.startServer(ctx, host, number, gateway)
}

func (s *site) startServer(ctx context.Context, host *lab.Host, number int, gateway netip.Addr) (err error) {
	added := &server{host: host, addresses: []netip.Addr{s.serverNet.address(number)}}
	switch {
	case s.row.Has(matrix.DR):
		added.addresses = append(added.addresses, s.vip())
		err = host.RealServerDR(s.vip())
	case s.row.Has(matrix.NAT):
		err = host.AddDefaultRoute(gateway)
	}
	if err != nil {
		return err
	}

	s.servers = append(s.servers, added)
	return added.start(ctx)
}
