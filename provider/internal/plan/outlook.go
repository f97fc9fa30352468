package plan

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// Proposal is what a resource plans for its object. Unlike Director.After, it may have placeholders for unknown values, and a
// replacement records it in the first of its two plans. It therefore serves only for warnings.
type Proposal struct {
	// On has the object, and nothing else, for each of its directors.
	On map[string]spec.Desired
	// Known reports whether these attributes are known before the apply.
	Known func(attributes ...string) bool
	// Endpoint is set for a new virtual server, which takes over a destroyed one at that endpoint.
	Endpoint string
}

// outlook has what the resources that are planned so far take over. Entries are only added.
type outlook struct {
	proposals map[cluster.ObjectID]Proposal
	// endpoints has the directors of each Proposal.Endpoint.
	endpoints map[string][]string
}

// Propose records what a resource plans for its object.
func (s *State) Propose(id cluster.ObjectID, p Proposal) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.proposals == nil {
		s.proposals, s.endpoints = map[cluster.ObjectID]Proposal{}, map[string][]string{}
	}
	s.proposals[id] = p

	if p.Endpoint != "" {
		for director := range p.On {
			s.endpoints[p.Endpoint] = append(s.endpoints[p.Endpoint], director)
		}
	}
}

// Proposal returns what a resource plans for an object, or the zero value.
func (s *State) Proposal(id cluster.ObjectID) Proposal {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.proposals[id]
}

// TakesEndpoint reports whether a new virtual server has an endpoint on a director.
func (s *State) TakesEndpoint(director, endpoint string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Contains(s.endpoints[endpoint], director)
}
