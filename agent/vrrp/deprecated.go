package vrrp

import "net/netip"

// HandOver is the former name of GracefulShutdown.
//
// Deprecated: Use [GracefulShutdown].
type HandOver = GracefulShutdown

// TakePart is the former name of EndFailover.
//
// Deprecated: Use [EndFailover].
type TakePart = EndFailover

// Together is the former name of GroupActivate.
//
// Deprecated: Use [GroupActivate].
type Together = GroupActivate

// Yield is the former name of GroupYield.
//
// Deprecated: Use [GroupYield].
type Yield = GroupYield

// Pulse is the former name of WakeupLatency.
//
// Deprecated: Use [WakeupLatency].
type Pulse = WakeupLatency

// Traces is the former name of Timestamps.
//
// Deprecated: Use [Timestamps].
type Traces = Timestamps

// Tracker is the former name of TrackResult.
//
// Deprecated: Use [TrackResult].
type Tracker = TrackResult

// Oddity is the former name of Mismatch.
//
// Deprecated: Use [Mismatch].
type Oddity = Mismatch

// OddChecksum is the former name of MismatchPseudoHeader.
//
// Deprecated: Use [MismatchPseudoHeader].
const OddChecksum = MismatchPseudoHeader

// OddAddresses is the former name of MismatchAddresses.
//
// Deprecated: Use [MismatchAddresses].
const OddAddresses = MismatchAddresses

// OddInterval is the former name of MismatchInterval.
//
// Deprecated: Use [MismatchInterval].
const OddInterval = MismatchInterval

// OddOwner is the former name of MismatchTwoOwners.
//
// Deprecated: Use [MismatchTwoOwners].
const OddOwner = MismatchTwoOwners

// OddVersion is the former name of MismatchVersion.
//
// Deprecated: Use [MismatchVersion].
const OddVersion = MismatchVersion

// OddAuthentication is the former name of MismatchAuthentication.
//
// Deprecated: Use [MismatchAuthentication].
const OddAuthentication = MismatchAuthentication

// MachineOf is the former name of RestoreMachine.
//
// Deprecated: Use [RestoreMachine].
func MachineOf(s MachineState) *Machine { return RestoreMachine(s) }

// OpenTraces is the former name of OpenTimestamps.
//
// Deprecated: Use [OpenTimestamps].
func OpenTraces(path string) (*Timestamps, error) { return OpenTimestamps(path) }

// Await is the former name of PrepareTakeOver.
//
// Deprecated: Use [Engine.PrepareTakeOver].
func (e *Engine) Await() <-chan struct{} { return e.PrepareTakeOver() }

// TakePart is the former name of EndFailover.
//
// Deprecated: Use [Engine.EndFailover].
func (e *Engine) TakePart(name string) error { return e.EndFailover(name) }

// Acceptance is PacketFilter with its former method name.
//
// Deprecated: Use [PacketFilter].
type Acceptance interface {
	Refuse(addresses []netip.Addr) error
}

type acceptanceFilter struct{ Acceptance }

func (a acceptanceFilter) DropPacketsTo(addresses []netip.Addr) error { return a.Refuse(addresses) }

// applyDeprecated fills unset fields from their deprecated counterparts.
func (c *Config) applyDeprecated() {
	if c.Timestamps == nil {
		c.Timestamps = c.Traces
	}
	if c.PacketFilter == nil && c.Acceptance != nil {
		c.PacketFilter = acceptanceFilter{c.Acceptance}
	}
}

// Aside is the former name of FailedOver.
//
// Deprecated: Use [Machine.FailedOver].
func (m *Machine) Aside() bool { return m.FailedOver() }

// Remember is the former name of Snapshot.
//
// Deprecated: Use [Machine.Snapshot].
func (m *Machine) Remember() MachineState { return m.Snapshot() }
