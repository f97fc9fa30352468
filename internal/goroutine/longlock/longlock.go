// Package longlock has locks that may be held across network calls, disk writes and timers.
//
// A goroutine that waits for a sync.Mutex stops the clock of testing/synctest, so the holder's timer never fires.
// These locks wait on a sync.Cond, which lets simulated time pass. Use sync.Mutex for short critical sections.
package longlock

import "sync"

// Mutex is a reader/writer lock that is granted in order of arrival. The zero value is unlocked.
//
// It has either one writer or any number of readers. Exactly issued - admitted callers are waiting.
type Mutex struct {
	// mu guards the other fields. changed is broadcast whenever the first waiter may be able to proceed.
	mu      sync.Mutex
	changed sync.Cond
	// Each caller draws the ticket issued, and gets the lock when admitted has reached that ticket.
	issued, admitted uint64
	readers          int
	writer           bool
}

// Lock locks m exclusively.
func (m *Mutex) Lock() { m.acquire(true) }

// RLock locks m for reading.
func (m *Mutex) RLock() { m.acquire(false) }

func (m *Mutex) acquire(exclusive bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.changed.L == nil {
		m.changed.L = &m.mu
	}

	ticket := m.issued
	m.issued++
	for ticket != m.admitted || m.excludes(exclusive) {
		m.changed.Wait()
	}
	m.admitted++

	m.writer = exclusive
	if !exclusive {
		// The next waiter may be a reader too.
		m.readers++
		m.changed.Broadcast()
	}
}

// excludes reports whether the current holders keep a caller out.
func (m *Mutex) excludes(exclusive bool) bool {
	if exclusive {
		return m.writer || m.readers > 0
	}
	return m.writer
}

// TryLock locks m exclusively if it has no holders or waiters.
func (m *Mutex) TryLock() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.writer || m.readers > 0 || m.issued != m.admitted {
		return false
	}
	m.writer = true
	return true
}

// Unlock undoes Lock.
func (m *Mutex) Unlock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.writer {
		panic("longlock: Unlock without Lock")
	}
	m.writer = false
	m.changed.Broadcast()
}

// RUnlock undoes RLock.
func (m *Mutex) RUnlock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.readers == 0 {
		panic("longlock: RUnlock without RLock")
	}
	m.readers--
	m.changed.Broadcast()
}

// Once is sync.Once for a function that may wait.
type Once struct {
	mu   Mutex
	done bool
}

// Do calls f if no earlier call has, and returns after that one call has returned.
func (o *Once) Do(f func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.done {
		o.done = true
		f()
	}
}
