package trial

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// level is how well a virtual server is served. A change must not lower it.
type level int

const (
	down level = iota
	// failingOpen means that no server passes, but clients may be served anyway. Health cannot get worse.
	failingOpen
	// impaired means that a healthy server takes connections, but the service is below quorum.
	impaired
	// onBackups means that the service reaches its quorum only with its backup servers.
	onBackups
	quorate
)

// levelOf returns the level of a running virtual server. An unknown one is given the benefit of the doubt, since a
// rejection always rechecks.
func (v *Verifier) levelOf(running spec.Desired, name string) level {
	status, applied := v.Services.ServiceStatus(name)
	served := serving.Service(running.VirtualServers[name], status)

	switch {
	case !applied:
		return down
	case served.Reason == serving.OK, served.Verdict == serving.Unknown:
		return quorate
	case served.Reason == serving.BackupServers && status.State == spec.ServiceUp:
		return onBackups
	case served.Verdict == serving.Yes, served.Reason == serving.BackupServers:
		return impaired
	case served.Reason == serving.FailOpen && status.LiveWeight > 0:
		// With below_percent, a service fails open while it still has healthy servers to lose.
		return impaired
	case served.Reason == serving.FailOpen:
		return failingOpen
	}
	return down
}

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

// neededWeights returns the healthy weight that the new and the running form need for a level. A changed quorum must be
// reachable from below, or the service would stay down after a reboot.
func (c change) neededWeights(keep level) (to, from int) {
	was, is := c.services()
	from = max(1, was.Quorum.Weight-was.Quorum.Hysteresis)

	switch {
	case keep < onBackups:
		return 1, 1
	case was.Quorum != is.Quorum:
		return max(1, is.Quorum.Weight+is.Quorum.Hysteresis), from
	}
	return from, from
}

// levelToKeep returns the level that the new form needs, given the current one. Taking servers out may cost the quorum
// if the remaining servers keep their traffic: an operator must be able to remove a faulty server that passes its check.
func (c change) levelToKeep(current level) level {
	switch {
	case !c.onlyTakesOut():
		return current
	case needsQuorum(c.to, c.name):
		return min(current, onBackups)
	}
	return min(current, impaired)
}

// needsQuorum reports whether the healthy servers of a virtual server can lose their traffic below the quorum.
func needsQuorum(d spec.Desired, name string) bool {
	// A tracker without a weight puts its VRRP instance into fault.
	for _, instance := range d.VRRPInstances {
		if track, tracks := instance.TrackVirtualServers[name]; tracks && track.Weight == 0 && !track.Inverse {
			return true
		}
	}

	// An anycast address is withdrawn. Unless it lists virtual servers, it tracks those that use it.
	service := d.VirtualServers[name]
	for _, anycast := range d.AnycastAddresses {
		tracksByDefault := len(anycast.TrackVirtualServers) == 0 && slices.Contains(anycast.Addresses, service.Address)
		if tracksByDefault || slices.Contains(anycast.TrackVirtualServers, name) {
			return true
		}
	}

	// A sorry server takes over from the remaining servers.
	return service.SorryServer != nil
}

// tally sums up the results of a trial.
type tally struct {
	passing, failing []netip.AddrPort
	// rejected are the failing servers that the trial has probed. The others were already unhealthy.
	rejected []netip.AddrPort

	// weight is the weight of the passing servers, and backups is set if they include a backup server.
	weight  int
	backups bool
	// withoutVIP is the weight of the servers that fail only on the VIP.
	withoutVIP int

	// inconclusive is set if any failure does not show whether its server works.
	inconclusive bool
	// sample is the failing server that sorts first, and failure is its error.
	sample  netip.AddrPort
	failure error
}

// goal specifies when a trial has seen enough.
type goal struct {
	weight int
	// wholeRound finishes a round of probes once one has begun, so that the first new server does not get all traffic.
	wholeRound bool
}

// count reads results until they reach a goal.
func count(results iter.Seq2[netip.AddrPort, spec.TrialResult], servers map[netip.AddrPort]spec.RealServer, until goal) (t tally) {
	for address, result := range results {
		if result.Err != nil {
			t.addFailing(address, servers[address], result)
			continue
		}
		t.addPassing(address, servers[address], result)

		finishesRound := until.wholeRound && result.Probed
		if t.weight >= until.weight && !finishesRound {
			break
		}
	}
	return t
}

func (t *tally) addPassing(address netip.AddrPort, server spec.RealServer, result spec.TrialResult) {
	weight := server.Weight
	if result.Weight != nil {
		weight = *result.Weight
	}

	t.passing = append(t.passing, address)
	t.weight += weight
	t.backups = t.backups || server.Backup
}

func (t *tally) addFailing(address netip.AddrPort, server spec.RealServer, result spec.TrialResult) {
	t.failing = append(t.failing, address)
	t.inconclusive = t.inconclusive || result.Inconclusive

	if result.Probed {
		t.rejected = append(t.rejected, address)
	}
	if _, ok := errors.AsType[spec.VIPError](result.Err); ok {
		t.withoutVIP += server.Weight
	}
	if t.failure == nil || address.Compare(t.sample) < 0 {
		t.sample = address
		t.failure = result.Err
	}
}

// explain describes why the needed weight was not reached.
func (t *tally) explain(needed int) string {
	counted := "primary"
	if t.backups {
		counted = "primary and backup"
	}
	shortage := fmt.Sprintf("the healthy %s servers would have weight %d, and the quorum needs %d", counted, t.weight, needed)

	failures := fmt.Sprintf("%d real servers fail the health check, such as %s: %v", len(t.failing), t.sample, t.failure)
	if len(t.failing) == 1 {
		failures = fmt.Sprintf("real server %s fails the health check: %v", t.sample, t.failure)
	}

	switch {
	case len(t.failing) == 0:
		return shortage
	case t.weight == 0:
		return failures
	}
	return shortage + "; " + failures
}
