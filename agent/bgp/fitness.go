package bgp

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// unfit returns why an address cannot be served here, or "". waiting means that first check results are pending.
func (a *Announcer) unfit(desired spec.Desired, name string, scripts map[string]spec.CheckScriptStatus) (reason string, waiting bool) {
	v := desired.AnycastAddresses[name]
	reason, waiting = failingScript(v.TrackScripts, scripts)
	if reason != "" && !waiting {
		return reason, false
	}

	services, enough := requiredServices(desired, v)
	if len(services) == 0 {
		return "no virtual server is at " + v.Addresses[0].String(), false
	}

	// After the deadline for first results, a service without one counts as down.
	var up, unknown int
	var down []string
	for _, name := range services {
		switch isUp, known := a.Services.Service(name); {
		case isUp:
			up++
		case !known && time.Now().Before(a.deadline):
			unknown++
		default:
			down = append(down, name)
		}
	}

	switch {
	case a.isRecovering(name, up, len(down)):
		return fmt.Sprintf("virtual server %s has not recovered yet, although others have", strings.Join(down, ", ")), false
	case up >= enough:
		// A script may still be waiting for its first result.
		return reason, waiting
	case up+unknown >= enough:
		return "the first health checks have not finished yet", true
	}
	return "virtual server " + strings.Join(down, ", ") + " is down", false
}

// failingScript returns why one of the named scripts does not pass, or "". waiting means that it has no result yet.
func failingScript(names []string, scripts map[string]spec.CheckScriptStatus) (reason string, waiting bool) {
	for _, name := range names {
		switch script := scripts[name]; {
		case script.Passing:
		case !script.Known():
			reason = fmt.Sprintf("check script %s has not finished yet", name)
			waiting = true
		default:
			return fmt.Sprintf("check script %s fails: %s", name, script.Reason), false
		}
	}
	return reason, waiting
}

// isRecovering reports whether an address is recovering: all of its services were down, as on an isolated director, and are
// coming up one by one. It waits for the remaining ones no longer than for first check results.
func (a *Announcer) isRecovering(name string, up, down int) bool {
	until, wasAllDown := a.returning[name]
	partlyBack := wasAllDown && down > 0

	switch {
	case up == 0 && down > 0:
		// The wait has no deadline until the first service is back.
		a.returning[name] = time.Time{}
	case partlyBack && until.IsZero():
		a.returning[name] = time.Now().Add(a.StartupHold)
		return a.StartupHold > 0
	case partlyBack && time.Now().Before(until):
		return true
	default:
		delete(a.returning, name)
	}
	return false
}

// forgetExpiredRecoveries discards the waits that are over. isRecovering never sees an address that is deleted or has a
// failing script, and its expired deadline would schedule one pass after another.
func (a *Announcer) forgetExpiredRecoveries() {
	maps.DeleteFunc(a.returning, func(_ string, until time.Time) bool {
		return !until.IsZero() && expired(until)
	})
}

// requiredServices returns the virtual servers that an address depends on, and how many of them must be up.
func requiredServices(desired spec.Desired, v spec.AnycastAddress) (names []string, enough int) {
	if len(v.TrackVirtualServers) > 0 {
		return v.TrackVirtualServers, len(v.TrackVirtualServers)
	}
	return servicesAt(desired, v), 1
}

func hasServices(desired spec.Desired, v spec.AnycastAddress) bool {
	names, _ := requiredServices(desired, v)
	return len(names) > 0
}

func servicesAt(desired spec.Desired, v spec.AnycastAddress) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(desired.VirtualServers)) {
		if slices.Contains(v.Addresses, desired.VirtualServers[name].Address) {
			names = append(names, name)
		}
	}
	return names
}
