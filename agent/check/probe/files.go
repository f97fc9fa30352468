package probe

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// Files has the files that check scripts may track, and watches them with one inotify instance. Where inotify is not
// available, changes are noticed at the next interval.
type Files struct {
	reading sync.WaitGroup

	mu      sync.Mutex // never held while a path is resolved, which may block
	allowed map[string]*trackedFile
	inotify *os.File // nil until a file is read
	closed  bool
}

// trackedFile is the state of an allowed file. The lock of Files protects watch, changed and writing.
type trackedFile struct {
	path    string
	nonzero atomic.Bool   // its last value
	watch   int           // the watch descriptor of its directory, or 0
	changed chan struct{} // closed and replaced at each change
	writing bool          // it has been modified, and not closed yet
}

// NewFiles returns Files that allow these paths. It must be closed.
func NewFiles(allowed []string) *Files {
	f := &Files{}
	f.Allow(allowed)
	return f
}

// Allow replaces the paths that may be tracked.
func (f *Files) Allow(paths []string) {
	f.mu.Lock()
	defer f.mu.Unlock()

	before := f.allowed
	watched := map[int]bool{}
	f.allowed = make(map[string]*trackedFile, len(paths))
	for _, path := range paths {
		file := before[path]
		if file == nil {
			file = &trackedFile{path: path, changed: make(chan struct{})}
		}
		f.allowed[path] = file
		watched[file.watch] = true
	}

	for path, file := range before {
		if slices.Contains(paths, path) {
			continue
		}
		file.notify()
		if file.watch != 0 && !watched[file.watch] {
			// The watch is gone already if its directory is.
			control(f.inotify, func(fd int) { _, _ = unix.InotifyRmWatch(fd, uint32(file.watch)) })
		}
	}
}

// Close stops watching.
func (f *Files) Close() error {
	f.mu.Lock()
	inotify := f.inotify
	f.inotify = nil
	f.closed = true
	f.mu.Unlock()

	if inotify == nil {
		return nil
	}
	defer f.reading.Wait()
	return inotify.Close()
}

// lookup returns an allowed file. Its error does not depend on the file system.
func (f *Files) lookup(path string) (*trackedFile, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if file := f.allowed[path]; file != nil {
		return file, nil
	}
	return nil, fmt.Errorf("%s is not a tracked file on this director: add it to tracked_files in agent.hcl, and run systemctl reload lvs-agent", path)
}

// NextChange returns a channel that is closed at the next change of a file, or nil if the file is not allowed.
func (f *Files) NextChange(path string) <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	if file := f.allowed[path]; file != nil {
		return file.changed
	}
	return nil
}

func (t *trackedFile) notify() {
	close(t.changed)
	t.changed = make(chan struct{})
	t.writing = false
}

// watchDirectory watches the directory of a file. Every round calls it, since the directory may be new.
func (f *Files) watchDirectory(file *trackedFile) {
	const events = unix.IN_MODIFY | unix.IN_CLOSE_WRITE | unix.IN_ATTRIB | unix.IN_MOVE | unix.IN_DELETE |
		unix.IN_ONLYDIR | unix.IN_EXCL_UNLINK

	watch := 0
	control(f.open(), func(fd int) {
		if added, err := unix.InotifyAddWatch(fd, filepath.Dir(file.path), events); err == nil {
			watch = added
		}
	})

	f.mu.Lock()
	defer f.mu.Unlock()
	if file.watch != watch {
		file.watch = watch
		file.writing = false
	}
}

// open returns the inotify instance, which it creates if needed, or nil.
func (f *Files) open() *os.File {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.inotify != nil || f.closed {
		return f.inotify
	}

	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return nil
	}
	f.inotify = os.NewFile(uintptr(fd), "inotify")

	if conn, err := f.inotify.SyscallConn(); err == nil {
		f.reading.Go(func() {
			// The callback never reports that it is done, so Read returns only on Close.
			_ = conn.Read(func(uintptr) bool {
				f.readEvents()
				return false
			})
		})
	}
	return f.inotify
}

// readEvents handles all queued events.
func (f *Files) readEvents() {
	const longestEvent = unix.SizeofInotifyEvent + unix.NAME_MAX + 1
	var buffer [16 * longestEvent]byte

	for {
		n := 0
		f.mu.Lock()
		control(f.inotify, func(fd int) { n, _ = unix.Read(fd, buffer[:]) }) // -1 if there are none
		f.handleEvents(buffer[:max(n, 0)])
		f.mu.Unlock()

		// If any further event would have fit, the queue is empty.
		if n+longestEvent <= len(buffer) {
			return
		}
	}
}

// handleEvents decodes and handles what was read from inotify. The caller holds the lock.
func (f *Files) handleEvents(events []byte) {
	for len(events) > 0 {
		// struct inotify_event has wd, mask, cookie and len, followed by the name.
		watch := binary.NativeEndian.Uint32(events)
		mask := binary.NativeEndian.Uint32(events[4:])
		length := binary.NativeEndian.Uint32(events[12:])
		name := events[unix.SizeofInotifyEvent:][:length]

		f.handleEvent(int(watch), mask, string(bytes.TrimRight(name, "\x00")))
		events = events[unix.SizeofInotifyEvent+len(name):]
	}
}

// handleEvent applies an event to the files that it concerns. The caller holds the lock.
func (f *Files) handleEvent(watch int, mask uint32, name string) {
	for _, file := range f.allowed {
		switch {
		case mask&unix.IN_Q_OVERFLOW != 0:
			// Events were lost, so any file may have changed.
			file.notify()
		case file.watch != watch || filepath.Base(file.path) != name:
			// The event concerns another file.
		case mask&unix.IN_MODIFY != 0:
			file.writing = true
		default:
			file.notify()
		}
	}
}

// control calls use with the descriptor of a file, unless the file is nil or closed.
func control(file *os.File, use func(fd int)) {
	if conn, err := file.SyscallConn(); err == nil {
		_ = conn.Control(func(fd uintptr) { use(int(fd)) })
	}
}
