package vrrp

import (
	"math"
	"net/netip"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
)

// standingAdverts are the next adverts of all active routers. The machine loop sends them in its sleep, again and again,
// until something else happens.
//
// Meanwhile its thread is in a single system call as far as Go's scheduler knows, though it makes several. Whenever a
// thread returns from one, the scheduler may have it wait for an ordinary thread, which the kernel has put off on a busy
// machine: adverts were up to 20 ms late.
type standingAdverts struct {
	adverts []standingAdvert
	// late says how late each advert of this sleep was sent, in nanoseconds.
	late []int64
	out  []byte
}

// standingAdvert is sent whenever next has come. Times are readings of CLOCK_BOOTTIME in nanoseconds.
type standingAdvert struct {
	router         *virtualRouter
	interval, next int64
	sendCall
	// sentAt and sent are where the router keeps the time of its last advert, and the number of all. No other goroutine
	// writes them, and a word is written as a whole.
	sentAt *int64
	sent   *uint64
}

const (
	// maxStandingSent and maxStandingSleep end a sleep, so that the metrics soon have how late its adverts were.
	maxStandingSent  = 256
	maxStandingSleep = time.Second
)

// standing is a Conn whose datagrams may be sent as a sendCall.
type standing interface {
	// prepare makes the system call that Send would make.
	prepare(call *sendCall, datagram []byte)
}

// sendCall is a system call that sends a datagram without waiting.
type sendCall struct {
	fd   int
	data []byte
	to   unix.RawSockaddrInet6 // or a shorter one
	size uintptr
}

// do makes the system call.
//
//go:nosplit
//go:norace
func (c *sendCall) do() unix.Errno {
	_, _, err := unix.RawSyscall6(unix.SYS_SENDTO, uintptr(c.fd), uintptr(unsafe.Pointer(unsafe.SliceData(c.data))),
		uintptr(len(c.data)), unix.MSG_DONTWAIT, uintptr(unsafe.Pointer(&c.to)), c.size)
	return err
}

// send is do with an ordinary error.
func (c *sendCall) send() error {
	if err := c.do(); err != 0 {
		return err
	}
	return nil
}

// reset forgets the adverts of the last sleep.
func (s *standingAdverts) reset() {
	s.adverts = s.adverts[:0]
	if s.late == nil {
		s.late = make([]int64, 0, maxStandingSent)
	}
	s.late = s.late[:0]
}

// add prepares the adverts of a router whose deadline is given. It returns false if the router has more to do then than to
// send the same advert again.
func (s *standingAdverts) add(r *virtualRouter, deadline time.Duration) bool {
	if !r.machine.Repeats() || r.rivalry.ends != 0 || !r.canSend() {
		return false
	}
	advert, before := r.advert(r.machine.Parameters().Priority), len(s.adverts)
	if len(r.transport.peers) == 0 {
		return s.addTo(r, deadline, r.groupPort().conn, packet.MulticastGroup(r.transport.family), advert)
	}
	for _, peer := range r.transport.peers {
		if !s.addTo(r, deadline, r.port.conn, peer, advert) {
			s.adverts = s.adverts[:before]
			return false
		}
	}
	return true
}

func (s *standingAdverts) addTo(r *virtualRouter, deadline time.Duration, conn Conn, to netip.Addr, advert Packet) bool {
	c, ok := conn.(standing)
	if !ok {
		return false
	}
	if len(s.adverts) == cap(s.adverts) {
		s.adverts = append(s.adverts, standingAdvert{})
	} else {
		s.adverts = s.adverts[:len(s.adverts)+1] // with the buffer of an earlier one
	}
	a := &s.adverts[len(s.adverts)-1]
	a.router, a.interval, a.next = r, int64(r.machine.Parameters().Interval), int64(deadline)
	a.sentAt, a.sent = (*int64)(unsafe.Pointer(r.lastAdvert)), (*uint64)(unsafe.Pointer(&r.sent))
	s.out = r.appendAdvert(s.out[:0], to, advert)
	c.prepare(&a.sendCall, s.out)
	return true
}

// finish tells the machines what was sent in their sleep.
func (s *standingAdverts) finish(late *lateness) {
	for i := range s.adverts {
		a := &s.adverts[i]
		a.router.machine.Repeated(time.Duration(a.next))
	}
	for _, l := range s.late {
		late.observe(time.Duration(l))
	}
}

// entersyscall and exitsyscall are around every system call that may block. Go keeps them for others: see their comments.
//
//go:linkname entersyscall runtime.entersyscall
func entersyscall()

//go:linkname exitsyscall runtime.exitsyscall
func exitsyscall()

// sleep sends adverts until the given time, until the eventfd is readable, or until Go has to look after an advert. What it
// calls must neither grow the stack, allocate, nor write pointers.
//
//go:nosplit
//go:norace
func (s *standingAdverts) sleep(eventfd int, until int64) (woken bool, err unix.Errno) {
	entersyscall()
	for {
		now := rawBootTime()
		next, ok := s.sendDue(now)
		if !ok {
			break
		}
		next = min(next, until)
		poll := unix.PollFd{Fd: int32(eventfd), Events: unix.POLLIN}
		wait := unix.Timespec{Sec: max(next-now, 0) / 1e9, Nsec: max(next-now, 0) % 1e9}
		timeout := uintptr(unsafe.Pointer(&wait))
		if next == math.MaxInt64 {
			timeout = 0
		}
		var n uintptr
		n, _, err = unix.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(&poll)), 1, timeout, 0, 0, 0)
		if woken = err == 0 && n > 0; woken || err != 0 || next == until {
			break
		}
	}
	exitsyscall()
	return woken, err
}

// sendDue sends what is due, and returns when the next advert is. ok is false when Go has to go on: there is no room for
// more, an advert could not be sent, or one is so late that another router may have taken over.
//
//go:nosplit
//go:norace
func (s *standingAdverts) sendDue(now int64) (next int64, ok bool) {
	sent := len(s.late)
	for i := range s.adverts {
		a := &s.adverts[i]
		if now-a.next > a.interval || now >= a.next && !s.send(a, now) {
			return 0, false
		}
	}
	early := len(s.late) > sent // see earlyAdvertShare
	next = math.MaxInt64
	for i := range s.adverts {
		a := &s.adverts[i]
		if early && a.next-now <= a.interval/earlyAdvertShare && !s.send(a, now) {
			return 0, false
		}
		next = min(next, a.next)
	}
	return next, true
}

// send sends an advert, as Machine.Step and virtualRouter.sendTo do.
//
//go:nosplit
//go:norace
func (s *standingAdverts) send(a *standingAdvert, now int64) bool {
	if len(s.late) == cap(s.late) || a.do() != 0 {
		return false
	}
	s.late = s.late[:len(s.late)+1]
	s.late[len(s.late)-1] = max(now-a.next, 0)
	if a.next += a.interval; a.next <= now {
		a.next = now + a.interval
	}
	*a.sentAt = now
	*a.sent++
	return true
}
