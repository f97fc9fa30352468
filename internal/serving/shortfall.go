package serving

import (
	"fmt"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Shortfall is what a director lacks for some VIPs that move together, compared with the other directors. It does not
// depend on which of them holds the VIPs, so a move cannot reverse it.
type Shortfall struct {
	// Services are those that another director can serve and this one cannot. OwnService represents its own programs.
	Services map[string]spec.Answer
	// Excluded has the Services that are placed only on other directors, so that no apply will add them.
	Excluded []string
	// Outdated describes a missed apply or drain, or is "".
	Outdated string
	// FailedTakeover is the evidence for which a move to the director was undone, or "".
	FailedTakeover string

	// OnVIPs has all of the director's services that move with the VIPs, and Troubled is Index.IsTroubled for them.
	OnVIPs   []string
	Troubled bool

	snapshot *spec.Snapshot
}

// OwnService is the key of Shortfall.Services for the programs that listen on the VIPs.
const OwnService = ""

// Shortfalls returns a function that judges a reachable director. Its calls share their work.
func (c Cluster) Shortfalls() func(director string, vips []netip.Addr) Shortfall {
	j := c.judge(CanServe)
	outdated := map[string]string{}
	for d, s := range c {
		if s != nil {
			outdated[d] = c.outdated(d)
		}
	}

	return func(director string, vips []netip.Addr) Shortfall {
		short := Shortfall{Services: map[string]spec.Answer{}, Outdated: outdated[director], snapshot: c[director]}
		own := j.indexOf(c[director])
		short.FailedTakeover, short.OnVIPs, short.Troubled = own.failedTakeover(vips), own.ServicesOn(vips), own.IsTroubled(vips)

		for _, other := range c.names() {
			for _, vip := range vips {
				if other != director && j.manages(c[other], vip) {
					j.addShortfall(&short, director, other, vip, outdated[other] != "")
				}
			}
		}
		return short
	}
}

// addShortfall adds what a director lacks for one VIP, compared with one other director.
func (j *judge) addShortfall(short *Shortfall, director, other string, vip netip.Addr, otherIsStale bool) {
	own, theirs := j.Cluster[director], j.Cluster[other]

	// Hooks run only on the holder, so counting their failures would make the result depend on who holds the VIP.
	local := j.locator(own, vip).service()
	failsLocally := local.Verdict == spec.VerdictNo && local.Reason != spec.ReasonHookFails
	if failsLocally && j.locator(theirs, vip).service().Verdict != spec.VerdictNo {
		short.Services[OwnService] = local
	}

	for _, name := range j.servicesOn(vip) {
		theirName := j.nameOn(theirs, name)
		here, there := own.VirtualServers[j.nameOn(own, name)], theirs.VirtualServers[theirName]

		why, lacks := j.lacks(director, other, name)
		if lacks && otherIsStale {
			// What only a stale director has may have been removed or fenced on purpose.
			wanted, fenced := compareServers(here, there)
			lacks = wanted && !fenced
		}
		if lacks {
			short.Services[name] = why
			if why.Reason == NotConfigured && !theirs.OwnershipOf(spec.KindVirtualServer, theirName).BelongsOn(own) {
				short.Excluded = append(short.Excluded, name)
			}
		}

		if short.Outdated != "" || otherIsStale {
			continue
		}
		if server := missedDrain(here, there); server != "" {
			short.Outdated = fmt.Sprintf(
				"it lacks the drain of real server %[1]s/%[2]s: run lvs-agent drain --cluster %[1]s %[2]s, with or without --undo", name, server)
		}
	}
}

// lacks reports whether a director cannot serve a service that another one can, and why.
func (j *judge) lacks(director, other, service string) (why spec.Answer, lacks bool) {
	why = j.canServe(j.Cluster[director], service)
	if !preventsTakeover(why) || j.canServe(j.Cluster[other], service).Verdict != spec.VerdictYes {
		return spec.Answer{}, false
	}

	why.Detail = "virtual server " + service + ": " + why.Detail
	return why, true
}

// missedDrain returns the first real server that gets clients here and is in maintenance there, or "".
func missedDrain(here, there spec.VirtualServerSnapshot) (first string) {
	for address, server := range there.RealServers {
		if !inMaintenance(server) || !isEnabled(here.RealServers[address]) {
			continue
		}
		if first == "" || address < first {
			first = address
		}
	}

	return first
}

// Fails reports whether a director fails a service that another director might serve.
func Fails(s *spec.Snapshot, service string) bool {
	switch can := CanServe(s, service); can.Reason {
	case BelowQuorum:
		return true
	case NoServers, NoWeight:
		// Removing and draining servers are explicit requests.
		return false
	default:
		return can.Verdict == spec.VerdictNo
	}
}
