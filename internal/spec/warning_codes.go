package spec

// WarningCode identifies a type of warning. Codes are part of the API and of the provider's meant attribute, so a
// released code never changes. The guide "Warnings" describes each. The names of doctor's causes are codes too.
type WarningCode string

// Codes of warnings about a director.
const (
	WarningStateUnwritable      WarningCode = "state_unwritable"
	WarningListenerClosed       WarningCode = "listener_closed"
	WarningCertificateEnds      WarningCode = "certificate_ends"
	WarningWebhookCAExpires     WarningCode = "webhook_ca_expires"
	WarningReloadFailed         WarningCode = "reload_failed"
	WarningClientsRemoved       WarningCode = "clients_removed"
	WarningCredentialsUnusable  WarningCode = "credentials_unusable"
	WarningRevokedTokenAccepted WarningCode = "revoked_token_accepted"
	WarningSettingPending       WarningCode = "setting_pending"
	WarningKeyExposed           WarningCode = "key_exposed"
	WarningCAKeyReadable        WarningCode = "ca_key_readable"
	WarningProgramUnusable      WarningCode = "program_unusable"
	WarningBGPPeerRetained      WarningCode = "bgp_peer_retained"
	WarningSyncBlocked          WarningCode = "sync_blocked"
	WarningSyncBehind           WarningCode = "sync_behind"
	WarningSyncUnavailable      WarningCode = "sync_unavailable"
	WarningSyncImpaired         WarningCode = "sync_impaired"
	WarningSyncIncomplete       WarningCode = "sync_incomplete"
	WarningStale                WarningCode = "stale"
	WarningVIPShared            WarningCode = "vip_shared"
	WarningMissingReference     WarningCode = "missing_reference"
	WarningPeerStale            WarningCode = "peer_stale"
	WarningBFDDown              WarningCode = "bfd_down"
	WarningHookFails            WarningCode = "hook_fails"
	WarningHookDelayed          WarningCode = "hook_delayed"
	WarningPacketLoss           WarningCode = "packet_loss"
	WarningKeepalivedRuns       WarningCode = "keepalived_runs"

	WarningShutdownUnitInactive WarningCode = "shutdown_unit_inactive"
)

// Codes of the problems in Serving.
const (
	WarningNotServed           WarningCode = "not_served"
	WarningServingUnknown      WarningCode = "serving_unknown"
	WarningSplitBrain          WarningCode = "split_brain"
	WarningNotRedundant        WarningCode = "not_redundant"
	WarningDirectorsDiffer     WarningCode = "directors_differ"
	WarningMultiplePrimaries   WarningCode = "multiple_primaries"
	WarningReplicationStopped  WarningCode = "replication_stopped"
	WarningReplicationUnknown  WarningCode = "replication_unknown"
	WarningPartialDrain        WarningCode = "partial_drain"
	WarningDirectorUnreachable WarningCode = "director_unreachable"
	WarningDefaultRouteLost    WarningCode = "default_route_lost"
	WarningDefaultRouteDiffers WarningCode = "default_route_differs"
)

// Codes of warnings in the status of an object.
const (
	WarningVIPNotAccepted    WarningCode = "vip_not_accepted"
	WarningChangeStaged      WarningCode = "change_staged"
	WarningOtherRouters      WarningCode = "other_routers"
	WarningAdvertsBlocked    WarningCode = "adverts_blocked"
	WarningInterfaceDown     WarningCode = "interface_down"
	WarningForwardingLoop    WarningCode = "forwarding_loop"
	WarningNoRoute           WarningCode = "no_route"
	WarningNotForwarded      WarningCode = "not_forwarded"
	WarningClientsUnanswered WarningCode = "clients_unanswered"
	WarningFirewallDrops     WarningCode = "firewall_drops"
	WarningSourceSeparate    WarningCode = "source_nat_separate"
	WarningRouteMissing      WarningCode = "route_missing"
	WarningRuleMissing       WarningCode = "rule_missing"
	WarningFTPHelperMissing  WarningCode = "ftp_helper_missing"
	WarningKernelRejects     WarningCode = "kernel_rejects"

	WarningServersStarting          WarningCode = "servers_starting"
	WarningFailingOpen              WarningCode = "failing_open"
	WarningBackupsActive            WarningCode = "backups_active"
	WarningCheckCannotRun           WarningCode = "check_cannot_run"
	WarningCheckInconclusive        WarningCode = "check_inconclusive"
	WarningCheckStartsProcess       WarningCode = "check_starts_process"
	WarningNeighborLost             WarningCode = "neighbor_lost"
	WarningDuplicateAddress         WarningCode = "duplicate_address"
	WarningTakeoverFailed           WarningCode = "takeover_failed"
	WarningDrainInterrupted         WarningCode = "drain_interrupted"
	WarningNetworkFlapping          WarningCode = "network_flapping"
	WarningCheckFlapping            WarningCode = "check_flapping"
	WarningRestartTooSlow           WarningCode = "restart_too_slow"
	WarningLineageUnreadable        WarningCode = "lineage_unreadable"
	WarningDCSUnreachable           WarningCode = "dcs_unreachable"
	WarningPrimaryCannotWrite       WarningCode = "primary_cannot_write"
	WarningServerCertificateExpires WarningCode = "server_certificate_expires"
	WarningCheckCertificateExpires  WarningCode = "check_certificate_expires"
)

// Codes of the warnings about discovery.
const (
	WarningDiscoveryStale    WarningCode = "discovery_stale"
	WarningDiscoveryRejected WarningCode = "discovery_rejected"
	WarningDiscoveryHeld     WarningCode = "discovery_held"
)

// Codes of warnings from a dry run.
const (
	WarningSecretRemoved     WarningCode = "secret_removed"
	WarningSecretDiffers     WarningCode = "secret_differs"
	WarningIntervalTooShort  WarningCode = "interval_too_short"
	WarningUnicastPeerRouted WarningCode = "unicast_peer_routed"
	WarningPrefixTooShort    WarningCode = "prefix_too_short"
	WarningVIPOffSubnet      WarningCode = "vip_off_subnet"
	WarningObjectLimit       WarningCode = "object_limit"
	WarningClientsCutOff     WarningCode = "clients_cut_off"
)

// Codes of advice on what a pair is not protected against.
const (
	WarningNoConnectionSync WarningCode = "no_connection_sync"
	WarningNoHealthCheck    WarningCode = "no_health_check"
	WarningNoTracker        WarningCode = "no_tracker"
	WarningPortReuse        WarningCode = "port_reuse"
)

// WarningKeepalivedUnchecked is in a dry run and in the log. The status has it only if the agent lacks permission to read the file.
const WarningKeepalivedUnchecked WarningCode = "keepalived_unchecked"

// WarningUnconfirmed is in the response to a verified write that had no witness.
const WarningUnconfirmed WarningCode = "unconfirmed"

// Codes of warnings in the response to the write that gives a service its first servers, or its first of that kind.
const (
	WarningNATServerRouted    WarningCode = "nat_server_routed"
	WarningNATOneArmed        WarningCode = "nat_one_armed"
	WarningNATNeedsForwarding WarningCode = "nat_needs_forwarding"
	WarningServerIgnoresVIP   WarningCode = "server_ignores_vip"
)

// Codes of warnings that clients derive from the state of an object.
const (
	WarningInstanceFault        WarningCode = "instance_fault"
	WarningServiceDegraded      WarningCode = "service_degraded"
	WarningServiceDown          WarningCode = "service_down"
	WarningServerUnhealthy      WarningCode = "server_unhealthy"
	WarningScriptFailing        WarningCode = "script_failing"
	WarningServerInMaintenance  WarningCode = "server_in_maintenance"
	WarningAnycastNotAdvertised WarningCode = "anycast_not_advertised"
	WarningBGPSession           WarningCode = "bgp_session"
	WarningAddressElsewhere     WarningCode = "address_elsewhere"
	WarningLoneSyncGroup        WarningCode = "lone_sync_group"
)

// Codes of the problems that status and the page derive from the statuses of the directors.
const (
	WarningDegraded           WarningCode = "degraded"
	WarningIPVSMissing        WarningCode = "ipvs_missing"
	WarningDrift              WarningCode = "drift"
	WarningNotActive          WarningCode = "not_active"
	WarningActiveTwice        WarningCode = "active_twice"
	WarningUnconfigured       WarningCode = "unconfigured"
	WarningConnectionLimit    WarningCode = "connection_limit"
	WarningLinkDown           WarningCode = "link_down"
	WarningAddressMissing     WarningCode = "address_missing"
	WarningServersUnreachable WarningCode = "servers_unreachable"
)

// Codes of warnings that the provider derives from its configuration and its directors.
const (
	WarningEqualPriority         WarningCode = "equal_priority"
	WarningWeightTooSmall        WarningCode = "weight_too_small"
	WarningYieldWithoutTracker   WarningCode = "yield_without_tracker"
	WarningWeightWithoutPreempt  WarningCode = "weight_without_preempt"
	WarningHookStartsTracked     WarningCode = "hook_starts_tracked"
	WarningNATServerShared       WarningCode = "nat_server_shared"
	WarningTCPCheckOfMySQL       WarningCode = "tcp_check_of_mysql"
	WarningConnReuseMode         WarningCode = "conn_reuse_mode" // never reported, but valid in meant
	WarningVersionMismatch       WarningCode = "version_mismatch"
	WarningClientCertificateEnds WarningCode = "client_certificate_ends"
	WarningProviderCAExpires     WarningCode = "provider_ca_expires"
)

// fixSeparator returns what joins message and fix. The released text of two warnings has a semicolon.
func (c WarningCode) fixSeparator() string {
	if c == WarningForwardingLoop || c == WarningIntervalTooShort {
		return "; "
	}
	return ": "
}
