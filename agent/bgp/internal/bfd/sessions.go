package bfd

import (
	"errors"
	"net"
	"net/netip"
	"sync"
	"time"
)

// Sessions has one session per router. It listens only while it has any. The zero value is ready for use.
type Sessions struct {
	mu        sync.Mutex
	byRouter  map[netip.Addr]*session
	listeners map[listenerKey]*listener
}

// Start starts a session with a router that has none.
func (s *Sessions) Start(c Config) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.byRouter == nil {
		s.byRouter = map[netip.Addr]*session{}
		s.listeners = map[listenerKey]*listener{}
	}

	if key := (listenerKey{c.Router.Is4(), Port(c.Hops)}); s.listeners[key] == nil {
		listener, err := listen(key)
		if err != nil {
			return err
		}
		s.listeners[key] = listener
		go s.receive(listener)
	}

	socket, err := openSender(c.Router, c.Source)
	if err != nil {
		return err
	}
	s.byRouter[c.Router] = newSession(c, socket)
	go s.byRouter[c.Router].run()
	return nil
}

// Up reports whether the session with a router is up.
func (s *Sessions) Up(router netip.Addr) bool {
	one := s.find(router)
	return one != nil && one.up.Load()
}

// Stop stops the session with a router, if there is one. With a silence above 0 the router stays up for that long, so that
// a session with Config.Resume can continue.
func (s *Sessions) Stop(router netip.Addr, silence time.Duration) {
	if one := s.find(router); one != nil {
		one.stop <- silence
		<-one.done
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	delete(s.byRouter, router)
	if len(s.byRouter) == 0 {
		for _, l := range s.listeners {
			_ = l.Close()
		}
		clear(s.listeners)
	}
}

func (s *Sessions) find(router netip.Addr) *session {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byRouter[router]
}

// receive hands packets to their sessions until the listener is closed.
func (s *Sessions) receive(l *listener) {
	for {
		d, err := l.read()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			continue
		}

		if one := s.find(d.from); one != nil && Port(one.config.Hops) == l.port {
			select {
			case one.packets <- d:
			default:
			}
		}
	}
}
