package drift

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// InKernel returns the drift of one object. An unexpected destination in the kernel has no real server, so it is drift of
// its virtual server.
func InKernel(s *spec.Snapshot, k spec.Kind, key string) []spec.Drift {
	var found []spec.Drift
	switch k {
	case spec.KindRealServerGroup:
		found = groupOwnerDrift(s, key)
	case spec.KindRealServer:
		found = serverOwnerDrift(s, key)
	}

	// An object stays released if an apply was interrupted while it moved the object.
	if s.Ownerships.Get(k, key).Released {
		found = append(found, spec.Drift{Kind: k, Name: key, Field: "managed", Actual: "false", Want: "true"})
	}

	for _, d := range s.Drift {
		// The agent reports the drift of a real server under the name of its virtual server.
		kind, name := d.Kind, d.Name
		if d.Kind == spec.KindRealServer {
			_, configured := s.VirtualServers[d.Name].RealServers[d.Server]
			switch {
			case !configured:
				kind = spec.KindVirtualServer
				d.Field = "real_server " + d.Server + " " + d.Field
			case k == spec.KindRealServerGroup:
				kind = spec.KindRealServerGroup
				d.Field = d.Server + " " + d.Field
			default:
				name = d.Name + "/" + d.Server
			}
		}

		if kind == k && name == key {
			found = append(found, d)
		}
	}
	return found
}

// OwnerField is the field that drifts if a real server belongs to another type of resource.
const OwnerField = "owner"

// groupOwnerDrift returns the drift of a group whose servers are still owned one by one.
func groupOwnerDrift(s *spec.Snapshot, service string) []spec.Drift {
	v := s.VirtualServers[service]
	if v.RealServerGroup || len(v.RealServers) == 0 {
		return nil
	}
	return []spec.Drift{{Kind: spec.KindRealServerGroup, Name: service, Field: OwnerField,
		Actual: spec.Count(len(v.RealServers), "individual server"), Want: "the group"}}
}

// serverOwnerDrift returns the drift of a real server that belongs to a group.
func serverOwnerDrift(s *spec.Snapshot, key string) []spec.Drift {
	k, err := spec.ParseServerKey(key)
	if service := s.VirtualServers[k.VirtualServer]; err != nil || !service.RealServerGroup {
		return nil
	}
	return []spec.Drift{{Kind: spec.KindRealServer, Name: key, Field: OwnerField, Actual: "the group of all servers",
		Want: "itself"}}
}
