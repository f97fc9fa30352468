// Package filecache keeps a value current with the files that it is derived from, so that a change to a credential takes
// effect without a reload. It does not know what the files contain.
package filecache

import (
	"errors"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// maxAge catches the changes that no stamp shows, as on some network file systems.
	maxAge = 30 * time.Second
	// RetryInterval is the maximum age of a doubtful result: an error, or the content of a file that was so new that a further write
	// could have the same timestamps.
	RetryInterval = time.Second
)

// Cache holds a value that is derived from files, and reloads it when they change. The value that load returns
// takes effect even with an error, so a broken file cannot keep revoked credentials alive.
//
// mu guards the result of the last load. The stamps are taken before each load, so a write during a load causes another.
type Cache[T any] struct {
	paths   []string
	load    func() (T, error) // never called concurrently
	onError func(error)       // called when the error changes

	mu      sync.Mutex
	value   T
	err     error
	stamps  []stamp
	expires time.Time
}

// stamp identifies the content of a file. It also shows a file that was replaced within the resolution of the clock,
// and one that has become readable by another mode or owner.
type stamp struct {
	size     int64
	modified time.Time
	changed  unix.Timespec // ctime
	info     os.FileInfo
}

// New loads the files. The cache is usable even after an error, and onError gets only later ones.
func New[T any](load func() (T, error), onError func(error), paths ...string) (*Cache[T], error) {
	r := &Cache[T]{paths: paths, load: load, onError: func(error) {}}
	err := r.Reload()
	r.onError = onError
	return r, err
}

// Get returns the value of the current files.
func (r *Cache[T]) Get() T {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.refresh()
	return r.value
}

// Err returns what is wrong with the current files, or nil.
func (r *Cache[T]) Err() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.refresh()
	return r.err
}

// Reload loads the files, changed or not.
func (r *Cache[T]) Reload() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.expires = time.Time{}
	r.refresh()
	return r.err
}

func (r *Cache[T]) refresh() {
	stamps := r.stat()
	isUnchanged := r.stamps != nil && equalStamps(r.stamps, stamps)
	if isUnchanged && time.Now().Before(r.expires) {
		return
	}

	r.stamps = stamps
	value, err := r.load()

	r.expires = time.Now().Add(maxAge)
	if err != nil || !isUnchanged {
		r.expires = time.Now().Add(RetryInterval)
	}

	// Such an error says nothing about the files, so what was read from them stands.
	if isUnchanged && lacksResources(err) {
		return
	}

	previous := r.err
	r.value, r.err = value, err
	if r.err == nil {
		return
	}

	isNewError := previous == nil || previous.Error() != r.err.Error()
	if isNewError {
		r.onError(r.err)
	}
}

// lacksResources reports whether the process or the host is out of file descriptors or memory.
func lacksResources(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) || errors.Is(err, syscall.ENOMEM)
}

func (r *Cache[T]) stat() []stamp {
	stamps := make([]stamp, len(r.paths))
	for i, path := range r.paths {
		if info, err := os.Stat(path); err == nil {
			stamps[i] = stamp{info.Size(), info.ModTime(), unix.Timespec(info.Sys().(*syscall.Stat_t).Ctim), info}
		}
	}
	return stamps
}

func equalStamps(a, b []stamp) bool {
	return slices.EqualFunc(a, b, func(a, b stamp) bool {
		sameMetadata := a.size == b.size && a.modified.Equal(b.modified) && a.changed == b.changed
		isReplaced := a.info != nil && b.info != nil && !os.SameFile(a.info, b.info)
		return sameMetadata && !isReplaced
	})
}
