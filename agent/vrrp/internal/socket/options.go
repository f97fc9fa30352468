package socket

import (
	"encoding/binary"
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// ReceiveBuffer holds the adverts of 250 routers for a second at 10 adverts a second each, as the kernel counts memory.
const ReceiveBuffer = 4 << 20

// controlPriority sends adverts before other traffic in the interface's queue (TC_PRIO_CONTROL in linux/pkt_sched.h).
const controlPriority = 7

// sendBuffer holds an advert and a response for each of 255 routers. The default holds less than 300 datagrams.
const sendBuffer = 1 << 20

// setupStep is a step in setting up a socket.
type setupStep struct {
	what string
	err  func() error
}

func setUp(fd int, iface string, rest []setupStep) error {
	steps := append([]setupStep{
		{"bind to the interface", func() error { return unix.BindToDevice(fd, iface) }},
	}, rest...)
	for _, s := range steps {
		if err := s.err(); err != nil {
			return fmt.Errorf("prepare the VRRP socket on %s: %s: %w", iface, s.what, err)
		}
	}
	return nil
}

// setOption sets a socket option.
func setOption(fd, level, option, value int, what string) setupStep {
	return setupStep{what, func() error { return unix.SetsockoptInt(fd, level, option, value) }}
}

// ifKnown makes a step optional on kernels that do not support it.
func ifKnown(s setupStep) setupStep {
	set := s.err
	s.err = func() error {
		if err := set(); !errors.Is(err, unix.ENOPROTOOPT) {
			return err
		}
		return nil
	}
	return s
}

// setBufferSize sets a buffer size. Without CAP_NET_ADMIN the system's limit applies.
func setBufferSize(fd, force, option, bytes int, what string) setupStep {
	return setupStep{what, func() error {
		if unix.SetsockoptInt(fd, unix.SOL_SOCKET, force, bytes) == nil {
			return nil
		}
		return unix.SetsockoptInt(fd, unix.SOL_SOCKET, option, bytes)
	}}
}

func sizeReceiveBuffer(fd int) setupStep {
	return setBufferSize(fd, unix.SO_RCVBUFFORCE, unix.SO_RCVBUF, ReceiveBuffer, "size the receive buffer")
}

func sizeSendBuffer(fd int) setupStep {
	return setBufferSize(fd, unix.SO_SNDBUFFORCE, unix.SO_SNDBUF, sendBuffer, "size the send buffer")
}

func setPriority(fd int) setupStep {
	return setOption(fd, unix.SOL_SOCKET, unix.SO_PRIORITY, controlPriority, "set the priority")
}

// bigEndian returns v in network byte order, as some fields of the kernel's API want it.
func bigEndian(v uint16) uint16 {
	var b [2]byte
	binary.BigEndian.PutUint16(b[:], v)
	return binary.NativeEndian.Uint16(b[:])
}
