// Package rtwatch tells whether the host's interfaces, addresses or routes have changed, so that they are not listed again
// otherwise. A listing takes time in proportion to all of them, and a host with containers has hundreds that do not concern
// the agent. The package knows nothing about its callers.
//
// No goroutine waits for the kernel's notifications, so a busy host wakes no thread. The kernel queues a notification as part
// of a change, and each query looks at the queue first. So a caller sees its own changes.
package rtwatch

import (
	"errors"
	"sync"

	"golang.org/x/sys/unix"
)

// Groups is a set of the kernel's notification groups.
type Groups uint32

// The groups that callers depend on.
const (
	Links     Groups = unix.RTMGRP_LINK
	Addresses Groups = unix.RTMGRP_IPV4_IFADDR | unix.RTMGRP_IPV6_IFADDR
	// IPv4Routes includes links, addresses and nexthop objects, because routes disappear with those without a notification of their own.
	IPv4Routes Groups = unix.RTMGRP_IPV4_ROUTE | unix.RTMGRP_IPV4_IFADDR | Links | nexthops
	// IPv6Routes includes links and nexthop objects for the same reason, which applies with skip_notify_on_dev_down, and
	// without nexthop_compat_mode.
	IPv6Routes Groups = unix.RTMGRP_IPV6_ROUTE | Links | nexthops
	// IPv4Settings has the sysctls of interfaces that affect routing, such as ignore_routes_with_linkdown.
	IPv4Settings Groups = 1 << (unix.RTNLGRP_IPV4_NETCONF - 1)

	// nexthops has no RTMGRP constant. A kernel without nexthop objects accepts the bit.
	nexthops Groups = 1 << (unix.RTNLGRP_NEXTHOP - 1)
)

// noSocket is the descriptor of a Subscription that could not be opened, or has been closed.
const noSocket = -1

// Subscription collects notifications. It is not safe for concurrent use.
type Subscription struct {
	fd int
	// isIgnored may be nil.
	isIgnored func(Head) bool
}

// Head is the start of a notification: an nlmsghdr, and as much as an ifaddrmsg takes.
type Head [unix.SizeofNlMsghdr + unix.SizeofIfAddrmsg]byte

// Subscribe starts to collect the notifications of the calling thread's network namespace. If that fails, the Subscription
// always reports a change, which costs only time.
func Subscribe(groups Groups) *Subscription {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_ROUTE)
	if err != nil {
		return &Subscription{fd: noSocket}
	}

	s := &Subscription{fd: fd}
	if unix.Bind(fd, &unix.SockaddrNetlink{Groups: uint32(groups)}) != nil {
		s.Close()
	}
	return s
}

// maxDiscarded exceeds what fits into the socket's buffer. It ends a call while notifications keep arriving.
const maxDiscarded = 4096

// MayHaveChanged discards the notifications since the last call, and reports whether there may have been any.
func (s *Subscription) MayHaveChanged() (changed bool) {
	for range maxDiscarded {
		var head Head // the kernel drops the rest of a notification
		_, err := unix.Read(s.fd, head[:])

		switch {
		case errors.Is(err, unix.EAGAIN):
			return changed
		case errors.Is(err, unix.ENOBUFS):
			// The buffer has overflowed. The kernel queues nothing more until it is empty.
			changed = true
		case err != nil:
			return true
		case s.isIgnored == nil || !s.isIgnored(head):
			changed = true
		}
	}
	return true
}

// Close closes the socket.
func (s *Subscription) Close() {
	if s.fd != noSocket {
		_ = unix.Close(s.fd) // it only receives
	}
	s.fd = noSocket
}

// Cache keeps a listing until the kernel reports a change. It is safe for concurrent use.
//
// The notifications are discarded before each listing, so a change during one causes another. mu is held meanwhile.
type Cache[T any] struct {
	list func() (T, error)

	mu      sync.Mutex
	changes *Subscription
	last    T
	valid   bool
}

// NewCache returns a Cache that has to be closed. The result of list must depend only on what the groups report.
func NewCache[T any](groups Groups, list func() (T, error)) *Cache[T] {
	return &Cache[T]{list: list, changes: Subscribe(groups)}
}

// Get returns the current listing, which callers share and must not modify. One that has failed is not kept.
func (c *Cache[T]) Get() (_ T, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.changes.MayHaveChanged() || !c.valid {
		c.last, err = c.list()
		c.valid = err == nil
	}
	return c.last, err
}

// Ignore keeps some notifications from causing a listing. It must precede the first Get.
func (c *Cache[T]) Ignore(matches func(Head) bool) { c.changes.isIgnored = matches }

// Invalidate makes the next Get list again.
func (c *Cache[T]) Invalidate() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.valid = false
}

// Close closes the socket. From then on, Get lists each time.
func (c *Cache[T]) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.changes.Close()
}
