package overview

import (
	"fmt"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Traffic is whether a real server gets new clients from the director that has them, and why.
type Traffic struct {
	// Gets is unknown while the status does not show the IPVS table.
	Gets   spec.Verdict
	Reason TrafficReason
	// Text is a phrase for the reason, with its counts, and with how the other directors differ.
	Text string
	// Differs means that some directors lack the server or its drain, so that a failover changes its traffic.
	Differs bool

	// Drain is set if any director drains the server, and Left counts the connections that it waits for.
	Drain *spec.DrainState
	Left  uint64
	// Undo is the command that ends a maintenance.
	Undo string

	// refuses is that of spec.ConnectionLimit.
	refuses bool
}

// TrafficReason is the code of a Traffic.
type TrafficReason string

// The reasons for which a server gets new clients.
const (
	InService TrafficReason = "in_service"
	SlowStart TrafficReason = "slow_start"
	FailOpen  TrafficReason = "fail_open"
)

// The reasons for which it gets none.
const (
	Maintenance   TrafficReason = "maintenance"
	Leaving       TrafficReason = "leaving"
	AtLimit       TrafficReason = "at_limit"
	Paused        TrafficReason = "paused"
	FailedCheck   TrafficReason = "failed_check"
	AwaitsCheck   TrafficReason = "awaits_check"
	WrongRole     TrafficReason = "wrong_role"
	SorryServer   TrafficReason = "sorry_server"
	UnusedBackup  TrafficReason = "unused_backup"
	DatabaseFull  TrafficReason = "database_full"
	ZeroWeight    TrafficReason = "zero_weight"
	NotProgrammed TrafficReason = "not_programmed"
)

// Staged is the reason for which it is unknown: the previous configuration serves until a change is complete.
const Staged TrafficReason = "staged"

// Sign is neutral for a server that is idle by design.
func (t Traffic) Sign() Sign {
	switch {
	case t.Differs, t.Reason == FailOpen, t.Reason == AtLimit, t.Reason == Paused, t.Reason == DatabaseFull, t.Reason == SorryServer:
		return SignWarn
	case t.Reason == FailedCheck:
		return SignBad
	case t.Drain != nil:
		return SignLeave
	case t.Gets == spec.VerdictYes:
		return SignOK
	}
	return ""
}

// trafficOf needs the reports of the directors with clients first. directors is how many have the virtual server.
func trafficOf(address string, reports []serverReport, directors int) Traffic {
	t := Traffic{Gets: spec.VerdictNo, Reason: NotProgrammed, Text: "not in the IPVS table"}
	for i, r := range reports {
		if !r.carries {
			break
		}
		if own := r.traffic(); i == 0 || own.Gets == spec.VerdictYes && t.Gets != spec.VerdictYes {
			t = own
		}
		t.Left = max(t.Left, r.ConnectionsLeft)
	}

	if i := slices.IndexFunc(reports, func(r serverReport) bool { return r.Drain != nil }); i >= 0 {
		t.Drain = reports[i].Drain
	}
	if on := directorsOf(reports, serverReport.inMaintenance); len(on) > 0 {
		t.Undo = fmt.Sprintf("lvs-agent drain --undo %s %s", reports[0].name, shellWord(address))
		if len(on) < len(reports) {
			t.Differs, t.Text = true, t.Text+"; drained only on "+listOf(on)
		}
	}

	// The directors finish a removal one after the other.
	if len(reports) < directors && t.Reason != Leaving && t.Drain == nil {
		t.Differs, t.Text = true, t.Text+"; only on "+listOf(directorsOf(reports, func(serverReport) bool { return true }))
	}
	return t
}

// shellWord quotes the brackets of an IPv6 address, which a shell takes for a pattern.
func shellWord(address string) string {
	if address[0] == '[' {
		return "'" + address + "'"
	}
	return address
}

func (r serverReport) inMaintenance() bool {
	return r.Drain != nil && r.Drain.Kind == spec.DrainMaintenance
}

func (r serverReport) traffic() Traffic {
	gets := func(reason TrafficReason, text string) Traffic {
		return Traffic{Gets: spec.VerdictYes, Reason: reason, Text: text}
	}

	switch {
	case !r.service.StagedUntil.IsZero():
		return Traffic{Gets: spec.VerdictUnknown, Reason: Staged, Text: "unknown during a staged change"}
	case r.Weight == 0:
		reason, text := r.whyWithoutWeight()
		if clients := r.returningClients(); clients > 0 {
			text += ", " + spec.Count(clients, "persistent client")
		}
		return Traffic{Gets: spec.VerdictNo, Reason: reason, Text: text}
	case r.Limit.Reached:
		text := "at " + limitText(r.RealServerStatus)
		if r.PersistentConnections > 0 {
			text += "; keeps " + spec.Count(r.PersistentConnections, "persistent client")
		}
		return Traffic{Gets: spec.VerdictNo, Reason: AtLimit, Text: text, refuses: r.Limit.Refuses}
	case !r.Healthy && r.service.FailingOpen:
		return gets(FailOpen, "failing open")
	case r.SlowStart:
		return gets(SlowStart, "slow start")
	}
	return gets(InService, "in service")
}

func (r serverReport) whyWithoutWeight() (TrafficReason, string) {
	health := HealthOn(r.RealServerState)
	switch {
	case r.inMaintenance():
		return Maintenance, fmt.Sprintf("in maintenance, %d left", r.ConnectionsLeft)
	case r.Drain != nil:
		return Leaving, fmt.Sprintf("leaving, %d left", r.ConnectionsLeft)
	case health == Unhealthy:
		return FailedCheck, "failed check"
	case r.Paused != "":
		return Paused, "paused: " + r.Paused
	case health == Unchecked:
		return AwaitsCheck, "awaits its first check"
	case health == OtherRole:
		return WrongRole, "other database role"
	case r.service.Standby != "", r.service.State == spec.ServiceDegraded:
		return NotProgrammed, "not in the IPVS table"
	case r.service.SorryServer:
		return SorryServer, "replaced by the sorry server"
	case r.Backup && !r.service.BackupsActive:
		return UnusedBackup, "backup server, standing by"
	case r.Check != nil && r.Check.Full:
		return DatabaseFull, "database is full"
	}
	return ZeroWeight, "weight 0"
}

// returningClients counts those that persistence still sends to a server with weight 0.
func (r serverReport) returningClients() uint64 {
	if expires, known := r.director.Status.IPVSSettings.Sysctls[recommended.ExpireQuiescentTemplate]; known && expires == 0 {
		return r.PersistentConnections
	}
	return r.ReturningClients
}
