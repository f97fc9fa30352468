// Package bfd implements BFD in asynchronous mode (RFC 5880, RFC 5881, RFC 5883), without authentication or echo.
//
// Unlike the BGP library's BFD, a session stays up while one process hands over to the next. That matters because BIRD drops
// a neighbor's routes whenever BFD leaves the Up state, even during a graceful restart.
package bfd

import (
	"math"
	"time"

	wire "github.com/osrg/gobgp/v4/pkg/packet/bfd"
)

// slowInterval is the minimum transmit interval of a session that is not up (RFC 5880 §6.8.3).
const slowInterval = time.Second

// machine is the state machine of one session. It does no I/O and keeps no time.
//
// It starts Down, goes to Init when the router reports Down, and is Up once the router has confirmed it (RFC 5880 §6.2). It
// returns to Down when the router reports a failure or falls silent. It enters AdminDown only when the session ends.
type machine struct {
	interval   time.Duration
	multiplier uint8

	state      wire.StateType
	diagnostic wire.DiagnosticType
	own        uint32
	// remote is the last packet from the router. It is zero once the router is forgotten.
	remote wire.BFDHeader
	// polling is set until the router has confirmed changed timers.
	polling bool
	// resumable is set until the first packet: the router may still be up with the previous process.
	resumable bool
}

// receive processes a packet as in RFC 5880 §6.8.6, and reports whether it was accepted.
func (m *machine) receive(p wire.BFDHeader) bool {
	unsupported := p.Version != 1 || p.Multipoint || p.AuthPresent
	malformed := p.DetectTimeMultiplier == 0 || p.MyDiscriminator == 0
	if unsupported || malformed {
		return false
	}

	// The router is still up with the previous process. With that process's discriminator, this packet leads from Init to Up.
	if m.resumable && p.State == wire.StateUp && p.YourDiscriminator != 0 {
		m.own = p.YourDiscriminator
		m.state = wire.StateInit
	}

	// Only a router that is down may omit this session's discriminator.
	down := p.State == wire.StateDown || p.State == wire.StateAdminDown
	firstContact := down && p.YourDiscriminator == 0
	if p.YourDiscriminator != m.own && !firstContact {
		return false
	}

	m.remote = p
	m.resumable = false
	if p.Final {
		m.polling = false
	}

	m.followRouter(p.State)
	return true
}

// followRouter makes the transition for the state that the router reports.
func (m *machine) followRouter(remote wire.StateType) {
	switch remote {
	case wire.StateAdminDown:
		if m.state != wire.StateDown {
			m.enter(wire.StateDown, wire.DiagnosticNeighborSignaledSessionDown)
		}
	case wire.StateDown:
		switch m.state {
		case wire.StateUp:
			m.enter(wire.StateDown, wire.DiagnosticNeighborSignaledSessionDown)
		case wire.StateDown:
			m.enter(wire.StateInit, wire.DiagnosticNoDiagnostic)
		}
	case wire.StateInit:
		if m.state != wire.StateUp {
			m.enter(wire.StateUp, wire.DiagnosticNoDiagnostic)
		}
	case wire.StateUp:
		if m.state == wire.StateInit {
			m.enter(wire.StateUp, wire.DiagnosticNoDiagnostic)
		}
	}
}

// expire records that the detection time has passed without a packet.
func (m *machine) expire() {
	m.remote = wire.BFDHeader{}
	if m.state != wire.StateDown {
		m.enter(wire.StateDown, wire.DiagnosticControlDetectionTimeExpired)
	}
}

func (m *machine) enter(state wire.StateType, why wire.DiagnosticType) {
	m.state = state
	m.diagnostic = why

	// Coming up changes the transmit interval, which requires a poll sequence (RFC 5880 §6.8.3).
	m.polling = state == wire.StateUp
}

// stretch makes the router's detection time at least this long.
func (m *machine) stretch(silence time.Duration) {
	m.multiplier = math.MaxUint8
	m.polling = true
	m.interval = max(m.interval, silence/math.MaxUint8+time.Millisecond)
}

func (m *machine) desiredInterval() time.Duration {
	if m.state == wire.StateUp {
		return m.interval
	}
	return max(m.interval, slowInterval)
}

// transmitInterval returns the time between periodic packets before jitter, or 0 if the router wants none.
func (m *machine) transmitInterval() time.Duration {
	if m.remote.MyDiscriminator != 0 && m.remote.RequiredMinRxInterval == 0 {
		return 0
	}
	return max(m.desiredInterval(), fromMicroseconds(m.remote.RequiredMinRxInterval))
}

func (m *machine) detectionTime() time.Duration {
	return time.Duration(m.remote.DetectTimeMultiplier) * max(m.interval, fromMicroseconds(m.remote.DesiredMinTxInterval))
}

// packet returns a periodic packet, or the response to a poll.
func (m *machine) packet(final bool) wire.BFDHeader {
	return wire.BFDHeader{
		Version:               1,
		State:                 m.state,
		Diagnostic:            m.diagnostic,
		Poll:                  m.polling && !final,
		Final:                 final,
		DetectTimeMultiplier:  m.multiplier,
		MyDiscriminator:       m.own,
		YourDiscriminator:     m.remote.MyDiscriminator,
		DesiredMinTxInterval:  uint32(m.desiredInterval().Microseconds()),
		RequiredMinRxInterval: uint32(m.interval.Microseconds()),
	}
}

func fromMicroseconds(n uint32) time.Duration { return time.Duration(n) * time.Microsecond }
