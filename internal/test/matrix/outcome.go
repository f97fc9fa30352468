package matrix

import (
	"fmt"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Side is one of the two configurations of a row.
type Side string

// The sides.
const (
	Defaults Side = "defaults"
	// Plain has recommended = false, and the sysctls without which plain IPVS would not work.
	Plain Side = "plain"
)

// Clients is how many clients a site has. Each has its own address, and wants one response a second.
const Clients = 6

// Outcome is what the clients of one side got, from the event on, and what status reported at the end.
type Outcome struct {
	// Rejection is the error with which a director rejected the service or its change.
	Rejection string
	// UnservedBefore counts the clients without a response in the seconds before the event.
	UnservedBefore int
	// Exposure is the share of those seconds' responses that came from the busiest server.
	Exposure float64

	// Lost counts the requests without a successful response in time.
	Lost int
	// Delayed counts the successful requests whose connection had to repeat a packet.
	Delayed int
	// Broken counts the lasting connections that ended in an error, other than those in BrokenNew.
	Broken int
	// BrokenNew counts those that were opened in the last seconds before a crash.
	BrokenNew int
	// Moved counts the clients whose server changed from the first move of the VIP on.
	Moved int

	// Stranded counts the clients that still lost requests at the end.
	Stranded int
	// OnDrained counts the clients that still used a drained server at the end.
	OnDrained int
	// ServesNewClient means that a client with a new address got a response at the end.
	ServesNewClient bool
	// ReachesServer means that a client connected to the own address of a nat server, through a director.
	ReachesServer bool

	Status Status
}

// Status is what a director reports about its cluster.
type Status struct {
	// Served is its verdict on the service.
	Served spec.Verdict
	// IsWell means that lvs-agent status --cluster --check passes, and Summary is its first line.
	IsWell  bool
	Summary string
}

// String lists the counts that are not zero.
func (o Outcome) String() string {
	if o.Rejection != "" {
		return "rejected"
	}

	parts := []string{fmt.Sprintf("%d lost", o.Lost)}
	for _, count := range []struct {
		n    int
		what string
	}{
		{o.Delayed, "delayed"}, {o.Broken + o.BrokenNew, "broken"}, {o.Stranded, "stranded"}, {o.UnservedBefore, "never served"},
	} {
		if count.n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", count.n, count.what))
		}
	}
	return strings.Join(parts, ", ")
}
