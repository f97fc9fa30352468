package trial

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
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
		return cmp.Or[error](v.tryPathApartFromVIP(ctx, c), vipIgnoredError{errors.New(trial.explain(needed))})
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
	was := c.from.VirtualServers[c.name]
	if was.HealthCheck == nil {
		return ""
	}
	_, is := c.services()
	before, after := c.checkFields(spec.Desired{}, was), c.checkFields(spec.Desired{}, *is)

	var suspects []string
	for _, field := range c.checkFields(c.from, *is) {
		attribute := checkAttribute(field)
		isPart := func(other string) bool { return checkAttribute(other) == attribute }

		// Most fields of a probe that is added or removed are defaults, which the configuration does not show.
		if slices.ContainsFunc(before, isPart) && slices.ContainsFunc(after, isPart) {
			suspects = append(suspects, field)
		} else {
			suspects = append(suspects, attribute)
		}
	}

	if suspects == nil {
		return ""
	}
	return ". The current check passes, so review " + spec.FirstFew(slices.Compact(suspects))
}

const checkPrefix = "health_check."

// checkFields returns the fields in which the health check of a virtual server differs from that in a state, sorted.
func (c change) checkFields(from spec.Desired, v spec.VirtualServer) (fields []string) {
	update := spec.Change{Kind: spec.KindVirtualServer, Key: c.name, Value: v}
	for _, edit := range spec.NewHistoryEntry(from, []spec.Change{update}).Objects {
		for _, f := range edit.Fields {
			if strings.HasPrefix(f.Field, checkPrefix) {
				fields = append(fields, f.Field)
			}
		}
	}
	return fields
}

// checkAttribute shortens a field such as health_check.http.path to health_check.http.
func checkAttribute(field string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(field, checkPrefix), ".")
	return checkPrefix + name
}

func wouldStop(service, why string) string {
	return fmt.Sprintf("virtual server %q would stop serving: %s", service, why)
}
