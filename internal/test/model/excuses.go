package model

import (
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// period is a span of a watch.
type period struct{ from, to time.Duration }

type periods []period

func (all periods) contain(t time.Duration) bool { return all.overlap(period{t, t}) }

func (all periods) overlap(other period) bool {
	return slices.ContainsFunc(all, func(p period) bool { return p.from <= other.to && other.from <= p.to })
}

// whileAll returns the periods that all of the named hosts have in common.
func whileAll(of map[string]periods, names []string) (common periods) {
	for i, name := range names {
		if i == 0 {
			common = of[name]
			continue
		}
		var both periods
		for _, a := range common {
			for _, b := range of[name] {
				if p := (period{max(a.from, b.from), min(a.to, b.to)}); p.from <= p.to {
					both = append(both, p)
				}
			}
		}
		common = both
	}
	return common
}

// episode is a fault as it happened.
type episode struct {
	edit.Fault
	period
}

func (e episode) director() string { return "d" + strconv.Itoa(e.Target) }

// excuses is the traffic that any load balancer would lose to some faults: while the protocol detects a failure, and while
// no director or no server could serve. The end of a fault excuses nothing but the election that ends a partition.
type excuses struct {
	// unserved applies to every service, and withoutServers to the one of a label.
	unserved       periods
	withoutServers map[string]periods
	// lostServers lose their open connections. If forgotten is set, all servers may.
	lostServers []string
	forgotten   bool
	// split is when directors cannot receive each other's adverts.
	split periods
	// usurped is when a director holds the VIP without its servers, until it can have handed over: after it has won the
	// election that ends its partition, or has been cut off.
	usurped periods
	// unsynced is when derived sync cannot work, because a director cannot read another one.
	unsynced periods
}

func (e excuses) cover(l loss) bool {
	open, attempt := l.usage != fresh && l.usage != reused, period{l.at, l.at + time.Second}
	switch {
	case e.usurped.overlap(attempt), open && (e.forgotten || slices.Contains(e.lostServers, l.server)):
		return true
	case l.usage == young && slices.Concat(e.unserved, e.split).overlap(period{l.at - youngAge, l.at + time.Second}):
		return true // only a planned handover has the newest connections
	case l.usage == young && l.isReset() && e.unsynced.overlap(period{l.at - youngAge, l.at}):
		return true
	case open:
		return !l.isReset() && (e.unserved.overlap(attempt) || e.withoutServers[l.service].overlap(attempt))
	}
	return e.unserved.overlap(attempt) || e.withoutServers[l.service].overlap(attempt)
}

// removalDelay is the documented default of discovery.remove_after.
const removalDelay = 30 * time.Second

// contested labels the times at which two reachable directors claim a VIP, so that both have to be able to serve.
const contested = "contested"

// excusesFor derives the excuses of a step. The times are those at which its first apply and its repair ended.
func excusesFor(episodes []episode, t edit.Transition, topology edit.Topology, applied, repaired, slack time.Duration) excuses {
	takeover := max(t.Prepared.TakeoverTime(), t.Edited.TakeoverTime()) + slack
	detection := max(t.Prepared.DetectionTime(), t.Edited.DetectionTime())*3/2 + slack // the last probe has to time out
	recovery := takeover + detection
	e, absent := excuses{withoutServers: map[string]periods{}}, map[string]periods{}
	moved, rehashed := false, !t.Edited.Equal(t.Prepared)
	episodes = withoutRelayed(episodes, repaired)
	for _, f := range episodes {
		director := f.director()
		leaves := func(noticed, back time.Duration) {
			moved, absent[director] = true, append(absent[director], period{f.from, back + recovery})
			if noticed > f.from {
				e.unserved = append(e.unserved, period{f.from, noticed})
			}
		}
		switch f.Kind {
		case edit.Shutdown:
			leaves(0, f.to)
		case edit.Wipe:
			leaves(0, repaired)
		case edit.Crash, edit.Unplug, edit.Partition:
			leaves(f.from+takeover, f.to)
			if f.Kind == edit.Partition && topology != edit.Anycast && t.Prepared.ProxyInstance() == "" {
				e.usurped = append(e.usurped, period{f.to, f.to + takeover})
			}
		case edit.CutOff:
			leaves(0, f.to) // untilYield has the rest, which depends on the other faults
		case edit.ProxyDies:
			leaves(f.from+recovery, f.to)
		case edit.ProxySick: // the apply may bring the check that notices it
			checked := applied
			if slices.ContainsFunc(episodes, func(o episode) bool { return o.Target == f.Target && slices.Contains(obstacles, o.Kind) }) &&
				!t.Edited.Equal(t.Prepared) {
				checked = repaired
			}
			leaves(min(max(f.from, checked), f.to)+recovery, f.to)
		case edit.LosesRouter, edit.SendOnly, edit.ReceiveOnly: // only yield_on promises more
			leaves(f.to+recovery, f.to)
			e.usurped = append(e.usurped, period{f.from, f.to + recovery})
			if f.Kind != edit.LosesRouter {
				e.split = append(e.split, period{f.from, f.to + takeover})
			}
		case edit.Switchover, edit.Promote:
			moved, e.unserved = true, append(e.unserved, period{f.from, f.to + recovery})
		case edit.BootsWritable:
			moved, e.unserved = true, append(e.unserved, period{f.from, f.from + recovery})
		case edit.Freeze:
			leaves(0, f.to)
		case edit.APIDown: // a director that has missed the apply yields, which keeps connections only with connection sync
			moved = moved || !t.Edited.Equal(t.Prepared)
		case edit.Deaf, edit.Mute:
			moved, absent[contested] = true, append(absent[contested], period{f.from, f.to + takeover})
		case edit.Failover:
			moved = true
			yields := t.Prepared.YieldsToPartner() && t.Edited.YieldsToPartner()
			if readable := len(ofKinds(episodes, edit.APIDown)) == 0; !yields || !readable {
				e.unserved = append(e.unserved, whileOtherProxyFails(f, episodes, recovery)...)
			}
			if topology == edit.Anycast {
				e.unserved = append(e.unserved, untilStandIn(f, episodes, slack)...)
			}
		case edit.ServerDies, edit.ServerFlaps, edit.DeleteServer, edit.Drain:
			name, back := ServerName(serverOf(f.Fault, t).Addr()), f.to
			switch f.Kind {
			case edit.ServerDies:
				e.withoutServers[edit.EditedService] = append(e.withoutServers[edit.EditedService], period{f.from, min(f.to, f.from+detection)})
			case edit.ServerFlaps:
				e.withoutServers[edit.EditedService] = append(e.withoutServers[edit.EditedService], f.period)
			}
			removed := f.Kind == edit.DeleteServer || f.Kind == edit.Drain && t.ChangesPool() // a drain removes a destroyed server
			if removed {
				back = repaired
			}
			if f.Kind != edit.Drain || removed {
				e.lostServers = append(e.lostServers, name)
			}
			rehashed, absent[name] = true, append(absent[name], period{f.from, back + recovery})
		case edit.DNSPartial: // a response that lasts is a removal
			if f.Lasts >= removalDelay {
				for _, server := range t.Prepared.Targets()[edit.EditedService].Servers[1:] {
					rehashed, e.lostServers = true, append(e.lostServers, ServerName(server.Address.Addr()))
				}
			}
		case edit.DNSMoves: // the servers that it brings are removed afterward
			for host := range ServerRoles {
				rehashed, e.lostServers = true, append(e.lostServers, ServerName(HostAddress(host)))
			}
		case edit.TeamApplies, edit.TeamRequests, edit.DNSWrong:
			rehashed = true
		}
		if slices.Contains(splitting, f.Kind) || f.Kind == edit.Unplug && isLeaving(f, episodes) {
			e.split = append(e.split, period{f.from, f.to + takeover})
		}
	}
	for _, f := range ofKinds(episodes, edit.CutOff) {
		stuck := untilYield(f, yieldObstacles(f, episodes, absent, t), detection, recovery)
		e.unserved, e.usurped = append(e.unserved, stuck...), append(e.usurped, stuck...)
	}
	if topology != edit.Anycast {
		e.unserved = append(e.unserved, unnoticedExits(episodes, takeover)...)
	}
	for _, director := range topology.Directors() {
		e.unserved = append(e.unserved, whileAll(absent, []string{contested, director})...)
	}
	if t.Prepared.DerivesSync() || t.Edited.DerivesSync() {
		e.unsynced, e.forgotten = withoutDerivedSync(episodes, recovery)
	}
	for _, c := range []edit.Config{t.Prepared, t.Edited} {
		nobody := whileAll(absent, c.Carriers())
		e.unserved = append(e.unserved, nobody...)
		for label, s := range c.Targets() {
			none := whileAll(absent, serverNames(s))
			e.withoutServers[label] = append(e.withoutServers[label], none...)
			moved = moved || len(none) > 0 && (topology == edit.Anycast || c.Sets("vrrp_instance.web.track_virtual_servers"))
		}
		e.forgotten = e.forgotten || len(nobody) > 0 || moved && !c.SyncsConnections() && (topology != edit.Anycast || rehashed)
	}
	return e
}

// withoutDerivedSync returns when an API cannot be read, and whether a director boots meanwhile. That one cannot learn the
// connections, and preempts as it does without sync.
func withoutDerivedSync(episodes []episode, recovery time.Duration) (unsynced periods, bootsEmpty bool) {
	for _, f := range ofKinds(episodes, edit.APIDown, edit.Unreadable, edit.CannotRead) {
		unsynced = append(unsynced, f.period)
	}

	bootsUnsynced := func(f episode) bool { return unsynced.overlap(period{f.to, f.to + recovery}) }
	return unsynced, slices.ContainsFunc(ofKinds(episodes, edit.Shutdown, edit.Crash, edit.Wipe), bootsUnsynced)
}

// whileOtherProxyFails returns when a manual failover keeps a director from preempting one whose proxy fails.
func whileOtherProxyFails(failover episode, episodes []episode, recovery time.Duration) (all periods) {
	for _, e := range episodes {
		if both := (period{max(e.from, failover.from), min(e.to, failover.to)}); both.from <= both.to && e.Target != failover.Target &&
			(e.Kind == edit.ProxyDies || e.Kind == edit.ProxySick) {
			all = append(all, period{both.from, both.to + recovery})
		}
	}
	return all
}

// standInTime is how long a director that has left an anycast address takes to notice that the last other one has gone too.
const standInTime = 3 * time.Second

// untilStandIn returns when routers may have no route, because the last director exits during the failover of another one.
func untilStandIn(failover episode, episodes []episode, slack time.Duration) (all periods) {
	if len(episodes) < 3 {
		return nil
	}
	for _, e := range episodes {
		if e.Target != failover.Target && (periods{failover.period}).overlap(e.period) &&
			slices.Contains([]edit.FaultKind{edit.Shutdown, edit.Wipe, edit.Failover}, e.Kind) {
			all = append(all, period{e.from, e.from + standInTime + slack})
		}
	}
	return all
}

// isLeaving reports whether a fault hits a director that is handing over its VIP, and so keeps it until it receives a
// successor's advert.
func isLeaving(f episode, episodes []episode) bool {
	return slices.ContainsFunc(episodes, func(e episode) bool {
		return (e.Kind == edit.Shutdown || e.Kind == edit.Wipe || e.Kind == edit.Failover) && e.Target == f.Target && periods{e.period}.contain(f.from)
	})
}

// splitting are the faults that make two directors active.
var splitting = []edit.FaultKind{edit.Partition, edit.Deaf, edit.Mute, edit.Freeze}

// exits are the faults that take a director away from its clients.
var exits = []edit.FaultKind{edit.Shutdown, edit.Crash, edit.Wipe, edit.Unplug, edit.Partition, edit.Failover}

// unnoticedExits returns when the client may still send to a director that left during a split brain. The other one has
// been active all along, so VRRP gives it no reason to announce the VIP again. The same goes for a director that yields
// while its adverts are lost.
func unnoticedExits(episodes []episode, takeover time.Duration) (all periods) {
	for i, split := range episodes {
		for j, exit := range episodes {
			if i != j && slices.Contains(splitting, split.Kind) && slices.Contains(exits, exit.Kind) && split.from <= exit.to && exit.from <= split.to+takeover {
				from := max(split.from, exit.from)
				all = append(all, period{from, from + takeover + ARPTimeout})
			}
			if oneWay := split.Kind == edit.Deaf || split.Kind == edit.Mute; i != j && oneWay && slices.Contains(splitting, exit.Kind) &&
				split.from <= exit.to+takeover && exit.to <= split.to {
				all = append(all, period{exit.to, exit.to + takeover + ARPTimeout})
			}
		}
	}
	return all
}

// serverOf returns the real server that a fault targets.
func serverOf(f edit.Fault, t edit.Transition) netip.AddrPort {
	return t.Prepared.Targets()[edit.EditedService].Servers[f.Target-1].Address
}

func serverNames(s edit.Service) (names []string) {
	for _, server := range s.Servers {
		names = append(names, ServerName(server.Address.Addr()))
	}
	return names
}
