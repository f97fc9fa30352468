package bench

import (
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// TimedSocket opens a raw IPv4 socket whose datagrams carry the kernel's time of arrival, so that the
// scheduler is no part of what is measured.
func TimedSocket(protocol int) (fd int, err error) {
	fd, err = unix.Socket(unix.AF_INET, unix.SOCK_RAW|unix.SOCK_CLOEXEC, protocol)
	if err != nil {
		return -1, err
	}
	if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TIMESTAMPNS, 1); err != nil {
		return -1, errors.Join(err, unix.Close(fd))
	}
	return fd, nil
}

// TimedTap opens a packet socket that receives the IPv4 datagrams of a protocol on an interface, including those that
// leave. Each begins with its IP header. A datagram that leaves has the time at which its sender passed it on.
func TimedTap(name string, protocol byte) (fd int, err error) {
	iface, err := net.InterfaceByName(name)
	if err != nil {
		return -1, err
	}
	if fd, err = unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0); err != nil {
		return -1, err
	}
	const (
		load  = unix.BPF_LD | unix.BPF_B | unix.BPF_ABS
		mask  = unix.BPF_ALU | unix.BPF_AND | unix.BPF_K
		equal = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
		ret   = unix.BPF_RET | unix.BPF_K
	)
	program := []unix.SockFilter{ // the version is in the upper half of the first byte, the protocol in the tenth
		{Code: load, K: 0}, {Code: mask, K: 0xf0}, {Code: equal, K: 4 << 4, Jf: 3},
		{Code: load, K: 9}, {Code: equal, K: uint32(protocol), Jf: 1},
		{Code: ret, K: 1 << 16}, {Code: ret},
	}
	// Only a socket for ETH_P_ALL, in network byte order, also gets datagrams that leave.
	err = errors.Join(
		unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER,
			&unix.SockFprog{Len: uint16(len(program)), Filter: &program[0]}),
		unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TIMESTAMPNS, 1),
		unix.Bind(fd,
			&unix.SockaddrLinklayer{Protocol: binary.NativeEndian.Uint16([]byte{0, unix.ETH_P_ALL}),
				Ifindex: iface.Index}))
	if err != nil {
		return -1, errors.Join(err, unix.Close(fd))
	}
	return fd, nil
}

// AcceptOnly makes the kernel drop datagrams of other senders, so that a flood costs the reader nothing.
func AcceptOnly(fd int, sources ...netip.Addr) error {
	const source = 12 // offset of the source address in an IPv4 header
	const (
		load  = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS
		equal = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
		ret   = unix.BPF_RET | unix.BPF_K
	)
	program := []unix.SockFilter{{Code: load, K: source}}
	for i, s := range sources {
		four := s.As4()
		program = append(program,
			unix.SockFilter{Code: equal, Jt: uint8(len(sources) - i), K: binary.BigEndian.Uint32(four[:])})
	}
	program = append(program, unix.SockFilter{Code: ret}, unix.SockFilter{Code: ret, K: 1 << 16})
	return unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER,
		&unix.SockFprog{Len: uint16(len(program)), Filter: &program[0]})
}

// ReceiveTimed calls receive for every datagram until the socket is shut down. It keeps the calling thread to itself.
func ReceiveTimed(fd int, receive func(at time.Time, datagram []byte)) {
	runtime.LockOSThread() // never unlocked, so the real-time thread exits
	UseRealtimePriority()
	buf, control := make([]byte, 2048), make([]byte, 128)
	for {
		n, oob, _, _, err := unix.Recvmsg(fd, buf, control, 0)
		switch {
		case errors.Is(err, unix.EINTR):
			continue
		case err != nil || n < 20:
			return
		}
		if at, ok := arrivalTime(control[:oob]); ok {
			receive(at, buf[:n])
		}
	}
}

func arrivalTime(control []byte) (at time.Time, ok bool) {
	messages, err := unix.ParseSocketControlMessage(control)
	if err != nil {
		return time.Time{}, false
	}
	for _, m := range messages {
		if m.Header.Type == unix.SCM_TIMESTAMPNS && len(m.Data) == 16 { // struct timespec
			word := binary.NativeEndian.Uint64
			return time.Unix(int64(word(m.Data)), int64(word(m.Data[8:]))), true
		}
	}
	return time.Time{}, false
}

// UseRealtimePriority gives the calling thread a real-time priority. Without the right to do so, the figures are less
// exact.
func UseRealtimePriority() {
	_ = unix.SchedSetAttr(0, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_RR, Priority: 10,
		Flags: unix.SCHED_FLAG_RESET_ON_FORK}, 0)
}
