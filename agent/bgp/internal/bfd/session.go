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

// session is a running session.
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
		config: c, socket: socket, packets: make(chan datagram, 16), stop: make(chan time.Duration, 1), done: make(chan struct{}),
		machine: machine{interval: c.Interval, multiplier: c.Multiplier, state: wire.StateDown, resumable: c.Resume,
			own: newDiscriminator()},
	}
}

func (s *session) run() {
	defer close(s.done)
	defer func() { _ = s.socket.Close() }()
	m := &s.machine
	transmit, detect := time.NewTimer(0), time.NewTimer(0)
	detect.Stop()
	if s.observing = s.host().hasDaemon; s.observing || s.config.Resume {
		transmit.Reset(max(resumeWait, 2*s.config.Interval))
	}
	var sent time.Time
	var share float64
	for {
		before, due := m.state, false
		select {
		case silence := <-s.stop:
			s.end(silence)
			return
		case p := <-s.packets:
			to := m.recipientOf(p, s.config.Hops, s.host)
			if to == daemon && (p.State == wire.StateInit || p.State == wire.StateUp) {
				transmit.Stop()
				detect.Reset(s.observe(p.BFDHeader))
				continue
			}
			if to != discard && s.daemonGrace > 0 {
				s.up.Store(false)
				if s.daemonGrace--; s.daemonGrace == 0 {
					transmit.Reset(0)
				}
				continue
			}
			daemonMayRespond := s.observing && p.YourDiscriminator == 0
			if to != agent || daemonMayRespond || !m.receive(p.BFDHeader) {
				continue
			}
			detect.Reset(m.detectionTime())
			if p.Poll {
				s.send(m.packet(true))
			}
		case <-detect.C:
			if len(s.packets) > 0 { // this process was stalled, not the router
				detect.Reset(m.interval)
				continue
			}
			if s.observing {
				s.up.Store(false)
				continue
			}
			m.expire()
		case <-transmit.C:
			due, m.resumable = true, false
		}
		s.observing = false
		s.up.Store(m.state == wire.StateUp)
		if before == wire.StateUp && m.state != wire.StateUp && (m.remote.MyDiscriminator == 0 || m.remote.State != wire.StateAdminDown) {
			go s.config.Lost()
		}
		if due || m.state != before {
			s.send(m.packet(false))
			sent, share = time.Now(), 0.75+0.15*rand.Float64() // jitter: RFC 5880 §6.8.7
		}
		transmit.Stop()
		if interval := m.transmitInterval(); interval > 0 {
			transmit.Reset(time.Until(sent.Add(time.Duration(share * float64(interval)))))
		}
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
	s.observing, s.machine.resumable, s.daemonGrace = true, false, daemonGracePackets
	s.up.Store(p.State == wire.StateUp)
	return max(resumeWait, time.Duration(p.DetectTimeMultiplier)*max(s.config.Interval, fromMicroseconds(p.DesiredMinTxInterval)))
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
		p := m.packet(false)
		p.RequiredMinRxInterval = uint32(s.config.Interval.Microseconds()) // the next process must receive a packet from the router soon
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
