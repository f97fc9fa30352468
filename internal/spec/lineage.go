package spec

// Replication is what a database reports about its place in a replication stream.
type Replication struct {
	Process   string `json:"process" doc:"changes whenever the server restarts"`
	Replica   bool   `json:"replica,omitzero"`
	Connected bool   `json:"connected,omitzero" doc:"a replica is connected to its primary, or a primary has a replica"`

	Stream   string `json:"stream" doc:"system identifier of PostgreSQL, or replication ID of Redis"`
	Timeline uint64 `json:"timeline,omitzero" doc:"timeline of a PostgreSQL primary"`
	Position uint64 `json:"position,omitzero" doc:"how far a primary has written, in bytes"`

	Parent string `json:"parent,omitempty" doc:"stream that a primary continues; PostgreSQL continues its own"`
	Fork   uint64 `json:"fork,omitzero" doc:"position at which a primary left its parent"`

	// LacksLock means that Patroni manages the database, and has not confirmed its leader lock in this run of the check.
	LacksLock bool `json:"-"`
}

// Promotion describes how a director has seen its database turn from a replica into a primary.
type Promotion struct {
	Parent   string `json:"parent" doc:"stream that it replicated"`
	Fork     uint64 `json:"fork" doc:"position at which it left that stream"`
	Timeline uint64 `json:"timeline,omitzero" doc:"timeline that PostgreSQL began"`
	Stream   string `json:"stream,omitempty" doc:"stream that Redis began"`
	TookOver bool   `json:"took_over,omitzero" doc:"its director became active right afterward"`
}

// Lineage is what a director knows about the origin of its database. It changes with every run of the check, so it is
// not part of a snapshot.
type Lineage struct {
	Last       Replication `json:"last,omitzero" doc:"what the database last reported"`
	Promotion  Promotion   `json:"promotion,omitzero" doc:"omitted unless this director saw the promotion"`
	GotClients bool        `json:"got_clients,omitzero" doc:"its director became active right after the promotion, and was not cut off from its network"`
	// SinceReplica is a duration, so that the clocks of two directors need not agree.
	SinceReplica Duration `json:"since_replica,omitzero" doc:"time since a promoted database was last seen as a replica"`

	FormerPromotion    Promotion `json:"former_promotion,omitzero" doc:"latest promotion of Redis that is no longer in effect"`
	SinceFormerReplica Duration  `json:"since_former_replica,omitzero" doc:"since_replica of former_promotion"`
}

// FenceCause completes "the database is superseded: ", for a database with SupersededBy.
func (s CheckScriptState) FenceCause() string {
	if s.RestartedWritable {
		return "it was a replica, and restarted writable beside the primary on " + s.SupersededBy
	}
	return "its replica on " + s.SupersededBy + " has been promoted"
}
