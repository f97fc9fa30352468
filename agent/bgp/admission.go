package bgp

import (
	"maps"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// candidate is an address that could be announced, and has not been since the agent started.
type candidate struct {
	since time.Time
	// reason is why it has to wait, or "".
	reason string
}

// Joining returns the addresses that need SetReadiness for their first announcement, and how long they have waited.
func (a *Announcer) Joining() map[string]time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	all := map[string]time.Duration{}
	for name, c := range a.candidates {
		all[name] = time.Since(c.since)
	}
	return all
}

// SetReadiness records why a joining address has to wait. An empty reason lets it be announced.
func (a *Announcer) SetReadiness(name, reason string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if c, joining := a.candidates[name]; joining && c.reason != reason {
		a.candidates[name] = candidate{c.since, reason}
		a.wakeRun()
	}
}

// Yield makes an announced address a last resort, until SetReadiness admits it again.
func (a *Announcer) Yield(name, reason string) {
	a.passing.Lock()
	defer a.passing.Unlock()
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.admitted[name] {
		a.admitted[name], a.yielded[name], a.candidates[name] = false, true, candidate{time.Now(), reason}
		a.wakeRun()
	}
}

// admit holds back the first announcement of addresses until the director is ready. The caller holds passing.
func (a *Announcer) admit(desired spec.Desired, verdicts map[string]verdict) (waits bool) {
	admitted := map[string]bool{}
	a.mu.Lock()
	defer a.mu.Unlock()
	before := maps.Clone(a.candidates)
	clear(a.candidates)
	for name, v := range verdicts {
		if admitted[name] = a.admitted[name] || a.admitted[desired.RenamedFrom(spec.KindAnycastAddress, name)] || a.inheritsRoutes; admitted[name] {
			continue
		}
		if v.state != spec.AnycastAdvertised {
			continue
		}
		c, known := before[name]
		if !known && a.OnJoining != nil && a.OnJoining() {
			c = candidate{time.Now(), "it is querying the other directors"}
		}
		if admitted[name] = c.reason == ""; admitted[name] {
			continue
		}
		a.candidates[name], waits = c, true
		v = verdict{state: spec.AnycastWithdrawn, reason: "not ready to announce: " + c.reason, waits: true}
		// A last resort takes no traffic from a working director, and routers switch to it without delay.
		if address := desired.AnycastAddresses[name]; a.yielded[name] || address.FailureAction() == spec.Prepend &&
			(time.Since(c.since) >= longestWait || a.verdicts[name].state == spec.AnycastLastResort) {
			v.state = spec.AnycastLastResort
		}
		verdicts[name] = v
	}
	maps.DeleteFunc(a.yielded, func(name string, _ bool) bool { _, waits := a.candidates[name]; return !waits })
	a.admitted, a.inheritsRoutes = admitted, false
	return waits
}
