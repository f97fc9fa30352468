package serving

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Shortfall is what a director lacks for some VIPs that move together, compared with the other directors. It does not
// depend on which of them holds the VIPs, so a move cannot reverse it.
type Shortfall struct {
	// Services are those that another director can serve and this one cannot. OwnService represents its own programs.
	Services map[string]Answer
	// Excluded has the Services that are placed only on other directors, so that no apply will add them.
	Excluded []string
	// Outdated describes a missed apply or drain, or is "".
	Outdated string
}

// OwnService is the key of Shortfall.Services for the programs that listen on the VIPs.
const OwnService = ""

// Shortfalls returns a function that judges a reachable director. Its calls share their work.
func (c Cluster) Shortfalls() func(director string, vips []netip.Addr) Shortfall {
	j, outdated := c.judge(CanServe), map[string]string{}
	for d, s := range c {
		if s != nil {
			outdated[d] = c.outdated(d)
		}
	}
	return func(director string, vips []netip.Addr) Shortfall {
		short := Shortfall{Services: map[string]Answer{}, Outdated: outdated[director]}
		for _, other := range c.names() {
			for _, vip := range vips {
				if other != director && Manages(c[other], vip) {
					j.addShortfall(&short, director, other, vip, outdated[other] != "")
				}
			}
		}
		return short
	}
}

// addShortfall compares a director with another one. What only a stale director has may have been removed on purpose.
func (j *judge) addShortfall(short *Shortfall, director, other string, vip netip.Addr, otherIsStale bool) {
	own, theirs := j.Cluster[director], j.Cluster[other]
	// Hooks run only on the holder.
	if here := claimOn(own, vip).service(); here.Verdict == No && here.Reason != spec.ReasonHookFails && claimOn(theirs, vip).service().Verdict != No {
		short.Services[OwnService] = here
	}
	for _, name := range j.movingWith(spec.VirtualServer{Address: vip}) {
		here, remote := own.VirtualServers[j.nameOn(own, name)], theirs.VirtualServers[j.nameOn(theirs, name)]
		if can := j.canServe(own, name); can.Verdict != Yes && can.Reason != ChecksPaused && j.canServe(theirs, name).Verdict == Yes {
			if wanted, fenced := compareServers(here, remote); !otherIsStale || wanted && !fenced {
				can.Detail = "virtual server " + name + ": " + can.Detail
				short.Services[name] = can
				if can.Reason == NotConfigured && !theirs.OwnershipOf(spec.KindVirtualServer, j.nameOn(theirs, name)).BelongsOn(own) {
					short.Excluded = append(short.Excluded, name)
				}
			}
		}
		if server := missedDrain(here, remote); server != "" && short.Outdated == "" && !otherIsStale {
			short.Outdated = fmt.Sprintf("it lacks the drain of real server %s/%s: run lvs-agent drain --cluster, with or without --undo", name, server)
		}
	}
}

// missedDrain returns a real server that gets clients here and is in maintenance there, or "".
func missedDrain(here, there spec.VirtualServerSnapshot) (first string) {
	for address, server := range there.RealServers {
		own := here.RealServers[address]
		if drain := server.Status.Drain; drain != nil && drain.Kind == spec.DrainMaintenance && own.Spec.Weight > 0 && own.Status.Drain == nil &&
			(first == "" || address < first) {
			first = address
		}
	}
	return first
}

// Fenced returns the fenced real servers that a director still has, although it has missed their removal or demotion.
func (c Cluster) Fenced(director string) (keys []string) {
	own := c[director]
	for _, other := range c.names() {
		if other == director || c[other] == nil {
			continue
		}
		for _, m := range own.Missed(c[other].RecordsFor(own)) {
			name, only, _ := strings.Cut(m.Key, "/")
			if m.Kind != spec.KindRealServer && m.Kind != spec.KindRealServerGroup && (m.Kind != spec.KindVirtualServer || !m.Deleted) {
				continue
			}
			here, remote := own.VirtualServers[name], c[other].VirtualServers[name]
			for address, server := range here.RealServers {
				now := remote.RealServers[address].Spec
				if (only == "" || only == address) && (here.Spec.Fences(server.Spec) || remote.Spec.Fences(server.Spec)) &&
					(now.Weight == 0 && server.Spec.Weight > 0 || now.Backup && !server.Spec.Backup) {
					keys = append(keys, name+"/"+address)
				}
			}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// Troubled returns a function that reports whether a director fails a service on a VIP that another director might serve.
func Troubled(s *spec.Snapshot) func(vip netip.Addr) bool {
	j := Cluster{"": s}.judge(CanServe)
	return func(vip netip.Addr) bool {
		return claimOn(s, vip).service().Reason == NotForwarded ||
			slices.ContainsFunc(j.movingWith(spec.VirtualServer{Address: vip}), func(name string) bool {
				can := CanServe(s, name)
				return can.Reason == BelowQuorum || can.Verdict == No && can.Reason != NoServers && can.Reason != NoWeight
			})
	}
}
