package store

import (
	"errors"
	"os"
	"sync"
	"syscall"
	"time"
)

const (
	// probeSuffix follows the name of the store's file in that of a file that is written to see whether there is room.
	probeSuffix = ".room"
	// probeBytes is more than a change takes. Changes themselves are no probe: some fit into free pages of the file.
	probeBytes = 64 << 10
	// probePause is the time between two probes.
	probePause = time.Second
)

// diskSpace remembers whether the last write found room on the disk.
type diskSpace struct {
	mu     sync.Mutex
	path   string
	err    error // of the last write that the system refused; nil since there is room
	looked time.Time
}

// wrote notes how a write to the file at path ended.
func (d *diskSpace) wrote(path string, err error) {
	if _, system := errors.AsType[syscall.Errno](err); !system {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.path, d.err, d.looked = path, err, time.Now()
}

// Unwritable returns why the system refuses writes, or nil. What was stored before is not lost.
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
