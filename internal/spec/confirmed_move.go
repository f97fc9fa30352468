package spec

import (
	"net/netip"
	"time"
)

// MovePhase is what is known about the successor after a failover or a preemption.
type MovePhase string

// The phases of a Move. All but the first are final.
const (
	// MoveConfirming means that the successor's hooks or the probes are still running.
	MoveConfirming MovePhase = "confirming"
	// MoveConfirmed means that every endpoint that worked before the move works on the successor.
	MoveConfirmed MovePhase = "confirmed"
	// MoveUnconfirmed means that there is no evidence either way, which is not an alarm.
	MoveUnconfirmed MovePhase = "unconfirmed"
	// MoveUndone means that the successor did not serve, and gave the VIPs up again.
	MoveUndone MovePhase = "undone"
	// MoveFailed means that the successor did not serve, and that the VIPs could not return.
	MoveFailed MovePhase = "failed"
)

// Move is the result of a failover or a preemption. The former holder and its successor both report it.
type Move struct {
	Phase  MovePhase `json:"phase" enum:"confirming,confirmed,unconfirmed,undone,failed"`
	Began  time.Time `json:"began" doc:"identifies the move, by the clock of the former holder"`
	Detail string    `json:"detail,omitempty" doc:"the evidence, or why there is none"`
}

// Failed reports whether the successor turned out not to serve.
func (m Move) Failed() bool { return m.Phase == MoveUndone || m.Phase == MoveFailed }

// Failure explains a move that has Failed to the operator who requested it.
func (m Move) Failure(instance string) string {
	if m.Phase == MoveUndone {
		return "the failover was undone, because " + m.Detail + "; " + FixFailedTakeover(instance)
	}
	return m.Detail + "; check its listening addresses, firewall, routes and hooks"
}

// MoveBaseline is what a former holder served before a move, which its successor has to serve too.
type MoveBaseline struct {
	Began     time.Time        `json:"began" doc:"identifies the move"`
	Endpoints []netip.AddrPort `json:"endpoints,omitempty" doc:"those that a witness reached"`
}

// EventMoveUndone means that a director did not serve after a failover or a preemption, and gives the VIPs up again.
const EventMoveUndone EventType = "move_undone"

// FixFailedTakeover returns the next step for a director that has a FailedTakeover.
func FixFailedTakeover(instance string) string {
	return "check the director's listening addresses, firewall, routes and hooks, and then run lvs-agent failover --undo " + instance + " there"
}
