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
	var existing []netip.AddrPort
	weight := trial.weight
	for _, address := range trial.failing {
		old, exists := c.from.RealServers[c.name][address]
		server := is.Resolve(c.to.RealServers[c.name][address])
		ran := old.Weight > 0 || exists && !sameCheck(was.Resolve(old).HealthCheck, server.HealthCheck)
		if ran && slices.Contains(trial.rejected, address) {
			existing = append(existing, address)
		}
		if old.Weight > 0 {
			continue
		}
		weight += server.Weight
		if check := server.HealthCheck; check != nil && check.Script != nil && check.Script.DynamicWeight {
			weight = needed // its weight is unknown until it passes
		}
	}
	return weight >= needed && len(v.withoutFailing(c.name, existing)) == 0
}

// startupWaits records the writes that clients are repeating, for the status. The director itself does not wait.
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
	write, now := w.Kind.Named(w.Key), time.Now()
	maps.DeleteFunc(s.waits, func(_ string, wait startup) bool { return wait.write == write || now.After(wait.expires) })
	if regression, ok := errors.AsType[*spec.Regression](result); ok && regression.Starting {
		if s.waits == nil {
			s.waits = map[string]startup{}
		}
		s.waits[service] = startup{write, regression.Reason, now.Add(repeatWithin + now.Sub(began))}
	}
}

// StartupWarnings returns a warning for each virtual server with a change that is waiting for new servers.
func (v *Verifier) StartupWarnings(now time.Time) map[string]spec.Warning {
	v.waits.mu.Lock()
	defer v.waits.mu.Unlock()
	warnings := map[string]spec.Warning{}
	for service, wait := range v.waits.waits {
		if now.Before(wait.expires) {
			warnings[service] = spec.Warning{
				Code: spec.WarningServersStarting, Object: spec.KindVirtualServer.Named(service),
				Message: "a change is waiting for new real servers, and the previous ones still serve (" + wait.reason + ")",
				Fix:     "if they are not starting, interrupt the apply and correct it",
			}
		}
	}
	return warnings
}
