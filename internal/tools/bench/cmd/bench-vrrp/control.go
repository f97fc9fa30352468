package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// controlPeriod is how long an undisturbed pair is observed.
const controlPeriod = 10 * time.Second

// addStabilityControl requires that no pair had a transition, or missed enough adverts to cause one.
func addStabilityControl(r *bench.Report, scenario string, v virtualRouters, gaps, transitions []bench.Values) {
	r.AddControl(scenario+": longest advert gap", bench.Seconds, (3 * v.interval).Seconds(), gaps...)
	r.AddControl("  unwanted transitions", bench.Number, 1, transitions...)
}

// measureIdleControl observes each pair without load.
func measureIdleControl(ctx context.Context, s settings, dir string, v virtualRouters, r *bench.Report) error {
	return comparePairs(ctx, s, dir, v, func(ours, theirs *pair) error {
		var gaps, transitions []bench.Values
		for _, p := range []*pair{ours, theirs} {
			if err := p.startTogether(ctx); err != nil {
				return err
			}
			// If keepalived's election does not settle, the control shows it.
			if err := p.waitForElection(ctx, v); err != nil && p == ours {
				return err
			}
			first := p.wire.transitionCount()
			p.wire.resetSilence()
			if err := sleep(ctx, controlPeriod); err != nil {
				return err
			}
			gaps = append(gaps, bench.Peer(p.name, p.wire.longestSilence().Seconds()))
			transitions = append(transitions, bench.Peer(p.name, float64(p.wire.transitionCount()-first)))
			if err := errors.Join(p.preferred.stop(), p.other.stop()); err != nil {
				return err
			}
		}
		addStabilityControl(r, fmt.Sprintf("%s, idle CPUs for %s", v, controlPeriod), v, gaps, transitions)
		return nil
	})
}
