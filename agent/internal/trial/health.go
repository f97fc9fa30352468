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
	switch answer := serving.Service(running.VirtualServers[name], status); {
	case !applied:
		return down
	case answer.Reason == serving.OK, answer.Verdict == serving.Unknown:
		return quorate
	case answer.Reason == serving.BackupServers && status.State == spec.ServiceUp:
		return onBackups
	case answer.Verdict == serving.Yes, answer.Reason == serving.BackupServers, answer.Reason == serving.FailOpen && status.LiveWeight > 0:
		return impaired
	case answer.Reason == serving.FailOpen:
		return failingOpen
	}
	return down
}

// try returns a *spec.Regression if the new form of a virtual server cannot keep a level and the running form can.
func (v *Verifier) try(ctx context.Context, c change, keep level) error {
	if keep <= failingOpen {
		return nil
	}
	whole := c
	c.from, c.to = eligible(c.from, c.name, keep < quorate), eligible(c.to, c.name, keep < quorate)
	needed, neededNow := c.neededWeights(keep)
	trial := count(v.Checks.TryServers(ctx, c.to, c.name), c.to.RealServers[c.name], needed, c.addsServer())
	if trial.weight >= needed {
		return v.tryPath(ctx, c, trial.passing)
	}
	if was, is := c.services(); was.Address != is.Address && trial.weight+trial.withoutVIP >= needed {
		return vipIgnoredError{errors.New(trial.explain(needed))}
	}
	// Servers that have just failed are not the change's fault. One lost packet must not excuse a mistake, though.
	for range 2 {
		now := count(v.Checks.RetryServers(ctx, c.from, c.name), c.from.RealServers[c.name], neededNow, false)
		if ctx.Err() == nil && (now.weight >= neededNow || now.inconclusive) {
			regression := &spec.Regression{Reason: wouldStop(c.name, trial.explain(needed))}
			if len(trial.rejected) > 0 && !now.inconclusive && !c.addsServer() {
				regression.Reason += c.checkAdvice()
			}
			if v.mayBeStarting(whole, trial, needed) {
				regression.RetryFor, regression.Starting = startupWait, true
			}
			return regression
		}
	}
	return ctx.Err()
}

// checkAdvice returns a sentence that names the changed attributes of the virtual server's health check, or "".
func (c change) checkAdvice() string {
	_, is := c.services()
	var fields []string
	for _, edit := range spec.NewHistoryEntry(c.from, []spec.Change{{Kind: spec.KindVirtualServer, Key: c.name, Value: *is}}).Objects {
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
	for _, instance := range d.VRRPInstances {
		if track, tracks := instance.TrackVirtualServers[name]; tracks && track.Weight == 0 && !track.Inverse {
			return true
		}
	}
	service := d.VirtualServers[name]
	for _, anycast := range d.AnycastAddresses {
		if tracked := anycast.TrackVirtualServers; slices.Contains(tracked, name) ||
			len(tracked) == 0 && slices.Contains(anycast.Addresses, service.Address) {
			return true
		}
	}
	return service.SorryServer != nil
}

// tally sums up the results of a trial.
type tally struct {
	passing, failing []netip.AddrPort
	// rejected are the failing servers that the trial has probed. The others were already unhealthy.
	rejected []netip.AddrPort
	weight   int
	// withoutVIP is the weight of the servers that fail only on the VIP.
	withoutVIP   int
	inconclusive bool
	// backups is set if weight includes a backup server.
	backups bool
	// sample is the failing server that sorts first.
	sample  netip.AddrPort
	failure error
}

// count reads results until the needed weight passes. With wholeRound it finishes a round once one has begun, so that
// the first new server does not get all traffic.
func count(results iter.Seq2[netip.AddrPort, spec.TrialResult], servers map[netip.AddrPort]spec.RealServer, needed int, wholeRound bool) (t tally) {
	for address, r := range results {
		if r.Err != nil {
			t.failing, t.inconclusive = append(t.failing, address), t.inconclusive || r.Inconclusive
			if r.Probed {
				t.rejected = append(t.rejected, address)
			}
			if _, ok := errors.AsType[spec.VIPError](r.Err); ok {
				t.withoutVIP += servers[address].Weight
			}
			if t.failure == nil || address.Compare(t.sample) < 0 {
				t.sample, t.failure = address, r.Err
			}
			continue
		}
		weight := servers[address].Weight
		if r.Weight != nil {
			weight = *r.Weight
		}
		t.passing, t.weight = append(t.passing, address), t.weight+weight
		t.backups = t.backups || servers[address].Backup
		if t.weight >= needed && (!wholeRound || !r.Probed) {
			break
		}
	}
	return t
}

func (t tally) explain(needed int) string {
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
