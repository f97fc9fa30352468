package spec

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Object is a director's response for one object: its spec and its status.
type Object[Spec, State any] struct {
	Spec   Spec   `json:"spec"`
	Status State  `json:"status"`
	ETag   string `json:"etag" doc:"strong entity tag of the canonical spec, quotes included"`
	// Unresolved is set only in a dry run.
	Unresolved FieldErrors `json:"unresolved,omitempty" doc:"dry run: references to objects that do not exist yet"`
	// Warnings and WarningDetails are set in a dry run, a verified write and a snapshot. Set them with SetWarnings.
	Warnings       FieldErrors `json:"warnings,omitempty" doc:"warning_details as text"`
	WarningDetails Warnings    `json:"warning_details,omitempty" doc:"dry run: likely mistakes in the request; snapshot: problems of the running object"`
	// Secrets is set only in a dry run.
	Secrets map[string]SecretFate `json:"secrets,omitempty" doc:"dry run: what happens to the secrets that the request omits, by JSON pointer: kept, removed, or none if no secret is stored"`
}

// Desired returns the object's spec.
func (o Object[Spec, State]) Desired() Spec { return o.Spec }

func (o Object[Spec, State]) reportedETag() string { return o.ETag }

// Snapshot has the specs and states of all objects of a director. It has no counters, so that its ETag does not change
// with the traffic.
type Snapshot struct {
	Name           string                                             `json:"name"`
	Version        string                                             `json:"version"`
	Revision       uint64                                             `json:"revision"`
	VRRPInstances  map[string]Object[VRRPInstance, VRRPInstanceState] `json:"vrrp_instances"`
	VirtualServers map[string]VirtualServerSnapshot                   `json:"virtual_servers"`
	CheckScripts   map[string]Object[CheckScript, CheckScriptState]   `json:"check_scripts"`
	IPVSSettings   *Object[IPVSSettings, IPVSSettingsState]           `json:"ipvs_settings,omitzero"`
	Drift          []Drift                                            `json:"drift"`
	Ownerships     OwnershipReports                                   `json:"ownerships" doc:"the Terraform resources that own the objects: by kind and name, and for real servers also by address:port"`
	WarningFields
	Addresses []netip.Addr `json:"addresses,omitempty" doc:"this host's own addresses, excluding virtual and loopback addresses"`
	Verifies  bool         `json:"verifies,omitzero" doc:"the agent supports the header Verify-Change"`
	MovesVIPs bool         `json:"moves_vips,omitzero" doc:"a move of a VIP between objects is planned or incomplete"`
	Partners  Partners     `json:"partners,omitzero" doc:"endpoints of the other directors by name, as set by Terraform"`

	MissedChanges []MissedChange    `json:"missed_changes,omitempty" doc:"Terraform writes that other directors have missed"`
	Unmanaged     []UnmanagedObject `json:"unmanaged,omitempty" doc:"objects that were created through the API, and that no Terraform resource manages"`
	JustWritten   []Subject         `json:"just_written,omitempty" doc:"VRRP instances and anycast addresses that changed in the last 30 s, so that other directors may still differ"`
	DefaultRoutes DefaultRoutes     `json:"default_routes,omitempty" doc:"the host's default routes by family; omitted if they are not watched"`

	DerivedSync       *DerivedSyncState `json:"derived_sync,omitzero" doc:"connection sync over the API; omitted if no virtual server needs it"`
	RevertedDrift     RevertedDrifts    `json:"reverted_drift,omitzero" doc:"changes by other programs that the agent has undone in about the last day; a restart forgets them"`
	UnmanagedServices []string          `json:"unmanaged_services,omitempty" doc:"as ipvs.unmanaged_services in the status"`

	// Limited is set by the client if its token is limited to some real servers.
	Limited bool `json:"-"`
	AnycastObjects
}

// VirtualServerSnapshot is a virtual server with its real servers, by address:port.
type VirtualServerSnapshot struct {
	Object[VirtualServer, VirtualServerState]
	RealServers map[string]Object[RealServer, RealServerState] `json:"real_servers"`
	// RealServerGroup is set if the real servers form a group.
	RealServerGroup bool `json:"real_server_group,omitzero" doc:"the real servers are a group: they are only changed together"`
	EditPlanned     bool `json:"edit_planned,omitzero" doc:"a Terraform plan has announced a compound edit, so other plans must announce theirs too"`

	Discovery *Discovery `json:"discovery,omitzero" doc:"the rule by which the group finds the real servers"`

	// A caller cannot compute these from specs with placeholders. See Snapshot.WithHashesOfHidden.
	HiddenEditTag   string `json:"edit_tag,omitempty" doc:"if the virtual server has hidden values: its hash for updates in a plan note"`
	HiddenGroupETag string `json:"group_etag,omitempty" doc:"if its real servers have hidden values: the ETag of their group"`
}

// Status is the current runtime state of a director.
type Status struct {
	Name      string `json:"name"`
	Version   string `json:"version"`
	Dataplane string `json:"dataplane" enum:"kernel,memory"`
	Degraded  string `json:"degraded,omitempty" doc:"why the agent cannot read its desired state: it leaves the kernel unchanged, stays out of elections and rejects changes"`
	WarningFields
	Certificates   []Certificate                  `json:"certificates,omitempty" doc:"those that the API's listener needs"`
	RevokedTokens  int                            `json:"revoked_tokens,omitzero" doc:"how many revocations the token file records; /v1/revocations checks them"`
	IPVS           IPVSStatus                     `json:"ipvs"`
	Facts          Facts                          `json:"facts" doc:"facts about the host; empty with the memory data plane"`
	Addresses      []netip.Addr                   `json:"addresses,omitempty" doc:"this host's own addresses, excluding virtual and loopback addresses"`
	Revision       uint64                         `json:"revision" doc:"of the desired state: how many changes it has seen"`
	Events         EventsStatus                   `json:"events"`
	VRRPInstances  map[string]VRRPInstanceStatus  `json:"vrrp_instances"`
	VirtualServers map[string]VirtualServerStatus `json:"virtual_servers"`
	CheckScripts   map[string]CheckScriptStatus   `json:"check_scripts"`
	IPVSSettings   IPVSSettingsState              `json:"ipvs_settings" doc:"current settings of this host, managed or not"`
	DerivedSysctls []DerivedSysctl                `json:"derived_sysctls,omitempty" doc:"kernel settings that recommended virtual servers need"`
	Unforwarded    []UnforwardedServer            `json:"unforwarded,omitempty" doc:"for each address family, the first nat server whose responses this host does not forward"`
	AnycastStatus
	Hooks map[string]HookStatus `json:"hooks,omitempty" doc:"hooks that have had a notification since the agent started, by kind, object and name: vrrp_instance/web/pager"`
	Drift []Drift               `json:"drift"`

	DefaultRoutes DefaultRoutes     `json:"default_routes,omitempty" doc:"the host's default routes by family; omitted if they are not watched"`
	MissedChanges []MissedChange    `json:"missed_changes,omitempty" doc:"Terraform writes that other directors have missed"`
	DerivedSync   *DerivedSyncState `json:"derived_sync,omitzero" doc:"connection sync over the API; omitted if no virtual server needs it"`
	RevertedDrift RevertedDrifts    `json:"reverted_drift,omitzero" doc:"changes by other programs that the agent has undone in about the last day; a restart forgets them"`
}

// UnrepairedDrift returns the drift that still exists.
func (s Status) UnrepairedDrift() []Drift {
	return slices.DeleteFunc(slices.Clone(s.Drift), func(d Drift) bool { return !d.Repaired.IsZero() })
}

// IPVSStatus reports whether IPVS is available in the kernel.
type IPVSStatus struct {
	Available bool   `json:"available"`
	Version   string `json:"version,omitempty" doc:"version of the kernel's IPVS, such as 1.2.1"`
	Reason    string `json:"reason,omitempty" doc:"why it is not available, and what to load"`
	// ForeignServices are never touched.
	ForeignServices []string `json:"foreign_services,omitempty" doc:"services in the kernel's table that this agent does not manage, such as tcp/192.0.2.200:80"`
	// UnmanagedServices are likely mistakes. Services on other addresses are not, because a host may have a second balancer.
	UnmanagedServices []string `json:"unmanaged_services,omitempty" doc:"the foreign services on the address of a virtual server; empty while keepalived or kube-proxy may manage them"`
}

// InstanceState is a state of a VRRP instance: RFC 9568's three, and fault.
type InstanceState string

// The states of an instance.
const (
	InstanceInitialize InstanceState = "initialize"
	InstanceBackup     InstanceState = "backup"
	InstanceActive     InstanceState = "active"
	InstanceFault      InstanceState = "fault"
)

// VRRPInstanceState is the state of an instance.
type VRRPInstanceState struct {
	State             InstanceState `json:"state" enum:"initialize,backup,active,fault," doc:"empty in a dry run of a create"`
	Reason            string        `json:"reason,omitempty" doc:"why it is in fault, or what a backup waits for before it may become active"`
	EffectivePriority int           `json:"effective_priority" doc:"the priority with the weights of what is tracked"`
	Since             time.Time     `json:"since,omitzero" doc:"time of the last change of state"`
	ActiveRouter      string        `json:"active_router,omitempty" doc:"primary address of the router whose advert was last received, or of this one if it is active"`
	SyncGroup         string        `json:"sync_group,omitempty" enum:"complete,incomplete" doc:"incomplete while the instance is the only member of its sync group, which then has no effect"`
	Failover          bool          `json:"failover,omitzero" doc:"it failed over on request, and does not preempt until the other router leaves or the failover is deleted"`
	AdvertsBlocked    bool          `json:"adverts_blocked,omitzero" doc:"the active director's adverts do not reach another director, which follows it through its API instead; set on both"`
	LocalService      Answer        `json:"local_service,omitzero" doc:"why this director does not serve the VIPs, or may not, according to its trackers, hooks and firewall; omitted if nothing is wrong"`
	Drain             VIPDrain      `json:"drain,omitzero" doc:"on a former holder with drain_timeout: what becomes of the connections from before the move"`
	Move              Move          `json:"move,omitzero" doc:"whether the successor served after the latest failover or preemption from or to this director"`
	FailedTakeover    string        `json:"failed_takeover,omitempty" doc:"the evidence for which a move to this director was undone; it takes over only from a failed director until the instance is changed or its failover is deleted"`
	Network           NetworkState  `json:"network,omitzero" doc:"a neighbor that no longer responds to ARP or NDP, on a network of the instance or its sync group; omitted if nothing is wrong"`
	Path              Answer        `json:"path,omitzero" doc:"on the active director: whether another director can connect to the service ports"`
	ShuttingDown      bool          `json:"shutting_down,omitzero" doc:"its host is shutting down, so it takes over only as a last resort"`
	Reboot            RebootPhase   `json:"reboot,omitempty" enum:"draining,serving,stopping" doc:"what its host's reboot waits for: open connections, a successor, or nothing"`
	PlannedPriority   int           `json:"planned_priority,omitzero" doc:"on the active director: the lower effective priority that a write is about to give it"`
	Resigning         bool          `json:"resigning,omitzero" doc:"in initialize: it has resigned for a failover or a stop, and serves the VIPs until a successor is active"`

	Wait   BackupWait `json:"wait,omitempty" enum:"takeover,preemption" doc:"on a backup with a reason: whether that prevents any takeover, or only a preemption"`
	Ruling Ruling     `json:"ruling,omitzero" doc:"why this backup does not preempt, or why this holder keeps VIPs that it would rather give up"`

	Derived *DerivedInstance `json:"derived,omitzero" doc:"with recommended: the values that the director uses for what the spec omits"`

	UncheckedFrom InstanceState `json:"unchecked_from,omitempty" enum:"initialize,backup" doc:"in a fault that only awaits the first result of a check, and that hooks are not notified of: the state before it"`
}

// RebootPhase is how far a host's reboot is. It is empty for a poweroff.
type RebootPhase string

// The host's services keep running until RebootStopping.
const (
	RebootDraining RebootPhase = "draining"
	RebootServing  RebootPhase = "serving"
	RebootStopping RebootPhase = "stopping"
)

// States of a sync group.
const (
	SyncGroupComplete   = "complete"
	SyncGroupIncomplete = "incomplete"
)

// VRRPInstanceStatus adds the counters.
type VRRPInstanceStatus struct {
	VRRPInstanceState
	VirtualAddresses  []netip.Prefix    `json:"virtual_addresses,omitempty" doc:"those that the active router has"`
	Interface         string            `json:"interface,omitempty" doc:"the network interface of its adverts"`
	VirtualMAC        string            `json:"virtual_mac,omitempty" doc:"the virtual router's MAC, where the instance has virtual_mac"`
	VirtualInterface  string            `json:"virtual_interface,omitempty" doc:"the network interface that has it and carries the addresses; it is down while the instance is not active"`
	Trackers          []TrackerStatus   `json:"trackers,omitempty" doc:"results of the check scripts, interfaces and virtual servers that it tracks"`
	Terms             []Term            `json:"terms,omitzero" doc:"the last five periods in which this director held the VIPs, and the last one in which it served, oldest first"`
	AdvertsSent       uint64            `json:"adverts_sent"`
	AdvertsUnsent     uint64            `json:"adverts_unsent" doc:"adverts that the kernel did not accept"`
	AdvertsReceived   uint64            `json:"adverts_received"`
	BecameActive      uint64            `json:"became_active"`
	UnplannedMoves    uint64            `json:"unplanned_moves,omitzero" doc:"times that it lost the VIPs to a fault, a yield or a reduced priority, or took them from a silent router"`
	AddressesRestored uint64            `json:"addresses_restored" doc:"virtual addresses that were missing while the instance was active, and were restored"`
	AddressesEvicted  uint64            `json:"addresses_evicted,omitzero" doc:"virtual addresses that were on an interface while the instance was not active, and were removed"`
	Drops             map[string]uint64 `json:"drops,omitempty" doc:"adverts that were dropped, by reason"`
	Oddities          map[string]uint64 `json:"oddities,omitempty" doc:"adverts, accepted or dropped, that show a configuration mismatch with another router: checksum_rfc5798, virtual_router_id, address_list, interval, two_owners, version, authentication, ttl, destination, own, peer, checksum, count, address, hmac_missing, hmac_key, hmac_clock, hmac_replay, hmac_unexpected"`
	WarningFields
}

// VirtualServerState is the state of a service: up while its servers that are up reach its quorum.
type VirtualServerState struct {
	State           string `json:"state" enum:"up,down,degraded," doc:"degraded: the kernel does not match the desired state, reason explains why, and the agent retries; empty in a dry run of a create"`
	Reason          string `json:"reason,omitempty" doc:"why it is degraded"`
	LiveWeight      int    `json:"live_weight" doc:"sum of the weights of the servers that are up, which the quorum is measured against"`
	SorryServer     bool   `json:"sorry_server,omitzero" doc:"the sorry server gets the traffic instead of the real servers"`
	FailingOpen     bool   `json:"failing_open,omitzero" doc:"too few servers pass their health checks, so failing servers get traffic too"`
	BackupsActive   bool   `json:"backups_active,omitzero" doc:"the primary servers are below quorum, so backup servers get traffic"`
	Standby         string `json:"standby,omitempty" doc:"why the service is not in the kernel's table although nothing is wrong: the director is not active in the VRRP instance that it follows"`
	AddressMissing  bool   `json:"address_missing,omitzero" doc:"no VRRP instance or anycast address has the VIP, and nothing else has put it on this host"`
	AddressReleased bool   `json:"address_released,omitzero" doc:"the address is missing because the configuration gave it up between 5 s and 15 minutes ago, and no keepalived runs that could take it"`
	NoRoute         string `json:"no_route,omitempty" doc:"why IPVS has no route to any of the healthy real servers"`
	NotForwarded    string `json:"not_forwarded,omitempty" doc:"why this director does not forward the traffic: its firewall drops it, or source NAT or additional ports do not work"`
	Path            Answer `json:"path,omitzero" doc:"on the director that has the VIP: whether another director can connect to the service"`
	// Unanswered is only for reports. Elections and applies must not depend on it.
	Unanswered string `json:"unanswered,omitempty" doc:"on the director that has the VIP: why clients arrive, but no real server responds to them"`

	Discovery *DiscoveryState `json:"discovery,omitzero" doc:"set if the real servers come from DNS or a file"`

	StagedUntil      time.Time        `json:"staged_until,omitzero" doc:"set while a change is incomplete: the status describes the previous configuration; at this time the change is rolled back if it can be, and otherwise it stays incomplete"`
	StageAwaitsWrite bool             `json:"stage_awaits_write,omitzero" doc:"a verified write of the unchanged virtual server retries the staged change"`
	StagedEndpoint   string           `json:"staged_endpoint,omitempty" doc:"with staged_until: where the previous configuration serves, such as tcp:192.0.2.100:80"`
	StagedAddress    string           `json:"staged_address,omitempty" doc:"with staged_until: the VIP of the previous configuration"`
	StagedMethod     ForwardingMethod `json:"staged_forwarding_method,omitempty" doc:"with staged_until: the forwarding_method of the previous configuration"`
}

// Fallback describes what the virtual server uses for lack of healthy primary servers, or returns "".
func (s VirtualServerState) Fallback() string {
	switch {
	case s.FailingOpen:
		return "failing open: unhealthy servers get traffic"
	case s.BackupsActive:
		return "primary servers below quorum: backup servers get traffic"
	case s.SorryServer:
		return "quorum lost: the sorry server gets traffic"
	}
	return ""
}

// States of a virtual server.
const (
	ServiceUp       = "up"
	ServiceDown     = "down"
	ServiceDegraded = "degraded"
)

// VirtualServerStatus adds the servers.
type VirtualServerStatus struct {
	VirtualServerState
	Identity Identity `json:"identity" doc:"the service's identity in the kernel"`
	// Scheduler, AdditionalPorts and SourceAddress are those of the configuration that runs.
	Scheduler       string                      `json:"scheduler,omitempty"`
	AdditionalPorts []string                    `json:"additional_ports,omitempty"`
	SourceAddress   netip.Addr                  `json:"source_nat_address,omitzero" doc:"what real servers see instead of the client's address"`
	AllowedNetworks int                         `json:"allowed_networks,omitzero" doc:"number of networks in clients.allow; omitted if all clients are accepted"`
	Traffic         Traffic                     `json:"traffic" doc:"the kernel's counters, including removed servers"`
	RealServers     map[string]RealServerStatus `json:"real_servers"`
	Derived         *DerivedService             `json:"derived,omitzero" doc:"with recommended: the values that the director uses for what the spec omits"`
	WarningFields
}

// Extras describes the optional features that the service uses, or returns "".
func (s VirtualServerStatus) Extras() string {
	var parts []string
	if len(s.AdditionalPorts) > 0 {
		parts = append(parts, "also ports "+FirstFew(s.AdditionalPorts))
	}
	if s.Discovery != nil {
		parts = append(parts, "servers from "+s.Discovery.Source)
	}
	if s.SourceAddress.IsValid() {
		parts = append(parts, "source NAT from "+s.SourceAddress.String())
	}
	if s.AllowedNetworks > 0 {
		parts = append(parts, "allowed networks: "+strconv.Itoa(s.AllowedNetworks))
	}
	return strings.Join(parts, "; ")
}

// RealServerState is the state of a real server: the weight is the one in the kernel's table, 0 if the server is absent.
type RealServerState struct {
	Healthy      bool   `json:"healthy"`
	Weight       int    `json:"weight"`
	Reason       string `json:"reason,omitempty" doc:"human-readable result of the last check"`
	Standby      bool   `json:"standby,omitzero" doc:"it is not healthy only because its database has another role than the check selects"`
	Backup       bool   `json:"backup,omitzero" doc:"it is a backup server, whose weight is 0 while the primary servers have their quorum"`
	Inconclusive bool   `json:"inconclusive,omitzero" doc:"it is healthy by an earlier result, because its database is full or rejects the check's login"`

	Unconfirmed bool        `json:"unconfirmed,omitzero" doc:"it counts as healthy, but has no health check, and no probe or client has shown that it works"`
	Paused      string      `json:"paused,omitempty" doc:"why it gets no new connections for the moment; it still counts as healthy"`
	Fault       ServerFault `json:"fault,omitempty" enum:"lacks_vip,wrong_source" doc:"why it fails on the clients' path, if a derived probe shows that"`

	// CheckPhase is read with Phase.
	CheckPhase CheckPhase `json:"check_phase,omitempty" enum:"pending,paused,running" doc:"pending until the first result of its health check, paused by only_when_active; omitted without a check"`
	// Drain is omitted while the server takes connections.
	Drain *DrainState `json:"drain,omitzero" doc:"why it gets no new connections though it is healthy; omitted otherwise"`
	// DrainDecided orders the decisions of the directors about the server. Drain shows what was decided.
	DrainDecided time.Time `json:"drain_decided,omitzero" doc:"when its maintenance last began or ended by a request for all directors; omitted after a request for only this one"`
}

// Phase returns the phase of the server's health check. A server that the checker has not been given yet has no CheckPhase, and
// only its reason shows that it is pending.
func (s RealServerState) Phase() CheckPhase {
	switch {
	case s.CheckPhase != "":
		return s.CheckPhase
	case strings.HasPrefix(s.Reason, NotCheckedYet):
		return CheckPending
	}
	return CheckRunning
}

// IsTrouble reports whether the server has failed its check. One that drains, is standby or awaits its first check has not.
func (s RealServerState) IsTrouble() bool {
	excused := s.Standby || s.Drain != nil
	return !s.Healthy && !excused && s.Phase() != CheckPending
}

// CheckPhase indicates whether a health check has a current result.
type CheckPhase string

// The phases of a health check.
const (
	CheckPending CheckPhase = "pending"
	CheckPaused  CheckPhase = "paused"
	CheckRunning CheckPhase = "running"
)

// DrainState describes a requested drain, during which a server gets no new connections.
type DrainState struct {
	Kind     DrainKind `json:"kind" enum:"removal,maintenance" doc:"removal ends with the last connection or at the deadline, maintenance when it is undone"`
	Since    time.Time `json:"since"`
	Deadline time.Time `json:"deadline,omitzero" doc:"when it is removed at the latest"`
}

// DrainKind is what a drain is for.
type DrainKind string

// The kinds of drain.
const (
	DrainRemoval     DrainKind = "removal"
	DrainMaintenance DrainKind = "maintenance"
)

// State returns the state of the drain for responses and events.
func (d Drain) State() *DrainState {
	kind := DrainMaintenance
	if d.Removes() {
		kind = DrainRemoval
	}
	return &DrainState{Kind: kind, Since: d.Since, Deadline: d.Deadline()}
}

// RealServerStatus adds the counters.
type RealServerStatus struct {
	RealServerState
	// Check is omitted for a server that is not checked.
	Check                 *CheckFacts `json:"check,omitzero" doc:"results of its health check"`
	ConnectionsLeft       uint64      `json:"connections_left,omitzero" doc:"connections that a drain waits for: the active ones, or all for UDP"`
	ReturningClients      uint64      `json:"returning_clients,omitzero" doc:"persistent clients that still open connections to a server in maintenance, because expire_quiescent_template is off"`
	ActiveConnections     uint64      `json:"active_connections"`
	InactiveConnections   uint64      `json:"inactive_connections"`
	PersistentConnections uint64      `json:"persistent_connections" doc:"clients that persistence keeps with the server"`
	Traffic               Traffic     `json:"traffic"`

	ConnectionRate uint64          `json:"connection_rate,omitzero" doc:"traffic.per_second.connections, which omit_traffic keeps here"`
	Pauses         uint64          `json:"pauses,omitzero" doc:"how often it was paused since the agent started"`
	SlowStart      bool            `json:"slow_start,omitzero" doc:"its weight is still rising to the configured one"`
	Limit          ConnectionLimit `json:"limit,omitzero" doc:"omitted without upper_threshold"`
}

// ConnectionLimit has the thresholds of a real server. The kernel compares them with its active and inactive connections together.
type ConnectionLimit struct {
	Upper   uint64 `json:"upper" doc:"upper_threshold"`
	Lower   uint64 `json:"lower" doc:"a server that has reached the limit gets new clients again below this count"`
	Reached bool   `json:"reached,omitzero" doc:"the server was seen at upper_threshold, and has not been below the lower count since"`
	Refuses bool   `json:"refuses,omitzero" doc:"the limit is reached, and a hashing scheduler without its fallback flag gives this server's clients to no other"`
}

// Leaving describes what the removal of the server waits for. It is "" for a server that is not being removed.
func (s RealServerStatus) Leaving() string {
	if s.Drain == nil || s.Drain.Kind != DrainRemoval {
		return ""
	}
	text := Count(s.ConnectionsLeft, "connection") + " left"
	if !s.Drain.Deadline.IsZero() {
		text += ", to be cut at " + s.Drain.Deadline.Format(time.RFC3339)
	}
	return text
}

// CheckFacts has the results of a check.
type CheckFacts struct {
	Passed       bool          `json:"passed" doc:"result of the last round; the health changes only after several consecutive results"`
	Reason       string        `json:"reason,omitempty" doc:"why the last round failed"`
	Standby      bool          `json:"standby,omitzero" doc:"the last round found a working database in another role"`
	Stopped      bool          `json:"stopped,omitzero" doc:"the last round found a database that refuses connections, starts, shuts down or has no quorum"`
	Inconclusive bool          `json:"inconclusive,omitzero" doc:"the last round did not show whether the service works: systemd did not respond, or the database was full, slow or rejected the login"`
	Full         bool          `json:"full,omitzero" doc:"the last round found a database without a free connection slot"`
	Rejected     bool          `json:"rejected,omitzero" doc:"the database rejected the login of the last round"`
	Leader       PatroniLeader `json:"leader,omitzero" doc:"the leader that the check's Patroni has last named"`
	Outdated     bool          `json:"outdated,omitzero" doc:"the check has changed since the last round"`
	Unresponsive bool          `json:"unresponsive,omitzero" doc:"the first round of a new or changed check has been waiting for its connection for half a second"`
	LocalError   bool          `json:"local_error,omitzero" doc:"the last round could not run because the director lacked a port, file descriptor, memory or process slot"`
	At           time.Time     `json:"at,omitzero" doc:"when the last round ended; omitted before the first"`
	Latency      Duration      `json:"latency" doc:"how long the last round took"`
	Changed      time.Time     `json:"changed,omitzero" doc:"when the health last changed; omitted if it has not changed since the agent started"`
	Flaps        int           `json:"flaps" doc:"how often it went from passing to failing in the last hour; at most 100 are counted"`
	Failures     uint64        `json:"failures,omitzero" doc:"failed rounds since the check began"`
	Phase        CheckPhase    `json:"-"`
	PassesNeeded int           `json:"passes_needed" doc:"consecutive passes needed to recover: rise, or more with flap_damping"`
}

// NotCheckedYet is the reason of a server or script whose first check has not ended yet.
const NotCheckedYet = "not checked yet"

// NotCheckedHere is the reason of a server whose check only_when_active has suspended.
const NotCheckedHere = "not checked while its service's address is not active here: what it last was is held"

// CheckScriptState is the health of a check script.
type CheckScriptState struct {
	Passing      bool   `json:"passing"`
	Standby      bool   `json:"standby,omitzero" doc:"it fails only because its database has another role than it selects"`
	Inconclusive bool   `json:"inconclusive,omitzero" doc:"the last run did not show whether the service works, so an earlier result stands"`
	Reason       string `json:"reason,omitempty" doc:"human-readable result of the last run"`

	Pending  bool `json:"pending,omitzero" doc:"its first run has not ended yet, or it is idle"`
	Idle     bool `json:"idle,omitzero" doc:"it is a program for real servers that nothing tracks, so only those servers have results"`
	Responds bool `json:"responds,omitzero" doc:"its last run failed, but got an HTTP response that is no server error, such as status 404"`

	Unit UnitEvidence `json:"unit,omitempty" enum:"running,unknown" doc:"set while systemd does not respond: whether the unit is known to have processes"`

	UnitMissing bool `json:"unit_missing,omitzero" doc:"its last run failed because systemd has no unit of that name"`

	Stopped      bool   `json:"stopped,omitzero" doc:"it fails because the service is known not to run: a refused connection, a dead unit or process, or a database that starts or shuts down"`
	Restarting   bool   `json:"restarting,omitzero" doc:"it began to fail just after a recent takeover hook, which may be restarting the service"`
	Late         bool   `json:"late,omitzero" doc:"it failed just after the last takeover hook, for longer than the usual grace"`
	SupersededBy string `json:"superseded_by,omitempty" doc:"director on which a replica of its database has been promoted, or with restarted_writable, that of the real primary"`
	// RestartedWritable implies SupersededBy, so that older readers see the fence too.
	RestartedWritable bool `json:"restarted_writable,omitzero" doc:"its database was a replica, and became writable by restarting beside a live primary"`

	Replica      ReplicaLink `json:"replica,omitzero" doc:"whether its database replicates; it does not affect passing"`
	Unauthorized bool        `json:"unauthorized,omitzero" doc:"it passes with HTTP status 401, which shows only that the server responds"`

	FlappingUntil time.Time `json:"flapping_until,omitzero" doc:"set after repeated failures: when it counts as stable again, unless it fails once more"`
}

// IsAboutToFail reports whether the last run did not pass, although there have not been enough failures to count.
func (s CheckScriptState) IsAboutToFail() bool { return s.Passing && s.Reason != "" }

// IsTrouble reports whether the script has failed. One that is standby, is idle or awaits its first run has not.
func (s CheckScriptState) IsTrouble() bool {
	return !s.Passing && !s.Standby && !s.Idle && !s.Pending
}

// Known reports whether the script has a result.
func (s CheckScriptState) Known() bool {
	if s.Passing {
		return true
	}
	return s.Reason != "" && !s.Pending
}

// CheckScriptStatus adds the counters.
type CheckScriptStatus struct {
	CheckScriptState
	Runs     uint64     `json:"runs"`
	Failures uint64     `json:"failures"`
	Check    CheckFacts `json:"check" doc:"results of its runs"`
	Progress Progress   `json:"progress,omitzero" doc:"how far a database with the role writable had written and replicated in the last run"`
	Lineage  Lineage    `json:"lineage,omitzero" doc:"origin of the database, if a VRRP instance tracks its primary role and it reports its replication state"`
}

// IPVSSettingsState has the host's current settings. It omits those that the kernel does not support.
type IPVSSettingsState struct {
	Master   *SyncDaemon    `json:"master,omitzero" doc:"the sync daemon that sends connections to other directors, while it runs"`
	Backup   *SyncDaemon    `json:"backup,omitzero" doc:"the sync daemon that receives connections, while it runs"`
	Timeouts IPVSTimeouts   `json:"timeouts"`
	Sysctls  map[string]int `json:"sysctls" doc:"by the kernel's name"`
	Reason   string         `json:"reason,omitempty" doc:"why the settings differ from the desired state, or cannot be read"`

	ImplicitConntrack bool `json:"implicit_conntrack,omitzero" doc:"the agent has turned net.ipv4.vs.conntrack on for source NAT or a firewall; that outlasts the virtual server if other programs have IPVS services"`
}

// SyncDaemon is a sync daemon of the kernel that runs.
type SyncDaemon struct {
	Interface string     `json:"interface"`
	SyncID    int        `json:"sync_id"`
	Group     netip.Addr `json:"group"`
	Port      int        `json:"port"`
	TTL       int        `json:"ttl"`
	MaxLength int        `json:"max_length"`
}

// Problem is an error response (RFC 9457).
type Problem struct {
	Type         string      `json:"type" doc:"urn:lvs:regression for a write that failed verification, otherwise about:blank"`
	Title        string      `json:"title"`
	Status       int         `json:"status"`
	Detail       string      `json:"detail,omitempty"`
	Errors       FieldErrors `json:"errors,omitempty"`
	TripsTracker bool        `json:"trips_tracker,omitzero" doc:"for a regression: a tracker would fail on this director, which the header Trackers-May-Fail permits"`
	RetryFor     Duration    `json:"retry_for,omitzero" doc:"for a regression: how long to keep repeating the write, because new servers may still be starting"`
	Starting     bool        `json:"starting,omitzero" doc:"for a regression: only new servers fail, so a client may use its own timeout instead of retry_for"`
	RolledBack   bool        `json:"rolled_back,omitzero" doc:"for a regression: it showed only under traffic, so directors that accepted the write earlier should undo it"`
}
