package serving

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// difference returns how a service on another director differs from that on the reference, unless that is intended.
func (j *judge) difference(name, reference, other string) string {
	c := j.Cluster
	if c[other] == nil || !j.isIntendedFor(name, reference, other) {
		return ""
	}

	want := c[reference].VirtualServers[name]
	got, has := c[other].Service(name)
	switch {
	case !has:
		return "it lacks the virtual server"
	case got.Spec.Endpoint() != want.Spec.Endpoint():
		return fmt.Sprintf("it serves %s, and %s serves %s", got.Spec.Endpoint(), reference, want.Spec.Endpoint())
	}

	var parts []string
	if lacking := serversLacking(name, c[reference], c[other]); lacking != nil {
		parts = append(parts, fmt.Sprintf("it lacks real servers that %s has: %s", reference, spec.FirstFew(lacking)))
	}
	if extra := serversLacking(name, c[other], c[reference]); extra != nil {
		parts = append(parts, fmt.Sprintf("it has real servers that %s lacks: %s", reference, spec.FirstFew(extra)))
	}
	return strings.Join(parts, "; ")
}

// serversLacking returns the real servers of one director that belong on another one too, and are missing from it.
func serversLacking(name string, from, on *spec.Snapshot) (lacking []string) {
	for _, address := range onlyIn(from.VirtualServers[name], on.VirtualServers[name]) {
		if from.OwnershipOf(spec.KindRealServer, name+"/"+address).BelongsOn(on) {
			lacking = append(lacking, address)
		}
	}
	return lacking
}

// onlyIn returns the sorted real servers that one form of a service has and another lacks. It omits those on which the
// directors are still converging by themselves.
func onlyIn(service, other spec.VirtualServerSnapshot) (addresses []string) {
	sameSource := service.Discovery.SameSource(other.Discovery)
	mayDiffer := func(address string) bool {
		return service.Status.Discovery.MayDiffer(address) || other.Status.Discovery.MayDiffer(address)
	}

	for address := range service.RealServers {
		if _, has := other.RealServers[address]; has {
			continue
		}
		if sameSource && mayDiffer(address) {
			continue
		}
		addresses = append(addresses, address)
	}

	slices.Sort(addresses)
	return addresses
}

// differenceReason returns the cause of a difference between two reachable directors.
func (c Cluster) differenceReason(name, reference, other string) spec.Reason {
	a, b := c[reference].VirtualServers[name], c[other].VirtualServers[name]
	if haveSameSettings(a, b) && a.Discovery != nil && spec.Equal(a.Discovery, b.Discovery) {
		return SourcesDiffer
	}
	return Differs
}

// haveSameSettings reports whether two directors have the same virtual server. Its ETag also covers the commands of its hooks,
// which may differ on purpose.
func haveSameSettings(a, b spec.VirtualServerSnapshot) bool {
	if a.ETag == b.ETag {
		return true
	}

	// Unlike spec.Equal, an ETag ignores secrets, which a partner's snapshot lacks.
	hooksDiffer := spec.ETag(a.Spec.Notify) != spec.ETag(b.Spec.Notify)
	return hooksDiffer && spec.ETag(a.Spec.WithoutHookCommands()) == spec.ETag(b.Spec.WithoutHookCommands())
}

// isIntendedFor reports whether the configuration puts a service of the reference, and its VIP, on another director too.
func (j *judge) isIntendedFor(name, reference, other string) bool {
	c := j.Cluster
	s := c[reference]
	address := s.VirtualServers[name].Spec.Address

	// An object belongs on the other director if it is placed there, or already exists there.
	belongs := func(kind spec.Kind, key string) bool {
		if s.OwnershipOf(kind, key).BelongsOn(c[other]) {
			return true
		}
		return c[other] != nil && c[other].ETagOf(kind, key) != ""
	}

	if !belongs(spec.KindVirtualServer, name) {
		return false
	}
	if j.manages(c[other], address) {
		return true
	}

	if instances := j.indexOf(s).instancesWith(address); address.IsValid() && len(instances) > 0 {
		return belongs(spec.KindVRRPInstance, instances[0])
	}
	for key, anycast := range s.AnycastAddresses {
		if slices.Contains(anycast.Spec.Addresses, address) {
			return belongs(spec.KindAnycastAddress, key)
		}
	}

	// Neither director manages the VIP.
	return true
}

// partialDrain describes the first real server of a service that only some of its directors have in maintenance.
func (c Cluster) partialDrain(name string) (address, detail string) {
	drained := map[string][]string{}
	for _, d := range c.names() {
		service, _ := c[d].Service(name)
		for address, server := range service.RealServers {
			if inMaintenance(server) {
				drained[address] = append(drained[address], d)
			}
		}
	}

	for _, address := range slices.Sorted(maps.Keys(drained)) {
		others := slices.DeleteFunc(c.names(), func(d string) bool {
			service, _ := c[d].Service(name)
			server, has := service.RealServers[address]
			return !has || server.Status.Drain != nil
		})
		if len(others) > 0 {
			return address, fmt.Sprintf("real server %s is drained on %s, but not on %s",
				address, spec.FirstFew(drained[address]), spec.FirstFew(others))
		}
	}

	return "", ""
}
