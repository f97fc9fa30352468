package serving

import (
	"cmp"
	"fmt"
	"iter"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Missed returns the Terraform writes that a director lacks, as far as the others remember them.
func (c Cluster) Missed(director string) []spec.MissedChange {
	var remembered []spec.MissedChange
	for _, d := range c.names() {
		if d != director && c[d] != nil {
			remembered = append(remembered, c[d].RecordsFor(c[director])...)
		}
	}

	return c[director].Missed(remembered)
}

// outdated describes the result of Missed, or returns "".
func (c Cluster) outdated(director string) string {
	if missed := c.Missed(director); missed != nil {
		return "it has missed changes to " + spec.DescribeMissed(missed)
	}
	return ""
}

// current reports whether a reachable director has the present configuration, and gets the open connections.
func (c Cluster) current(director string) spec.Answer {
	if outdated := c.outdated(director); outdated != "" {
		return no(Stale, outdated)
	}
	if problem := SyncProblem(c[director]); problem != "" {
		return no(SyncBlocked, problem)
	}
	return yes()
}

// SyncProblem returns why a director does not share its connections with the others, or "".
func SyncProblem(s *spec.Snapshot) string {
	for _, w := range s.WarningDetails {
		if w.Code == spec.WarningSyncBlocked || w.Code == spec.WarningSyncBehind {
			return cmp.Or(w.Message, string(w.Code))
		}
	}
	return ""
}

// Gap is something that a holder of a VIP has, and another director lacks.
type Gap struct {
	// What names it, and is empty if nothing is lacking.
	What string
	// Intended means that the directors may differ like this on purpose.
	Intended bool
}

// Gap compares a reachable director with the holders of a VIP. It prefers a gap that is not intended. Such a gap proves
// nothing by itself: API clients and old ownership records do not say which directors an object is for.
func (j *Judge) Gap(director string, vip netip.Addr) (gap Gap) {
	c := j.Cluster
	for _, d := range c.names() {
		if d == director || !j.standby.locator(c[d], vip).carries() {
			continue
		}

		for gap = range gapsBetween(c[director], c[d], j.standby.servicesOn(vip)) {
			if !gap.Intended {
				return gap
			}
		}
	}

	return gap
}

// gapsBetween yields the IPVS settings and the real servers of some services that only the holder has.
func gapsBetween(own, holder *spec.Snapshot, services []string) iter.Seq[Gap] {
	lacks := func(kind spec.Kind, key string) Gap {
		return Gap{
			What:     fmt.Sprintf("%s %s", kind, key),
			Intended: !holder.OwnershipOf(kind, key).BelongsOn(own),
		}
	}

	return func(yield func(Gap) bool) {
		lacksSettings := holder.IPVSSettings != nil && own.IPVSSettings == nil
		if lacksSettings && !yield(lacks(spec.KindIPVSSettings, spec.IPVSSettingsKey)) {
			return
		}

		for _, name := range services {
			there, here := holder.VirtualServers[name], own.VirtualServers[name]
			for _, address := range onlyIn(there, here) {
				if !yield(lacks(spec.KindRealServer, name+"/"+address)) {
					return
				}
			}
		}
	}
}

// Starting reports whether a director waits for a first health check or for a new BGP session.
func Starting(s *spec.Snapshot) bool {
	for _, service := range s.VirtualServers {
		if poolOf(service).absent > 0 {
			return true
		}
	}

	for _, peer := range s.BGPPeers {
		if peer.Status.State == spec.PeerConnecting {
			return true
		}
	}

	return false
}
