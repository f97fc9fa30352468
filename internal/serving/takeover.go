package serving

import (
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Lost returns a service on these VIPs that a takeover would stop or send to a fenced server, or "".
func Lost(holder, candidate *spec.Snapshot, vips []netip.Addr) string {
	for _, name := range servicesOn(holder, vips) {
		_, fenced := compareServers(holder.VirtualServers[name], candidate.VirtualServers[name])
		if can := CanServe(candidate, name); fenced || CanServe(holder, name).Verdict == Yes && can.Verdict != Yes && can.Reason != ChecksPaused {
			return name
		}
	}
	return ""
}

// Rescued returns a service on these VIPs that a takeover would restore without losing another, or "". Services and
// servers that were removed or drained on the holder never count in the candidate's favor.
func Rescued(holder, candidate *spec.Snapshot, vips []netip.Addr) string {
	if Lost(holder, candidate, vips) != "" {
		return ""
	}
	for _, name := range servicesOn(holder, vips) {
		current, _ := compareServers(holder.VirtualServers[name], candidate.VirtualServers[name])
		if current && CanServe(holder, name).Verdict == No && CanServe(candidate, name).Verdict == Yes {
			return name
		}
	}
	return ""
}

// Unproven returns a real server on these VIPs that the candidate has in service without a passed check, and that the
// holder's checks doubt too, or "". A server with initial_state = "up" is in service from the candidate's start.
func Unproven(holder, candidate *spec.Snapshot, vips []netip.Addr) string {
	for _, name := range servicesOn(holder, vips) {
		here, there := candidate.VirtualServers[name], holder.VirtualServers[name]
		for _, address := range slices.Sorted(maps.Keys(here.RealServers)) {
			own, other := here.RealServers[address].Status, there.RealServers[address]
			check := there.Spec.Resolve(other.Spec).HealthCheck
			reportsWeight := other.Status.Healthy && check != nil && check.Script != nil && check.Script.DynamicWeight
			if own.Healthy && own.Weight > 0 && own.Reason != "" && !strings.HasPrefix(own.Reason, spec.NotCheckedHere) &&
				other.Status.Reason != "" && !reportsWeight {
				return name + "/" + address
			}
		}
	}
	return ""
}

// compareServers examines the servers that the candidate would use. current reports whether the holder's configuration
// gives traffic to one of them, and fenced whether it may have fenced one.
func compareServers(holder, candidate spec.VirtualServerSnapshot) (current, fenced bool) {
	for address, server := range candidate.RealServers {
		if !server.Status.Healthy || server.Status.Drain != nil || server.Spec.Weight == 0 {
			continue
		}
		there := holder.RealServers[address]
		wanted := there.Spec.Weight > 0 && there.Status.Drain == nil
		current = current || wanted
		if holder.Spec.Fences(there.Spec) || candidate.Spec.Fences(server.Spec) {
			fenced = fenced || !wanted || there.ETag != server.ETag || holder.ETag != candidate.ETag
		}
	}
	return current, fenced
}

// Abandoned names a VIP or a service that would be lost if a director withdrew an anycast address, or returns "". The
// receiver has the other directors.
func (c Cluster) Abandoned(leaving *spec.Snapshot, address string) string {
	own := leaving.AnycastAddresses[address]
	if !own.Status.State.Serves() {
		return ""
	}
	for _, vip := range own.Spec.Addresses {
		staying := slices.DeleteFunc(slices.Collect(maps.Values(c)), func(s *spec.Snapshot) bool { return !keepsAnnouncing(s, vip) })
		if len(staying) == 0 {
			return vip.String()
		}
		for _, name := range servicesOn(leaving, []netip.Addr{vip}) {
			serves := func(s *spec.Snapshot) bool { return CanServe(s, name).Verdict == Yes }
			if serves(leaving) && !slices.ContainsFunc(staying, serves) {
				return "virtual server " + name
			}
		}
	}
	return ""
}

func keepsAnnouncing(s *spec.Snapshot, vip netip.Addr) bool {
	if s == nil {
		return false
	}
	for _, a := range s.AnycastAddresses {
		if a.Status.State.Serves() && !a.Status.Failover && slices.Contains(a.Spec.Addresses, vip) {
			return true
		}
	}
	return false
}

// servicesOn returns the services of a director whose traffic moves with these VIPs.
func servicesOn(s *spec.Snapshot, vips []netip.Addr) (names []string) {
	j := Cluster{"": s}.judge(CanServe)
	for _, vip := range vips {
		names = append(names, j.movingWith(spec.VirtualServer{Address: vip})...)
	}
	return names
}
