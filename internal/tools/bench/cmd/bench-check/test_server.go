package main

import (
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/vishvananda/netlink"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// testServer is a server on an interface without a network behind it.
type testServer struct {
	at       netip.AddrPort
	link     netlink.Link
	address  *netlink.Addr
	listener net.Listener
}

func (s *testServer) key() spec.ServerKey { return spec.ServerKey{VirtualServer: "web", Address: s.at} }

// refuse closes the port, so that the kernel resets new connections.
func (s *testServer) refuse() error { return s.listener.Close() }

// vanish makes the server silent. A permanent neighbor entry keeps the kernel from reporting it as unreachable.
func (s *testServer) vanish() error {
	return errors.Join(netlink.AddrDel(s.link, s.address), netlink.NeighSet(&netlink.Neigh{
		LinkIndex: s.link.Attrs().Index, State: netlink.NUD_PERMANENT, IP: s.address.IP,
		HardwareAddr: net.HardwareAddr{2, 0, 0, 0, 0, 1},
	}))
}

// startTestServers returns n servers on a network of their own, which accept connections until they die, or until stop.
func startTestServers(network byte, n int) (servers []*testServer, stop func(), err error) {
	stop = func() {
		for _, s := range servers {
			_ = s.listener.Close() // some are closed already
		}
	}
	defer func() {
		if err != nil {
			stop()
		}
	}()
	link := &netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: fmt.Sprintf("servers%d", network)},
		PeerName: fmt.Sprintf("nobody%d", network)}
	if err := netlink.LinkAdd(link); err != nil {
		return nil, stop, fmt.Errorf("make an interface for servers: %w", err)
	}
	peer, err := netlink.LinkByName(link.PeerName)
	if err != nil {
		return nil, stop, err
	}
	if err := errors.Join(netlink.LinkSetUp(peer), netlink.LinkSetUp(link)); err != nil {
		return nil, stop, fmt.Errorf("bring up the interface for servers: %w", err)
	}
	// The director's own address keeps the route to those that are gone.
	if err := netlink.AddrAdd(link, address(network, 254)); err != nil {
		return nil, stop, err
	}
	for i := range n {
		s := &testServer{link: link, address: address(network, byte(i+1))}
		if err := netlink.AddrAdd(link, s.address); err != nil {
			return nil, stop, err
		}
		s.at = netip.AddrPortFrom(netip.AddrFrom4([4]byte(s.address.IP.To4())), portTCP)
		if s.listener, err = net.Listen("tcp4", s.at.String()); err != nil {
			return nil, stop, err
		}
		servers = append(servers, s)
		go accept(s.listener, func(c net.Conn) { _ = c.Close() })
	}
	return servers, stop, nil
}

func address(network, host byte) *netlink.Addr {
	return &netlink.Addr{IPNet: &net.IPNet{IP: net.IPv4(198, 51, 100+network-1, host), Mask: net.CIDRMask(24, 32)}}
}
