package spec

import (
	"cmp"
	"slices"
)

// Severity is how much a problem matters. A greater value is worse.
type Severity int

// The severities. All but Notice alarm: they fail status --check.
const (
	// Notice is worth knowing, or explains another problem.
	Notice Severity = iota + 1
	// Risk may cost traffic later.
	Risk
	// Failure means that a part does not work.
	Failure
	// Outage means that clients are affected.
	Outage
)

// warningKind is what all warnings with one code have in common.
type warningKind struct {
	severity Severity
	// step applies as far as the source of a warning sets none.
	step Step
}

func inLog(severity Severity, advice string) warningKind {
	return warningKind{severity, Inspect(advice, AgentLogCommand)}
}

// inDoctor is for a problem about which doctor shows more, because it reads the firewall, captures adverts, and probes.
func inDoctor(severity Severity, advice string) warningKind {
	return warningKind{severity, Inspect(advice, DoctorCommand)}
}

// ofConfiguration is the kind of a warning that a change to the Terraform configuration ends.
var ofConfiguration = warningKind{Risk, Step{Terraform: true, Command: "terraform plan", Effect: Reads}}

const allowVRRP = "allow VRRP (IP protocol 112) between the directors in both directions, give them the same virtual_router_id " +
	"and authentication, and set unicast = true if the network drops multicast"

// warningKinds has a row for every code.
var warningKinds = map[WarningCode]warningKind{
	WarningNotServed: inLog(Outage, "on that director, check that the service runs and listens on the VIP, that the firewall "+
		"allows its port, and that replies have a route to the clients"),
	WarningSplitBrain:          inDoctor(Outage, allowVRRP),
	WarningMultiplePrimaries:   inLog(Outage, ""),
	WarningConnectionLimit:     {Outage, Inspect("raise upper_threshold, which also counts closed connections, or add real servers", "lvs-agent connections")},
	WarningServingUnknown:      inLog(Risk, "if it lasts, compare the checks of the directors in lvs-agent status --cluster"),
	WarningNotRedundant:        inLog(Risk, "repair that director before the next failover or reboot"),
	WarningDirectorUnreachable: inDoctor(Failure, ""),
	WarningNotActive:           inDoctor(Risk, ""),
	WarningActiveTwice:         inDoctor(Risk, allowVRRP),
	WarningUnconfigured:        {Risk, ApplyAgain()},

	WarningDegraded:             inDoctor(Failure, ""),
	WarningIPVSMissing:          inDoctor(Failure, ""),
	WarningInstanceFault:        inLog(Failure, "repair what it names; the instance then rejoins the election by itself"),
	WarningServiceDegraded:      inLog(Failure, "look for the first error in the agent's log"),
	WarningServiceDown:          inLog(Failure, ""),
	WarningServerUnhealthy:      inLog(Failure, "start or repair the service on that server, or correct the health check"),
	WarningScriptFailing:        inLog(Failure, "start or repair the service that it checks, or correct the check"),
	WarningAnycastNotAdvertised: inLog(Failure, ""),
	WarningBGPSession:           inLog(Failure, "compare the addresses, AS numbers and password with the router's, and allow TCP port 179"),
	WarningDrift:                inLog(Risk, "find what has changed it; the agent restores it, or else terraform apply does"),

	WarningLinkDown:           {Notice, Inspect("", "ip link")},
	WarningAddressMissing:     {Notice, Inspect("", "ip address")},
	WarningServersUnreachable: inLog(Notice, ""),
	WarningSyncUnavailable:    inLog(Notice, ""),

	WarningAdvertsBlocked:       inDoctor(Risk, allowVRRP),
	WarningFirewallDrops:        inDoctor(Risk, "allow that traffic in the director's firewall"),
	WarningHookFails:            inLog(Risk, "repair the hook's program or endpoint"),
	WarningBFDDown:              inLog(Risk, "enable BFD for the director on the router, and allow its UDP port in both directions"),
	WarningNeighborLost:         {Risk, Inspect("", "ip neighbor")},
	WarningDuplicateAddress:     {Risk, Inspect("", "ip neighbor")},
	WarningPacketLoss:           {Risk, Inspect("", "ip -statistics link")},
	WarningNoRoute:              {Risk, Inspect("", "ip route show table all")},
	WarningClientsRemoved:       inDoctor(Risk, "restore the setting, and reload the agent"),
	WarningRevokedTokenAccepted: {Risk, Inspect("", "lvs-agent token list")},
	WarningSettingPending:       {Risk, Offer("to apply it", "lvs-agent upgrade")},
}

// plainWarnings has the remaining codes, by their kind.
var plainWarnings = map[warningKind][]WarningCode{
	inDoctor(Risk, ""): {
		WarningClientsUnanswered, WarningOtherRouters, WarningSyncBlocked, WarningVIPNotAccepted, WarningNotForwarded, WarningServerIgnoresVIP,
	},
	inLog(Risk, ""): {
		WarningStateUnwritable, WarningListenerClosed, WarningCertificateEnds, WarningWebhookCAExpires,
		WarningReloadFailed, WarningCredentialsUnusable, WarningKeyExposed, WarningCAKeyReadable, WarningProgramUnusable,
		WarningBGPPeerRetained, WarningSyncBehind, WarningSyncIncomplete, WarningStale, WarningVIPShared, WarningMissingReference,
		WarningPeerStale, WarningHookDelayed, WarningKeepalivedRuns, WarningKeepalivedUnchecked, WarningShutdownUnitInactive,
		WarningDirectorsDiffer, WarningReplicationStopped, WarningReplicationUnknown, WarningPartialDrain, WarningDefaultRouteLost,
		WarningDefaultRouteDiffers, WarningChangeStaged, WarningInterfaceDown, WarningForwardingLoop, WarningSourceSeparate,
		WarningRouteMissing, WarningRuleMissing, WarningKernelRejects, WarningServersStarting, WarningFailingOpen,
		WarningBackupsActive, WarningCheckCannotRun, WarningCheckInconclusive, WarningCheckStartsProcess, WarningTakeoverFailed,
		WarningDrainInterrupted, WarningNetworkFlapping, WarningCheckFlapping, WarningRestartTooSlow, WarningLineageUnreadable,
		WarningDCSUnreachable, WarningPrimaryCannotWrite, WarningServerCertificateExpires, WarningCheckCertificateExpires,
		WarningDiscoveryStale, WarningDiscoveryRejected, WarningDiscoveryHeld, WarningIntervalTooShort, WarningUnconfirmed,
		WarningServerInMaintenance, WarningVersionMismatch, WarningSyncImpaired, WarningFTPHelperMissing,
	},
	ofConfiguration: {
		WarningSecretRemoved, WarningSecretDiffers, WarningUnicastPeerRouted, WarningPrefixTooShort, WarningVIPOffSubnet,
		WarningObjectLimit, WarningClientsCutOff, WarningNoConnectionSync, WarningNoHealthCheck, WarningNoTracker, WarningPortReuse,
		WarningNATServerRouted, WarningAddressElsewhere, WarningLoneSyncGroup, WarningEqualPriority, WarningWeightTooSmall,
		WarningYieldWithoutTracker, WarningWeightWithoutPreempt, WarningHookStartsTracked, WarningTCPCheckOfMySQL,
		WarningConnReuseMode, WarningClientCertificateEnds, WarningProviderCAExpires, WarningNATOneArmed, WarningNATNeedsForwarding,
		WarningNATServerShared,
	},
}

func (c WarningCode) kind() (_ warningKind, known bool) {
	if kind, found := warningKinds[c]; found {
		return kind, true
	}
	for kind, codes := range plainWarnings {
		if slices.Contains(codes, c) {
			return kind, true
		}
	}

	// The code of a later version must not leave the verdict green.
	return inLog(Risk, ""), false
}

// Severity returns that of all warnings with the code.
func (c WarningCode) Severity() Severity {
	kind, _ := c.kind()
	return kind.severity
}

// Step returns what helps with any warning that has the code.
func (c WarningCode) Step() Step {
	kind, _ := c.kind()
	return kind.step
}

// WithStep completes the step of a warning. A source that sets none advises its whole fix, so that no remedy is lost.
func (w Warning) WithStep() Warning {
	if w.Step.Command != "" {
		return w
	}

	step := w.Code.Step()
	switch _, commands := w.Parts(); {
	case w.Step != Step{}:
		step.Advice, step.Host = w.Step.Advice, w.Step.Host
	case len(commands) == 0:
		step.Advice = cmp.Or(w.Fix, step.Advice)
	case step.Command == AgentLogCommand:
		// The effect of those commands is unknown. Doctor prints them with their conditions.
		step.Command = DoctorCommand
	}

	// Doctor sees only the present.
	if w.Reason == ReasonNotRecent {
		step.Command = AgentLogCommand
	}

	w.Step = step
	return w
}

// WithoutNotices returns a copy with only the warnings that alarm.
func (ws Warnings) WithoutNotices() Warnings {
	return slices.DeleteFunc(slices.Clone(ws), func(w Warning) bool { return w.Code.Severity() == Notice })
}

// WithSteps returns a copy in which every warning has a step.
func (ws Warnings) WithSteps() Warnings {
	ws = slices.Clone(ws)
	for i, w := range ws {
		ws[i] = w.WithStep()
	}
	return ws
}
