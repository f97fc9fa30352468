package membgp

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"
)

const maxHoldSeconds = 240

var (
	routerID      = netip.MustParseAddr("198.51.100.254")
	errUnexpected = errors.New("a NOTIFICATION or an unexpected message")
)

// session is the router's end of a connection.
type session struct {
	path
	conn     net.Conn
	neighbor *neighbor
	holdTime time.Duration
	// unprotected means that the session is established without graceful restart.
	unprotected bool
}

func (r *Router) serve(conn net.Conn, p path) {
	defer func() { _ = conn.Close() }()
	n, replaced := r.admit(conn, p)
	if n == nil {
		return
	}
	if replaced != nil {
		_ = replaced.Close()
	}
	s := &session{path: p, conn: conn, neighbor: n, holdTime: maxHoldSeconds * time.Second}
	err := s.establish()
	if err == nil {
		err = s.run()
	}
	if bad, ok := errors.AsType[*bgp.MessageError](err); ok {
		s.send(bgp.NewBGPNotificationMessage(bad.TypeCode, bad.SubTypeCode, nil))
	} else if errors.Is(err, os.ErrDeadlineExceeded) {
		s.send(bgp.NewBGPNotificationMessage(bgp.BGP_ERROR_HOLD_TIMER_EXPIRED, 0, nil))
	}
	s.change(func(n *neighbor) {
		if lost := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET); lost && !s.unprotected {
			n.beginRestart()
		} else {
			r.forget(n)
		}
	})
}

// change edits the neighbor, unless this session has been dropped or replaced.
func (s *session) change(edit func(*neighbor)) {
	s.router.mu.Lock()
	defer s.router.mu.Unlock()
	if s.neighbor.conn == s.conn {
		edit(s.neighbor)
		s.router.selectRoutes()
	}
}

func (s *session) establish() error {
	as := s.peering.RouterAS
	if as > 0xffff {
		as = bgp.AS_TRANS
	}
	ours, err := bgp.NewBGPOpenMessage(uint16(as), maxHoldSeconds, routerID, []bgp.OptionParameterInterface{
		bgp.NewOptionParameterCapability([]bgp.ParameterCapabilityInterface{
			bgp.NewCapMultiProtocol(bgp.RF_IPv4_UC), bgp.NewCapMultiProtocol(bgp.RF_IPv6_UC), bgp.NewCapFourOctetASNumber(s.peering.RouterAS),
		}),
	})
	if err != nil {
		return err
	}
	s.send(ours)
	theirs, err := expect[*bgp.BGPOpen](s)
	if err != nil {
		return err
	}
	if _, err := bgp.ValidateOpenMsg(theirs, s.peering.DirectorAS, s.peering.RouterAS, routerID); err != nil {
		return err
	}
	s.holdTime = min(s.holdTime, time.Duration(theirs.HoldTime)*time.Second)
	s.send(bgp.NewBGPKeepAliveMessage())
	if _, err := expect[*bgp.BGPKeepAlive](s); err != nil {
		return err
	}
	s.change(func(n *neighbor) {
		n.id, n.restartTime = theirs.ID.String(), restartTimeOf(theirs)
		if s.unprotected = n.restartTime == 0; s.unprotected {
			n.endRestart()
		}
	})
	return nil
}

func restartTimeOf(open *bgp.BGPOpen) time.Duration {
	for _, p := range open.OptParams {
		if list, ok := p.(*bgp.OptionParameterCapability); ok {
			for _, c := range list.Capability {
				if restart, ok := c.(*bgp.CapGracefulRestart); ok {
					return time.Duration(restart.Time) * time.Second
				}
			}
		}
	}
	return 0
}

func (s *session) run() error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	s.router.sessions.Go(func() { repeat(ctx, s.holdTime/3, func() { s.send(bgp.NewBGPKeepAliveMessage()) }) })
	for {
		body, err := s.receive()
		if err != nil {
			return err
		}
		switch body := body.(type) {
		case *bgp.BGPKeepAlive:
		case *bgp.BGPUpdate:
			s.change(func(n *neighbor) { n.update(body) })
		default:
			return errUnexpected
		}
	}
}

// repeat calls f now and at each interval, until ctx is done.
func repeat(ctx context.Context, interval time.Duration, f func()) {
	for ticks := time.Tick(interval); ctx.Err() == nil; {
		f()
		select {
		case <-ctx.Done():
		case <-ticks:
		}
	}
}

func (n *neighbor) update(u *bgp.BGPUpdate) {
	if end, _ := u.IsEndOfRib(); end {
		n.endRestart()
		return
	}
	announced, withdrawn := u.NLRI, u.WithdrawnRoutes
	preference, pathLength := int64(100), int64(0)
	for _, a := range u.PathAttributes {
		switch a := a.(type) {
		case *bgp.PathAttributeMpReachNLRI:
			announced = a.Value
		case *bgp.PathAttributeMpUnreachNLRI:
			withdrawn = a.Value
		case *bgp.PathAttributeLocalPref:
			preference = int64(a.Value)
		case *bgp.PathAttributeAsPath:
			for _, segment := range a.Value {
				pathLength += int64(segment.ASLen())
			}
		}
	}
	for _, p := range withdrawn {
		delete(n.routes, addressOf(p))
	}
	for _, p := range announced {
		n.routes[addressOf(p)] = route{cost: pathLength - preference<<16}
	}
}

func addressOf(p bgp.PathNLRI) netip.Addr { return netip.MustParsePrefix(p.NLRI.String()).Addr() }

// send leaves it to receive to notice a broken connection.
func (s *session) send(m *bgp.BGPMessage) {
	if data, err := m.Serialize(); err == nil {
		_, _ = s.conn.Write(data)
	}
}

func (s *session) receive() (bgp.BGPBody, error) {
	if err := s.conn.SetReadDeadline(time.Now().Add(s.holdTime)); err != nil {
		return nil, err
	}
	var header bgp.BGPHeader
	data := make([]byte, bgp.BGP_HEADER_LENGTH)
	if _, err := io.ReadFull(s.conn, data); err != nil {
		return nil, err
	}
	if err := header.DecodeFromBytes(data); err != nil {
		return nil, err
	}
	data = make([]byte, header.Len-bgp.BGP_HEADER_LENGTH)
	if _, err := io.ReadFull(s.conn, data); err != nil {
		return nil, err
	}
	m, err := bgp.ParseBGPBody(&header, data)
	if err != nil {
		return nil, err
	}
	return m.Body, nil
}

func expect[Body bgp.BGPBody](s *session) (Body, error) {
	received, err := s.receive()
	body, ok := received.(Body)
	if err == nil && !ok {
		err = errUnexpected
	}
	return body, err
}
