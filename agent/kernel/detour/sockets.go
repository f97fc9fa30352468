package detour

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	rawnetlink "github.com/mdlayher/netlink"
	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nlbatch"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rtwatch"
)

const (
	exchangeTimeout = 5 * time.Second
	// transactionBytes has room for a whole set of connections, because a transaction is one datagram.
	transactionBytes = 64 << 20
)

// sockets stay open during a drain. Closing a netfilter socket after a write would wait for an RCU grace period.
type sockets struct {
	netfilter *nlbatch.Conn
	routing   *netlink.Handle
	events    *rawnetlink.Conn
	// tables is nil if the events of nftables are unavailable.
	tables *rawnetlink.Conn
	cache  *rtwatch.Cache[interfaces]
}

// openSockets also starts to call changed after changes of interfaces and their IPv4 addresses, and flushed after the
// removal of a table, until close.
func openSockets(changed, flushed func()) (*sockets, error) {
	netfilter, err := nlbatch.Open(netns.None(), unix.NETLINK_NETFILTER, exchangeTimeout)
	if err != nil {
		return nil, err
	}
	_ = unix.SetsockoptInt(netfilter.FD(), unix.SOL_SOCKET, unix.SO_SNDBUFFORCE, transactionBytes) // only long lists need it

	routing, err := netlink.NewHandle(unix.NETLINK_ROUTE)
	if err != nil {
		netfilter.Close()
		return nil, fmt.Errorf("open a netlink socket: %w", err)
	}

	events, err := rawnetlink.Dial(unix.NETLINK_ROUTE, &rawnetlink.Config{Groups: unix.RTMGRP_LINK | unix.RTMGRP_IPV4_IFADDR})
	if err != nil {
		netfilter.Close()
		routing.Close()
		return nil, fmt.Errorf("watch the network interfaces: %w", err)
	}

	// The cache spares each of many drains a list of the addresses of all others.
	cache := rtwatch.NewCache(rtwatch.Links|rtwatch.Addresses, func() (interfaces, error) { return readInterfaces(routing) })
	cache.Ignore(renewsCopy)

	s := &sockets{netfilter: netfilter, routing: routing, events: events, cache: cache}
	go watch(events, isNotAboutLoopback, changed)

	if tables, err := rawnetlink.Dial(unix.NETLINK_NETFILTER, &rawnetlink.Config{Groups: 1 << (unix.NFNLGRP_NFTABLES - 1)}); err == nil {
		s.tables = tables
		go watch(tables, deletesDrainTable, flushed)
	}
	return s, nil
}

func (s *sockets) close() {
	s.netfilter.Close()
	s.routing.Close()
	s.cache.Close()
	_ = s.events.Close() // it only receives
	if s.tables != nil {
		_ = s.tables.Close() // likewise
	}
}

// watch merges the events that arrive while one is pending, because a move causes one for each VIP.
func watch(events *rawnetlink.Conn, matters func(rawnetlink.Message) bool, handle func()) {
	pending := make(chan struct{}, 1)
	defer close(pending)
	go func() {
		for range pending {
			handle()
		}
	}()

	for {
		messages, err := events.Receive()
		lost := errors.Is(err, unix.ENOBUFS)
		if err != nil && !lost {
			return
		}

		if lost || slices.ContainsFunc(messages, matters) {
			select {
			case pending <- struct{}{}:
			default:
			}
		}
	}
}

// isNotAboutLoopback rules out the renewals of Keep.
func isNotAboutLoopback(m rawnetlink.Message) bool {
	const indexAt = 4 // in both ifinfomsg and ifaddrmsg
	return len(m.Data) >= indexAt+4 && binary.NativeEndian.Uint32(m.Data[indexAt:]) != loopbackIndex
}

// renewsCopy is also true for a new copy, so addCopies invalidates the cache itself.
func renewsCopy(h rtwatch.Head) bool {
	const typeAt, flagsAt, indexAt = 4, unix.SizeofNlMsghdr + 2, unix.SizeofNlMsghdr + 4

	return binary.NativeEndian.Uint16(h[typeAt:]) == unix.RTM_NEWADDR &&
		binary.NativeEndian.Uint32(h[indexAt:]) == loopbackIndex && h[flagsAt]&unix.IFA_F_PERMANENT == 0
}
