// Package serving decides whether clients are served: whether a director can serve a service and is ready for a VIP,
// and whether a service is served and redundant. The agent and the provider share this logic.
//
// The package is pure. It reads snapshots, and visits only the real servers of the services in question.
package serving

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// Verdict is yes, no, or not known.
type Verdict string

// The verdicts.
const (
	Yes     Verdict = spec.VerdictYes
	No      Verdict = spec.VerdictNo
	Unknown Verdict = spec.VerdictUnknown
)

// Reason is the code that explains a verdict.
type Reason string

// Reasons for Yes.
const (
	// OK needs no qualification.
	OK Reason = "ok"
	// BelowQuorum means that the service has lost its quorum, but its remaining servers still take connections.
	BelowQuorum Reason = "below_quorum"
	// AdvertsBlocked means that the second director depends on the API to follow the active one.
	AdvertsBlocked Reason = "adverts_blocked"
	// RouterUnconfirmed means that a router of the holder is not known to have ever responded. The verdict is Unknown if
	// all that used to respond are silent.
	RouterUnconfirmed Reason = "router_unconfirmed"
	// FailedOver means that the second director has given up the VIP on request, and does not preempt.
	FailedOver Reason = "failed_over"
	// Standby means that the second director's database can be promoted. It is also why a holder does not serve.
	Standby Reason = spec.ReasonStandby
)

// Reasons for No.
const (
	// NotConfigured means that the director lacks the service or the VIP.
	NotConfigured Reason = "not_configured"
	// NotProgrammed means that the IPVS table lacks the service or its healthy servers.
	NotProgrammed Reason = "not_programmed"
	// NoRoute means that IPVS has no route to any healthy real server.
	NoRoute Reason = "no_route"
	// NotForwarded means that the director's firewall drops the traffic, or that the director lacks something that source
	// NAT or additional ports need.
	NotForwarded Reason = spec.ReasonNotForwarded
	// NoServers means that the service has no real servers.
	NoServers Reason = "no_servers"
	// NoWeight means that every real server is drained or has weight 0.
	NoWeight Reason = "no_weight"
	// ChecksFail means that every real server that could take connections fails its health check.
	ChecksFail Reason = "checks_fail"
	// FailOpen means that too few servers pass, and connections go to failing ones too.
	FailOpen Reason = "fail_open"
	// BackupServers means that the primary servers are below quorum, and the backup servers take connections.
	BackupServers Reason = "backup_servers"
	// SorryServer means that the sorry server has replaced the real servers.
	SorryServer Reason = "sorry_server"
	// Ineligible means that the VIP's VRRP instance is in fault, or that its route is withdrawn or a last resort.
	Ineligible Reason = "ineligible"
	// Stale means that the director has missed a Terraform write.
	Stale Reason = "stale"
	// TakeoverFailed means that a move to the director was undone, because it did not serve.
	TakeoverFailed Reason = "takeover_failed"
	// SyncBlocked means that the director does not get, cannot send, or is behind with connection sync.
	SyncBlocked Reason = "sync_blocked"
	// Differs means that the second director has other real servers or another endpoint. The verdict is Unknown for a VIP
	// that only the holder lacks.
	Differs Reason = "differs"
	// SourcesDiffer means that the second director keeps discovering other real servers by the same rule.
	SourcesDiffer Reason = "sources_differ"
	// NoHolder means that no director holds or announces the VIP.
	NoHolder Reason = "no_holder"
	// TwoHolders means that several directors hold the VIP.
	TwoHolders Reason = "split_brain"
	// TrackerFails means that a tracker which proves the local service fails.
	TrackerFails Reason = spec.ReasonTrackerFails
	// Superseded means that the director's database accepts writes although a replica of it has been promoted.
	Superseded Reason = "superseded"
	// CutOff means that the director has lost a neighbor on the VIP's network that another director reaches.
	CutOff Reason = spec.ReasonCutOff
	// PathFails and Intercepted mean that a witness cannot connect, or reaches something other than the virtual server.
	PathFails   Reason = spec.ReasonPathFails
	Intercepted Reason = spec.ReasonIntercepted
	// Unanswered means that clients arrive, and that no real server responds to them. Only a report has it.
	Unanswered Reason = "unanswered"
	// WrongSource means that a UDP service responds from another address than the VIP.
	WrongSource Reason = spec.ReasonWrongSource
	// SecondPrimary means that the holder's database is a primary too, and is not known to be superseded.
	SecondPrimary Reason = "second_primary"
	// NotReplicating means that the director's database does not get the writes of the holder's.
	NotReplicating Reason = "not_replicating"
	// NoFailover means that the holder would keep the VIP if its service failed.
	NoFailover Reason = "no_failover"
	// NoStandby means that there is no second director.
	NoStandby Reason = "no_standby"
)

// Reasons for Unknown.
const (
	// ChecksPending means that first check results are outstanding, or not in the IPVS table yet.
	ChecksPending Reason = spec.ReasonChecksPending
	// ChecksPaused means that only_when_active has suspended the checks, so the last failures may be out of date.
	ChecksPaused Reason = "checks_paused"
	// Waiting means that the director is starting up or held back.
	Waiting Reason = "waiting"
	// HolderUnknown means that the snapshots do not show which host receives the traffic.
	HolderUnknown Reason = "holder_unknown"
	// HeldElsewhere means that a host outside the cluster seems to have the VIP.
	HeldElsewhere Reason = "held_elsewhere"
	// TrackerUnproven means that a tracker fails that may only express a preference.
	TrackerUnproven Reason = spec.ReasonTrackerUnproven
	// PathLossy means that only some of a witness's connections succeed.
	PathLossy Reason = spec.ReasonPathLossy
	// WitnessIsolated means that a witness cannot connect, and has no evidence that its own link works.
	WitnessIsolated Reason = spec.ReasonWitnessIsolated
	// VIPRefuses means that no program seems to listen on one of the VIPs.
	VIPRefuses Reason = spec.ReasonVIPRefuses
	// DuplicateAddress means that another host has the VIP too.
	DuplicateAddress Reason = "duplicate_address"
	// Unreachable means that the answer depends on a director without a snapshot.
	Unreachable Reason = "unreachable"
)

// Answer is a verdict with its reason.
type Answer struct {
	Verdict Verdict
	Reason  Reason
	// Detail explains the reason to an operator, and quotes a failing check. It is empty for OK.
	Detail string
	// Director is the member of a Cluster that Detail describes, if there is one.
	Director string
	// Instance is the VRRP instance whose takeover was undone, in the answer about a standby.
	Instance string
}

// String returns the detail, prefixed with the director.
func (a Answer) String() string {
	switch {
	case a.Detail == "":
		return string(a.Reason)
	case a.Director == "":
		return a.Detail
	}
	return "director " + a.Director + ": " + a.Detail
}

func yes() Answer { return Answer{Verdict: Yes, Reason: OK} }

func no(r Reason, detail string) Answer { return Answer{Verdict: No, Reason: r, Detail: detail} }

func unknown(r Reason, detail string) Answer {
	return Answer{Verdict: Unknown, Reason: r, Detail: detail}
}

func (a Answer) on(director string) Answer {
	a.Director = director
	return a
}

// and returns the worse of two answers, or the receiver if they are equally good.
func (a Answer) and(b Answer) Answer {
	if b.severity() > a.severity() {
		return b
	}
	return a
}

// severity orders answers from best to worst. A qualified Yes is worse than a plain one, so its detail is reported.
func (a Answer) severity() int {
	switch {
	case a.Verdict == No:
		return 3
	case a.Verdict == Unknown:
		return 2
	case a.Reason != OK:
		return 1
	}
	return 0
}

// preventsTakeover reports whether a result of CanServe counts against a director that would take over. Paused checks
// do not, because they resume only after the takeover.
func (a Answer) preventsTakeover() bool {
	return a.Verdict != Yes && a.Reason != ChecksPaused
}
