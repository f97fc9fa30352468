package plan

import (
	"net/netip"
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

// outlook has what the resources that are planned so far take over, or may take over. Entries are only added.
type outlook struct {
	proposals map[cluster.ObjectID]Proposal
	// endpoints has the directors of each Proposal.Endpoint.
	endpoints map[string][]string
	// unidentified has the kinds of the resources whose identity or directors are not known until the apply.
	unidentified []spec.Kind
	// contested has the VIPs that a resource may take. With anyVIP, that can be any of them.
	contested []netip.Addr
	anyVIP    bool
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

// AddUnidentified records a resource that may turn out to have any object of its kind.
func (s *State) AddUnidentified(kind spec.Kind) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if !slices.Contains(s.unidentified, kind) {
		s.unidentified = append(s.unidentified, kind)
	}
}

// AddContested records VIPs that a resource may take. known is false if it may take others too.
func (s *State) AddContested(vips []netip.Addr, known bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.contested = append(s.contested, vips...)
	s.anyVIP = s.anyVIP || !known
}

// MayKeep reports whether there is reason to expect a resource that keeps an object of this kind, or one of its VIPs, although
// none is planned to.
func (s *State) MayKeep(kind spec.Kind, vips ...netip.Addr) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	mayMove := func(vip netip.Addr) bool { return s.anyVIP || slices.Contains(s.contested, vip) }
	return s.Serial || slices.Contains(s.unidentified, kind) || slices.ContainsFunc(vips, mayMove)
}
