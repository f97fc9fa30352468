package link

import (
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/mdlayher/arp"
	"github.com/mdlayher/ethernet"
	"github.com/mdlayher/ndp"
	"github.com/mdlayher/packet"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Announce sends gratuitous ARP for IPv4 addresses and unsolicited neighbor advertisements for IPv6 addresses. It does
// nothing on an interface without an Ethernet address.
func (k *Kernel) Announce(iface string, addresses []netip.Addr) error {
	l, err := k.netlink.link(iface)
	if err != nil {
		return fmt.Errorf("announce on %s: %w", iface, err)
	}
	if len(l.Attrs().HardwareAddr) != 6 {
		return nil
	}

	k.announcersMu.Lock()
	defer k.announcersMu.Unlock()

	var errs []error
	for _, address := range addresses {
		if err := k.announce(l.Attrs(), address); err != nil {
			errs = append(errs, fmt.Errorf("announce %s on %s: %w", address, iface, err))
		}
	}
	return errors.Join(errs...)
}

// announcer announces addresses of one family on one interface.
type announcer interface {
	announce(mac net.HardwareAddr, address netip.Addr) error
	Close() error
}

// announcerKey is the interface and family of an announcer.
type announcerKey struct {
	index  int
	family spec.Family
}

// announce announces one address. The caller holds announcersMu. Announcers stay open, because closing a packet socket
// makes the kernel wait for all CPUs. One that fails is replaced at the next call.
func (k *Kernel) announce(attrs *netlink.LinkAttrs, address netip.Addr) error {
	key := announcerKey{attrs.Index, spec.FamilyOf(address)}
	a, ok := k.announcers[key]
	if !ok {
		ifi := &net.Interface{Index: attrs.Index, Name: attrs.Name, MTU: attrs.MTU, HardwareAddr: attrs.HardwareAddr}
		open := openARP
		if key.family == spec.IPv6 {
			open = openNDP
		}

		var err error
		a, err = open(ifi)
		if err != nil {
			return err
		}
		k.announcers[key] = a
	}

	if err := a.announce(attrs.HardwareAddr, address); err != nil {
		delete(k.announcers, key)
		return errors.Join(err, a.Close())
	}
	return nil
}

// closeStaleAnnouncers closes the announcers of interfaces that no longer exist. It closes them without the lock,
// because that takes time.
func (k *Kernel) closeStaleAnnouncers() {
	k.announcersMu.Lock()
	var gone []announcer
	for key, a := range k.announcers {
		if _, err := k.netlink.handle.LinkByIndex(key.index); isAbsent(err) {
			gone = append(gone, a)
			delete(k.announcers, key)
		}
	}
	k.announcersMu.Unlock()

	for _, a := range gone {
		_ = a.Close() // nothing is buffered
	}
}

func (k *Kernel) closeAnnouncers() error {
	k.announcersMu.Lock()
	defer k.announcersMu.Unlock()

	var errs []error
	for key, a := range k.announcers {
		errs = append(errs, a.Close())
		delete(k.announcers, key)
	}
	return errors.Join(errs...)
}

// arpAnnouncer broadcasts gratuitous ARP as a request and as a reply, because some equipment learns from only one of
// them. It does not use arp.Client, which requires an address on the interface.
type arpAnnouncer struct{ *packet.Conn }

func openARP(ifi *net.Interface) (announcer, error) {
	// Protocol 0 receives nothing. The socket is only for sending.
	conn, err := packet.Listen(ifi, packet.Raw, 0, nil)
	if err != nil {
		return nil, err
	}
	return arpAnnouncer{conn}, nil
}

func (a arpAnnouncer) announce(mac net.HardwareAddr, address netip.Addr) error {
	// Sender and target are the announced address (RFC 5227 §3). The target's hardware address is ignored in a
	// request, and the same as the sender's in a reply.
	for _, form := range []struct {
		operation arp.Operation
		target    net.HardwareAddr
	}{
		{arp.OperationRequest, net.HardwareAddr{0, 0, 0, 0, 0, 0}},
		{arp.OperationReply, mac},
	} {
		p, err := arp.NewPacket(form.operation, mac, address, form.target, address)
		if err != nil {
			return err
		}
		message, err := p.MarshalBinary()
		if err != nil {
			return err
		}

		f := &ethernet.Frame{
			Destination: ethernet.Broadcast, Source: mac, EtherType: ethernet.EtherTypeARP, Payload: message,
		}
		frame, err := f.MarshalBinary()
		if err != nil {
			return err
		}

		if _, err := a.WriteTo(frame, &packet.Addr{HardwareAddr: ethernet.Broadcast}); err != nil {
			return err
		}
	}
	return nil
}

// ndpAnnouncer sends unsolicited neighbor advertisements to all nodes (RFC 4861 §7.2.6).
//
// It does not use ndp.Conn. Go's net package caches the indexes of interface names for a minute, so ndp.Conn would not work
// on an interface that was deleted and created again. That is why the agent uses indexes wherever it sends to link-local
// addresses.
type ndpAnnouncer struct {
	fd int
	to unix.SockaddrInet6
}

func openNDP(ifi *net.Interface) (announcer, error) {
	// The kernel adds the checksum and selects the source: the interface's own link-local address, because virtual ones
	// are deprecated. A socket that is bound to an address would fail when the address is removed.
	fd, err := unix.Socket(unix.AF_INET6, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.IPPROTO_ICMPV6)
	if err != nil {
		return nil, fmt.Errorf("open an ICMPv6 socket: %w", err)
	}

	// The socket is only for sending, so it receives nothing.
	var nothing unix.ICMPv6Filter
	for i := range nothing.Data {
		nothing.Data[i] = ^uint32(0)
	}
	const icmp6Filter = 1 // ICMPV6_FILTER in linux/icmpv6.h
	err = errors.Join(
		unix.SetsockoptICMPv6Filter(fd, unix.IPPROTO_ICMPV6, icmp6Filter, &nothing),
		unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_HOPS, ndp.HopLimit))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("prepare an ICMPv6 socket: %w", err), unix.Close(fd))
	}

	return &ndpAnnouncer{
		fd,
		unix.SockaddrInet6{Addr: netip.IPv6LinkLocalAllNodes().As16(), ZoneId: uint32(ifi.Index)},
	}, nil
}

// announce sets the flags that RFC 9568 §6.4.1 requires.
func (a *ndpAnnouncer) announce(mac net.HardwareAddr, address netip.Addr) error {
	message, err := ndp.MarshalMessage(&ndp.NeighborAdvertisement{
		Router: true, Solicited: false, Override: true,
		TargetAddress: address,
		Options:       []ndp.Option{&ndp.LinkLayerAddress{Direction: ndp.Target, Addr: mac}},
	})
	if err != nil {
		return err
	}
	return unix.Sendto(a.fd, message, 0, &a.to)
}

func (a *ndpAnnouncer) Close() error { return unix.Close(a.fd) }
