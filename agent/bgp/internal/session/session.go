package session

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"net"
	"os"
	"time"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"
)

const (
	// DelayOpen is how long the director waits for the router's OPEN message before it sends its own (RFC 4271 §8.1.1).
	DelayOpen = time.Second
	// responseTimeout replaces the hold time until one is negotiated, and bounds writes if it is 0.
	responseTimeout = 30 * time.Second
	// closeTimeout bounds each wait for an unresponsive router while the session closes.
	closeTimeout = time.Second
)

// Session is a BGP session on one connection. Call Establish, Run and Close in that order, from one goroutine.
type Session struct {
	encoder
	conn net.Conn

	// The reader passes on each message in received. After an error, it sets readErr and closes received.
	received chan *bgp.BGPMessage
	readErr  error

	// sent is the Adj-RIB-Out.
	sent Routes
}

// New takes over a connection to a router.
func New(conn net.Conn, c Config) *Session {
	s := &Session{encoder: encoder{Config: c}, conn: conn, received: make(chan *bgp.BGPMessage)}
	go s.read()
	return s
}

func (s *Session) read() {
	defer close(s.received)
	for buffered := bufio.NewReader(s.conn); ; {
		message, err := Read(buffered)
		if err != nil {
			s.readErr = err
			return
		}
		if body, ok := message.Body.(*bgp.BGPNotification); ok {
			s.readErr = Received(body)
			return
		}
		s.received <- message
	}
}

// Establish exchanges OPEN and KEEPALIVE messages. If ctx is done, it returns the cause.
func (s *Session) Establish(ctx context.Context) (Terms, error) {
	response, err := s.exchangeOpen(ctx)
	if err != nil {
		return Terms{}, err
	}
	theirs, ok := response.Body.(*bgp.BGPOpen)
	if !ok {
		return Terms{}, unexpected(response, bgp.BGP_ERROR_SUB_RECEIVE_UNEXPECTED_MESSAGE_IN_OPENSENT_STATE)
	}

	s.Terms, err = s.Negotiate(theirs)
	if err != nil {
		return Terms{}, err
	}

	if err = s.send(ctx, bgp.NewBGPKeepAliveMessage()); err != nil {
		return Terms{}, err
	}
	response, err = s.receive(ctx, cmp.Or(s.holdTime, responseTimeout))
	if err != nil {
		return Terms{}, err
	}
	if response.Header.Type != bgp.BGP_MSG_KEEPALIVE {
		return Terms{}, unexpected(response, bgp.BGP_ERROR_SUB_RECEIVE_UNEXPECTED_MESSAGE_IN_OPENCONFIRM_STATE)
	}
	return s.Terms, nil
}

// exchangeOpen sends the director's OPEN message, and returns the router's first message. It lets the router start, so
// that it can respond in the same format.
func (s *Session) exchangeOpen(ctx context.Context) (*bgp.BGPMessage, error) {
	var theirs *bgp.BGPOpen
	first, err := s.receive(ctx, DelayOpen)
	if err == nil {
		theirs, _ = first.Body.(*bgp.BGPOpen)
	} else if !errors.Is(err, ErrHoldTimer) {
		return nil, err
	}

	open, err := s.EncodeOpen(theirs)
	if err == nil {
		err = s.write(ctx, open)
	}
	if err != nil || first != nil {
		return first, err
	}

	return s.receive(ctx, responseTimeout)
}

// receive returns the router's next message, or ErrHoldTimer after the timeout.
func (s *Session) receive(ctx context.Context, timeout time.Duration) (*bgp.BGPMessage, error) {
	select {
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-time.After(timeout):
		return nil, ErrHoldTimer
	case response, ok := <-s.received:
		if !ok {
			return nil, s.readErr
		}
		return response, nil
	}
}

// ErrHoldTimer reports a router that has sent nothing for the hold time.
var ErrHoldTimer error = &Notification{Code: bgp.BGP_ERROR_HOLD_TIMER_EXPIRED}

// unexpected reports a message that is not allowed in the state that the subcode names (RFC 6608).
func unexpected(message *bgp.BGPMessage, subcode uint8) error {
	return &Notification{Code: bgp.BGP_ERROR_FSM_ERROR, Subcode: subcode, Data: []byte{message.Header.Type}}
}

// Run announces the routes, and their differences after each signal on changed. It returns why the session is over, which
// is the cause of ctx if that is canceled first.
func (s *Session) Run(ctx context.Context, routes func() Routes, changed <-chan struct{}) error {
	err := s.announce(ctx, routes(), false)
	if err == nil && s.AcceptsFamily {
		// End-of-RIB makes the router drop the stale routes of a graceful restart.
		err = s.send(ctx, bgp.NewEndOfRib(s.family()))
	}

	var keepalive, expired <-chan time.Time
	holdTimer := time.NewTimer(s.holdTime)
	if s.holdTime > 0 {
		keepalive = time.Tick(s.holdTime / 3)
		expired = holdTimer.C
	}

	for err == nil {
		select {
		case <-ctx.Done():
			// In a graceful restart, the router would keep a route whose withdrawal is still pending.
			err = cmp.Or(s.announce(ctx, routes(), false), context.Cause(ctx))
		case <-changed:
			err = s.announce(ctx, routes(), false)
		case <-keepalive:
			err = s.send(ctx, bgp.NewBGPKeepAliveMessage())
		case <-expired:
			err = ErrHoldTimer
		case message, ok := <-s.received:
			if !ok {
				return s.readErr
			}
			holdTimer.Reset(s.holdTime)
			err = s.handle(ctx, message)
		}
	}
	return err
}

// handle responds to a message in the Established state.
func (s *Session) handle(ctx context.Context, message *bgp.BGPMessage) error {
	switch body := message.Body.(type) {
	case *bgp.BGPOpen:
		return unexpected(message, bgp.BGP_ERROR_SUB_RECEIVE_UNEXPECTED_MESSAGE_IN_ESTABLISHED_STATE)
	case *bgp.BGPRouteRefresh:
		if bgp.NewFamily(body.AFI, body.SAFI) == s.family() {
			return s.announce(ctx, s.sent, true)
		}
	}
	return nil
}

func (s *Session) announce(ctx context.Context, routes Routes, resend bool) error {
	if !s.AcceptsFamily {
		return nil
	}

	data := s.updates(s.sent, routes, resend)
	s.sent = routes
	if len(data) == 0 {
		return nil
	}
	return s.write(ctx, data)
}

func (s *Session) send(ctx context.Context, message *bgp.BGPMessage) error {
	data, err := message.Serialize()
	if err != nil {
		return err
	}
	return s.write(ctx, data)
}

// write fails if the router does not take the data within the hold time, or soon after ctx is done. Its error is never a
// notification to send, because half a message may be on the wire.
func (s *Session) write(ctx context.Context, data []byte) error {
	s.limitWrites(cmp.Or(s.holdTime, responseTimeout))
	defer context.AfterFunc(ctx, func() { s.limitWrites(closeTimeout) })()

	_, err := s.conn.Write(data)
	if err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		return err
	}

	// The connection is broken, but the router may have given a reason first.
	s.drain()
	if n, ok := errors.AsType[*Notification](s.readErr); ok && n.Received {
		return n
	}
	return err
}

func (s *Session) limitWrites(d time.Duration) {
	_ = s.conn.SetWriteDeadline(time.Now().Add(d)) // if this fails, so does the write
}

// drain discards messages until the connection is closed, for at most closeTimeout.
func (s *Session) drain() {
	_ = s.conn.SetReadDeadline(time.Now().Add(closeTimeout)) // if this fails, so does the read
	for open := true; open; {
		_, open = <-s.received
	}
}

// Close closes the connection. If cause is a Notification for the router, Close sends it first. Otherwise a router that
// has agreed to a graceful restart keeps the routes.
func (s *Session) Close(cause error) {
	if n, ok := errors.AsType[*Notification](cause); ok && !n.Received {
		s.limitWrites(closeTimeout)
		_ = Write(s.conn, bgp.NewBGPNotificationMessage(n.Code, n.Subcode, n.Data)) // the router may be gone
		// The router closes first. FRR may otherwise see the FIN before the queued messages, assume a graceful restart,
		// and keep the routes.
		s.drain()
	}

	_ = s.conn.Close()
	s.drain()
}
