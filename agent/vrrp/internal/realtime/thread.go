package realtime

import (
	"fmt"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/rawsys"
)

// Thread is a real-time thread with a command queue. It never waits for the goroutines that post commands, because the
// scheduler may have suspended them at any point.
type Thread struct {
	// fd is an eventfd. It is readable while there is work for the thread.
	fd     int
	mu     sync.Mutex
	posted []func()
	// done is closed when the thread has ended.
	done chan struct{}
}

// NewThread returns a Thread that accepts commands. Run starts it.
func NewThread() (*Thread, error) {
	fd, err := unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("create an eventfd: %w", err)
	}
	return &Thread{fd: fd, done: make(chan struct{})}, nil
}

// Run calls work with real-time priority. If the kernel denies the priority, Run calls refused and then work anyway.
// work must poll FD and call RunPosted.
func (t *Thread) Run(priority uint32, refused func(error), work func() error) error {
	defer close(t.done)
	return inRealtime(priority, refused, work)
}

// Done is closed when Run has returned.
func (t *Thread) Done() <-chan struct{} { return t.done }

// FD is readable from Post or Wake until ClearWakeup.
func (t *Thread) FD() int { return t.fd }

// Post queues f. The thread calls the functions in order.
func (t *Thread) Post(f func()) {
	t.mu.Lock()
	t.posted = append(t.posted, f)
	t.mu.Unlock()
	t.Wake()
}

// Wake ends the thread's system call.
func (t *Thread) Wake() {
	// EAGAIN: the counter is full, so the thread is about to wake up
	_, _ = unix.Write(t.fd, []byte{1, 0, 0, 0, 0, 0, 0, 0})
}

// Flush waits until all queued functions have been called, or the thread has ended.
func (t *Thread) Flush() {
	reached := make(chan struct{})
	t.Post(func() { close(reached) })
	select {
	case <-reached:
	case <-t.done:
	}
}

// ClearWakeup resets the eventfd. Call it before looking for work: a wake-up during the work must stay pending.
func (t *Thread) ClearWakeup() {
	var counter [8]byte
	_, _ = unix.Read(t.fd, counter[:]) // EAGAIN: there was no wake-up
}

// RunPosted calls the queued functions. It runs on the thread.
func (t *Thread) RunPosted() {
	if !t.mu.TryLock() {
		return // the caller of post wakes us afterwards
	}
	posted := t.posted
	t.posted = nil
	t.mu.Unlock()
	for _, f := range posted {
		f()
	}
}

// Close closes the eventfd. Call it after the thread has ended.
func (t *Thread) Close() error { return unix.Close(t.fd) }

// Now reads the clock of all VRRP timers. It includes the time that the host was suspended, which an active router has
// to notice.
func Now() time.Duration { return rawsys.BootTime() }
