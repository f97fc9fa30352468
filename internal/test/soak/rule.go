package soak

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"time"
)

// A rule is something that has to hold whatever happens. Each is in a file of its own, rule_NAME.go, and in the list
// below.
type rule struct {
	name        string
	description string
	// watch is called some twenty times a second, and returns what is broken or "".
	watch func(*site, observation) string
	// settles is polled after all faults have cleared, until it returns "". Any other result after the recovery time is a violation.
	settles func(context.Context, *site) string
	// rests is called once when all that settles has settled, and returns all that is broken.
	rests func(context.Context, *site) []string
}

// recovery is how long everything may take to be as it is wanted after the last fault.
const recovery = 15 * time.Second

// rules returns all that there are, for one run: they remember what they saw.
func rules() []rule {
	return []rule{
		oneHolder(), someHolder(), served(),
		writesPersist(), tableIsWanted(), addressesAreWanted(), statusIsWanted(),
		nothingGrows(), logIsExplained(),
	}
}

// observation is what is seen at one time.
type observation struct {
	at        time.Duration           // by the clock of the run
	holders   map[netip.Addr][]string // the hosts that have each virtual address, by name
	responses map[string]int          // number of responses from each service
}

// ListRules returns a line for each rule.
func ListRules() string {
	var b strings.Builder
	for _, r := range rules() {
		fmt.Fprintf(&b, "  %-18s %s\n", r.name, r.description)
	}
	return b.String()
}
