package spec

import "time"

// Event is something that happened on a director. Type identifies the event, and Kind, Name and Server identify the object.
// One of the fields below them has the details.
type Event struct {
	// Revision numbers a director's events consecutively, and continues across restarts. It is unrelated to the revision of
	// the desired state.
	Revision uint64    `json:"revision" doc:"sequence number of the event, which increases by one, also across restarts"`
	Time     time.Time `json:"time" doc:"when it happened"`
	Type     EventType `json:"type" enum:"agent_started,spec_changed,change_rejected,state_changed,failover_requested,failover_begun,failover_ended,last_resort_begun,last_resort_ended,server_paused,drain_begun,drain_ended,vip_drain_begun,vip_drain_ended,fail_open_begun,fail_open_ended,backups_begun,backups_ended,path_failed,path_restored,rolled_back,move_undone,oddity_seen,drift_noticed,drift_repaired,events_lost"`
	Kind     Kind      `json:"kind,omitempty" doc:"kind of the affected object"`
	Name     string    `json:"name,omitempty" doc:"name of the object; for a real server, that of its virtual server; for agent_started, that of the director"`
	Server   string    `json:"server,omitempty" doc:"address:port of the real server"`
	Reason   string    `json:"reason,omitempty" doc:"human-readable reason"`
	By       *Author   `json:"by,omitzero" doc:"who made the request: for spec_changed, change_rejected and failover_requested"`

	Edit   *EditSummary  `json:"edit,omitzero" doc:"spec_changed and change_rejected; omitted for the later objects of a very large write"`
	Spec   *ObjectChange `json:"spec,omitzero" doc:"spec_changed"`
	State  *StateChange  `json:"state,omitzero" doc:"state_changed; in last_resort_begun and last_resort_ended, from and to are the present state"`
	Drain  *DrainState   `json:"drain,omitzero" doc:"drain_begun and drain_ended"`
	Oddity *OddityEvent  `json:"oddity,omitzero" doc:"oddity_seen"`
	Drift  *DriftEvent   `json:"drift,omitzero" doc:"drift_noticed and drift_repaired"`
}

// EventType names what happened. It is the event field of the stream, too.
type EventType string

// The types of events.
const (
	// EventAgentStarted is the first event of every process. There are no events for the time when no agent was running.
	EventAgentStarted EventType = "agent_started"
	// EventSpecChanged: an object was put or deleted.
	EventSpecChanged EventType = "spec_changed"
	// EventChangeRejected: a write failed verification, and was not stored.
	EventChangeRejected EventType = "change_rejected"
	// EventFailoverRequested: a client requested a failover, or its end.
	EventFailoverRequested EventType = "failover_requested"
	// EventStateChanged: a VRRP instance, virtual server, real server or check script changed state.
	EventStateChanged EventType = "state_changed"
	// EventFailoverBegun and EventFailoverEnded: a VRRP instance leaves the election for a manual failover, and rejoins it
	// on request, because the other router left, or because none took over.
	EventFailoverBegun EventType = "failover_begun"
	EventFailoverEnded EventType = "failover_ended"
	// EventLastResortBegun and EventLastResortEnded: a failing check script drops the priority of a VRRP instance to 1 in place of a
	// fault, and no longer does.
	EventLastResortBegun EventType = "last_resort_begun"
	EventLastResortEnded EventType = "last_resort_ended"
	// EventServerPaused: a real server gets no new connections for a moment. It is published at most once a minute for each server.
	EventServerPaused EventType = "server_paused"
	// EventDrainBegun and EventDrainEnded: a real server starts draining, and is then removed or returned to service.
	EventDrainBegun EventType = "drain_begun"
	EventDrainEnded EventType = "drain_ended"
	// EventVIPDrainBegun and EventVIPDrainEnded: a VRRP instance with drain_timeout has released its VIPs, and their
	// connections have then finished or were reset.
	EventVIPDrainBegun EventType = "vip_drain_begun"
	EventVIPDrainEnded EventType = "vip_drain_ended"
	// EventFailOpenBegun and EventFailOpenEnded: a virtual server starts and stops sending traffic to unhealthy servers.
	EventFailOpenBegun EventType = "fail_open_begun"
	EventFailOpenEnded EventType = "fail_open_ended"
	// EventBackupsBegun and EventBackupsEnded: a virtual server starts and stops sending traffic to backup servers.
	EventBackupsBegun EventType = "backups_begun"
	EventBackupsEnded EventType = "backups_ended"
	// EventPathFailed and EventPathRestored: a witness stops and starts reaching a virtual server or a VIP's service ports.
	EventPathFailed   EventType = "path_failed"
	EventPathRestored EventType = "path_restored"
	// EventRolledBack: a write stopped traffic, and the director restored the object.
	EventRolledBack EventType = "rolled_back"
	// EventOdditySeen: another router's configuration does not match. It is published at most once a minute for each
	// instance and type of mismatch.
	EventOdditySeen EventType = "oddity_seen"
	// EventDriftNoticed and EventDriftRepaired: another process changed the kernel's state, and the desired state was
	// restored. Missing VIPs are restored immediately, so only their repair is published.
	EventDriftNoticed  EventType = "drift_noticed"
	EventDriftRepaired EventType = "drift_repaired"
	// EventLost: the agent was too busy to record some VRRP events. /v1/status has the resulting state.
	EventLost EventType = "events_lost"
)

// EventDropped appears only in the stream, as its last event: the reader was too slow, and unread events were discarded. It
// has no revision.
const EventDropped EventType = "dropped"

// States of a real server in events. Those of a VRRP instance are InstanceState, those of a virtual server
// ServiceUp and ServiceDown, those of a check script passing and failing.
const (
	ServerHealthy   = "healthy"
	ServerUnhealthy = "unhealthy"
)

// ObjectChange is a change of an object's spec.
type ObjectChange struct {
	Revision uint64 `json:"revision" doc:"of the desired state, as in the status"`
	ETag     string `json:"etag,omitempty" doc:"of the new spec; omitted when the object was deleted"`
}

// StateChange has the states before and after.
type StateChange struct {
	From              string `json:"from,omitempty" doc:"omitted when nothing was known before"`
	To                string `json:"to" doc:"VRRP instance: initialize, backup, active, fault; virtual server: up, down; real server: healthy, unhealthy; check script: passing, failing; BGP peer: established, down; anycast address: advertised, last_resort, withdrawn, no_peer"`
	EffectivePriority int    `json:"effective_priority,omitzero" doc:"of a VRRP instance"`
	ActiveRouter      string `json:"active_router,omitempty" doc:"for a VRRP instance: primary address of the active router, as far as this director knows"`

	Unchecked     bool          `json:"unchecked,omitzero" doc:"a VRRP instance is in fault only because a check has no result yet; hooks are not notified"`
	UncheckedFrom InstanceState `json:"unchecked_from,omitempty" enum:"initialize,backup" doc:"at the end of an unchecked fault: the state before it, which hooks receive as from"`
	LastResort    bool          `json:"last_resort,omitzero" doc:"a failing check has dropped the priority of a VRRP instance to 1 in place of a fault"`
}

// OddityEvent describes a mismatch in another router's adverts.
type OddityEvent struct {
	Oddity string `json:"oddity" enum:"checksum_rfc5798,virtual_router_id,address_list,interval,two_owners,version,authentication,ttl,destination,own,peer,checksum,count,address,hmac_missing,hmac_key,hmac_clock,hmac_replay,hmac_unexpected"`
	Source string `json:"source" doc:"address of the other router"`
}

// DriftEvent is a Drift without its object, which the event names.
type DriftEvent struct {
	Field  string     `json:"field"`
	Actual string     `json:"actual" doc:"the value that another program set"`
	Want   string     `json:"want"`
	Repair RepairKind `json:"repair,omitempty" enum:"reverted,restored" doc:"in drift_repaired, if the agent did it by itself: restored for a missing VIP, route, policy rule or nftables rule, otherwise reverted"`
}

// Event returns an event of that type about the difference.
func (d Drift) Event(t EventType) Event {
	return Event{Type: t, Kind: d.Kind, Name: d.Name, Server: d.Server,
		Drift: &DriftEvent{Field: d.Field, Actual: d.Actual, Want: d.Want}}
}

// RepairEvent returns the event for the repair of the difference.
func (d Drift) RepairEvent(how RepairKind) Event {
	e := d.Event(EventDriftRepaired)
	e.Drift.Repair = how
	return e
}

// RestoredEvent returns the event for a missing address, route or rule of the object that the agent has added again.
func (s Subject) RestoredEvent(field, item string) Event {
	return Drift{Kind: s.Kind, Name: s.Name, Field: field, Actual: "without " + item, Want: item}.RepairEvent(RepairRestored)
}

// Repaired returns the difference that an event of the type EventDriftRepaired is about.
func (e Event) Repaired() Drift {
	return Drift{Kind: e.Kind, Name: e.Name, Server: e.Server,
		Field: e.Drift.Field, Actual: e.Drift.Actual, Want: e.Drift.Want, Repaired: e.Time}
}

// EventsStatus is the range of events that a director still has.
type EventsStatus struct {
	Revision  uint64 `json:"revision" doc:"of the last event; 0 before the first"`
	Compacted uint64 `json:"compacted" doc:"events up to this revision are no longer available: pass it to /v1/events?since= to read all retained events"`
}
