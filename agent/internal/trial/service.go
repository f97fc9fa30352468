package trial

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// outcome is what happens to an admitted write.
type outcome int

const (
	// commit puts the stored form of the virtual server into effect.
	commit outcome = iota
	// hold stores the write, and keeps the previous form running.
	hold
)

// serviceWrite is a write of a virtual server or of its real servers.
type serviceWrite struct {
	Write
	// stored is what the write itself changes.
	stored change
	// whole leads from the running form to the one that the plan ends in, as far as it has arrived.
	whole  change
	plan   staging.Plan
	staged bool
	// blocked is set by decide: see spec.Stage.Blocked.
	blocked string
}

func (v *Verifier) admitService(ctx context.Context, w Write, name string) (Admission, error) {
	if needed, err := v.needsDecision(w, name); !needed || err != nil {
		return Admission{}, err
	}
	if w.DryRun { // it stores nothing, so it need not wait for other writes
		_, _, err := v.judge(ctx, w, name)
		return Admission{}, err
	}
	unlock, err := v.locks.lock(ctx, name)
	if err != nil {
		return Admission{}, err
	}
	s, result, err := v.judge(ctx, w, name)
	if err != nil {
		unlock()
		return Admission{}, err
	}
	return Admission{
		Amend: func(after spec.Desired) []spec.Change {
			now := time.Now()
			if result == hold {
				return staging.Hold(s.stored.from, after, name, s.blocked, now)
			}
			changes := s.plan.Obsolete(after, w.By, now)
			if s.reshapes() {
				changes = append(changes, staging.Finish(after, name, now)...)
			}
			return changes
		},
		Done: func() {
			defer unlock()
			v.afterWrite(ctx, name, s.staged)
		},
	}, nil
}

func (v *Verifier) judge(ctx context.Context, w Write, name string) (s *serviceWrite, result outcome, err error) {
	if s, err = v.describe(w, name); err == nil {
		result, err = v.decide(ctx, s)
	}
	return s, result, s.explain(err)
}

// needsDecision filters out the writes that cannot matter. They take no lock, so they keep sharing disk commits.
func (v *Verifier) needsDecision(w Write, name string) (bool, error) {
	d := v.Store.Desired()
	_, staged := d.Stages[name]
	exists, _ := d.Has(w.Kind, w.Key)
	switch {
	case w.DryRun && (!w.Verify || len(d.RealServers[name]) == 0):
		return false, nil
	case staged, w.Verify && d.EditPlanned(name):
		return true, nil
	case !w.Verify, w.Deletes, len(d.RealServers[name]) == 0, w.Kind == spec.KindRealServer && !exists:
		return false, nil
	}
	before, after, err := v.preview(w)
	return err == nil && change{name, before, after}.mayHurt(), err
}

func (v *Verifier) describe(w Write, name string) (*serviceWrite, error) {
	before, after, err := v.preview(w)
	s := &serviceWrite{Write: w, stored: change{name, before, after}}
	if err != nil {
		return s, err
	}
	_, s.staged = before.Stages[name]
	s.plan = staging.PlanOf(before, after, name, w.By)
	s.whole = change{name, staging.Effective(before), s.plan.Outcome(after, func(address netip.AddrPort) bool {
		return s.putsServers() && (w.Kind == spec.KindRealServerGroup || strings.HasSuffix(w.Key, "/"+address.String()))
	})}
	if s.staged { // servers that joined during the stage have yet to prove themselves
		s.whole.from = previousForm(before, name)
	}
	return s, nil
}

// reshapes reports whether the stored virtual server may differ from the running one after the write.
func (s *serviceWrite) reshapes() bool {
	return s.staged || s.Kind == spec.KindVirtualServer && !s.Deletes
}

func (s *serviceWrite) putsServers() bool { return !s.Deletes && s.Kind != spec.KindVirtualServer }

// expectsUnknown reports whether servers that the plan could not name may still follow this write.
func (s *serviceWrite) expectsUnknown() bool {
	_, adds := s.stored.newServer()
	return s.plan.AddsUnknown && !adds && (s.Deletes || s.Kind != spec.KindRealServerGroup)
}

// empties reports whether the write or its plan takes out every remaining server, which is an explicit request.
func (s *serviceWrite) empties() bool {
	name, all := s.whole.name, func(spec.RealServer) bool { return true }
	return !s.expectsUnknown() && len(eligible(s.whole.to, name, true).RealServers[name]) == 0 &&
		(s.stored.takesOut(all) || len(s.plan.Weights) > 0 && !s.plan.WritesServers())
}

// decide applies the rules of docs/decisions/applying-changes.md in order.
func (v *Verifier) decide(ctx context.Context, s *serviceWrite) (outcome, error) {
	name := s.stored.name
	service, _ := s.stored.services()
	keep := v.levelOf(s.whole.from, name)
	misfits := s.reshapes() && len(staging.Misfits(s.stored.to, name)) > 0
	switch {
	case !s.Verify, keep == down, s.Deletes && s.Kind == spec.KindVirtualServer:
		return commit, nil
	case change{name, s.stored.from, s.whole.to}.takesOut(service.Fences):
		return commit, nil
	case s.By.Undo:
		return holdIf(s.staged || s.plan.Compound && !s.keepsOldServer()), nil
	case s.plan.Awaits(s.stored.to):
		return holdIf(s.staged || misfits || s.stored.mayHurt()), nil
	case s.empties(), s.Deletes && !s.staged && !s.plan.WritesServers():
		return commit, nil
	}

	try := v.tryAhead
	if !s.DryRun {
		if err := cmp.Or(v.tryPlacement(s), v.tryDirectRouting(ctx, s.whole)); err != nil {
			return hold, err
		}
		if err := v.tryAlone(ctx, s); err != nil {
			return hold, err
		}
		try = v.try
	}
	err := try(ctx, s.whole, keep)
	if ignored, ok := errors.AsType[vipIgnoredError](err); ok {
		s.blocked = ignored.Error()
		return hold, nil
	}
	if _, fails := errors.AsType[*spec.Regression](err); fails &&
		(s.expectsUnknown() || s.Deletes && !s.plan.WritesServers()) {
		return hold, nil // servers are still to come, or this only removes one from a form that did not serve
	}
	return holdIf(misfits || s.whole.strandsVIP()), err
}

func holdIf(condition bool) outcome {
	if condition {
		return hold
	}
	return commit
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
	case s.whole.strandsVIP() && !s.plan.AddsVIP:
		return &spec.Regression{Reason: wouldStop(s.Key, fmt.Sprintf("no VRRP instance or anycast address has %s. If "+
			"the address is right, add it to one in this apply or an earlier one", is.Address))}
	case is.Follow != was.Follow && is.Follow != "" && source != nil && source.Kind == spec.KindVRRPInstance &&
		v.isActive(is.Follow) != v.isActive(source.Name):
		return &spec.Regression{Reason: wouldStop(s.Key, fmt.Sprintf("it would follow VRRP instance %q, but %s is on "+
			"the director where %q is active", is.Follow, is.Address, source.Name))}
	}
	return nil
}

// explain adds to a regression what the user can do about it.
func (s *serviceWrite) explain(err error) error {
	regression, ok := errors.AsType[*spec.Regression](err)
	was, is := s.stored.services()
	switch {
	case !ok:
	case s.staged:
		regression.Reason += ". Earlier parts of the edit are stored: " + staging.Warning(s.stored.from, s.stored.name).String()
	case !sameCheck(was.HealthCheck, is.HealthCheck):
		regression.Reason += ". If the check is for servers that are not added yet, add them in an earlier apply"
	}
	return err
}
