package trial

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// tryWrite runs the trial of a write that no rule has decided.
func (v *Verifier) tryWrite(ctx context.Context, s *serviceWrite) (verdict, error) {
	try := v.tryAhead
	if !s.DryRun {
		if err := cmp.Or(v.tryPlacement(s), v.tryPlannedDirectRouting(ctx, s)); err != nil {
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
		return s.stageVerdict(spec.StagedMisfit, ""), nil
	}

	// Clients may have connected during the trial.
	err := v.tryDirectRouting(ctx, s.whole)

	// The switch waits if the rest of the plan may remove the servers that have connections.
	if _, isRegression := errors.AsType[*spec.Regression](err); isRegression && v.tryPlannedDirectRouting(ctx, s) == nil {
		return verdict{stagedBy: spec.StagedDirectRouting}, nil
	}
	return verdict{}, err
}

// tryPlannedDirectRouting is tryDirectRouting for the servers that are certain to remain after the plan.
func (v *Verifier) tryPlannedDirectRouting(ctx context.Context, s *serviceWrite) error {
	// Unknown servers may replace all present ones. The write that brings them has its own trial.
	if s.expectsUnknown() {
		return nil
	}

	c := s.whole
	remaining := maps.Clone(c.to.RealServers[c.name])
	maps.DeleteFunc(remaining, func(address netip.AddrPort, _ spec.RealServer) bool {
		return s.plan.Deletes(address) && !s.putsServer(address)
	})
	c.to.RealServers = spec.Servers[spec.RealServer]{c.name: remaining}

	return v.tryDirectRouting(ctx, c)
}

// afterFailedTrial stages a write whose failed trial shows no mistake, and returns the error for any other.
func (s *serviceWrite) afterFailedTrial(err error) (verdict, error) {
	if ignored, ok := errors.AsType[vipIgnoredError](err); ok {
		return s.stageVerdict(spec.StagedVIPNotAccepted, ignored.Error()), nil
	}
	if _, isRegression := errors.AsType[*spec.Regression](err); !isRegression {
		return verdict{}, err
	}

	switch {
	case s.Deletes && s.independent():
		// Neither form serves without the server, but the delete is an explicit request.
		return verdict{stagedBy: spec.StagedFailedTrial, immediate: s.reweighed()}, nil
	case s.expectsUnknown():
		// The servers that are still to come may let the new form serve.
		return verdict{stagedBy: spec.StagedFailedTrial}, nil
	case s.Deletes && !s.plan.WritesServers():
		// The write only removes a server from a form that did not serve.
		return verdict{stagedBy: spec.StagedFailedTrial}, nil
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
		return missingVIPRegression(s.Key, is.Address)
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
