package model

import (
	"context"
	"errors"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// preemptionTime is enough for a director that has booted to take traffic, unless something keeps it from that.
const preemptionTime = 9 * time.Second

func (r *runner) directorOf(step edit.Step) *node { return r.directors[step.Argument-1] }

// beginEvent does the part of a step's event that precedes the plan.
func (r *runner) beginEvent(ctx context.Context, step edit.Step, c edit.Config) error {
	switch step.Event {
	case edit.Reboot:
		return r.underTraffic(ctx, "reboot", c, func() error {
			d := r.directorOf(step)
			if err := errors.Join(d.shutDown(), d.boot(ctx)); err != nil {
				return err
			}
			return r.await(ctx, "reboot", c)
		})
	case edit.Reinstall:
		return r.underTraffic(ctx, "reinstall", c, func() error {
			d := r.directorOf(step)
			if err := errors.Join(d.shutDown(), d.EraseDisk(), d.boot(ctx)); err != nil {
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
		if err := r.isolateFromServers(ctx, r.directorOf(step)); err != nil {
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
		return r.underTraffic(ctx, "return", c, func() error {
			if err := r.directorOf(step).boot(ctx); err != nil {
				return err
			}
			time.Sleep(preemptionTime)
			return r.restore(ctx, "catch-up", c)
		})
	case edit.Alone:
		if err := r.isolateFromServers(ctx, nil); err != nil {
			return err
		}
		return r.await(ctx, "end of the isolation", c)
	case edit.Killed:
		r.terraform.Setenv("LVS_ADOPT_EXISTING", "false")
	}
	return nil
}

// underTraffic judges what the client loses while a director leaves or returns, if the configuration promises no loss.
func (r *runner) underTraffic(ctx context.Context, phase string, c edit.Config, event func() error) error {
	if !c.SurvivesReboot() {
		return event()
	}
	w := r.startWatch(ctx, c, c, c)
	w.beginChange()
	err := event()
	seen := w.stop(ctx)
	if err != nil {
		return err
	}
	return r.judge(phase, observation{class: edit.Right, traffic: seen})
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
func (r *runner) killAndRepeat(ctx context.Context, c change, onChange func()) Result {
	doomed, kill := context.WithCancel(ctx)
	defer kill()
	first := r.terraform.Apply(doomed, false, func() {
		onChange()
		time.AfterFunc(time.Duration(c.step.Argument)*time.Millisecond, kill)
	})
	if !errors.Is(first.Err, context.Canceled) {
		return first
	}
	r.logf("killed\n%s", first.Output)
	awaitAftermath(c.to)
	r.terraform.Setenv("LVS_ADOPT_EXISTING", "true")
	return r.terraform.Apply(ctx, false, onChange)
}

// discardPlan saves a plan and judges that it changed nothing. Later steps show whether it left anything harmful behind.
func (r *runner) discardPlan(ctx context.Context, t edit.Transition) error {
	if err := r.write(r.step, t.Edited); err != nil {
		return err
	}
	w := r.startWatch(ctx, t.Prepared, t.Prepared, t.Prepared)
	o := observation{class: edit.Slip, apply: r.terraform.SavePlan(ctx), difference: r.settle(ctx, t.Prepared)}
	if t.Class == edit.Right {
		o.class = edit.Right
	}
	o.traffic = w.stop(ctx)
	return r.judge("discarded plan", o)
}
