package vrrp

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
)

// This file exports the state machine. The engine uses package election directly.

// Machine is the state machine of one virtual router (RFC 9568 §6.4).
type Machine struct {
	stateMachine
	actions []Action
}

type stateMachine = election.Machine

type (
	// MachineState is a serializable snapshot of a Machine.
	MachineState election.MachineState
	// Parameters configure a Machine.
	Parameters election.Parameters
)

// NewMachine returns a state machine in the initialize state.
func NewMachine(p Parameters) *Machine {
	return &Machine{stateMachine: *election.NewMachine(election.Parameters(p))}
}

// RestoreMachine reverses Machine.Snapshot.
func RestoreMachine(s MachineState) *Machine {
	return &Machine{stateMachine: *election.RestoreMachine(election.MachineState(s))}
}

// Snapshot returns the complete state.
func (m *Machine) Snapshot() MachineState { return MachineState(m.stateMachine.Snapshot()) }

// Parameters returns the current parameters.
func (m *Machine) Parameters() Parameters { return Parameters(m.stateMachine.Parameters()) }

// Step handles an event and returns the actions, which are valid until the next Step.
func (m *Machine) Step(now time.Duration, ev Event) []Action {
	m.actions = m.actions[:0]
	for _, action := range m.stateMachine.Step(now, ev.event()) {
		switch a := action.(type) {
		case election.SendAdvert:
			m.actions = append(m.actions, SendAdvert(a))
		case election.Acquire:
			m.actions = append(m.actions, Acquire(a))
		case election.Announce:
			m.actions = append(m.actions, Announce(a))
		case election.Release:
			m.actions = append(m.actions, Release(a))
		case election.ReleaseAfterTakeover:
			m.actions = append(m.actions, ReleaseAfterTakeover(a))
		}
	}
	return m.actions
}

// SkewTime returns Skew_Time of version 3.
func SkewTime(priority uint8, activeInterval time.Duration) time.Duration {
	return election.SkewTime(priority, activeInterval)
}

// ActiveDownInterval returns Active_Down_Interval of version 3.
func ActiveDownInterval(priority uint8, activeInterval time.Duration) time.Duration {
	return election.ActiveDownInterval(priority, activeInterval)
}

// SkewTime returns Skew_Time for this version and priority.
func (p Parameters) SkewTime(activeInterval time.Duration) time.Duration {
	return election.Parameters(p).SkewTime(activeInterval)
}

// ActiveDownInterval returns Active_Down_Interval for this version and priority.
func (p Parameters) ActiveDownInterval(activeInterval time.Duration) time.Duration {
	return election.Parameters(p).ActiveDownInterval(activeInterval)
}

// Event is an input of a Machine.
type Event interface{ event() election.Event }

type (
	// Startup joins the election.
	Startup election.Startup
	// Resume continues as the active router after a restart.
	Resume election.Resume
	// Shutdown leaves the election and releases the VIPs immediately.
	Shutdown election.Shutdown
	// GracefulShutdown leaves the election and keeps the VIPs until another router is active.
	GracefulShutdown election.GracefulShutdown
	// Failover gives up the active role and stops preempting.
	Failover election.Failover
	// EndFailover allows preemption again.
	EndFailover election.EndFailover
	// GroupActivate activates a ready member of a sync group.
	GroupActivate election.GroupActivate
	// GroupYield makes an active member of a sync group a backup.
	GroupYield election.GroupYield
	// Fault leaves the election until the next Startup.
	Fault election.Fault
	// Timer reports that the deadline may have passed.
	Timer election.Timer
	// Advert is a valid advert from another router.
	Advert election.Advert
	// Configure changes the parameters.
	Configure struct{ Parameters }
)

func (e Startup) event() election.Event          { return election.Startup(e) }
func (e Resume) event() election.Event           { return election.Resume(e) }
func (e Shutdown) event() election.Event         { return election.Shutdown(e) }
func (e GracefulShutdown) event() election.Event { return election.GracefulShutdown(e) }
func (e Failover) event() election.Event         { return election.Failover(e) }
func (e EndFailover) event() election.Event      { return election.EndFailover(e) }
func (e GroupActivate) event() election.Event    { return election.GroupActivate(e) }
func (e GroupYield) event() election.Event       { return election.GroupYield(e) }
func (e Fault) event() election.Event            { return election.Fault(e) }
func (e Timer) event() election.Event            { return election.Timer(e) }
func (e Advert) event() election.Event           { return election.Advert(e) }

func (e Configure) event() election.Event {
	return election.Configure{Parameters: election.Parameters(e.Parameters)}
}

// Action is an output of a Machine.
type Action interface{ action() }

type (
	// SendAdvert sends an advert.
	SendAdvert election.SendAdvert
	// Acquire adds and announces the VIPs.
	Acquire election.Acquire
	// Announce announces the VIPs again.
	Announce election.Announce
	// Release removes the VIPs.
	Release election.Release
	// ReleaseAfterTakeover removes the VIPs once the new active router has announced them.
	ReleaseAfterTakeover election.ReleaseAfterTakeover
)

func (SendAdvert) action()           {}
func (Acquire) action()              {}
func (Announce) action()             {}
func (Release) action()              {}
func (ReleaseAfterTakeover) action() {}
