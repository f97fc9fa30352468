package realtime

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
)

// Clock is the clock of all VRRP timers.
type Clock interface {
	// Now returns the time since the host booted.
	Now() time.Duration
}

// Scheduler supplies the clock and the threads of an engine. Kernel serves real networks, and Timers those in memory.
type Scheduler interface {
	Clock
	NewWaiter() (Waiter, error)
}

// Forever is the timeout of a Poll without a time limit.
const Forever time.Duration = -1

// Source is something that datagrams arrive on.
type Source interface {
	// FD is readable while a datagram waits.
	FD() int
}

// Waiter runs and suspends one thread. Only that thread may call Sleep, Poll and Readable. A wait may end early.
type Waiter interface {
	// Run calls work on the thread. If the priority is denied, Run calls onDenied and then work anyway.
	Run(priority uint32, onDenied func(error), work func() error) error
	// Wake interrupts the current wait, or else the next one. It does not block.
	Wake()
	// Sleep waits until the clock reads until. The caller must send the datagrams of r that are still due afterward.
	Sleep(r *rawsys.Repeater, until time.Duration) error
	// Poll waits for a datagram on one of the sources. It reports whether it consumed a call of Wake.
	Poll(sources []Source, timeout time.Duration) (woken bool, err error)
	// Readable reports whether source i of the last Poll may have a datagram.
	Readable(i int) bool
	// Close releases the waiter after Run has returned.
	Close() error
}
