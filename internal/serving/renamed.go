package serving

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// nameOn returns a director's name for a service. Until a rename has reached all directors, they serve the same endpoint
// under different names.
func (j *judge) nameOn(s *spec.Snapshot, name string) string {
	if _, has := s.Service(name); has || s == nil {
		return name
	}

	names := j.byEndpoint[s]
	if names == nil {
		names = map[string]string{}
		for own, service := range s.VirtualServers {
			names[service.Spec.Endpoint()] = own
		}
		j.byEndpoint[s] = names
	}

	if v, having := j.find(name); having != nil && names[v.Endpoint()] != "" {
		return names[v.Endpoint()]
	}
	return name
}
