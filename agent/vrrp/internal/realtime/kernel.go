package realtime

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
)

// Kernel is the Scheduler whose threads have real-time priority and wait in system calls. Waiting does not allocate.
type Kernel struct{}

// Now implements Clock. It includes the time that the host was suspended, which an active router has to notice.
func (Kernel) Now() time.Duration { return rawsys.BootTime() }

// NewWaiter implements Scheduler.
func (Kernel) NewWaiter() (Waiter, error) {
	fd, err := unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("create an eventfd: %w", err)
	}
	return &kernelWaiter{fd: fd, increment: [8]byte{1}}, nil
}

type kernelWaiter struct {
	// fd is an eventfd that is readable while a wakeup is pending.
	fd    int
	polls []unix.PollFd // fd, then the sources
	// These are the buffers for fd. Local ones would escape to the heap under the race detector.
	increment, counter [8]byte
}

func (*kernelWaiter) Run(priority uint32, onDenied func(error), work func() error) error {
	return inRealtime(priority, onDenied, work)
}

func (w *kernelWaiter) Wake() {
	// EAGAIN: the counter is full, so the thread is about to wake up
	_, _ = unix.Write(w.fd, w.increment[:])
}

// clearWakeup runs before the thread looks for work, so that a wakeup during the work stays pending.
func (w *kernelWaiter) clearWakeup() {
	_, _ = unix.Read(w.fd, w.counter[:]) // EAGAIN: there was no wakeup
}

func (w *kernelWaiter) Sleep(r *rawsys.Repeater, until time.Duration) error {
	woken, err := r.Sleep(w.fd, until)
	if woken {
		w.clearWakeup()
	}
	return err
}

func (w *kernelWaiter) Poll(sources []Source, timeout time.Duration) (woken bool, err error) {
	w.polls = append(w.polls[:0], unix.PollFd{Fd: int32(w.fd), Events: unix.POLLIN})
	for _, s := range sources {
		w.polls = append(w.polls, unix.PollFd{Fd: int32(s.FD()), Events: unix.POLLIN})
	}

	if timeout == Forever {
		timeout = rawsys.Never
	}
	if err := rawsys.Poll(w.polls, timeout); err != nil {
		return false, err
	}

	woken = w.polls[0].Revents != 0
	if woken {
		w.clearWakeup()
	}
	return woken, nil
}

func (w *kernelWaiter) Readable(i int) bool { return w.polls[i+1].Revents != 0 }

func (w *kernelWaiter) Close() error { return unix.Close(w.fd) }
