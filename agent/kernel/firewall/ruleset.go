package firewall

import (
	"cmp"
	"maps"
	"slices"
)

// Ruleset is the host's filter rules.
type Ruleset struct {
	bases []*chain // by priority
}

// table is an nftables table, or an iptables table of one family.
type table struct {
	family, name string // family is ip, ip6 or inet
	// program is the iptables command that edits the table, such as ip6tables-legacy. It is empty for nftables.
	program string
	chains  map[string]*chain
}

type chain struct {
	table *table
	name  string
	rules []rule
	// Only base chains have these.
	hook           Hook
	priority       int
	dropsByDefault bool
}

type rule struct {
	matches match
	action  action
	target  string // of jump and goTo
}

type action int

const (
	proceed action = iota
	accept
	drop
	// reset drops the packet, and responds with a TCP reset.
	reset
	jump
	goTo
	back
	notrack
	// undecidable hands the packet to something that may accept it.
	undecidable
)

func newRuleset(tables []*table) *Ruleset {
	r := &Ruleset{}
	for _, t := range tables {
		for _, name := range slices.Sorted(maps.Keys(t.chains)) {
			c := t.chains[name]
			mayDrop := c.dropsByDefault || len(c.rules) > 0
			if c.hook != "" && mayDrop {
				r.bases = append(r.bases, c)
			}
		}
	}

	slices.SortStableFunc(r.bases, func(a, b *chain) int { return cmp.Compare(a.priority, b.priority) })
	return r
}

// Empty reports whether no rule or policy can drop a packet.
func (r *Ruleset) Empty() bool { return len(r.bases) == 0 }

// untrackPriority is where the agent's table acts in the input hook.
const untrackPriority = -140

// Blocks returns each base chain that is certain to drop the packet.
func (r *Ruleset) Blocks(p Packet) (all []Block) {
	states := []State{p.State}
	for _, hook := range p.hooks() {
		for _, base := range r.basesOf(hook, &p) {
			afterUntracking := p.UntrackedIfInvalid && hook == Input && base.priority >= untrackPriority
			if i := slices.Index(states, Invalid); i >= 0 && afterUntracking {
				states[i] = Untracked
			}

			var passed []State
			for _, p.State = range states {
				passed = union(passed, walkBase(base, p).accepted)
			}
			if len(passed) > 0 {
				states = passed
			} else {
				all = append(all, trace(base, p))
			}
		}
	}
	return all
}

func (r *Ruleset) basesOf(hook Hook, p *Packet) (all []*chain) {
	for _, c := range r.bases {
		if c.hook != hook {
			continue
		}
		if c.table.family == "inet" || family(c.table.family)(p) == yes {
			all = append(all, c)
		}
	}
	return all
}

func union(a, b []State) []State {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// walkBase follows a packet through a base chain and its policy.
func walkBase(base *chain, p Packet) walk {
	w := walk{packet: p, visited: map[visit][]State{}}
	returned := w.through(base, p.State)
	if !base.dropsByDefault {
		w.accepted = union(w.accepted, returned)
	} else if len(returned) > 0 {
		w.risk = max(w.risk, MayDrop)
	}
	return w
}

// walk follows every path that a packet may take through a table.
type walk struct {
	packet Packet
	// accepted has the states in which the packet may pass, and risk is the worst end of any other path.
	accepted []State
	risk     Fate
	visited  map[visit][]State
}

type visit struct {
	chain *chain
	state State
}

// through returns the states in which a packet may return from a chain.
func (w *walk) through(c *chain, entered State) (returned []State) {
	key := visit{c, entered}
	if known, ok := w.visited[key]; ok {
		return known
	}
	w.visited[key] = nil

	states := []State{entered}
	for _, r := range c.rules {
		var next []State
		for _, s := range states {
			w.packet.State = s

			// An uncertain match takes both paths: the rule's action, and the next rule.
			matched := r.matches(&w.packet)
			if matched != yes {
				next = append(next, s)
			}
			if matched == no {
				continue
			}

			switch r.action {
			case proceed:
				next = append(next, s)
			case notrack:
				next = append(next, Untracked)
			case accept:
				w.accepted = append(w.accepted, s)
			case undecidable:
				w.risk = max(w.risk, MayDrop)
				w.accepted = append(w.accepted, s)
			case jump:
				next = append(next, w.through(c.table.chains[r.target], s)...)
			case goTo:
				returned = append(returned, w.through(c.table.chains[r.target], s)...)
			case back:
				returned = append(returned, s)
			case drop:
				w.risk = max(w.risk, MayDrop)
			case reset:
				w.risk = MayReset
			}
		}

		slices.Sort(next)
		states = slices.Compact(next)
	}

	w.visited[key] = union(returned, states)
	return w.visited[key]
}
