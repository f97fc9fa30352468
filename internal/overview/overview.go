// Package overview combines the statuses of all directors into one account of each VRRP instance. The status page and
// lvs-agent status --cluster both show it. The package is pure, and leaves verdicts to internal/serving.
package overview

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// VIP is a VRRP instance across the cluster.
type VIP struct {
	Name      string       `json:"name"`
	Addresses []netip.Addr `json:"addresses"`
	// Verdict is omitted if the cluster has none.
	Verdict spec.ServiceVerdict `json:"verdict,omitzero"`
	// Explanations are omitted if the VIPs are where they belong.
	Explanations []spec.Explanation `json:"explanations,omitempty"`
	// Directors are those that have the instance, and the unreachable ones, which may have it.
	Directors []Director `json:"directors"`
	// Moves are the recent ones, newest first.
	Moves []Move `json:"moves"`
}

// Director is one director's part in a VIP.
type Director struct {
	Name string `json:"name"`
	// State is empty if the director cannot be reached.
	State  spec.InstanceState   `json:"state,omitempty"`
	Checks []spec.TrackerStatus `json:"checks,omitempty"`
	// Witness covers the service ports and the virtual servers on the addresses.
	Witness    spec.Answer   `json:"witness,omitzero"`
	Drain      spec.VIPDrain `json:"drain,omitzero"`
	Move       spec.Move     `json:"move,omitzero"`
	LastServed LastServed    `json:"last_served"`

	// status is nil if the director cannot be reached.
	status   *spec.Status
	instance spec.VRRPInstanceStatus
}

// VIPs returns the VRRP instances of all directors, by name.
func VIPs(c spec.Cluster) (all []VIP) {
	paths := map[*spec.Status]map[netip.Addr]spec.Answer{}
	for _, d := range c.Reachable() {
		paths[d.Status] = servicePaths(d.Status)
	}

	for _, name := range spec.NamesIn(c, func(s *spec.Status) map[string]spec.VRRPInstanceStatus { return s.VRRPInstances }) {
		v := gather(c, name)
		terms := v.terms()
		v.Moves = moves(terms)

		for i := range v.Directors {
			d := &v.Directors[i]
			d.Witness = d.witness(paths[d.status])
			d.LastServed = v.lastServed(*d, terms)
		}
		all = append(all, v)
	}
	return all
}

// gather collects what the directors report about an instance.
func gather(c spec.Cluster, name string) VIP {
	v := VIP{Name: name}
	if c.Serving != nil {
		v.Verdict, v.Explanations = c.Serving.VRRPInstances[name], c.Serving.Explanations[name]
	}

	for _, d := range c.Directors {
		if d.Status == nil {
			v.Directors = append(v.Directors, Director{Name: d.Name})
			continue
		}
		s, has := d.Status.VRRPInstances[name]
		if !has {
			continue
		}

		v.Directors = append(v.Directors, Director{
			Name: d.Name, State: s.State, Checks: s.Trackers, Drain: s.Drain, Move: s.Move, status: d.Status, instance: s,
		})
		for _, prefix := range s.VirtualAddresses {
			if !slices.Contains(v.Addresses, prefix.Addr()) {
				v.Addresses = append(v.Addresses, prefix.Addr())
			}
		}
	}
	return v
}

// checks returns one of each check that any director has.
func (v VIP) checks() (all []spec.TrackerStatus) {
	for _, d := range v.Directors {
		all = append(all, d.Checks...)
	}

	slices.SortStableFunc(all, compareChecks)
	return slices.CompactFunc(all, func(a, b spec.TrackerStatus) bool { return compareChecks(a, b) == 0 })
}

func compareChecks(a, b spec.TrackerStatus) int {
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
}

// servicePaths returns what the witness has seen of the virtual servers on each address.
func servicePaths(s *spec.Status) map[netip.Addr]spec.Answer {
	paths := map[netip.Addr]spec.Answer{}
	for _, name := range slices.Sorted(maps.Keys(s.VirtualServers)) {
		service := s.VirtualServers[name]
		vip := service.Identity.Address
		paths[vip] = weightier(paths[vip], service.Path)
	}
	return paths
}

func (d Director) witness(services map[netip.Addr]spec.Answer) spec.Answer {
	if d.State != spec.InstanceActive {
		return spec.Answer{}
	}

	path := d.instance.Path
	for _, prefix := range d.instance.VirtualAddresses {
		path = weightier(path, services[prefix.Addr()])
	}
	return path
}

// weightier prefers a failure to a success, and that to an unverified path, which the cluster's notes list anyway.
func weightier(a, b spec.Answer) spec.Answer {
	order := []spec.Verdict{spec.VerdictUnknown, spec.VerdictYes, spec.VerdictNo}
	if slices.Index(order, b.Verdict) > slices.Index(order, a.Verdict) {
		return b
	}
	return a
}

// maxFeatured is how many VIPs fit on about one screen.
const maxFeatured = 5

// Featured returns the VIPs to show in detail: all of a few, and of many only the most urgent or most recently moved ones.
func Featured(all []VIP) []VIP {
	if len(all) <= maxFeatured {
		return all
	}

	urgency := make(map[string]int, len(all))
	for _, v := range all {
		urgency[v.Name] = v.urgency()
	}

	return slices.SortedStableFunc(slices.Values(all), func(a, b VIP) int {
		return cmp.Or(cmp.Compare(urgency[b.Name], urgency[a.Name]), b.lastMove().Compare(a.lastMove()))
	})[:maxFeatured]
}

// urgency ranks an outage first, then another problem of the cluster, and then the worst sign in the table.
func (v VIP) urgency() (worst int) {
	order := []Sign{SignOK, SignLeave, SignWarn, SignBad}
	switch {
	case v.Verdict.Served.Verdict == spec.VerdictNo:
		return len(order) + 1
	case len(v.Verdict.Problems) > 0:
		return len(order)
	}

	if len(v.Explanations) > 0 {
		worst = slices.Index(order, SignLeave)
	}
	for _, row := range v.Rows() {
		for _, cell := range row.Cells {
			worst = max(worst, slices.Index(order, cell.Sign))
		}
	}
	return worst
}

func (v VIP) lastMove() time.Time {
	if len(v.Moves) == 0 {
		return time.Time{}
	}
	return v.Moves[0].Time
}
