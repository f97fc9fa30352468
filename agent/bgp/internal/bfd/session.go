package bfd

import (
	"math/rand/v2"
	"net"
	"net/netip"
	"sync/atomic"
	"time"

	wire "github.com/osrg/gobgp/v4/pkg/packet/bfd"
)

// Config describes a session.
type Config struct {
	// Router has a zone if it is link-local.
	Router netip.Addr
	// Hops is the greatest distance of the router. Above 1, the session is multihop (RFC 5883).
	Hops int
	// Source is the local address. The zero value leaves it to the routing table.
	Source     netip.Addr
	Interval   time.Duration
	Multiplier uint8
	// Resume continues a session that the router still has with the previous process, if there is one.
	Resume bool
	// Lost is called in its own goroutine when the session fails. An administrative shutdown by the router is not a
	// failure.
	Lost func()
}

const (
	// resumeWait is how long a session listens before it sends Down, which would reset the session of the previous
	// process or of a routing daemon.
	resumeWait = 3 * time.Second
	// daemonGracePackets is how many packets of the router, about one a second, a daemon may ignore before the agent
	// takes its session over. A link failure does not count, because no packets arrive.
	daemonGracePackets = 8
	// A session that is suspended polls this often, until the router confirms.
	suspendPolls, suspendPollInterval = 10, 50 * time.Millisecond
)

// session is a running session. Its state belongs to run's goroutine; others use only config, up and the channels.
type session struct {
	config  Config
	socket  *net.UDPConn
	machine machine
	up      atomic.Bool
	packets chan datagram
	facts   hostFacts
	// observing is set while the session sends nothing, because a routing daemon has or may have it.
	observing bool
	// daemonGrace counts down from daemonGracePackets.
	daemonGrace int
	// stop receives how long the router should stay up without packets. 0 shuts the session down.
	stop chan time.Duration
	done chan struct{}
}

func newSession(c Config, socket *net.UDPConn) *session {
	return &session{
		config:  c,
		socket:  socket,
		packets: make(chan datagram, 16),
		stop:    make(chan time.Duration, 1),
		done:    make(chan struct{}),
		machine: machine{
			interval:   c.Interval,
			multiplier: c.Multiplier,
			state:      wire.StateDown,
			resumable:  c.Resume,
			own:        newDiscriminator(),
		},
	}
}

func (s *session) run() {
	defer close(s.done)
	defer func() { _ = s.socket.Close() }()

	m := &s.machine
	transmit, detect := time.NewTimer(0), time.NewTimer(0)
	detect.Stop()
	s.observing = s.host().hasDaemon
	if s.observing || s.config.Resume {
		transmit.Reset(max(resumeWait, 2*s.config.Interval))
	}

	var sent time.Time
	var share float64
	for {
		before := m.state
		due := false

		select {
		case silence := <-s.stop:
			s.end(silence)
			return

		case p := <-s.packets:
			accepted := s.handlePacket(p, transmit, detect)
			if !accepted {
				continue
			}

		case <-detect.C:
			// Unread packets mean that this process was stalled, and not the router.
			if len(s.packets) > 0 {
				detect.Reset(m.interval)
				continue
			}
			if s.observing {
				s.up.Store(false)
				continue
			}
			m.expire()

		case <-transmit.C:
			due = true
			m.resumable = false
		}

		s.observing = false
		s.reportState(before)

		if due || m.state != before {
			s.send(m.packet(false))
			sent = time.Now()
			share = 0.75 + 0.15*rand.Float64() // jitter: RFC 5880 §6.8.7
		}

		transmit.Stop()
		if interval := m.transmitInterval(); interval > 0 {
			transmit.Reset(time.Until(sent.Add(time.Duration(share * float64(interval)))))
		}
	}
}

// handlePacket processes a packet from the router, and reports whether the state machine has accepted it.
func (s *session) handlePacket(p datagram, transmit, detect *time.Timer) (accepted bool) {
	m := &s.machine
	to := m.recipientOf(p, s.config.Hops, s.host)

	// The router has a session with a routing daemon, which the agent's packets could reset.
	routerHasSession := p.State == wire.StateInit || p.State == wire.StateUp
	if to == daemon && routerHasSession {
		transmit.Stop()
		detect.Reset(s.observe(p.BFDHeader))
		return false
	}

	// The daemon's session is down. The agent takes over only if the daemon keeps ignoring the router.
	if to != discard && s.daemonGrace > 0 {
		s.up.Store(false)
		s.daemonGrace--
		if s.daemonGrace == 0 {
			transmit.Reset(0)
		}
		return false
	}

	daemonMayRespond := s.observing && p.YourDiscriminator == 0
	if to != agent || daemonMayRespond {
		return false
	}

	accepted = m.receive(p.BFDHeader)
	if !accepted {
		return false
	}

	detect.Reset(m.detectionTime())
	if p.Poll {
		s.send(m.packet(true))
	}
	return true
}

// reportState publishes the state after an event, and calls Config.Lost if the session has failed.
func (s *session) reportState(before wire.StateType) {
	m := &s.machine
	s.up.Store(m.state == wire.StateUp)

	wentDown := before == wire.StateUp && m.state != wire.StateUp
	shutDownByRouter := m.remote.MyDiscriminator != 0 && m.remote.State == wire.StateAdminDown
	if wentDown && !shutDownByRouter {
		go s.config.Lost()
	}
}

func (s *session) host() hostFacts {
	if time.Since(s.facts.read) > hostFactsLifetime {
		s.facts = readHostFacts(s.config)
	}
	return s.facts
}

// observe leaves the session to a routing daemon, and reports the router's state as its own. If that session fails, the
// router closes the BGP session. observe returns how long that state is valid.
func (s *session) observe(p wire.BFDHeader) time.Duration {
	s.machine.expire()
	s.machine.resumable = false
	s.observing = true
	s.daemonGrace = daemonGracePackets
	s.up.Store(p.State == wire.StateUp)

	interval := max(s.config.Interval, fromMicroseconds(p.DesiredMinTxInterval))
	return max(resumeWait, time.Duration(p.DetectTimeMultiplier)*interval)
}

// end leaves the router up for a time of silence, or shuts the session down.
func (s *session) end(silence time.Duration) {
	m := &s.machine
	if s.observing {
		return
	}
	if silence > 0 && m.resumable {
		return // the router still waits, as the previous process requested
	}

	if silence == 0 || m.state != wire.StateUp {
		m.enter(wire.StateAdminDown, wire.DiagnosticAdministrativelyDown)
		s.send(m.packet(false))
		return
	}

	m.stretch(silence)
	for i := 0; i < suspendPolls && m.polling; i++ {
		// The router keeps sending at the usual rate, because the next process must receive a packet soon.
		p := m.packet(false)
		p.RequiredMinRxInterval = uint32(s.config.Interval.Microseconds())
		s.send(p)

		select {
		case p := <-s.packets:
			if m.recipientOf(p, s.config.Hops, s.host) == agent {
				m.receive(p.BFDHeader)
			}
		case <-time.After(suspendPollInterval):
		}
	}
}

// send ignores errors: the router's timer reports a path that does not work.
func (s *session) send(p wire.BFDHeader) {
	if data, err := p.MarshalBinary(); err == nil {
		_, _ = s.socket.WriteToUDPAddrPort(data, netip.AddrPortFrom(s.config.Router, Port(s.config.Hops)))
	}
}
