// Package serving decides whether clients are served: whether a director can serve a service and is ready for a VIP,
// and whether a service is served and redundant. The agent and the provider share this logic.
//
// The package is pure. It reads snapshots, and visits only the real servers of the services in question.
package serving

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// Reasons for Yes.
const (
	// OK needs no qualification.
	OK spec.Reason = spec.ReasonOK
	// BelowQuorum means that the service has lost its quorum, but its remaining servers still take connections.
	BelowQuorum spec.Reason = "below_quorum"
	// AdvertsBlocked means that the second director depends on the API to follow the active one.
	AdvertsBlocked spec.Reason = "adverts_blocked"
	// RouterUnconfirmed means that a router of the holder is not known to have ever responded. The verdict is Unknown if
	// all that used to respond are silent.
	RouterUnconfirmed spec.Reason = "router_unconfirmed"
	// Standby means that the second director's database can be promoted. It is also why a holder does not serve.
	Standby spec.Reason = spec.ReasonStandby
)

// Reasons for No.
const (
	// NotConfigured means that the director lacks the service or the VIP.
	NotConfigured spec.Reason = "not_configured"
	// NotProgrammed means that the IPVS table lacks the service or its healthy servers.
	NotProgrammed spec.Reason = "not_programmed"
	// NoRoute means that IPVS has no route to any healthy real server.
	NoRoute spec.Reason = "no_route"
	// NotForwarded means that the director's firewall drops the traffic, or that the director lacks something that source
	// NAT or additional ports need.
	NotForwarded spec.Reason = spec.ReasonNotForwarded
	// NoServers means that the service has no real servers.
	NoServers spec.Reason = "no_servers"
	// NoWeight means that every real server is drained or has weight 0.
	NoWeight spec.Reason = "no_weight"
	// ChecksFail means that every real server that could take connections fails its health check.
	ChecksFail spec.Reason = "checks_fail"
	// FailOpen means that too few servers pass, and connections go to failing ones too.
	FailOpen spec.Reason = "fail_open"
	// BackupServers means that the primary servers are below quorum, and the backup servers take connections.
	BackupServers spec.Reason = "backup_servers"
	// SorryServer means that the sorry server has replaced the real servers.
	SorryServer spec.Reason = "sorry_server"
	// Ineligible means that the VIP's VRRP instance is in fault, or that its route is withdrawn or a last resort.
	Ineligible spec.Reason = "ineligible"
	// Stale means that the director has missed a Terraform write.
	Stale spec.Reason = "stale"
	// TakeoverFailed means that a move to the director was undone, because it did not serve.
	TakeoverFailed spec.Reason = "takeover_failed"
	// SyncBlocked means that the director does not get, cannot send, or is behind with connection sync.
	SyncBlocked spec.Reason = "sync_blocked"
	// Differs means that the second director has other real servers or another endpoint. The verdict is Unknown for a VIP
	// that only the holder lacks.
	Differs spec.Reason = "differs"
	// SourcesDiffer means that the second director keeps discovering other real servers by the same rule.
	SourcesDiffer spec.Reason = "sources_differ"
	// NoHolder means that no director holds or announces the VIP.
	NoHolder spec.Reason = "no_holder"
	// TwoHolders means that several directors hold the VIP.
	TwoHolders spec.Reason = "split_brain"
	// TrackerFails means that a tracker which proves the local service fails.
	TrackerFails spec.Reason = spec.ReasonTrackerFails
	// Superseded means that the director's database accepts writes although a replica of it has been promoted.
	Superseded spec.Reason = "superseded"
	// CutOff means that the director has lost a neighbor on the VIP's network that another director reaches.
	CutOff spec.Reason = spec.ReasonCutOff
	// PathFails and Intercepted mean that a witness cannot connect, or reaches something other than the virtual server.
	PathFails   spec.Reason = spec.ReasonPathFails
	Intercepted spec.Reason = spec.ReasonIntercepted
	// Unanswered means that clients arrive, and that no real server responds to them. Only a report has it.
	Unanswered spec.Reason = "unanswered"
	// WrongSource means that a UDP service responds from another address than the VIP.
	WrongSource spec.Reason = spec.ReasonWrongSource
	// SecondPrimary means that the holder's database is a primary too, and is not known to be superseded.
	SecondPrimary spec.Reason = "second_primary"
	// NotReplicating means that the director's database does not get the writes of the holder's.
	NotReplicating spec.Reason = "not_replicating"
	// NoFailover means that the holder would keep the VIP if its service failed.
	NoFailover spec.Reason = "no_failover"
	// NoStandby means that there is no second director.
	NoStandby spec.Reason = "no_standby"
)

// Reasons for Unknown.
const (
	// ChecksPending means that first check results are outstanding, or not in the IPVS table yet.
	ChecksPending spec.Reason = spec.ReasonChecksPending
	// ChecksPaused means that only_when_active has suspended the checks, so the last failures may be out of date.
	ChecksPaused spec.Reason = "checks_paused"
	// Waiting means that the director is starting up or held back.
	Waiting spec.Reason = "waiting"
	// HolderUnknown means that the snapshots do not show which host receives the traffic.
	HolderUnknown spec.Reason = "holder_unknown"
	// HeldElsewhere means that a host outside the cluster seems to have the VIP.
	HeldElsewhere spec.Reason = "held_elsewhere"
	// TrackerUnproven means that a tracker fails that may only express a preference.
	TrackerUnproven spec.Reason = spec.ReasonTrackerUnproven
	// PathLossy means that only some of a witness's connections succeed.
	PathLossy spec.Reason = spec.ReasonPathLossy
	// WitnessIsolated means that a witness cannot connect, and has no evidence that its own link works.
	WitnessIsolated spec.Reason = spec.ReasonWitnessIsolated
	// VIPRefuses means that no program seems to listen on one of the VIPs.
	VIPRefuses spec.Reason = spec.ReasonVIPRefuses
	// DuplicateAddress means that another host has the VIP too.
	DuplicateAddress spec.Reason = "duplicate_address"
	// Unreachable means that the answer depends on a director without a snapshot.
	Unreachable spec.Reason = "unreachable"
)

func yes() spec.Answer { return spec.Answer{Verdict: spec.VerdictYes, Reason: OK} }

func no(r spec.Reason, detail string) spec.Answer {
	return spec.Answer{Verdict: spec.VerdictNo, Reason: r, Detail: detail}
}

func unknown(r spec.Reason, detail string) spec.Answer {
	return spec.Answer{Verdict: spec.VerdictUnknown, Reason: r, Detail: detail}
}

// preventsTakeover reports whether a result of CanServe counts against a director that would take over. Paused checks
// do not, because they resume only after the takeover.
func preventsTakeover(a spec.Answer) bool {
	return a.Verdict != spec.VerdictYes && a.Reason != ChecksPaused
}
