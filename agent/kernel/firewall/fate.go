package firewall

// Fate is what a firewall does to a packet.
type Fate int

// The fates, from best to worst.
const (
	Passes Fate = iota
	// MayDrop means that the result depends on something that cannot be evaluated, such as a rate limit.
	MayDrop
	// MayReset means that such a rule may also respond with a TCP reset, as a closed port does.
	MayReset
	Drops
)

// Fate evaluates the first packet of a connection.
func (r *Ruleset) Fate(p Packet) (fate Fate) {
	if len(r.Blocks(p)) > 0 {
		return Drops
	}

	states := []State{p.State}
	for _, hook := range p.hooks() {
		for _, base := range r.basesOf(hook, &p) {
			var passed []State
			for _, p.State = range states {
				w := walkBase(base, p)
				passed = union(passed, w.accepted)
				fate = max(fate, w.risk)
			}
			states = passed
		}
	}
	return fate
}
