package model

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/soak/edit"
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
	step    edit.Step // for its event
}

func rightChange(phase string, from, to edit.Config) change {
	return change{phase: phase, from: from, to: to, lasting: to, class: edit.Right}
}

// runStep takes the site from the current configuration to t.Final.
func (r *runner) runStep(ctx context.Context, step edit.Step, current edit.Config, t edit.Transition) error {
	if !t.Prepared.Equal(current) {
		if _, err := r.apply(ctx, rightChange("preparation", current, t.Prepared)); err != nil {
			return err
		}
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
	known := len(r.report.Violations)
	wrote, err := r.apply(ctx, c)
	if err != nil {
		return err
	}
	switch next := rightChange("correction", t.Prepared, t.Final); {
	case t.Edited.Equal(t.Final):
	case t.Class == edit.Request, len(r.report.Violations) > known:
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
	if err := r.terraform.write(c.to); err != nil {
		return false, err
	}
	o := observation{class: c.class, forced: c.forced || edit.LeavesDirectRouting(c.from, c.lasting)}
	// An apply prints the warnings of its plan only at the end, so an announcement has to come from a separate plan.
	saved := o.forced || c.class == edit.Request || c.step.Event == edit.Saved || c.step.Event == edit.Dies
	if saved {
		o.apply = r.terraform.savePlan(ctx)
		o.plan = o.apply.output
	}
	if c.step.Event == edit.Dies {
		if err := r.takeDown(ctx, c.step, c.from); err != nil {
			return false, err
		}
	}
	before, err := r.site.revisions(ctx)
	if err != nil {
		return false, err
	}

	r.logf("start of the %s\n%s", c.phase, c.to.HCL())
	w := startWatch(r.dialer, c.from, c.to, c.lasting)
	r.terraform.onChange = w.beginChange
	switch {
	case o.apply.err != nil: // the plan has rejected the change
	case c.step.Event == edit.Killed:
		o.apply = r.killAndRepeat(ctx, c)
	case saved:
		o.apply = r.terraform.applySaved(ctx)
	default:
		o.apply = r.terraform.apply(ctx)
	}
	after, err := r.site.revisions(ctx)
	switch wrote = after != before; {
	case c.class == edit.Right && o.apply.err == nil:
		o.difference = r.settle(ctx, c.to)
	case !wrote && o.apply.err != nil && c.class != edit.Right:
		o.difference = r.settle(ctx, c.from)
	case c.class != edit.Request:
		awaitAftermath(c.to)
	}
	requests, losses := w.stop()
	if o.losses = losses; len(losses) > 0 && o.forced {
		time.Sleep(interruptionMargin) // keep the end of the interruption out of the next change
	}
	if o.difference == nil && (o.apply.err == nil || !wrote) {
		inForce := c.to
		if o.apply.err != nil {
			inForce = c.from
		}
		o.untruth = eventually(ctx, func() error { return r.compareVerdicts(ctx, inForce, c.class == edit.Right && o.apply.err == nil) })
	}
	r.report.Changes++
	r.report.Requests += requests
	if err != nil {
		return false, err
	}
	return wrote, r.judge(c.phase, o)
}

// restore applies a configuration to a site that may not be serving, and judges everything but traffic.
func (r *runner) restore(ctx context.Context, phase string, c edit.Config) error {
	if err := r.terraform.write(c); err != nil {
		return err
	}
	o := observation{class: edit.Right, apply: r.terraform.apply(ctx)}
	if o.apply.err == nil {
		o.difference = r.settle(ctx, c)
	}
	return r.judge(phase, o)
}

// settle waits until the site matches a configuration and every service responds at its configured endpoint.
func (r *runner) settle(ctx context.Context, c edit.Config) error {
	return eventually(ctx, func() error {
		if err := r.site.compare(ctx, c); err != nil {
			return err
		}
		for _, s := range tcpServices(c) {
			conn, err := r.dialer.open(s.Endpoint)
			if err != nil {
				return err
			}
			conn.close()
		}
		return nil
	})
}
