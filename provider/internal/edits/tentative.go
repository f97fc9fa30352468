package edits

import (
	"cmp"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// An update with unknown values may do less than it seems to, and Terraform skips it if nothing changes. What it may do therefore
// goes into a tentative note of its own, which the directors drop when its resource is written or skipped.

// maxTentativeSources keeps the notes from growing with the product of services and VRRP instances.
const maxTentativeSources = 8

// possibly returns the edit that records what a resource with unknown values may do. owner is "" for a create, which is certain.
func (s *service) possibly(owner string) *spec.PlannedEdit {
	if owner == "" {
		return &s.edit
	}

	if s.tentative[owner] == nil {
		s.tentative[owner] = &spec.PlannedEdit{}
	}
	s.unsent[owner] = true
	return s.tentative[owner]
}

// atMost returns the flags of everything that the plan may do.
func (s *service) atMost() spec.PlannedEdit {
	all := s.edit
	for _, e := range s.tentative {
		all.Updates = cmp.Or(all.Updates, e.Updates)
		all.Moves = all.Moves || e.Moves
		all.AddsUnknown = all.AddsUnknown || e.AddsUnknown
		all.AddsVIP = all.AddsVIP || e.AddsVIP
	}
	return all
}

// addedVIP is an address that the plan adds, or the zero address if that is unknown. owner is as in Change.
type addedVIP struct {
	address netip.Addr
	owner   string
}

// expectVIP records who may add the planned address. An unknown address on either side matches any.
func (s *service) expectVIP(added map[addedVIP]bool) {
	s.edit.AddsVIP = false

	sources := map[string]bool{}
	for vip := range added {
		switch {
		case !vip.address.IsValid(), !s.planned.Address.IsValid():
			sources[vip.owner] = true
		case vip.address == s.planned.Address:
			s.edit.AddsVIP = true
		}
	}

	if len(sources) > maxTentativeSources {
		s.edit.AddsVIP = true
		return
	}
	for owner := range sources {
		if s.tentative[owner] == nil {
			s.possibly(owner).AddsVIP = true
		}
	}
}
