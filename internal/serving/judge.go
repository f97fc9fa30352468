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

	// locator uses the indexes.
	locator

	// These are the caches of indexOf, standsBy and nameOn.
	indexes    map[*spec.Snapshot]*Index
	readiness  map[readinessKey]spec.Answer
	byEndpoint map[*spec.Snapshot]map[string]string
}

type readinessKey struct {
	vipKey
	director, follow string
}

func (c Cluster) judge(canServe func(*spec.Snapshot, string) spec.Answer) *judge {
	j := &judge{
		Cluster:    c,
		indexes:    map[*spec.Snapshot]*Index{},
		readiness:  map[readinessKey]spec.Answer{},
		byEndpoint: map[*spec.Snapshot]map[string]string{},
	}
	j.locator = func(s *spec.Snapshot, vip netip.Addr) position { return j.indexOf(s).positionOn(vip) }
	j.canServe = func(s *spec.Snapshot, name string) spec.Answer { return canServe(s, j.nameOn(s, name)) }
	return j
}

// indexOf returns that of a director, which may be nil.
func (j *judge) indexOf(s *spec.Snapshot) *Index {
	if j.indexes[s] == nil {
		j.indexes[s] = IndexOf(s)
	}
	return j.indexes[s]
}

// servicesOn returns the services of all directors whose traffic moves with a VIP.
func (j *judge) servicesOn(vip netip.Addr) []string {
	return j.movingWith(spec.VirtualServer{Address: vip})
}

// movingWith returns the services that have the VIP or the firewall mark of v, or follow the VIP's instance.
func (j *judge) movingWith(v spec.VirtualServer) (names []string) {
	for _, s := range j.Cluster {
		names = append(names, j.indexOf(s).movingWith(keyOf(v))...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}
