package trial

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// admitVIPs decides about a write of a VRRP instance or an anycast address. A dry run gets the same verdict, because
// directors that disagree about a VRRP change would end up in a split brain.
func (v *Verifier) admitVIPs(ctx context.Context, w Write) (Admission, error) {
	if !w.Verify || w.Deletes {
		return Admission{}, nil
	}

	before, after, err := v.preview(w)
	if err != nil {
		return Admission{}, err
	}
	if err := v.tryVIPs(ctx, w, before, after); err != nil {
		return Admission{}, err
	}

	affected := servicesOnChangedVIPs(w, before, after)
	if affected == nil {
		return Admission{}, nil
	}

	unlock, err := v.locks.lock(ctx, affected...)
	if err != nil {
		return Admission{}, err
	}

	a := &vipAdmission{verifier: v, write: w, affected: affected, unlock: unlock}
	if err := a.judge(); err != nil || w.DryRun {
		unlock()
		return Admission{}, err
	}
	return Admission{Valid: a.valid, Amend: a.amend, Staged: a.staged, Done: func() { a.done(ctx) }}, nil
}

// tryVIPs runs the trials of the written object itself.
func (v *Verifier) tryVIPs(ctx context.Context, w Write, before, after spec.Desired) error {
	if !w.TrackersMayFail {
		v.awaitCorrectedScripts(ctx, w, before, after)
	}

	if w.Kind == spec.KindVRRPInstance {
		if err := v.tryInstance(ctx, w, before, after); err != nil {
			return err
		}
	}
	return v.tryAddresses(ctx, w, before, after)
}

// vipAdmission protects the virtual servers whose VIPs a write may change. It has the phases of a serviceAdmission, and the
// affected virtual servers are locked throughout. Only judge changes it.
type vipAdmission struct {
	verifier *Verifier
	write    Write
	affected []string
	unlock   func()

	// before and after are the states that were judged, and toStage is a subset of affected.
	before, after spec.Desired
	toStage       []string
}

// judge previews the write again, because it may have waited for the locks, and selects the virtual servers to stage.
func (a *vipAdmission) judge() (err error) {
	a.before, a.after, err = a.verifier.preview(a.write)
	if err != nil {
		return err
	}

	a.toStage, err = a.verifier.servicesToStage(a.write, a.before, a.after, a.affected)
	return err
}

// valid reports whether the affected virtual servers are still as they were judged. Writes without a trial take no lock.
func (a *vipAdmission) valid(current spec.Desired) bool {
	for _, name := range a.affected {
		if !sameForm(a.before, current, name) {
			return false
		}
	}
	return true
}

func (a *vipAdmission) amend(before, after spec.Desired) (changes []spec.Change, _ error) {
	for _, name := range a.toStage {
		changes = append(changes, staging.Begin(before, after, name, "", time.Now())...)
	}
	for _, name := range a.affected {
		changes = append(changes, staging.Settle(before, after, name, a.write.By)...)
	}
	return changes, nil
}

func (a *vipAdmission) staged() (all spec.StagedWrites) {
	for _, name := range a.toStage {
		all = append(all, spec.StagedWrite{VirtualServer: name, Rule: spec.StagedVIPRemoved})
	}
	return all
}

func (a *vipAdmission) done(ctx context.Context) {
	defer a.unlock()

	for _, name := range a.affected {
		_, wasStaged := a.before.Stages[name]
		a.verifier.afterWrite(name, wasStaged)

		// The stage may have been waiting only for its new VIP.
		if plan := staging.PlanOf(a.before, a.after, name, a.write.By); !plan.Awaits(a.after) {
			a.verifier.reviewArrived(ctx, name)
		}
	}
}

// servicesOnChangedVIPs returns the virtual servers whose address a write adds or removes, and those that may be
// moving to an added one.
func servicesOnChangedVIPs(w Write, before, after spec.Desired) (names []string) {
	was, is := before.Only(w.Kind, w.Key), after.Only(w.Kind, w.Key)
	for name, service := range before.VirtualServers {
		_, staged := before.Stages[name]
		losesVIP := was.SourceOf(service.Address) != nil && is.SourceOf(service.Address) == nil
		mayAwaitVIP := staged && is.SourceOf(service.Address) != nil
		if losesVIP || mayAwaitVIP || before.EditPlanned(name) {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return names
}

// servicesToStage returns the virtual servers that keep a removed VIP until their plan moves them. It rejects a write
// that would leave one behind.
func (v *Verifier) servicesToStage(w Write, before, after spec.Desired, affected []string) (names []string, _ error) {
	running := staging.Effective(before)
	for _, name := range affected {
		if failsToBringVIP(w, before, after, name) {
			return nil, missingVIPRegression(name, after.VirtualServers[name].Address)
		}

		losesVIP := change{name, before, after}.strandsVIP()
		if !losesVIP || v.levelOf(running, name) == down {
			continue
		}

		// The VIP may go if it is no longer needed, or moves to another instance.
		plan := staging.PlanOf(before, after, name, w.By)
		releasesVIP := plan.Destroys || plan.AddsVIP
		isTentative := !plan.Destroys && !plan.SurelyAddsVIP
		isJustified := plan.MayMove(before) || releasesVIP

		switch {
		case isJustified && plan.DisputesVIP(before):
			return nil, plan.Ambiguity()
		case plan.MayMove(before):
			names = append(names, name)
		case !releasesVIP:
			return nil, strandedRegression(before, name, &plan)
		case plan.Presumed, plan.Disputed, isTentative:
			// The apply may follow another plan or get other values, so the write that justifies the removal may never come.
			names = append(names, name)
		}
	}
	return names, nil
}

// failsToBringVIP reports whether a write was the last one that could have added the address which a stage waits for.
func failsToBringVIP(w Write, before, after spec.Desired, name string) bool {
	stage, address := before.Stages[name], after.VirtualServers[name].Address
	if awaitsVIP := stage.VIP != nil && address.IsValid() && after.SourceOf(address) == nil; !awaitsVIP {
		return false
	}

	plan := staging.PlanOf(before, after, name, w.By)
	return plan.Settles && !plan.AddsVIP && !plan.Destroys && !plan.UpdatePending(after)
}

func missingVIPRegression(service string, address netip.Addr) *spec.Regression {
	return &spec.Regression{Reason: wouldStop(service, fmt.Sprintf("no VRRP instance or anycast address has %s. If "+
		"the address is right, add it to one in this apply or an earlier one", address))}
}

// strandedRegression returns the rejection of a write that removes the address of a served virtual server.
func strandedRegression(before spec.Desired, name string, plan *staging.Plan) *spec.Regression {
	why := fmt.Sprintf("the change removes its address %s. Move or destroy the virtual server in this apply or an earlier one",
		before.VirtualServers[name].Address)
	regression := &spec.Regression{Reason: wouldStop(name, why) + plan.Doubt()}

	// If the plans disagree, the apply may be destroying the service right now.
	if plan.Disputed {
		regression.RetryFor = SiblingWait
	}
	return regression
}
