package lab

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

// A channel connects a guest to its host. From guest to host, it is a serial port. In the other direction, the serial driver
// hangs once its buffer is full, so data is written to files and one byte on the port announces each. Every write uses a new
// file, because the guest would see a cached copy of a file that it has already read.

// hostChannel is the host's end of a channel.
type hostChannel struct {
	net.Conn
	dir     string
	written int
}

func (e *hostChannel) Write(p []byte) (int, error) {
	if err := os.WriteFile(filepath.Join(e.dir, strconv.Itoa(e.written)), p, 0o600); err != nil {
		return 0, err
	}
	e.written++
	if _, err := e.Conn.Write([]byte{0}); err != nil {
		return 0, err
	}
	return len(p), nil
}

// newChannel creates a channel. dir must be shared with the guest. The caller passes end to the guest kernel as a file descriptor.
func newChannel(dir string) (line io.ReadWriteCloser, end *os.File, err error) {
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, fmt.Errorf("make a channel into the guest: %w", err)
	}
	ours := os.NewFile(uintptr(ends[0]), "channel")
	defer func() { _ = ours.Close() }()
	conn, err := net.FileConn(ours)
	return &hostChannel{Conn: conn, dir: dir}, os.NewFile(uintptr(ends[1]), "channel"), err
}

// guestChannel is the guest's end of a channel.
type guestChannel struct {
	*os.File
	dir  string
	read int
	rest []byte
}

func (e *guestChannel) Read(p []byte) (int, error) {
	for len(e.rest) == 0 {
		if _, err := e.File.Read(make([]byte, 1)); err != nil {
			return 0, err
		}
		var err error
		if e.rest, err = os.ReadFile(filepath.Join(e.dir, strconv.Itoa(e.read))); err != nil {
			return 0, err
		}
		e.read++
	}
	n := copy(p, e.rest)
	e.rest = e.rest[n:]
	return n, nil
}

// openChannel opens the guest's end, which is the first serial port.
func openChannel(dir string) (io.ReadWriteCloser, error) {
	tty, err := os.OpenFile("/dev/ttyS0", os.O_RDWR|unix.O_NOCTTY|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("open the channel out of the guest: %w", err)
	}
	control, err := tty.SyscallConn()
	if err != nil {
		return nil, err
	}
	var failed error
	err = control.Control(func(fd uintptr) {
		raw := &unix.Termios{Cflag: unix.CS8 | unix.CREAD | unix.CLOCAL | unix.B38400}
		raw.Cc[unix.VMIN] = 1
		failed = unix.IoctlSetTermios(int(fd), unix.TCSETS, raw)
	})
	if err == nil {
		err = failed
	}
	if err != nil {
		return nil, fmt.Errorf("set up the channel out of the guest: %w", err)
	}
	return &guestChannel{File: tty, dir: dir}, nil
}
