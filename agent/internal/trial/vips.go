package trial

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// admitVIPs decides about a write of a VRRP instance or an anycast address. A dry run gets the same verdict, because
// directors that disagree about a VRRP change would end up in a split brain.
func (v *Verifier) admitVIPs(ctx context.Context, w Write) (Admission, error) {
	if !w.Verify || w.Deletes {
		return Admission{}, nil
	}
	before, after, err := v.preview(w)
	if err == nil && !w.TrackersMayFail {
		v.awaitCorrectedScripts(ctx, w, before, after)
	}
	if err == nil && w.Kind == spec.KindVRRPInstance {
		err = v.tryInstance(ctx, w, before, after)
	}
	if err == nil {
		err = v.tryAddresses(ctx, w, before, after)
	}
	if err != nil {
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
	var held []string
	if before, after, err = v.preview(w); err == nil {
		held, err = v.servicesToHold(w, before, after, affected)
	}
	if err != nil || w.DryRun {
		unlock()
		return Admission{}, err
	}
	return Admission{
		Valid: func(current spec.Desired) bool {
			return !slices.ContainsFunc(affected, func(name string) bool { return !sameForm(before, current, name) })
		},
		Amend: func(before, after spec.Desired) (changes []spec.Change, _ error) {
			for _, name := range held {
				changes = append(changes, staging.Begin(before, after, name, "", time.Now())...)
			}
			return changes, nil
		},
		Done: func() {
			defer unlock()
			for _, name := range affected {
				_, wasStaged := before.Stages[name]
				v.afterWrite(name, wasStaged)
				if plan := staging.PlanOf(before, after, name, w.By); !plan.Awaits(after) {
					v.reviewArrived(ctx, name) // it may have been waiting for its new VIP
				}
			}
		},
	}, nil
}

// servicesOnChangedVIPs returns the virtual servers whose address a write adds or removes, and those that may be
// moving to an added one.
func servicesOnChangedVIPs(w Write, before, after spec.Desired) (names []string) {
	was, is := before.Only(w.Kind, w.Key), after.Only(w.Kind, w.Key)
	for name, service := range before.VirtualServers {
		_, staged := before.Stages[name]
		removed := was.SourceOf(service.Address) != nil && is.SourceOf(service.Address) == nil
		if removed || staged && is.SourceOf(service.Address) != nil || before.EditPlanned(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// servicesToHold returns the virtual servers that keep a removed VIP until their plan moves them. It rejects a write
// that would leave one behind.
func (v *Verifier) servicesToHold(w Write, before, after spec.Desired, affected []string) (held []string, _ error) {
	running := staging.Effective(before)
	for _, name := range affected {
		if !(change{name, before, after}).strandsVIP() || v.levelOf(running, name) == down {
			continue
		}
		switch plan := staging.PlanOf(before, after, name, w.By); {
		case plan.MayMove(before):
			held = append(held, name)
		case (plan.Destroys || plan.AddsVIP) && (plan.Presumed || plan.Disputed): // the other write may never come
			held = append(held, name)
		case plan.Destroys, plan.AddsVIP: // the VIP is no longer needed, or moves to another instance
		default:
			regression := &spec.Regression{Reason: wouldStop(name, fmt.Sprintf("the change removes its address %s. Move or "+
				"destroy the virtual server in this apply or an earlier one", before.VirtualServers[name].Address)) + plan.Doubt()}
			if plan.Disputed { // the apply may be destroying the service right now
				regression.RetryFor = siblingWait
			}
			return nil, regression
		}
	}
	return held, nil
}
