package serving

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A director that is restored from a snapshot of its disk has missed changes of which no other director has a record. Only a
// comparison shows that, and it does not show which director is right. So it moves no VIP.

// holdsAllAddresses is Unknown if some director has a VIP that none holds, because the holder lacks it.
func (v vip) holdsAllAddresses(holder member) spec.Answer {
	for _, m := range v.members {
		for _, address := range m.addresses {
			if slices.Contains(holder.addresses, address) {
				continue
			}

			// The VIP may be moving to another instance, which then reports on it.
			isElsewhere := func(d string) bool { return positionOn(v.Cluster[d], address).hasClients() }
			if !slices.ContainsFunc(v.names(), isElsewhere) && v.isExpectedOn(holder, m) {
				detail := fmt.Sprintf("it lacks the VIP %s that %s has, so no director holds that VIP", address, m.director)
				return unknown(Differs, detail).On(holder.director)
			}
		}
	}
	return yes()
}

// isExpectedOn reports whether one member should have what another one has. An apply writes to one director after the other, and
// what only a stale director has may have been removed on purpose.
func (v vip) isExpectedOn(m, other member) bool {
	s, theirs := v.Cluster[m.director], v.Cluster[other.director]
	isRollingOut := slices.Contains(s.JustWritten, v.subject.Kind.Named(m.name)) ||
		slices.Contains(theirs.JustWritten, v.subject.Kind.Named(other.name))

	return !isRollingOut && v.outdated(other.director) == "" && theirs.OwnershipOf(v.subject.Kind, other.name).BelongsOn(s)
}

// missingParts returns a problem if a member lacks a part that another one has from the same Terraform resource. Directors may differ
// on purpose otherwise.
func (v vip) missingParts() (_ spec.Warning, found bool) {
	ownerOf := func(m member) string { return v.Cluster[m.director].OwnershipOf(v.subject.Kind, m.name).Owner }

	for _, m := range v.members {
		for _, other := range v.members {
			isSameResource := ownerOf(m) != "" && ownerOf(m) == ownerOf(other)
			if m.director == other.director || !isSameResource {
				continue
			}

			own := slices.Sorted(slices.Values(v.partsOf(m)))
			lacking := slices.DeleteFunc(v.partsOf(other), func(part string) bool {
				_, has := slices.BinarySearch(own, part)
				return has
			})
			if len(lacking) > 0 && v.isExpectedOn(m, other) {
				detail := fmt.Sprintf("it lacks what %s has: %s", other.director, spec.FirstFew(lacking))
				return differs(v.subject, no(Differs, detail).On(m.director)), true
			}
		}
	}
	return spec.Warning{}, false
}

// partsOf names the parts of a member's object that are the same on all directors.
func (v vip) partsOf(m member) (parts []string) {
	add := func(noun string, names []string) {
		for _, name := range names {
			parts = append(parts, noun+" "+name)
		}
	}
	instance := v.instanceOf(m).Spec

	for _, address := range m.addresses {
		parts = append(parts, "VIP "+address.String())
	}
	for _, route := range instance.VirtualRoutes {
		parts = append(parts, "route to "+route.Destination.String())
	}
	add("tracked script", m.scripts)
	add("tracked interface", slices.Sorted(maps.Keys(instance.TrackInterfaces)))
	add("tracked virtual server", slices.Sorted(maps.Keys(instance.TrackVirtualServers)))
	add("hook", slices.Sorted(maps.Keys(instance.Notify)))
	return parts
}
