package trial

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// try returns a *spec.Regression if the new form of a virtual server cannot keep a level and the running form can.
func (v *Verifier) try(ctx context.Context, whole change, keep level) error {
	if keep <= failingOpen {
		return nil
	}

	c := whole.eligibleAt(keep)
	needed, neededNow := c.neededWeights(keep)
	results := v.Checks.TryServers(ctx, c.to, c.name)
	trial := count(results, c.to.RealServers[c.name], goal{weight: needed, wholeRound: c.addsServer()})
	if trial.weight >= needed {
		return v.tryPath(ctx, c, trial.passing)
	}

	was, is := c.services()
	lacksOnlyVIP := trial.weight+trial.withoutVIP >= needed
	if was.Address != is.Address && lacksOnlyVIP {
		return vipIgnoredError{errors.New(trial.explain(needed))}
	}

	// Servers that have just failed are not the change's fault.
	running, mayServe := v.recheckRunning(ctx, c, neededNow)
	if !mayServe {
		return ctx.Err()
	}

	regression := &spec.Regression{Reason: wouldStop(c.name, trial.explain(needed))}
	checkIsSuspect := len(trial.rejected) > 0 && !running.inconclusive && !c.addsServer()
	if checkIsSuspect {
		regression.Reason += c.checkAdvice()
	}
	if v.mayBeStarting(whole, trial, needed) {
		regression.RetryFor = startupWait
		regression.Starting = true
	}
	return regression
}

// recheckRunning probes the running form, and reports whether it may still have the needed weight. It tries twice, because
// one lost packet must not excuse a mistake.
func (v *Verifier) recheckRunning(ctx context.Context, c change, needed int) (_ tally, mayServe bool) {
	for range 2 {
		results := v.Checks.RetryServers(ctx, c.from, c.name)
		running := count(results, c.from.RealServers[c.name], goal{weight: needed})

		hasFailed := running.weight < needed && !running.inconclusive
		if !hasFailed && ctx.Err() == nil {
			return running, true
		}
	}
	return tally{}, false
}

// checkAdvice returns a sentence that names the changed attributes of the virtual server's health check, or "".
func (c change) checkAdvice() string {
	_, is := c.services()
	update := spec.Change{Kind: spec.KindVirtualServer, Key: c.name, Value: *is}

	var fields []string
	for _, edit := range spec.NewHistoryEntry(c.from, []spec.Change{update}).Objects {
		for _, f := range edit.Fields {
			if strings.HasPrefix(f.Field, "health_check.") {
				fields = append(fields, f.Field)
			}
		}
	}

	if fields == nil || c.from.VirtualServers[c.name].HealthCheck == nil {
		return ""
	}
	return ". The current check passes, so review " + spec.FirstFew(fields)
}

func wouldStop(service, why string) string {
	return fmt.Sprintf("virtual server %q would stop serving: %s", service, why)
}
