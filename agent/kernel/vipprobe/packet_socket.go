package vipprobe

import (
	"errors"
	"math/rand/v2"
	"net/netip"
	"os"
	"sync"
	"time"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockfilter"
)

const (
	// idleTimeout is how long the socket outlives the last probe. While it is open, its filter sees every packet.
	idleTimeout = 30 * time.Second
	// bufferSize holds the packets of a few thousand servers.
	bufferSize = 4 << 20
)

// packetSocket is shared by all probes of one family. It gets their responses on any interface, before the
// firewall does and before the kernel drops them for having a local address as their source.
//
// The first probe opens the socket. It stays open while any request is waiting, and for idleTimeout afterward. mu guards
// all fields, but a waiting request may read fd without it.
type packetSocket struct {
	mu      sync.Mutex
	file    *os.File // nil while closed
	fd      int      // of file
	tag     uint16
	idle    *time.Timer
	waiting map[ticket]chan response
}

// ticket matches a response to its request. It omits the responder, whose address NAT may have failed to translate.
type ticket struct {
	from  netip.AddrPort
	token uint32
}

func (r request) ticket() ticket { return ticket{r.from, r.token} }

// expect gives a request its token, and returns the channel for its response. The caller must call done.
func (s *packetSocket) expect(req *request) (responses <-chan response, done func(), err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.file == nil {
		if err := s.open(req.to.Addr()); err != nil {
			return nil, nil, err
		}
	}

	for taken := true; taken; _, taken = s.waiting[req.ticket()] {
		req.token = uint32(s.tag)<<16 | rand.Uint32N(1<<16)
	}
	key := req.ticket()
	result := make(chan response, 1)
	s.waiting[key] = result

	return result, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.waiting, key)
		s.idle.Reset(idleTimeout)
	}, nil
}

// openFiltered returns a nonblocking packet socket for all interfaces. protocol is in network byte order.
func openFiltered(protocol uint16, filter []bpf.Instruction) (fd int, err error) {
	// With protocol 0, nothing arrives before the filter is attached.
	fd, err = unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return 0, err
	}
	for _, option := range []int{unix.SO_RCVBUFFORCE, unix.SO_SNDBUFFORCE} {
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, option, bufferSize) // the default works for fewer servers
	}

	if err = sockfilter.Attach(fd, filter...); err == nil {
		err = unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: protocol})
	}
	if err != nil {
		_ = unix.Close(fd)
		return 0, err
	}
	return fd, nil
}

func (s *packetSocket) open(vip netip.Addr) error {
	s.tag = uint16(rand.Uint32N(1 << 16))
	fd, err := openFiltered(linkProtocol(vip), responseFilter(vip, s.tag))
	if err != nil {
		return err
	}

	s.fd = fd
	s.file = os.NewFile(uintptr(fd), "packet socket")
	s.waiting = map[ticket]chan response{}
	s.idle = time.AfterFunc(idleTimeout, s.closeIfIdle)
	go s.read(s.file)
	return nil
}

// send sends a frame. It may be called between expect and done, when the socket stays open.
func (s *packetSocket) send(packet []byte, to *unix.SockaddrLinklayer) error {
	return unix.Sendto(s.fd, packet, 0, to)
}

func (s *packetSocket) read(socket *os.File) {
	packet := make([]byte, maxHeaders)
	for {
		n, err := socket.Read(packet)
		if errors.Is(err, os.ErrClosed) {
			return
		}
		if got, ok := parseResponse(packet[:n]); ok {
			s.deliver(got)
		}
	}
}

func (s *packetSocket) deliver(got response) {
	s.mu.Lock()
	defer s.mu.Unlock()
	select {
	case s.waiting[got.to.ticket()] <- got:
	default: // late, or a duplicate
	}
}

func (s *packetSocket) closeIfIdle() {
	s.mu.Lock()
	socket := s.file
	if socket == nil || len(s.waiting) > 0 {
		s.mu.Unlock()
		return
	}
	s.file = nil
	s.idle.Stop()
	s.mu.Unlock()

	_ = socket.Close() // it takes milliseconds
}
