// Package stacks runs the shipped modules with the software that people put behind a VIP, and injects faults under a
// client. Each subdirectory describes the stacks of one program. See README.md.
package stacks

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/container"
)

// Step changes a site. It returns an error unless the change has taken effect.
type Step func(context.Context, *Site) error

// Stack is a service on the directors, with the two ways to give it a VIP that are compared.
type Stack struct {
	Name      string
	Directors int
	Runtime   container.Runtime

	// Start configures and starts the service, so that d1 can serve clients.
	Start Step
	// Configuration is Terraform code without the provider. The shipped modules are in ../modules.
	Configuration string
	Peer          Peer

	// NewSession returns a client of the VIP.
	NewSession func(*Site) Session
	// Stored returns the IDs of the requests that the database at an address has. It is nil if requests write nothing.
	Stored func(ctx context.Context, s *Site, address string) (map[int]bool, error)
	// DownloadsFrom is the address of ServeDownloads, if connections should survive a fault.
	DownloadsFrom string

	Faults []Fault
}

// Peer is the program that people use for a stack in place of the agent.
type Peer struct {
	Name string
	// Start starts it on all directors.
	Start Step
	// SendsAdverts is set if it uses VRRP.
	SendsAdverts bool
}

// Session sends one request at a time, through Site.Dial. It reconnects after a failure.
type Session interface {
	// Request returns the name of the director that served it, and gives up when ctx expires. A write stores id.
	Request(ctx context.Context, id int) (server string, err error)
	Close()
}

// Fault is something that happens to a healthy site on which d1 serves. It must leave d2's agent running, which reports
// the status.
type Fault struct {
	Name   string
	Inject Step
	// Watch is how long the client continues after Inject, at least. It continues longer until the outcome is as expected.
	Watch time.Duration
	// SplitsBrain is set if two directors may hold the VIP for a time.
	SplitsBrain bool
	// AgentOnly is set if the fault has no counterpart with the peer.
	AgentOnly bool

	Server Outcome
	// Limit is nil if the cost is only compared with the peer's.
	Limit *Cost
	// Primary is the address of the database that must have the writes in the end. It defaults to the VIP.
	Primary string
	// Recovers is whether status must report that all is well in the end. Otherwise it must report a problem.
	Recovers bool
	// Unverifiable is set if no check can tell whether the client is served. The final status must then report that as unknown.
	Unverifiable bool
	// Mentions is a regular expression that the final status must match.
	Mentions string
	// BreaksDownloads marks a control, in which some downloads must break. Otherwise all must survive.
	BreaksDownloads bool
}

// Cost is the most that a fault may cost. Gap is 0 if the fault itself determines it.
type Cost struct {
	Gap  time.Duration
	Lost int
}

// WritesIn returns how many writes the client can send in some time.
func WritesIn(d time.Duration) int { return int(d / requestPace) }

// Outcome says which director must serve the client after a fault.
type Outcome int

const (
	// Moves requires a single move, to a director other than d1.
	Moves Outcome = iota
	// Stays requires d1 throughout.
	Stays
	// Undisturbed is Stays without a failed request or a lost write.
	Undisturbed
	// Anywhere accepts any director.
	Anywhere
	// Nowhere is for a fault that the service itself does not recover from.
	Nowhere
)
