package bgp

import (
	"maps"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// candidate is an address that could be announced, and has not been since the agent started.
//
// An address becomes a candidate when it is first fit, or again through Yield. It is admitted once its reason is empty, and
// then stays admitted whatever its health. A candidate that becomes unfit starts over. No address is both a candidate and
// admitted, and only a candidate can be yielded.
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
		a.admitted[name] = false
		a.yielded[name] = true
		a.candidates[name] = candidate{since: time.Now(), reason: reason}
		a.wakeRun()
	}
}

// admit delays the first announcement of addresses until the director is ready. The caller holds passing.
func (a *Announcer) admit(desired spec.Desired, verdicts map[string]verdict) (waits bool) {
	a.mu.Lock()
	defer a.mu.Unlock()

	admitted := map[string]bool{}
	before := maps.Clone(a.candidates)
	clear(a.candidates)

	for name, v := range verdicts {
		// Routers already have the routes that a handover passes on, so those are not first announcements.
		wasAdmitted := a.admitted[name] || a.admitted[desired.RenamedFrom(spec.KindAnycastAddress, name)]
		admitted[name] = wasAdmitted || a.inheritsRoutes
		if admitted[name] || v.state != spec.AnycastAdvertised {
			continue
		}

		c, known := before[name]
		if !known && a.OnJoining() {
			c = candidate{since: time.Now(), reason: "it is querying the other directors"}
		}
		if c.reason == "" {
			admitted[name] = true
			continue
		}

		// A rename must not withdraw the last resort.
		if a.yielded[knownAs(a.verdicts, desired, spec.KindAnycastAddress, name)] {
			a.yielded[name] = true
		}

		waits = true
		a.candidates[name] = c
		verdicts[name] = verdict{
			state:  a.stateWhileJoining(name, desired.AnycastAddresses[name], c),
			reason: "not ready to announce: " + c.reason,
			waits:  true,
		}
	}

	for name := range a.yielded {
		if _, joining := a.candidates[name]; !joining {
			delete(a.yielded, name)
		}
	}

	a.admitted = admitted
	a.inheritsRoutes = false
	return waits
}

// stateWhileJoining returns whether a candidate is withdrawn or a last resort. A last resort takes no traffic from a
// working director, and routers switch to it without delay.
func (a *Announcer) stateWhileJoining(name string, address spec.AnycastAddress, c candidate) spec.AnycastState {
	// A director that has yielded keeps its route regardless of on_failure, in case the move fails.
	if a.yielded[name] {
		return spec.AnycastLastResort
	}
	if address.FailureAction() != spec.Prepend {
		return spec.AnycastWithdrawn
	}

	overdue := time.Since(c.since) >= longestWait
	wasLastResort := a.verdicts[name].state == spec.AnycastLastResort
	if overdue || wasLastResort {
		return spec.AnycastLastResort
	}
	return spec.AnycastWithdrawn
}
