package trial

import (
	"errors"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// startupWait is how long a client repeats a write whose new servers do not respond yet, unless it has its own timeout.
	startupWait = 2 * time.Minute
	// repeatWithin is how long after a rejection a client that is still waiting has repeated its write.
	repeatWithin = 10 * time.Second
)

// mayBeStarting reports whether a failed trial would pass once its new servers have started. If its probe fails a
// server that is healthy now, the check is wrong, and waiting would not help.
func (v *Verifier) mayBeStarting(c change, trial tally, needed int) bool {
	was, is := c.services()
	var rejectedOld []netip.AddrPort
	weightOnceStarted := trial.weight

	for _, address := range trial.failing {
		old, exists := c.from.RealServers[c.name][address]
		server := is.Resolve(c.to.RealServers[c.name][address])
		if old.Weight > 0 {
			if slices.Contains(trial.rejected, address) {
				rejectedOld = append(rejectedOld, address)
			}
			continue
		}

		// A server with weight 0 counts as new, but it can still show that a changed check is wrong.
		checkChanged := exists && !sameCheck(was.Resolve(old).HealthCheck, server.HealthCheck)
		if checkChanged && slices.Contains(trial.rejected, address) {
			rejectedOld = append(rejectedOld, address)
		}

		// A dynamic weight is unknown until the server passes, and may be enough.
		weightOnceStarted += server.Weight
		if hasDynamicWeight(server.HealthCheck) {
			weightOnceStarted = needed
		}
	}

	return weightOnceStarted >= needed && len(v.withoutFailing(c.name, rejectedOld)) == 0
}

func hasDynamicWeight(check *spec.HealthCheck) bool {
	return check != nil && check.Script != nil && check.Script.DynamicWeight
}

// startupWaits records the writes that clients are repeating, for the status. The director itself does not wait.
//
// A virtual server has at most one entry, from its latest rejection because of starting servers. The entry lasts until the
// next write of the same object, or expires if the client has given up. mu guards the map.
type startupWaits struct {
	mu    sync.Mutex
	waits map[string]startup // by virtual server
}

type startup struct {
	write   spec.Subject
	reason  string
	expires time.Time
}

// record stores the result of an admission that began at a time.
func (s *startupWaits) record(service string, w Write, began time.Time, result error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	write := w.Kind.Named(w.Key)
	now := time.Now()
	maps.DeleteFunc(s.waits, func(_ string, wait startup) bool { return wait.write == write || now.After(wait.expires) })

	regression, ok := errors.AsType[*spec.Regression](result)
	if !ok || !regression.Starting {
		return
	}

	if s.waits == nil {
		s.waits = map[string]startup{}
	}

	// The next attempt renews the entry only after its own trial.
	trialTime := now.Sub(began)
	s.waits[service] = startup{write: write, reason: regression.Reason, expires: now.Add(repeatWithin + trialTime)}
}

// StartupWarnings returns a warning for each virtual server with a change that is waiting for new servers.
func (v *Verifier) StartupWarnings(now time.Time) map[string]spec.Warning {
	v.waits.mu.Lock()
	defer v.waits.mu.Unlock()

	warnings := map[string]spec.Warning{}
	for service, wait := range v.waits.waits {
		if now.Before(wait.expires) {
			warnings[service] = spec.Warning{
				Code:    spec.WarningServersStarting,
				Object:  spec.KindVirtualServer.Named(service),
				Message: "a change is waiting for new real servers, and the previous ones still serve (" + wait.reason + ")",
				Fix:     "if they are not starting, interrupt the apply and correct it",
			}
		}
	}
	return warnings
}
