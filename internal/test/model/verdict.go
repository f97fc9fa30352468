package model

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// compareVerdicts checks each running director's verdict on each service against a client, in both directions. A settled
// site with all its directors must also be free of alarms.
func (r *runner) compareVerdicts(ctx context.Context, c edit.Config, settled bool) error {
	for _, d := range r.directors {
		settled = settled && d.serves()
	}
	for _, d := range r.directors {
		if d.down.Load() {
			continue
		}
		report, err := get[spec.Serving](ctx, d, "/v1/serving")
		var status spec.Status
		if err == nil && !settled {
			status, err = get[spec.Status](ctx, d, "/v1/status")
		}
		if err != nil {
			return err
		}
		for _, s := range c.Targets() {
			verdict, known := verdictOn(report, c, s)
			if staged, err := spec.ParseService(status.VirtualServers[s.Name].StagedEndpoint); err == nil {
				s.Endpoint = netip.AddrPortFrom(staged.Address, uint16(staged.Port)) // the director reports that it still serves there
			}
			clientErr := r.request(s.Endpoint)
			switch served := verdict.Served; {
			case !known:
			case served.Verdict == spec.VerdictYes && served.Reason == "ok" && clientErr != nil:
				return fmt.Errorf("%s says that %s is served, but the client fails: %w", d.name, s.Name, clientErr)
			case !settled && served.Verdict == spec.VerdictNo && c.KeepsOnlyPersistentClients(): // the verdict is about new clients
			case served.Verdict == spec.VerdictNo && clientErr == nil, settled && served.Verdict != spec.VerdictYes:
				return fmt.Errorf("%s says %q of %s (%s), but the client is served", d.name, served.Verdict, s.Name, served.Detail)
			}
		}
		report.Problems = slices.DeleteFunc(report.Problems, func(w spec.Warning) bool {
			return isTrueAlarm(w, c) || isAboutIdleWeight(w, report, c)
		})
		if settled && len(report.Problems) > 0 {
			return fmt.Errorf("%s raises an alarm on a settled site: %q", d.name, report.Problems.Strings())
		}
	}
	return nil
}

// isTrueAlarm reports whether the configuration itself has a problem: an anycast address without a service, or a firewall
// mark that only one director can get traffic for.
func isTrueAlarm(w spec.Warning, c edit.Config) bool {
	return w.Code == spec.WarningNotServed && w.Object == spec.KindAnycastAddress.Named(edit.UnusedAnycast) ||
		w.Code == spec.WarningNotRedundant && len(c.Carriers()) == 1 && c.Sets("virtual_server.web.firewall_mark")
}

// isAboutIdleWeight reports whether a problem rightly names a weight that cannot move the VIP.
func isAboutIdleWeight(w spec.Warning, report spec.Serving, c edit.Config) bool {
	redundant := report.Verdicts(w.Object.Kind)[w.Object.Name].Redundant
	return w.Code == spec.WarningNotRedundant && redundant != nil && redundant.Reason == "no_failover" && c.HasIdleWeight()
}

// verdictOn returns the verdict on a virtual server, or on the VIP of the proxies. That of a split brain is no statement
// about clients.
func verdictOn(report spec.Serving, c edit.Config, s edit.Service) (_ spec.ServiceVerdict, known bool) {
	verdict, known := report.Services[s.Name]
	if s.Name == "" {
		verdict, known = report.VRRPInstances[c.ProxyInstance()]
	}
	if verdict.Served.Reason == spec.Reason(spec.WarningSplitBrain) {
		verdict.Served.Verdict = spec.VerdictUnknown
	}
	return verdict, known
}

// statusDelay is how long a verdict may lag behind what the health checks know.
const statusDelay = 2 * time.Second

// awaitTruth returns how a verdict contradicts the client for longer than the directors need to find out.
func (r *runner) awaitTruth(ctx context.Context, c edit.Config, settled bool) error {
	return eventually(ctx, c.DetectionTime()+statusDelay+r.site.Slack(), func() error {
		return r.compareVerdicts(ctx, c, settled && !c.Alarming())
	})
}

// isWiped reports whether the step erases a director. Until the repair, it knows no other one and reports only on itself.
func (r *runner) isWiped(d *node) bool {
	return slices.ContainsFunc(r.step.Faults, func(f edit.Fault) bool { return f.Kind == edit.Wipe && r.directors[f.Target-1] == d })
}

// witnessDelay is how long a director that has booted needs to confirm a failure: the wait for a round, and four failed ones.
const witnessDelay = 7 * time.Second

// lacksWitness reports whether the holder of a VIP has a hidden fault that no partner can see. now is the time of the watch.
func (r *runner) lacksWitness(vip netip.Addr, now time.Duration) bool {
	i := slices.IndexFunc(r.step.Faults, func(f edit.Fault) bool {
		return slices.Contains(edit.HiddenFaults, f.Kind) && periods{{f.At, f.At + f.Lasts}}.contain(now-syncDelay)
	})
	if i < 0 {
		return false
	}

	fault := r.step.Faults[i]
	broken := r.directors[fault.Target-1]
	if holds, err := broken.Holds(vip); err != nil || !holds {
		return false
	}

	// Silence looks like a filter of the probes, unless some director remembers that the VIP has responded.
	remembers := func(d *node) bool { return !d.wasDownWithin(now) }
	if fault.Kind == edit.VIPBlocked && !slices.ContainsFunc(r.directors, remembers) {
		return true
	}

	isWitness := func(d *node) bool { return d != broken && !d.wasDownWithin(witnessDelay) }
	return !slices.ContainsFunc(r.directors, isWitness)
}

// pollInterval is the pause between two comparisons during faults.
const pollInterval = 3 * time.Second

// pollVerdicts compares the verdicts on the web service with the client's experience during the preceding lag, until the
// watch ends.
func (r *runner) pollVerdicts(ctx context.Context, w *watch, c edit.Config, lag time.Duration) (untruth error) {
	web := c.Targets()[edit.EditedService]
	name := cmp.Or(web.Name, c.ProxyInstance())
	servedIn := func(report spec.Serving) spec.Answer {
		verdict, _ := verdictOn(report, c, web)
		return verdict.Served
	}
	for i := 0; w.pause(pollInterval); i++ {
		d := r.directors[i%len(r.directors)]
		since := w.now() - lag
		report, err := get[spec.Serving](ctx, d, "/v1/serving")
		if err != nil || since < 0 {
			continue // an operator notices that, too
		}

		// Without a witness, status may miss an outage, but must not report the path as checked.
		verdict, _ := verdictOn(report, c, web)
		unchecked := verdict.Path.Verdict != spec.VerdictYes && r.lacksWitness(web.Endpoint.Addr(), since+lag)

		if !w.pause(connectTimeout) { // for the outcomes of the requests in flight
			break
		}
		served, lost := w.outcomesSince(since)
		switch v, at := verdict.Served, (since + lag).Seconds(); {
		case v.Verdict == spec.VerdictYes && v.Reason == "ok" && !served && !unchecked:
			if r.transition.Edited.PresumesHealth() && w.pause(lag) { // the server may have been added a moment ago
				again, _ := get[spec.Serving](ctx, d, "/v1/serving")
				if served, _ := w.outcomesSince(since); served || servedIn(again).Verdict != spec.VerdictYes {
					continue
				}
			}
			return fmt.Errorf("at %.1fs %s says that %s is served, but no request has been for %s", at, d.name, name, lag)
		case v.Verdict == spec.VerdictNo && !lost && !r.isWiped(d):
			if again, _ := get[spec.Serving](ctx, d, "/v1/serving"); servedIn(again).Verdict != spec.VerdictNo {
				continue // the outage may have been shorter than the time between two requests
			}
			return fmt.Errorf("at %.1fs %s says that %s is not served (%s), but no request is lost", at, d.name, name, v.Detail)
		}
	}
	return nil
}
