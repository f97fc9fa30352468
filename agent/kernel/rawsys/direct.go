//go:build (amd64 || arm64) && !portable

package rawsys

import (
	"encoding/binary"
	"net/netip"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The runtime keeps these functions linkable for packages such as gVisor, but does not guarantee it.

//go:linkname entersyscall runtime.entersyscall
func entersyscall()

//go:linkname entersyscallblock runtime.entersyscallblock
func entersyscallblock()

//go:linkname exitsyscall runtime.exitsyscall
func exitsyscall()

// The nosplit functions call package syscall directly, because the wrappers in x/sys/unix need two more stack frames.

// BootTime reads CLOCK_BOOTTIME, which never steps and includes the time that the host was suspended.
//
//go:nosplit
//go:norace
func BootTime() time.Duration {
	var ts unix.Timespec
	_, _, _ = syscall.RawSyscall6(unix.SYS_CLOCK_GETTIME, unix.CLOCK_BOOTTIME, uintptr(unsafe.Pointer(&ts)), 0, 0, 0, 0)
	return time.Duration(ts.Sec*1e9 + ts.Nsec)
}

//go:nosplit
//go:norace
func poll(fd int, timeout time.Duration) (readable bool, errno unix.Errno) {
	fds := unix.PollFd{Fd: int32(fd), Events: unix.POLLIN}
	ts := unix.Timespec{Sec: int64(timeout / time.Second), Nsec: int64(timeout % time.Second)}
	limit := &ts
	if timeout == Never {
		limit = nil
	}
	n, _, errno := syscall.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(&fds)), 1, uintptr(unsafe.Pointer(limit)), 0, 0, 0)
	return errno == 0 && n > 0, errno
}

// pollLong is ppoll(2) without a processor.
//
//go:norace
func pollLong(fds []unix.PollFd, limit *unix.Timespec) error {
	entersyscallblock()
	_, _, errno := syscall.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(unsafe.SliceData(fds))), uintptr(len(fds)),
		uintptr(unsafe.Pointer(limit)), 0, 0, 0)
	exitsyscall()

	if errno != 0 {
		return errno
	}
	return nil
}

//go:nosplit
//go:norace
func sendto(d *Datagram) unix.Errno {
	_, _, errno := syscall.RawSyscall6(unix.SYS_SENDTO, uintptr(d.FD), uintptr(unsafe.Pointer(unsafe.SliceData(d.Data))),
		uintptr(len(d.Data)), unix.MSG_DONTWAIT, uintptr(unsafe.Pointer(&d.to.raw)), d.to.size)
	return errno
}

// recordSend uses plain stores, because the methods of sync/atomic may grow the stack when they are not inlined. There
// is one writer, and aligned 64-bit stores do not tear on amd64 and arm64.
//
//go:nosplit
//go:norace
func recordSend(p *Periodic, now time.Duration) {
	*(*int64)(unsafe.Pointer(p.SentAt)) = int64(now)
	*(*uint64)(unsafe.Pointer(p.Sent))++
}

// sockaddr is a socket address in the kernel's layout.
type sockaddr struct {
	raw  unix.RawSockaddrInet6 // the largest of the three kinds
	size uintptr
}

func (s *sockaddr) setIP(to netip.AddrPort, scope int) {
	port := binary.NativeEndian.Uint16([]byte{byte(to.Port() >> 8), byte(to.Port())})
	if to.Addr().Is4() {
		*(*unix.RawSockaddrInet4)(unsafe.Pointer(&s.raw)) = unix.RawSockaddrInet4{Family: unix.AF_INET, Port: port, Addr: to.Addr().As4()}
		s.size = unix.SizeofSockaddrInet4
		return
	}
	s.raw = unix.RawSockaddrInet6{Family: unix.AF_INET6, Port: port, Addr: to.Addr().As16(), Scope_id: uint32(scope)}
	s.size = unix.SizeofSockaddrInet6
}

func (s *sockaddr) setInterface(index int) {
	*(*unix.RawSockaddrLinklayer)(unsafe.Pointer(&s.raw)) = unix.RawSockaddrLinklayer{Family: unix.AF_PACKET, Ifindex: int32(index)}
	s.size = unix.SizeofSockaddrLinklayer
}

func recvfrom(fd int, buffer []byte) (int, Origin, error) {
	var address unix.RawSockaddrAny
	size := uint32(unix.SizeofSockaddrAny)
	n, _, errno := unix.Syscall6(unix.SYS_RECVFROM, uintptr(fd), uintptr(unsafe.Pointer(unsafe.SliceData(buffer))), uintptr(len(buffer)),
		0, uintptr(unsafe.Pointer(&address)), uintptr(unsafe.Pointer(&size)))
	if errno != 0 {
		return 0, Origin{}, errno
	}

	var from Origin
	switch address.Addr.Family {
	case unix.AF_INET, unix.AF_INET6:
		// In both families, the port follows the family, in network byte order.
		from.Port = int(binary.BigEndian.Uint16((*[2]byte)(unsafe.Pointer(&address.Addr.Data))[:]))
	case unix.AF_PACKET:
		link := (*unix.RawSockaddrLinklayer)(unsafe.Pointer(&address))
		from = Origin{Interface: int(link.Ifindex), HardwareType: link.Hatype, PacketType: link.Pkttype}
	}
	return int(n), from, nil
}

// receiveCall holds the arguments of recvmmsg(2).
type receiveCall struct{ headers []messageHeader }

type messageHeader struct {
	unix.Msghdr
	length uint32
}

func newReceiveCall(buffers [][]byte) (c receiveCall) {
	for _, b := range buffers {
		vector := &unix.Iovec{Base: unsafe.SliceData(b), Len: uint64(len(b))}
		c.headers = append(c.headers, messageHeader{Msghdr: unix.Msghdr{Iov: vector, Iovlen: 1}})
	}
	return c
}

func (c *receiveCall) do(fd int, buffers, received [][]byte) (int, error) {
	// Not RawSyscall6: even a small IPVS dump can wait for a kernel lock that all network namespaces share.
	n, _, errno := unix.Syscall6(unix.SYS_RECVMMSG, uintptr(fd), uintptr(unsafe.Pointer(&c.headers[0])), uintptr(len(c.headers)),
		unix.MSG_WAITFORONE, 0, 0)
	if errno != 0 {
		return 0, errno
	}
	for i := range n {
		received[i] = buffers[i][:c.headers[i].length]
	}
	return int(n), nil
}
