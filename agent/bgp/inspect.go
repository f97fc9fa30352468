package bgp

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/netip"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// inspectInterval is how often sessions are looked into. It is longer than one takes to begin.
	inspectInterval = 4 * time.Second
	// callTimeout is longer than the kernel looks for a machine on a network.
	callTimeout = 5 * time.Second
)

// inspect finds out why sessions are not as they should be, until the context ends. The speaker does not say why it reaches
// nobody.
func (s *Server) inspect(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(inspectInterval):
		}
		s.mu.Lock()
		peers, sessions := maps.Clone(s.names), maps.Clone(s.sessions)
		s.mu.Unlock()
		var asking sync.WaitGroup
		for _, v := range peers {
			switch is := sessions[v.Router()]; {
			case is.deaf, is.unconfirmed:
			case !is.Established:
				asking.Go(func() { s.noteReason(v.Router(), false, ask(ctx, v, is.Reason)) })
			case v.BFD != nil && !s.bfd.Up(v.Router()) && time.Since(is.since) > inspectInterval:
				s.noteReason(v.Router(), true, whyNoBFD(v))
			case v.BFD != nil && s.bfd.Up(v.Router()):
				s.noteReason(v.Router(), true, "")
			}
		}
		asking.Wait()
	}
}

// noteReason notes what is wrong with a session, if it is still there, or is still not there.
func (s *Server) noteReason(at netip.Addr, established bool, reason string) {
	s.mu.Lock()
	was := s.sessions[at]
	is := was
	is.Reason, is.Begins = reason, false
	applies := was.Established == established && !was.unconfirmed
	if applies {
		s.sessions[at] = is
	}
	s.mu.Unlock()
	if applies && was != is {
		s.changed()
	}
}

// ask calls a router as the speaker does, and returns why there is no session. The router speaks first, so that it is not
// asked for a session. A router may have said why before, and only hang up since.
func ask(ctx context.Context, v spec.BGPPeer, before string) (reason string) {
	if errs := v.LacksInterface(); errs != nil {
		return errs[0].Detail
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	connection, err := dial(ctx, v)
	if err != nil {
		return whyUnreached(err, v)
	}
	defer func() { _ = connection.Close() }()
	message, err := readMessage(ctx, connection)
	switch {
	case v.TTLSecurity && hasExpired(ctx):
		return whySilent(v)
	case ctx.Err() != nil: // it waits for us to begin
	case err != nil && before == "":
		local, _ := connection.LocalAddr().(*net.TCPAddr)
		return whyHungUp(local.AddrPort().Addr().Unmap(), v)
	case err != nil:
	default:
		switch body := message.Body.(type) {
		case *bgp.BGPOpen:
			if reason := whyNotOpened(body, v); reason != "" {
				return reason
			}
		case *bgp.BGPNotification:
			return whyNotified(body, v)
		}
	}
	if before == "" {
		return fmt.Sprintf("%s accepts the connection, but no session is established: check its log for this director, and that it has the director in AS %d", v.Address, v.LocalAS)
	}
	return before
}

// dial connects to a router with the source address, password and TTL of the session.
func dial(ctx context.Context, v spec.BGPPeer) (net.Conn, error) {
	dialer := net.Dialer{KeepAlive: -1, Control: func(_, _ string, c syscall.RawConn) error { return prepare(c, v) }}
	if v.SourceAddress.IsValid() {
		dialer.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(v.Source(), 0))
	}
	return dialer.DialContext(ctx, "tcp", net.JoinHostPort(v.Router().String(), strconv.Itoa(portBGP)))
}

// readMessage reads a BGP message.
func readMessage(ctx context.Context, connection net.Conn) (*bgp.BGPMessage, error) {
	deadline, _ := ctx.Deadline()
	if err := connection.SetReadDeadline(deadline); err != nil {
		return nil, err
	}
	head := make([]byte, bgp.BGP_HEADER_LENGTH)
	if _, err := io.ReadFull(connection, head); err != nil {
		return nil, err
	}
	var header bgp.BGPHeader
	if err := header.DecodeFromBytes(head); err != nil {
		return nil, err
	}
	body := make([]byte, int(header.Len)-len(head))
	if _, err := io.ReadFull(connection, body); err != nil {
		return nil, err
	}
	return bgp.ParseBGPBody(&header, body)
}

// prepare gives a socket the password and the TTLs that the speaker uses.
func prepare(socket syscall.RawConn, v spec.BGPPeer) (err error) {
	controlled := socket.Control(func(fd uintptr) {
		if v.Password != "" {
			err = unix.SetsockoptTCPMD5Sig(int(fd), unix.IPPROTO_TCP, unix.TCP_MD5SIG, signature(v)) // #nosec G115 -- a descriptor
		}
		level, ttl, minTTL := unix.IPPROTO_IP, unix.IP_TTL, unix.IP_MINTTL
		if v.Address.Is6() {
			level, ttl, minTTL = unix.IPPROTO_IPV6, unix.IPV6_UNICAST_HOPS, unix.IPV6_MINHOPCOUNT
		}
		err = errors.Join(err, unix.SetsockoptInt(int(fd), level, ttl, sentTTL), // #nosec G115 -- a descriptor
			unix.SetsockoptInt(int(fd), level, minTTL, v.MinTTL())) // #nosec G115 -- a descriptor
	})
	if controlled != nil {
		return controlled
	}
	return err
}

// signature is the key for segments to and from a router (RFC 2385).
func signature(v spec.BGPPeer) *unix.TCPMD5Sig {
	const afterPort, afterFlow = 2, 6                       // where an address begins in struct sockaddr_in and sockaddr_in6, behind the family
	key := &unix.TCPMD5Sig{Keylen: uint16(len(v.Password))} // #nosec G115 -- validated
	copy(key.Key[:], v.Password)
	if v.Address.Is4() {
		key.Addr.Family = unix.AF_INET
		copy(key.Addr.Data[afterPort:], v.Address.AsSlice())
	} else {
		key.Addr.Family = unix.AF_INET6
		copy(key.Addr.Data[afterFlow:], v.Address.AsSlice())
	}
	return key
}
