package model

import (
	"context"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// awaitAftermath gives a mistake that may be in force the time to affect the client.
func awaitAftermath(c edit.Config) { time.Sleep(c.DetectionTime() + time.Second) }

// change is one apply under the client's traffic.
type change struct {
	phase    string
	from, to edit.Config
	// lasting is the configuration without the mistake, if to has one.
	lasting edit.Config
	class   edit.Class
	forced  bool
	step    edit.Step // for its event and its sources
}

func rightChange(phase string, from, to edit.Config) change {
	return change{phase: phase, from: from, to: to, lasting: to, class: edit.Right}
}

// runStep takes the site from the current configuration to t.Final.
func (r *runner) runStep(ctx context.Context, step edit.Step, current edit.Config, t edit.Transition) error {
	for _, next := range t.Preparations(current) {
		if _, err := r.apply(ctx, rightChange("preparation", current, next)); err != nil {
			return err
		}
		current = next
	}
	if len(step.Faults) > 0 {
		return r.runFaults(ctx, step, t)
	}
	if step.Event == edit.Discarded {
		return r.discardPlan(ctx, t)
	}
	if err := r.beginEvent(ctx, step, t.Prepared); err != nil {
		return err
	}
	c := change{phase: "edit", from: t.Prepared, to: t.Edited, lasting: t.Edited, class: t.Class, forced: t.Forced, step: step}
	if t.Class == edit.Mistake {
		c.lasting = t.Final
	}
	known := r.report.outages()
	wrote, err := r.apply(ctx, c)
	if err != nil {
		return err
	}
	switch next := rightChange("correction", t.Prepared, t.Final); {
	case t.Edited.Equal(t.Final):
	case step.CutsOver() && wrote:
		err = r.undoCutover(ctx, t)
	case t.Class == edit.Request, r.report.outages() > known:
		err = r.restore(ctx, "recovery", t.Final) // the service may be down
	case t.Class == edit.Right:
		next.phase, next.from, next.forced = "revert", t.Edited, t.Forced
		_, err = r.apply(ctx, next)
	case wrote, !t.Final.Equal(t.Prepared):
		next.forced = t.Forced
		_, err = r.apply(ctx, next)
	}
	if err != nil {
		return err
	}
	return r.endEvent(ctx, step, t.Final)
}

// apply makes a change and judges it. It reports whether any director stored something.
func (r *runner) apply(ctx context.Context, c change) (wrote bool, err error) {
	if err := r.write(c.step, c.to); err != nil {
		return false, err
	}
	o := observe(c.class, c.forced, c.from, c.lasting)
	o.joins = edit.AddsServingServer(c.from, c.to)
	// An apply prints the warnings of its plan only at the end, so an announcement has to come from a separate plan.
	saved := o.forced || c.class == edit.Request || c.step.Event == edit.Saved || c.step.Event == edit.Dies
	if saved {
		o.apply = r.terraform.SavePlan(ctx)
		o.plan = o.apply.Output
	}
	if c.step.Event == edit.Dies {
		if err := r.takeDown(ctx, c.step, c.from); err != nil {
			return false, err
		}
	}
	before, err := r.revisions(ctx)
	if err != nil {
		return false, err
	}

	r.logf("start of the %s\n%s", c.phase, c.to.HCL(c.step.Sources...))
	w := r.startWatch(ctx, c.from, c.to, c.lasting)
	switch {
	case o.apply.Err != nil: // the plan has rejected the change
	case c.step.Event == edit.Killed:
		o.apply = r.killAndRepeat(ctx, c, w.beginChange)
	default:
		o.apply = r.applyIn(ctx, c.step.Pipeline, saved, w.beginChange)
	}
	o.addLateAnnouncements(c.step)
	after, err := r.revisions(ctx)
	switch wrote = after != before; {
	case c.class == edit.Right && o.apply.Err == nil:
		o.difference = r.settle(ctx, c.to)
		o.falseWarning = falseWarning(c, o.plan+o.apply.Output)
	case !wrote && o.apply.Err != nil && c.class != edit.Right:
		o.difference = r.settle(ctx, c.from)
	case c.class != edit.Request:
		awaitAftermath(c.to)
	}
	if c.step.CutsOver() {
		o.deadPort = r.checkCutover(ctx, c, o.apply)
	}
	o.unfinished = period{0, w.now()}
	if o.traffic = w.stop(ctx); len(o.losses) > 0 && o.forced {
		time.Sleep(interruptionMargin) // keep the end of the interruption out of the next change
	}
	if o.difference == nil && (o.apply.Err == nil || !wrote) {
		inForce := c.to
		if o.apply.Err != nil {
			inForce = c.from
		}
		o.untruth = r.awaitTruth(ctx, inForce, c.class == edit.Right && o.apply.Err == nil)
	}
	r.report.Changes++
	if err != nil {
		return false, err
	}
	return wrote, r.judge(c.phase, o)
}

// restore applies a configuration to a site that may not be serving, and judges everything but traffic.
func (r *runner) restore(ctx context.Context, phase string, c edit.Config) error {
	if err := r.terraform.Write(c.HCL()); err != nil {
		return err
	}
	o := observation{class: edit.Right, apply: r.terraform.Apply(ctx, false, func() {})}
	if o.apply.Err == nil {
		o.difference = r.settle(ctx, c)
	}
	return r.judge(phase, o)
}

// settle waits until the site matches a configuration and every service responds at its configured endpoint.
func (r *runner) settle(ctx context.Context, c edit.Config) error {
	limit := convergenceTimeout
	if t := r.transition; t.Class != edit.Right && strings.Contains(r.output, "Error: ") && !t.Final.Equal(t.Prepared) {
		limit += abandonedStage // the correction may have nothing left to write
	}

	mayFlap := r.step.Has(edit.ProxyDies, edit.ProxySick, edit.LosesRouter, edit.SendOnly, edit.ReceiveOnly)
	if c.Sets("vrrp_instance.web.yield_on") && mayFlap {
		limit += longestFlapping
	} else if mayFlap || r.step.Has(edit.Partition) {
		limit += r.networkDamping(ctx) // a derived yield_on follows the network too
	}

	return eventually(ctx, limit, func() error {
		if err := r.compare(ctx, c); err != nil {
			return err
		}
		for _, s := range c.Targets() {
			if err := r.request(s.Endpoint); err != nil {
				return err
			}
		}
		return r.compareAccess(c)
	})
}
