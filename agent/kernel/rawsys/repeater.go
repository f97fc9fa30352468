package rawsys

import (
	"math"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// Never is a time that BootTime does not reach.
const Never time.Duration = math.MaxInt64

// maxSent limits the datagrams of one Sleep, which cannot grow its record of their lateness.
const maxSent = 1024

// Periodic is a datagram that a Repeater sends at a fixed interval.
type Periodic struct {
	Datagram
	Interval time.Duration
	// Next is the BootTime at which the datagram is due. Each send advances it.
	Next time.Duration
	// Early is how long before Next the datagram may be sent along with one that is due, which saves a wakeup.
	Early time.Duration
	// SentAt receives the BootTime of each send, and Sent counts the sends. Both are required, and no other goroutine
	// may write them during Sleep.
	SentAt *atomic.Int64
	Sent   *atomic.Uint64
}

// Repeater sends periodic datagrams while its thread is otherwise idle.
//
// The Go scheduler sees all of Sleep as one system call. That matters to a real-time thread: each return from a system
// call may make it wait for a normal-priority thread, which a busy host does not schedule promptly.
type Repeater struct {
	Datagrams []Periodic
	// MaxWait, unless it is 0, wakes the thread at least that often, so that Overslept has samples.
	MaxWait   time.Duration
	late      [maxSent]time.Duration
	sent      uint
	overslept time.Duration
}

// Overslept returns how late the kernel woke the thread in the last Sleep, at worst.
func (r *Repeater) Overslept() time.Duration { return r.overslept }

// Lateness returns how late each datagram of the last Sleep was sent.
func (r *Repeater) Lateness() []time.Duration { return r.late[:r.sent] }

// Sleep sends datagrams until the BootTime until, or until fd is readable, which it reports as woken.
//
// It returns earlier on a signal, after maxSent datagrams, if a send fails, or if a datagram is more than its interval
// late. The caller must then handle the datagrams that are still due.
//
//go:norace
func (r *Repeater) Sleep(fd int, until time.Duration) (woken bool, err error) {
	var errno unix.Errno
	r.sent, r.overslept = 0, 0

	// Until exitsyscall, nothing may grow the stack, allocate or write a pointer. Every callee is therefore nosplit, and
	// the deepest chain must fit the linker's nosplit limit even without optimization. `make build-variants` checks
	// that. Sleep itself is not nosplit, so its frame does not count.
	if r.firstDeadline(until)-BootTime() >= longWait {
		entersyscallblock()
	} else {
		entersyscall()
	}

	for now := BootTime(); ; {
		next, ok := r.sendDue(now)
		if !ok {
			break
		}

		now = BootTime() // sending takes time
		next = min(next, until)
		if r.MaxWait > 0 {
			next = min(next, now+r.MaxWait)
		}
		timeout := Never
		if next != Never {
			timeout = max(next-now, 0)
		}

		woken, errno = poll(fd, timeout)
		due := max(next, now)
		now = BootTime()
		r.overslept = max(r.overslept, now-due)
		if woken || errno != 0 || next == until {
			break
		}
	}
	exitsyscall()

	if errno != 0 && errno != unix.EINTR {
		return false, errno
	}
	return woken, nil
}

// firstDeadline returns when a Sleep first has to send or to return.
func (r *Repeater) firstDeadline(until time.Duration) time.Duration {
	for i := range r.Datagrams {
		until = min(until, r.Datagrams[i].Next)
	}
	return until
}

// sendDue sends the datagrams that are due and returns when the next one is. ok is false if Sleep must return.
//
//go:nosplit
//go:norace
func (r *Repeater) sendDue(now time.Duration) (next time.Duration, ok bool) {
	before := r.sent
	for i := range r.Datagrams {
		p := &r.Datagrams[i]
		// The caller of Sleep handles a datagram that has missed a whole interval.
		if now-p.Next > p.Interval {
			return 0, false
		}
		if now >= p.Next && !r.send(p, now) {
			return 0, false
		}
	}

	// Datagrams that are almost due follow those that were just sent, which saves a wakeup.
	anyDue := r.sent > before
	next = Never
	for i := range r.Datagrams {
		p := &r.Datagrams[i]
		if anyDue && p.Next-now <= p.Early && !r.send(p, now) {
			return 0, false
		}
		next = min(next, p.Next)
	}
	return next, true
}

//go:nosplit
//go:norace
func (r *Repeater) send(p *Periodic, now time.Duration) bool {
	if r.sent == maxSent || sendto(&p.Datagram) != 0 {
		return false
	}

	r.late[r.sent] = max(now-p.Next, 0)
	r.sent++
	p.Next += p.Interval
	if p.Next <= now {
		p.Next = now + p.Interval
	}

	recordSend(p, now)
	return true
}
