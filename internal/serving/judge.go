package serving

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// judge answers any number of questions about one set of snapshots, and shares the work between the services of a VIP.
// Its caches are filled on first use and never invalidated, so the snapshots must not change. It is not safe for
// concurrent use.
type judge struct {
	Cluster
	// isReport means that no election or apply depends on the result.
	isReport bool
	canServe func(s *spec.Snapshot, name string) spec.Answer

	// These are the caches of movingWith, standsBy and nameOn.
	byVIP      map[vipKey][]string
	readiness  map[readinessKey]spec.Answer
	byEndpoint map[*spec.Snapshot]map[string]string
}

// vipKey identifies the traffic that moves between directors as a whole.
type vipKey struct {
	address netip.Addr
	mark    int64
	family  spec.Family
}

func keyOf(v spec.VirtualServer) vipKey { return vipKey{v.Address, v.FirewallMark, v.Family} }

type readinessKey struct {
	vipKey
	director, follow string
}

func (c Cluster) judge(canServe func(*spec.Snapshot, string) spec.Answer) *judge {
	j := &judge{Cluster: c, readiness: map[readinessKey]spec.Answer{}, byEndpoint: map[*spec.Snapshot]map[string]string{}}
	j.canServe = func(s *spec.Snapshot, name string) spec.Answer { return canServe(s, j.nameOn(s, name)) }
	return j
}

// servicesOn returns the services of all directors whose traffic moves with a VIP.
func (j *judge) servicesOn(vip netip.Addr) []string {
	return j.movingWith(spec.VirtualServer{Address: vip})
}

// movingWith returns the services that have the VIP or the firewall mark of v, or follow the VIP's instance.
func (j *judge) movingWith(v spec.VirtualServer) []string {
	if j.byVIP == nil {
		j.byVIP = map[vipKey][]string{}
		for _, s := range j.Cluster {
			if s != nil {
				j.index(s)
			}
		}
	}

	return slices.Compact(slices.Sorted(slices.Values(j.byVIP[keyOf(v)])))
}

// index adds a director's services to byVIP.
func (j *judge) index(s *spec.Snapshot) {
	for name, service := range s.VirtualServers {
		keys := []vipKey{keyOf(service.Spec)}
		followed := s.VRRPInstances[service.Spec.Follow].Spec
		for _, vip := range followed.VIPs() {
			keys = append(keys, vipKey{address: vip})
		}

		// Clients use the previous VIP for as long as an edit is staged.
		if previous, err := netip.ParseAddr(service.Status.StagedAddress); err == nil {
			keys = append(keys, vipKey{address: previous})
		}

		for _, key := range keys {
			j.byVIP[key] = append(j.byVIP[key], name)
		}
	}
}
