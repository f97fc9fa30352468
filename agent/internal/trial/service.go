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
	// stage stores the write, and keeps the previous form running. The other fields apply only if it is set.
	stage bool
	// blocked is for spec.Stage.Blocked.
	blocked string
	// immediate lists the servers whose stored weight or deletion takes effect within the stage.
	immediate []netip.AddrPort
	// review requests a check afterward of whether the stage can end.
	review bool
}

// serviceWrite is a write of a virtual server or of its real servers, as seen against one stored state. It belongs to one
// request, which builds a new one whenever the state may have changed.
type serviceWrite struct {
	Write
	// stored is what the write itself changes.
	stored change
	// whole leads from the running form to the one that the plan results in, as far as it has arrived.
	whole change
	plan  staging.Plan
	// staged is set if the virtual server has a stage before the write.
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

// describe finds the plan of a write, and the forms that it lies between. It leaves the health of the service unset.
func describe(w Write, stored change) *serviceWrite {
	name, before, after := stored.name, stored.from, stored.to

	s := &serviceWrite{Write: w, stored: stored}
	_, s.staged = before.Stages[name]
	s.plan = staging.PlanOf(before, after, name, w.By)
	s.whole = change{name: name, from: staging.Effective(before), to: s.plan.Outcome(after, s.putsServer)}

	// Servers that joined during the stage have yet to prove themselves.
	if s.staged {
		s.whole.from = previousForm(before, name)
	}
	return s
}

// putsServer reports whether the write determines the spec of a real server. A group determines all of them.
func (s *serviceWrite) putsServer(address netip.AddrPort) bool {
	if s.Deletes || s.Kind == spec.KindVirtualServer {
		return false
	}

	return s.Kind == spec.KindRealServerGroup || strings.HasSuffix(s.Key, "/"+address.String())
}

// isManualDelete reports whether the write is an unverified delete by a plain API client, as opposed to a destroy.
func (s *serviceWrite) isManualDelete() bool { return s.Deletes && !s.Verify && s.By.ID == "" }

// reshapes reports whether the stored virtual server may differ from the running one after the write.
func (s *serviceWrite) reshapes() bool {
	putsService := s.Kind == spec.KindVirtualServer && !s.Deletes
	return s.staged || putsService
}

// hasMisfits reports whether the stored virtual server no longer admits some of its stored servers.
func (s *serviceWrite) hasMisfits() bool {
	return s.reshapes() && len(staging.Misfits(s.stored.to, s.stored.name)) > 0
}

// expectsUnknown reports whether servers that the plan could not name may still follow this write.
func (s *serviceWrite) expectsUnknown() bool {
	// A group brings all of its servers in one write, even if it turns out to have none.
	putsGroup := s.Kind == spec.KindRealServerGroup && !s.Deletes

	return s.plan.AddsUnknown && !putsGroup && !s.stored.addsServer()
}

// remainingServers returns the servers that can still take connections once the plan is applied.
func (s *serviceWrite) remainingServers() map[netip.AddrPort]spec.RealServer {
	remaining := eligible(s.whole.to, s.whole.name, withBackupServers).RealServers[s.whole.name]

	// A note has weight 0 for every backup server that its plan writes, so the plan may be taking these out too.
	if s.stored.onlyTakesOut() {
		maps.DeleteFunc(remaining, func(address netip.AddrPort, server spec.RealServer) bool {
			_, written := s.plan.Weights[address]
			return server.Backup && written
		})
	}
	return remaining
}

// keepsOldServer reports whether the write leaves weight on a server that the plan does not add.
func (s *serviceWrite) keepsOldServer() bool {
	for address, server := range s.stored.to.RealServers[s.stored.name] {
		if server.Weight > 0 && s.plan.Weights[address] == 0 {
			return true
		}
	}
	return false
}

// tryWrite runs the trial of a write that no rule has decided.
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

	// Only a plain removal may lower the level. If unknown servers are to come, the removal is half of a replacement.
	keep := s.level
	if !s.plan.AddsUnknown {
		keep = s.whole.levelToKeep(keep)
	}
	if err := try(ctx, s.whole, keep); err != nil {
		return s.afterFailedTrial(err)
	}
	if s.DryRun {
		return verdict{}, nil
	}

	// The new form works, but its plan has yet to remove the servers that no longer fit, or to add the VIP.
	if s.hasMisfits() || s.whole.strandsVIP() {
		return s.stageVerdict(""), nil
	}

	// Clients may have connected during the trial.
	return verdict{}, v.tryDirectRouting(ctx, s.whole)
}

// afterFailedTrial stages a write whose failed trial shows no mistake, and returns the error for any other.
func (s *serviceWrite) afterFailedTrial(err error) (verdict, error) {
	if ignored, ok := errors.AsType[vipIgnoredError](err); ok {
		return s.stageVerdict(ignored.Error()), nil
	}
	if _, isRegression := errors.AsType[*spec.Regression](err); !isRegression {
		return verdict{}, err
	}

	switch {
	case s.Deletes && s.independent():
		// Neither form serves without the server, but the delete is an explicit request.
		return verdict{stage: true, immediate: s.reweighed()}, nil
	case s.expectsUnknown():
		// The servers that are still to come may let the new form serve.
		return verdict{stage: true}, nil
	case s.Deletes && !s.plan.WritesServers():
		// The write only removes a server from a form that did not serve.
		return verdict{stage: true}, nil
	}
	return verdict{}, err
}

// tryAlone requires a healthy server to stay healthy if its plan edits the checks of the other servers too. Otherwise a
// typo in a for_each would take out all servers but the last.
func (v *Verifier) tryAlone(ctx context.Context, s *serviceWrite) error {
	if !s.plan.Rechecks || s.staged {
		return nil
	}

	key, _ := spec.ParseServerKey(s.Key) // the key of another kind finds no server
	if server, _ := s.stored.to.RealServers.Get(key); server.Weight == 0 {
		return nil
	}

	name := s.stored.name
	only := []netip.AddrPort{key.Address}
	alone := change{name: name, from: sample(s.stored.from, name, only), to: sample(s.stored.to, name, only)}
	return v.try(ctx, alone, impaired)
}

// tryPlacement rejects an update that separates a virtual server from its VIP.
func (v *Verifier) tryPlacement(s *serviceWrite) error {
	if s.Kind != spec.KindVirtualServer {
		return nil
	}

	if movesToMissingVIP(s) {
		_, is := s.whole.services()
		return &spec.Regression{Reason: wouldStop(s.Key, fmt.Sprintf("no VRRP instance or anycast address has %s. If "+
			"the address is right, add it to one in this apply or an earlier one", is.Address))}
	}
	return v.tryFollow(s)
}

// tryFollow rejects following a VRRP instance that is not active where the VIP is.
func (v *Verifier) tryFollow(s *serviceWrite) error {
	was, is := s.whole.services()
	if is.Follow == "" || is.Follow == was.Follow {
		return nil
	}

	source := s.whole.to.SourceOf(is.Address)
	if source == nil || source.Kind != spec.KindVRRPInstance {
		return nil
	}

	// While the VIP moves to the followed instance, both instances have it.
	activeTogether := v.isActive(is.Follow) == v.isActive(source.Name)
	if activeTogether || slices.Contains(s.whole.to.VRRPInstances[is.Follow].VIPs(), is.Address) {
		return nil
	}

	return &spec.Regression{Reason: wouldStop(s.Key, fmt.Sprintf("it would follow VRRP instance %q, but %s is on "+
		"the director where %q is active", is.Follow, is.Address, source.Name))}
}

// explain adds to a regression what the user can do about it.
func (s *serviceWrite) explain(err error) error {
	regression, ok := errors.AsType[*spec.Regression](err)
	if !ok {
		return err
	}

	was, _ := s.stored.services()
	switch {
	case s.staged:
		regression.Reason += ". Earlier parts of the edit are stored: " + staging.Warning(s.stored.from, s.stored.name).String()
	case s.plan.Disputed && !s.plan.Compound:
		regression.Reason += s.plan.Doubt()
	case s.whole.onlyTakesOut() && was.Quorum.Weight > 1 && needsQuorum(s.whole.to, s.whole.name):
		regression.Reason += ". To serve with fewer servers, lower the quorum in the same apply"
	}

	regression.Reason += s.plan.DoubtAboutServers()
	return err
}
