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
)

// diskSpace remembers whether the last write found room on the disk.
type diskSpace struct {
	mu     sync.Mutex
	path   string
	err    error // of the last failed write; nil once there is space again
	looked time.Time
}

// recordWrite records the result of a write to the file at path.
func (d *diskSpace) recordWrite(path string, err error) {
	if _, system := errors.AsType[syscall.Errno](err); !system {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.path, d.err, d.looked = path, err, time.Now()
}

// Unwritable returns the error that prevents writes, or nil. Previously stored data is intact.
func (s *Store) Unwritable() error {
	if s.stall.overdue.Load() > 0 {
		return errStalled
	}
	d := &s.space
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.err == nil || time.Since(d.looked) < probePause {
		return d.err
	}
	d.looked = time.Now()
	err := os.WriteFile(d.path+probeSuffix, make([]byte, probeBytes), 0o600)
	_ = os.Remove(d.path + probeSuffix) // it may not have been made
	if err == nil {
		d.err = nil
	}
	return d.err
}
