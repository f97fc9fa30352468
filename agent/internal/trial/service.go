package trial

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// verdict is what happens to an admitted write. The zero value puts the stored form of the virtual server into effect.
type verdict struct {
	// hold stores the write, and keeps the previous form running.
	hold bool
	// blocked is for spec.Stage.Blocked.
	blocked string
	// immediate lists the servers whose stored weight or deletion takes effect despite hold.
	immediate []netip.AddrPort
	// review requests a check afterward of whether the stage can end.
	review bool
}

// serviceWrite is a write of a virtual server or of its real servers.
type serviceWrite struct {
	Write
	// stored is what the write itself changes.
	stored change
	// whole leads from the running form to the one that the plan results in, as far as it has arrived.
	whole  change
	plan   staging.Plan
	staged bool
	// level and healthy describe the running form.
	level   level
	healthy []netip.AddrPort
}

// observe describes a write against the current state and health.
func (v *Verifier) observe(w Write, name string) (*serviceWrite, error) {
	before, after, err := v.preview(w)
	if err != nil {
		return nil, err
	}
	s := describe(w, change{name, before, after})
	s.level = v.levelOf(s.whole.from, name)
	s.healthy = v.withoutFailing(name, slices.Collect(maps.Keys(s.whole.from.RealServers[name])))
	return s, nil
}

func describe(w Write, stored change) *serviceWrite {
	name, before, after := stored.name, stored.from, stored.to
	s := &serviceWrite{Write: w, stored: stored}
	_, s.staged = before.Stages[name]
	s.plan = staging.PlanOf(before, after, name, w.By)
	s.whole = change{name, staging.Effective(before), s.plan.Outcome(after, func(address netip.AddrPort) bool {
		return s.putsServers() && (w.Kind == spec.KindRealServerGroup || strings.HasSuffix(w.Key, "/"+address.String()))
	})}
	if s.staged { // servers that joined during the stage have yet to prove themselves
		s.whole.from = previousForm(before, name)
	}
	return s
}

// reshapes reports whether the stored virtual server may differ from the running one after the write.
func (s *serviceWrite) reshapes() bool {
	return s.staged || s.Kind == spec.KindVirtualServer && !s.Deletes
}

func (s *serviceWrite) putsServers() bool { return !s.Deletes && s.Kind != spec.KindVirtualServer }

// expectsUnknown reports whether servers that the plan could not name may still follow this write.
func (s *serviceWrite) expectsUnknown() bool {
	return s.plan.AddsUnknown && !s.stored.addsServer() && (s.Deletes || s.Kind != spec.KindRealServerGroup)
}

// empties reports whether the write or its plan takes out every remaining server, which is an explicit request.
func (s *serviceWrite) empties() bool {
	remaining := eligible(s.whole.to, s.whole.name, true).RealServers[s.whole.name]
	if s.stored.onlyTakesOut() { // a note has weight 0 for every backup server that its plan writes, so these may go too
		maps.DeleteFunc(remaining, func(address netip.AddrPort, server spec.RealServer) bool {
			_, written := s.plan.Weights[address]
			return server.Backup && written
		})
	}
	return !s.expectsUnknown() && len(remaining) == 0 &&
		(s.stored.takesOut(anyServer) || len(s.plan.Weights) > 0 && !s.plan.WritesServers())
}

func (s *serviceWrite) hasMisfits() bool {
	return s.reshapes() && len(staging.Misfits(s.stored.to, s.stored.name)) > 0
}

// leavesVIP reports whether the write moves the virtual server to an address that the director lacks, and will not get.
func (s *serviceWrite) leavesVIP() bool {
	return s.Kind == spec.KindVirtualServer && s.whole.strandsVIP() && !s.plan.AddsVIP
}

func (s *serviceWrite) needsTrial() bool {
	_, decided := s.withoutTrial()
	return !decided
}

// withoutTrial applies the rules of docs/decisions/applying-changes.md that need no trial, in order. It does no I/O.
func (s *serviceWrite) withoutTrial() (_ verdict, decided bool) {
	name := s.stored.name
	service, _ := s.stored.services()
	switch {
	case !s.Verify && (!s.Deletes || s.By.ID != "" || !s.shrinksStage()): // deleting a server by hand does not force an edit through
		return verdict{}, true
	case s.level == down, s.Deletes && s.Kind == spec.KindVirtualServer:
		return verdict{}, true
	case s.Deletes && !s.staged && s.Kind == spec.KindRealServer && s.stored.to.InGroup(s.Key):
		return verdict{}, true // a group has replaced its resource, so no other server is still to come
	case s.shrinksStage():
		blocked := s.stored.from.Stages[name].Blocked // such a stage is reviewed periodically
		return verdict{hold: true, blocked: blocked, immediate: s.reweighed(), review: blocked == "" && !s.plan.Awaits(s.stored.to)}, true
	case change{name, s.stored.from, s.whole.to}.takesOut(service.Fences):
		return verdict{}, true
	case s.By.Undo:
		return verdict{hold: s.staged || s.plan.Compound && !s.keepsOldServer()}, true
	case s.leavesVIP():
		return verdict{}, false // no later write can repair that
	case s.plan.Awaits(s.stored.to):
		if s.staged {
			return s.held(""), true
		}
		return verdict{hold: s.hasMisfits() || s.stored.mayHurt() && !s.removesSpareServers() || s.plan.Compound && s.stored.addsUnchecked()}, true
	}
	return verdict{}, s.empties() || s.Deletes && !s.staged && !s.plan.WritesServers()
}

// tryWrite applies the remaining rules.
func (v *Verifier) tryWrite(ctx context.Context, s *serviceWrite) (verdict, error) {
	try := v.tryAhead
	if !s.DryRun {
		if err := cmp.Or(v.tryPlacement(s), v.tryDirectRouting(ctx, s.whole)); err != nil {
			return verdict{}, err
		}
		if err := v.tryAlone(ctx, s); err != nil {
			return verdict{}, err
		}
		try = v.try
	}
	keep := s.level
	if !s.plan.AddsUnknown {
		keep = s.whole.levelToKeep(keep)
	}
	err := try(ctx, s.whole, keep)
	if ignored, ok := errors.AsType[vipIgnoredError](err); ok {
		return s.held(ignored.Error()), nil
	}
	_, fails := errors.AsType[*spec.Regression](err)
	switch {
	case fails && s.Deletes && s.independent(): // neither form serves without the server, but this is an explicit request
		return verdict{hold: true, immediate: s.reweighed()}, nil
	case fails && (s.expectsUnknown() || s.Deletes && !s.plan.WritesServers()):
		return verdict{hold: true}, nil // servers are still to come, or this only removes one from a form that did not serve
	case err != nil, s.DryRun:
		return verdict{}, err
	case s.hasMisfits(), s.whole.strandsVIP():
		return s.held(""), nil
	}
	return verdict{}, v.tryDirectRouting(ctx, s.whole) // clients may have connected during the trial
}

// keepsOldServer reports whether undoing a create leaves a server that the plan does not add. If not, this director has
// already switched to the new servers, while another one rejected them.
func (s *serviceWrite) keepsOldServer() bool {
	for address, server := range s.stored.to.RealServers[s.stored.name] {
		if server.Weight > 0 && s.plan.Weights[address] == 0 {
			return true
		}
	}
	return !s.stored.mayHurt()
}

// tryAlone requires a healthy server to stay healthy if its plan edits the checks of the other servers too. Otherwise a
// typo in a for_each would take out all servers but the last.
func (v *Verifier) tryAlone(ctx context.Context, s *serviceWrite) error {
	key, _ := spec.ParseServerKey(s.Key) // the key of another kind finds no server
	if server, _ := s.stored.to.RealServers.Get(key); !s.plan.Rechecks || s.staged || server.Weight == 0 {
		return nil
	}
	name, only := s.stored.name, []netip.AddrPort{key.Address}
	return v.try(ctx, change{name, sample(s.stored.from, name, only), sample(s.stored.to, name, only)}, impaired)
}

// tryPlacement rejects an update that separates a virtual server from its VIP.
func (v *Verifier) tryPlacement(s *serviceWrite) error {
	was, is := s.whole.services()
	source := s.whole.to.SourceOf(is.Address)
	switch {
	case s.Kind != spec.KindVirtualServer:
	case s.leavesVIP():
		return &spec.Regression{Reason: wouldStop(s.Key, fmt.Sprintf("no VRRP instance or anycast address has %s. If "+
			"the address is right, add it to one in this apply or an earlier one", is.Address))}
	case is.Follow != was.Follow && is.Follow != "" && source != nil && source.Kind == spec.KindVRRPInstance &&
		v.isActive(is.Follow) != v.isActive(source.Name) && !slices.Contains(s.whole.to.VRRPInstances[is.Follow].VIPs(), is.Address):
		return &spec.Regression{Reason: wouldStop(s.Key, fmt.Sprintf("it would follow VRRP instance %q, but %s is on "+
			"the director where %q is active", is.Follow, is.Address, source.Name))}
	}
	return nil
}

// explain adds to a regression what the user can do about it.
func (s *serviceWrite) explain(err error) error {
	regression, ok := errors.AsType[*spec.Regression](err)
	was, _ := s.stored.services()
	switch {
	case !ok:
	case s.plan.Disputed && !s.plan.Compound && !s.staged:
		regression.Reason += s.plan.Doubt()
	case s.staged:
		regression.Reason += ". Earlier parts of the edit are stored: " + staging.Warning(s.stored.from, s.stored.name).String()
	case s.whole.onlyTakesOut() && was.Quorum.Weight > 1 && needsQuorum(s.whole.to, s.whole.name):
		regression.Reason += ". To serve with fewer servers, lower the quorum in the same apply"
	}
	if ok {
		regression.Reason += s.plan.DoubtAboutServers()
	}
	return err
}
