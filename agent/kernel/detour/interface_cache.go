package detour

import (
	"encoding/binary"
	"errors"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// interfaceCache spares each of many drains a list of the addresses of all others.
//
// The kernel queues an event as part of a change, and read looks at the queue first. So a caller sees its own changes, which
// a goroutine that waits for events could not promise.
type interfaceCache struct {
	events int
	last   interfaces
	valid  bool
}

func openInterfaceCache() (*interfaceCache, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_ROUTE)
	if err != nil {
		return nil, err
	}

	c := &interfaceCache{events: fd}
	if err := unix.Bind(fd, &unix.SockaddrNetlink{Groups: unix.RTMGRP_LINK | unix.RTMGRP_IPV4_IFADDR | unix.RTMGRP_IPV6_IFADDR}); err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

func (c *interfaceCache) close() { _ = unix.Close(c.events) } // it only receives

func (c *interfaceCache) invalidate() { c.valid = false }

func (c *interfaceCache) read(h *netlink.Handle) (interfaces, error) {
	c.consumeEvents()
	if c.valid {
		return c.last, nil
	}

	host, err := readInterfaces(h)
	if err == nil {
		c.last, c.valid = host, true
	}
	return host, err
}

func (c *interfaceCache) consumeEvents() {
	var head eventHead
	for {
		switch _, err := unix.Read(c.events, head[:]); {
		case errors.Is(err, unix.EAGAIN):
			return
		case errors.Is(err, unix.ENOBUFS):
			c.invalidate()
		case err != nil:
			c.invalidate()
			return
		case !head.renewsCopy():
			c.invalidate()
		}
	}
}

// eventHead is an nlmsghdr and an ifaddrmsg. The kernel discards the rest of an event.
type eventHead [unix.SizeofNlMsghdr + unix.SizeofIfAddrmsg]byte

// renewsCopy is also true for a new copy, so addCopies invalidates the cache itself.
func (h *eventHead) renewsCopy() bool {
	const typeAt, flagsAt, indexAt = 4, unix.SizeofNlMsghdr + 2, unix.SizeofNlMsghdr + 4

	return binary.NativeEndian.Uint16(h[typeAt:]) == unix.RTM_NEWADDR &&
		binary.NativeEndian.Uint32(h[indexAt:]) == loopbackIndex && h[flagsAt]&unix.IFA_F_PERMANENT == 0
}
