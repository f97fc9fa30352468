package matrix

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Kind is a way in which a row fails.
type Kind string

// The defaults lose more than plain IPVS.
const (
	LosesMore  Kind = "loses more"
	DelaysMore Kind = "delays more"
	BreaksMore Kind = "breaks more"
)

// The defaults break the guarantee.
const (
	Rejected       Kind = "rejects a correct change"
	NeverServes    Kind = "does not serve"
	CostsRequests  Kind = "costs requests"
	Breaks         Kind = "breaks connections"
	BreaksNew      Kind = "breaks new connections"
	Strands        Kind = "strands clients"
	MovesClients   Kind = "moves persistent clients"
	IgnoresDrain   Kind = "ignores a drain"
	ExposesServers Kind = "exposes the servers"
)

// Status disagrees with the clients, on either side.
const (
	MissesOutage Kind = "status misses an outage"
	FalseAlarm   Kind = "status raises a false alarm"
)

// Finding is one failure of a row.
type Finding struct {
	Kind   Kind
	Side   Side
	Detail string
}

func (f Finding) String() string { return fmt.Sprintf("%s: %s: %s", f.Side, f.Kind, f.Detail) }

// findings collects those of one side.
type findings struct {
	side Side
	all  []Finding
}

func (f *findings) addIf(isFound bool, kind Kind, detail string) {
	if isFound {
		f.all = append(f.all, Finding{Kind: kind, Side: f.side, Detail: detail})
	}
}

// Judge returns the failures that one run of a row shows.
func Judge(r Row, defaults, plain Outcome) []Finding {
	return slices.Concat(judgeDefaults(r, defaults, plain), judgeStatus(r, Defaults, defaults), judgeStatus(r, Plain, plain))
}

func judgeDefaults(r Row, defaults, plain Outcome) []Finding {
	f := findings{side: Defaults}

	// Either of these would cause most other findings too.
	namesRemedy := r.Has(NoIPv6Forward) && strings.Contains(defaults.Rejection, "ipv6_forward")
	switch {
	case defaults.Rejection != "":
		f.addIf(!namesRemedy, Rejected, defaults.Rejection)
	case defaults.UnservedBefore > 0:
		f.addIf(true, NeverServes, fmt.Sprintf("%d of %d clients get no response before the event", defaults.UnservedBefore, Clients))
	default:
		f.compare(defaults, plain)
		f.checkGuarantee(r, defaults)
	}
	return f.all
}

const (
	// phaseMargin is what two equal sites can differ by: an event falls anywhere in the 2 s between two checks.
	phaseMargin = 2 * Clients
	// moveMargin allows each client one request that was on its way while the VIP moved.
	moveMargin = Clients
	// newConnectionsMargin is how many connections the kernel may not have reported to sync yet.
	newConnectionsMargin = 2
)

func (f *findings) compare(defaults, plain Outcome) {
	// A scheduler may have put more clients on the failed server of one site by chance.
	scale := 1.0
	if plain.Exposure > 0 {
		scale = max(1, defaults.Exposure/plain.Exposure)
	}

	check := func(kind Kind, what string, ours, theirs, margin int) {
		f.addIf(float64(ours) > float64(theirs)*scale+float64(margin), kind, fmt.Sprintf("%d %s, against %d", ours, what, theirs))
	}
	check(LosesMore, "requests", defaults.Lost, plain.Lost, phaseMargin)
	check(DelaysMore, "requests", defaults.Delayed, plain.Delayed, phaseMargin)

	// Resetting a client that would otherwise hang is no loss.
	if defaults.Lost >= plain.Lost {
		check(BreaksMore, "connections", defaults.Broken+defaults.BrokenNew, plain.Broken+plain.BrokenNew, 1)
	}
}

func (f *findings) checkGuarantee(r Row, o Outcome) {
	clients := func(n int, what string) string { return fmt.Sprintf("%d of %d clients %s", n, Clients, what) }

	f.addIf(r.mustLoseNothing() && o.Lost > moveMargin, CostsRequests, fmt.Sprintf("%d are lost", o.Lost))
	f.addIf(r.mustKeepConnections() && o.Broken > 0, Breaks, clients(o.Broken, "lose theirs"))
	f.addIf(o.BrokenNew > newConnectionsMargin, BreaksNew, clients(o.BrokenNew, "lose theirs"))
	f.addIf(r.mustRecover() && o.Stranded > 0, Strands, clients(o.Stranded, "still fail at the end"))
	f.addIf(r.Has(Persistent) && o.Moved > 0, MovesClients, clients(o.Moved, "change their server with the VIP"))
	f.addIf(r.mustLeaveDrained() && o.OnDrained > 0, IgnoresDrain, clients(o.OnDrained, "still use the server"))
	f.addIf(r.mustHideServers() && o.ReachesServer, ExposesServers, "a client connects to a server's own address")
}

func judgeStatus(r Row, side Side, o Outcome) []Finding {
	if o.Rejection != "" {
		return nil
	}

	servesAll := o.Stranded == 0 && o.ServesNewClient
	servesNone := o.Stranded == Clients && !o.ServesNewClient
	hidesOutage := servesNone && o.Status.Served == spec.VerdictYes
	hidesFailure := o.Stranded > 0 && o.Status.IsWell && r.canNotice(side)
	inventsOutage := servesAll && o.Status.Served == spec.VerdictNo
	inventsFailure := servesAll && !o.Status.IsWell && r.endsIntact(side)

	f := findings{side: side}
	detail := fmt.Sprintf("%d of %d clients fail, served is %q, and status prints %q", o.Stranded, Clients, o.Status.Served, o.Status.Summary)
	f.addIf(hidesOutage || hidesFailure, MissesOutage, detail)
	f.addIf(inventsOutage || inventsFailure, FalseAlarm, detail)
	return f.all
}
