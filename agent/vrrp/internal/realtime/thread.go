package realtime

import (
	"sync"
)

// Thread is a real-time thread with a command queue. It never waits for the goroutines that post commands, because the
// scheduler may have suspended them at any point.
type Thread struct {
	Clock
	Waiter

	mu     sync.Mutex
	posted []func()
	// done is closed when the thread has exited.
	done chan struct{}
}

// NewThread returns a Thread that accepts commands. Run starts it.
func NewThread(s Scheduler) (*Thread, error) {
	w, err := s.NewWaiter()
	if err != nil {
		return nil, err
	}
	return &Thread{Clock: s, Waiter: w, done: make(chan struct{})}, nil
}

// Run calls work with real-time priority. If the kernel denies the priority, Run calls onDenied and then work anyway. work
// must call RunPosted after each wait.
func (t *Thread) Run(priority uint32, onDenied func(error), work func() error) error {
	defer close(t.done)
	return t.Waiter.Run(priority, onDenied, work)
}

// Done is closed when Run has returned.
func (t *Thread) Done() <-chan struct{} { return t.done }

// Post queues f. The thread calls the functions in order.
func (t *Thread) Post(f func()) {
	t.mu.Lock()
	t.posted = append(t.posted, f)
	t.mu.Unlock()
	t.Wake()
}

// Flush waits until all queued functions have been called, or the thread has exited.
func (t *Thread) Flush() {
	reached := make(chan struct{})
	t.Post(func() { close(reached) })
	select {
	case <-reached:
	case <-t.done:
	}
}

// RunPosted calls the queued functions. It runs on the thread.
func (t *Thread) RunPosted() {
	if !t.mu.TryLock() {
		return // the caller of post wakes us afterward
	}
	posted := t.posted
	t.posted = nil
	t.mu.Unlock()

	for _, f := range posted {
		f()
	}
}
