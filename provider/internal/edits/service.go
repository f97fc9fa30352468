package edits

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// service has the edits of one virtual server on one director. Director.mu guards it.
//
// Each planned resource adds to it: weights in floor only fall, and an edit that has become compound stays compound. Once
// any part of the edit has been announced, every later part is announced too.
type service struct {
	present spec.VirtualServerSnapshot
	// planned is the virtual server after the plan. Its address is zero while unknown.
	planned spec.VirtualServer
	// result is the EditTag of planned, if the plan updates the virtual server and knows all of its values.
	result spec.Fingerprint
	// edit has the flags so far, and the servers that have not been announced yet.
	edit spec.PlannedEdit
	// tentative has what resources may do in addition, by their IDs, and unsent those that have not been announced yet.
	tentative map[string]*spec.PlannedEdit
	unsent    map[string]bool
	// resources counts the resources that take part in the edit.
	resources int

	// floor has the lowest weight that each healthy server has during the apply, and worst is their sum.
	floor map[netip.AddrPort]int
	worst int
	// reweighs: the plan writes a server with another weight. shrinks: a server loses weight or the quorum changes.
	reweighs, shrinks bool
	// removes: the plan destroys a server. adds: it creates one with weight at a new address.
	removes, adds bool
	// misfits: a present server does not fit the planned virtual server.
	misfits bool
	// reroutes: the plan changes the health check or the forwarding of a server.
	reroutes bool
	// weakens: the plan leaves a server with less weight than it has and the quorum needs. trusts: it adds one that starts as up.
	weakens, trusts bool

	// sent is the hash of the last flags that were announced.
	sent string
	// introduced is set once the director has seen the plan_id.
	introduced bool
}

func newService(present spec.VirtualServerSnapshot) *service {
	s := &service{present: present, planned: present.Spec, floor: map[netip.AddrPort]int{}}
	s.edit.Weights = map[netip.AddrPort]int{}
	s.tentative, s.unsent = map[string]*spec.PlannedEdit{}, map[string]bool{}

	for key, server := range present.RealServers {
		inService := server.Status.Healthy && server.Status.Drain == nil
		if address, err := netip.ParseAddrPort(key); err == nil && inService {
			s.floor[address] = server.Spec.PrimaryWeight()
			s.worst += s.floor[address]
		}
	}
	return s
}

func (s *service) remove(address netip.AddrPort) {
	s.edit.Removes = append(s.edit.Removes, address)
	s.removes = true
	s.lower(address, 0)
}

func (s *service) put(address netip.AddrPort, server spec.RealServer) {
	s.edit.Weights[address] = server.PrimaryWeight()
	if _, exists := s.present.RealServers[address.String()]; !exists {
		s.adds = s.adds || server.PrimaryWeight() > 0
		s.trusts = s.trusts || s.planned.Resolve(server).InitialState == spec.InitialUp
	}

	s.reroutes = s.reroutes || s.changesReach(address, server)
	s.reweighs = s.reweighs || server.PrimaryWeight() != s.presentWeight(address)
	quorum := s.planned.Quorum
	s.weakens = s.weakens || server.PrimaryWeight() < min(s.presentWeight(address), max(1, quorum.Weight+quorum.Hysteresis))

	s.lower(address, server.PrimaryWeight())
}

// recheck counts a server as lost if its own check or forwarding changes, since the change may be a mistake.
func (s *service) recheck(address netip.AddrPort, server spec.RealServer) {
	if s.changesReach(address, server) {
		s.edit.Rechecks = true
		s.lower(address, 0)
	}
}

func (s *service) lower(address netip.AddrPort, weight int) {
	s.shrinks = s.shrinks || weight < s.presentWeight(address)
	if lost := s.floor[address] - weight; lost > 0 {
		s.floor[address] = weight
		s.worst -= lost
	}
}

func (s *service) presentWeight(address netip.AddrPort) int {
	return s.present.RealServers[address.String()].Spec.PrimaryWeight()
}

func (s *service) changesReach(address netip.AddrPort, server spec.RealServer) bool {
	present, exists := s.present.RealServers[address.String()]
	return exists && !spec.Reveal(present.Spec, server, present.ETag).SameReach(server)
}

// isStaged reports whether an earlier apply has left a staged edit.
func (s *service) isStaged() bool { return !s.present.Status.StagedUntil.IsZero() }

// belowQuorum reports whether the worst order of the writes leaves too little weight for the present or the planned quorum.
func (s *service) belowQuorum() bool {
	was, is := s.present.Spec.Quorum, s.planned.Quorum
	return s.shrinks && s.worst < max(was.Weight+was.Hysteresis, is.Weight+is.Hysteresis)
}

// replacesWithoutSpare reports whether the plan replaces servers, and the rest would lose the quorum if one of them
// failed between the plan and the apply.
func (s *service) replacesWithoutSpare() bool {
	if !s.removes || !s.adds {
		return false
	}

	heaviest := 0
	for _, weight := range s.floor {
		heaviest = max(heaviest, weight)
	}
	return s.worst-heaviest < s.planned.Quorum.Weight
}

// mayBeRejected reports whether the plan has a write that would stop the service if it is a mistake.
func (s *service) mayBeRejected() bool {
	writesWeights := s.reweighs || s.atMost().AddsUnknown
	risksQuorum := writesWeights && s.belowQuorum()

	return s.atMost().Updates != "" || s.edit.RemovesVIP || s.reroutes || risksQuorum
}

// mayBeStaged reports whether a director would hold back a write of this plan if it took it for a part of a larger one. A destroy
// identifies its plan, except after the create of its replacement.
func (s *service) mayBeStaged() bool { return s.weakens || s.trusts || (s.removes && s.adds) }

// compound reports whether some order of the writes passes through a state that cannot serve.
func (s *service) compound() bool {
	// The VIP belongs to another resource, so it can arrive after the service or leave before it.
	leavesAddress := s.atMost().Moves || s.edit.Destroys
	leavesWithVIP := leavesAddress && s.edit.RemovesVIP

	return s.serversDependOnOrder() || s.atMost().AddsVIP || leavesWithVIP || s.isStaged()
}

// serversDependOnOrder reports whether some order of the writes can leave the service without enough suitable servers.
func (s *service) serversDependOnOrder() bool {
	if s.resources <= 1 {
		return false
	}
	if s.misfits || s.replacesWithoutSpare() {
		return true
	}

	// A plan that only destroys servers is an explicit request, and has no other write to wait for.
	changesQuorum := s.present.Spec.Quorum != s.planned.Quorum
	mayRegainQuorum := s.reweighs || s.edit.Rechecks || s.atMost().AddsUnknown || changesQuorum

	return s.belowQuorum() && mayRegainQuorum
}

// sender sends a note. tentativeFor is the ID of a resource, or "" if the edit is certain.
type sender func(e spec.PlannedEdit, tentativeFor string) error

// announce sends what is new about a compound edit. A simple edit is announced if its apply could be mistaken for
// half of another plan: one that the director already has, or a later one that would excuse a mistake or stage a
// write. named is set if the plan has a plan_id.
func (s *service) announce(addedVIPs map[addedVIP]bool, named bool, send sender) error {
	e := &s.edit

	// A staged service may also lack its VIP, because an earlier apply may have moved it.
	if s.atMost().Moves || e.RemovesVIP || s.isStaged() {
		s.expectVIP(addedVIPs)
	}
	e.Compound = e.Compound || s.compound()

	mayBeMistaken := s.present.EditPlanned || s.mayBeRejected() || s.mayBeStaged()
	if !e.Compound && !mayBeMistaken && s.sent == "" {
		if named {
			return s.introduce(send)
		}
		return nil
	}

	err := s.sendNews(send)
	if err != nil && !e.Compound {
		return OptionalNoteError{err}
	}
	return err
}

// sendNews sends what has not been announced yet.
func (s *service) sendNews(send sender) error {
	for _, owner := range slices.Sorted(maps.Keys(s.unsent)) {
		if err := send(*s.tentative[owner], owner); err != nil {
			return err
		}
		delete(s.unsent, owner)
	}

	flags := s.edit
	flags.Weights, flags.Removes = nil, nil
	for _, part := range s.parts(flags) {
		if err := send(part, ""); err != nil {
			return err
		}
	}

	// After a failure these are sent again, because a later resource may make the edit compound.
	s.sent = spec.ETag(flags)
	s.edit.Removes = nil
	s.edit.Weights = map[netip.AddrPort]int{}

	return nil
}

// introduce sends one empty note for an edit that needs no other. A director that has seen a plan_id ignores all other plans.
func (s *service) introduce(send sender) error {
	if s.introduced {
		return nil
	}

	if err := send(spec.PlannedEdit{}, ""); err != nil {
		return OptionalNoteError{err}
	}
	s.introduced = true

	return nil
}

// parts returns what has not been announced, in notes of the permitted size.
func (s *service) parts(flags spec.PlannedEdit) (parts []spec.PlannedEdit) {
	for removes := range slices.Chunk(s.edit.Removes, spec.MaxServersPerEdit) {
		part := flags
		part.Removes = removes
		parts = append(parts, part)
	}

	for addresses := range slices.Chunk(slices.Collect(maps.Keys(s.edit.Weights)), spec.MaxServersPerEdit) {
		part := flags
		part.Weights = map[netip.AddrPort]int{}
		for _, address := range addresses {
			part.Weights[address] = s.edit.Weights[address]
		}
		parts = append(parts, part)
	}

	if parts == nil && spec.ETag(flags) != s.sent {
		parts = append(parts, flags)
	}
	return parts
}
