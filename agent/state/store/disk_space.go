package store

import (
	"errors"
	"os"
	"sync"
	"syscall"
	"time"
)

const (
	// probeSuffix is appended to the store's path to name the file that probes for free space.
	probeSuffix = ".room"
	// probeBytes exceeds the size of a change. A successful change proves nothing, because it may fit into the file's free pages.
	probeBytes = 64 << 10
	// probePause is the time between two probes.
	probePause = time.Second
	// probeTimeout is how long a caller waits for a probe. A disk that fails may also stall, and snapshots must not stall with it.
	probeTimeout = 250 * time.Millisecond
)

// diskSpace remembers whether the disk has room. A write that fails with a system error sets err, and only a successful
// probe clears it. At most one probe runs at a time. mu guards all fields.
type diskSpace struct {
	mu        sync.Mutex
	path      string
	err       error // of the last failed write; nil once there is space again
	checkedAt time.Time
	// probing is set while a probe is in progress.
	probing bool
}

// recordWrite records the result of a write to the file at path.
func (d *diskSpace) recordWrite(path string, err error) {
	if _, system := errors.AsType[syscall.Errno](err); !system {
		return
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	d.path = path
	d.err = err
	d.checkedAt = time.Now()
}

// Unwritable returns the error that prevents writes, or nil. Previously stored data is intact.
func (s *Store) Unwritable() error {
	if s.stall.overdue.Load() > 0 {
		return errStalled
	}

	d := &s.space
	if done := d.startProbe(); done != nil {
		select {
		case <-done:
		case <-time.After(probeTimeout):
		}
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	return d.err
}

// startProbe finds out in the background whether there is space again. It returns nil if no probe is due.
func (d *diskSpace) startProbe() <-chan struct{} {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.err == nil || d.probing || time.Since(d.checkedAt) < probePause {
		return nil
	}
	d.probing = true
	d.checkedAt = time.Now()

	path := d.path + probeSuffix
	done := make(chan struct{})
	go func() {
		defer close(done)
		err := os.WriteFile(path, make([]byte, probeBytes), 0o600)
		_ = os.Remove(path) // it may not have been made

		d.mu.Lock()
		defer d.mu.Unlock()
		d.probing = false
		if err == nil {
			d.err = nil
		}
	}()
	return done
}
