package overview

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// fate is what becomes of the clients of a VIP or a virtual server.
type fate struct {
	severity int
	// words continue "Clients". Scripts search the first line for "not served", so only an outage has those words.
	words string
}

// The severities of a fate.
const (
	served = iota
	inDoubt
	split
	outage
)

// maxFates keeps the sentence short if many objects differ.
const maxFates = 3

// Clients says in one sentence whether clients are served and by which directors, the worst first. It is "" without a verdict.
func Clients(c spec.Cluster) string {
	if c.Serving == nil {
		return ""
	}

	fates := fatesOf(c)
	names := map[fate][]string{}
	for _, name := range slices.Sorted(maps.Keys(fates)) {
		names[fates[name]] = append(names[fates[name]], name)
	}
	ordered := slices.SortedFunc(maps.Keys(names), func(a, b fate) int {
		return cmp.Or(cmp.Compare(b.severity, a.severity), cmp.Compare(a.words, b.words))
	})

	switch len(ordered) {
	case 0:
		return "No VIP or virtual server is configured."
	case 1:
		return "Clients " + ordered[0].words + "."
	}

	var sentences []string
	for _, f := range ordered[:min(len(ordered), maxFates)] {
		sentences = append(sentences, "Clients of "+spec.FirstFew(names[f])+" "+f.words+".")
	}
	if len(ordered) > maxFates {
		sentences = append(sentences, "The tables show the others.")
	}
	return strings.Join(sentences, " ")
}

// fatesOf returns the worst fate among the objects of each name.
func fatesOf(c spec.Cluster) map[string]fate {
	all := map[string]fate{}
	add := func(name string, f fate) {
		if known, exists := all[name]; !exists || f.severity > known.severity {
			all[name] = f
		}
	}

	places, addresses := locateVIPs(c)
	byAddress := map[netip.Addr]place{}
	for object, p := range places {
		for _, address := range addresses[object] {
			byAddress[address] = byAddress[address].with(p)
		}
	}

	balanced := map[netip.Addr]bool{}
	for name, verdict := range c.Serving.Services {
		address, p := locateService(c, name, byAddress)
		balanced[address] = true
		add(name, fateOf(verdict, p))
	}

	for _, kind := range []spec.Kind{spec.KindVRRPInstance, spec.KindAnycastAddress} {
		for name, verdict := range c.Serving.Verdicts(kind) {
			object := kind.Named(name)
			f := fateOf(verdict, places[object])

			// Its virtual servers speak for a VIP, which is of no use without them.
			hasServices := slices.ContainsFunc(addresses[object], func(a netip.Addr) bool { return balanced[a] })
			failsByItself := f.severity != served && len(verdict.Problems) > 0
			if !hasServices || failsByItself {
				add(name, f)
			}
		}
	}
	return all
}

func fateOf(verdict spec.ServiceVerdict, p place) fate {
	holders := listOf(p.holders)
	isSplit := verdict.Served.Reason == string(serving.TwoHolders) || slices.Contains(verdict.Problems, spec.WarningSplitBrain)

	switch answer := verdict.Served.Verdict; {
	case isSplit:
		return fate{split, "are split between " + cmp.Or(holders, "several directors")}
	case answer == spec.VerdictYes && holders == "":
		return fate{served, "are served"}
	case answer == spec.VerdictYes:
		return fate{served, "are served by " + holders}
	case answer == spec.VerdictNo && holders == "":
		return fate{outage, "are not served: no director has the VIP"}
	case answer == spec.VerdictNo:
		return fate{outage, "are not served, although the VIP is on " + holders}
	case holders != "" && verdict.Served.Reason == string(serving.DuplicateAddress):
		return fate{split, "may be split between " + holders + " and another host"}
	case holders != "":
		return fate{inDoubt, "may or may not be served: the VIP is on " + holders}
	case p.router != "" && verdict.Served.Reason == string(serving.HeldElsewhere):
		return fate{inDoubt, "go to " + p.router + ", which is not a known director"}
	case p.router != "":
		return fate{inDoubt, "may or may not be served: the VIP is on " + p.router + ", which cannot be queried"}
	}
	return fate{inDoubt, "may or may not be served: no reachable director has the VIP"}
}

// place is where a VIP is.
type place struct {
	// holders are the reachable directors that have it, sorted.
	holders []string
	// router is the address of the active router that a backup follows.
	router string
}

func (p place) with(other place) place {
	holders := slices.Sorted(slices.Values(slices.Concat(p.holders, other.holders)))
	return place{slices.Compact(holders), cmp.Or(p.router, other.router)}
}

// locateVIPs returns the place and the addresses of each VRRP instance and anycast address.
func locateVIPs(c spec.Cluster) (map[spec.Subject]place, map[spec.Subject][]netip.Addr) {
	places, addresses := map[spec.Subject]place{}, map[spec.Subject][]netip.Addr{}
	// A director that resigns, or announces a last resort, has the clients only if no other one does.
	fallbacks := map[spec.Subject]place{}

	for _, d := range c.Reachable() {
		here := place{holders: []string{d.Name}}
		for name, v := range d.Status.VRRPInstances {
			object := spec.KindVRRPInstance.Named(name)
			for _, prefix := range v.VirtualAddresses {
				addresses[object] = append(addresses[object], prefix.Addr())
			}

			switch {
			case v.State == spec.InstanceActive:
				places[object] = places[object].with(here)
			case v.Resigning:
				fallbacks[object] = fallbacks[object].with(here)
			case v.State == spec.InstanceBackup:
				fallbacks[object] = fallbacks[object].with(place{router: v.ActiveRouter})
			}
		}

		for name, a := range d.Status.AnycastAddresses {
			object := spec.KindAnycastAddress.Named(name)
			addresses[object] = append(addresses[object], a.Addresses...)

			switch a.State {
			case spec.AnycastAdvertised:
				places[object] = places[object].with(here)
			case spec.AnycastLastResort:
				fallbacks[object] = fallbacks[object].with(here)
			}
		}
	}

	for object := range addresses {
		if _, isHeld := places[object]; !isHeld {
			places[object] = fallbacks[object]
		}
	}
	return places, addresses
}

// locateService returns the VIP of a virtual server, and its place. A firewall mark has no VIP, and other software may manage
// one. Then the traffic is on the directors that run the service, and among those, on the ones that hold any VIP.
func locateService(c spec.Cluster, name string, vips map[netip.Addr]place) (netip.Addr, place) {
	var address netip.Addr
	var running, holding place

	for _, d := range c.Reachable() {
		service, has := d.Status.VirtualServers[name]
		if !has {
			continue
		}
		address = service.Identity.Address
		if p, isManaged := vips[address]; isManaged {
			return address, p
		}

		if service.AddressMissing || service.Standby != "" {
			continue
		}
		here := place{holders: []string{d.Name}}
		running = running.with(here)
		for _, p := range vips {
			if slices.Contains(p.holders, d.Name) {
				holding = holding.with(here)
				break
			}
		}
	}

	if len(holding.holders) > 0 {
		return address, holding
	}
	return address, running
}

// listOf joins the names of directors: "d1 and d2".
func listOf(names []string) string {
	if len(names) == 2 {
		return names[0] + " and " + names[1]
	}
	return spec.FirstFew(names)
}
