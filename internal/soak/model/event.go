package model

import (
	"context"
	"errors"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/soak/edit"
)

// preemptionTime is enough for a director that has booted to take traffic, unless something keeps it from that.
const preemptionTime = 9 * time.Second

func (r *runner) directorOf(step edit.Step) *node { return r.site.directors[step.Argument-1] }

// beginEvent does the part of a step's event that precedes the plan.
func (r *runner) beginEvent(ctx context.Context, step edit.Step, c edit.Config) error {
	switch step.Event {
	case edit.Reboot:
		return r.underTraffic("reboot", c, func() error {
			d := r.directorOf(step)
			if err := errors.Join(d.shutDown(), d.boot(ctx)); err != nil {
				return err
			}
			return r.await(ctx, "reboot", c)
		})
	case edit.Reinstall:
		return r.underTraffic("reinstall", c, func() error {
			d := r.directorOf(step)
			if err := errors.Join(d.shutDown(), d.eraseDisk(), d.boot(ctx)); err != nil {
				return err
			}
			return r.restore(ctx, "reinstall", c)
		})
	case edit.Down:
		r.terraform.Setenv("LVS_ON_UNREACHABLE", "warn")
		return r.takeDown(ctx, step, c)
	case edit.Dies:
		r.terraform.Setenv("LVS_ON_UNREACHABLE", "warn")
	case edit.Alone:
		if err := r.site.isolateFromServers(ctx, r.directorOf(step)); err != nil {
			return err
		}
		return r.await(ctx, "isolation", c)
	}
	return nil
}

// endEvent returns the site to normal after the step's last apply.
func (r *runner) endEvent(ctx context.Context, step edit.Step, c edit.Config) error {
	switch step.Event {
	case edit.Down, edit.Dies:
		r.terraform.Setenv("LVS_ON_UNREACHABLE", "error")
		return r.underTraffic("return", c, func() error {
			if err := r.directorOf(step).boot(ctx); err != nil {
				return err
			}
			time.Sleep(preemptionTime)
			return r.restore(ctx, "catch-up", c)
		})
	case edit.Alone:
		if err := r.site.isolateFromServers(ctx, nil); err != nil {
			return err
		}
		return r.await(ctx, "end of the isolation", c)
	case edit.Killed:
		r.terraform.Setenv("LVS_ADOPT_EXISTING", "false")
	}
	return nil
}

// underTraffic judges what the client loses while a director leaves or returns, if the configuration promises no loss.
func (r *runner) underTraffic(phase string, c edit.Config, event func() error) error {
	if !c.SurvivesReboot() {
		return event()
	}
	w := startWatch(r.dialer, c, c, c)
	w.beginChange()
	err := event()
	requests, losses := w.stop()
	if r.report.Requests += requests; err != nil {
		return err
	}
	return r.judge(phase, observation{class: edit.Right, losses: losses})
}

// await judges whether the site settles without an apply.
func (r *runner) await(ctx context.Context, phase string, c edit.Config) error {
	return r.judge(phase, observation{difference: r.settle(ctx, c)})
}

// takeDown shuts the step's director down and waits until the others have taken over.
func (r *runner) takeDown(ctx context.Context, step edit.Step, c edit.Config) error {
	if err := r.directorOf(step).shutDown(); err != nil {
		return err
	}
	return r.await(ctx, "shutdown", c)
}

// killAndRepeat kills an apply, leaves the directors to themselves for a while, and applies again. That apply adopts the
// objects that Terraform created but could not record.
func (r *runner) killAndRepeat(ctx context.Context, c change) result {
	first := r.terraform.applyAndKill(ctx, time.Duration(c.step.Argument)*time.Millisecond)
	if !errors.Is(first.err, context.Canceled) {
		return first
	}
	r.logf("killed\n%s", first.output)
	awaitAftermath(c.to)
	r.terraform.Setenv("LVS_ADOPT_EXISTING", "true")
	return r.terraform.apply(ctx)
}

// discardPlan saves a plan and judges that it changed nothing. Later steps show whether it left anything harmful behind.
func (r *runner) discardPlan(ctx context.Context, t edit.Transition) error {
	if err := r.terraform.write(t.Edited); err != nil {
		return err
	}
	w := startWatch(r.dialer, t.Prepared, t.Prepared, t.Prepared)
	o := observation{class: edit.Slip, apply: r.terraform.savePlan(ctx), difference: r.settle(ctx, t.Prepared)}
	if t.Class == edit.Right {
		o.class = edit.Right
	}
	_, o.losses = w.stop()
	return r.judge("discarded plan", o)
}
