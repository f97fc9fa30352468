package check

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// Starter runs some checks without a goroutine for each of them. The Checker also sleeps in it.
type Starter interface {
	// Start starts a check without blocking. ok is false if the Starter does not support the check.
	//
	// onResult is called once with the result, as a Prober returns it, by Wait or on another goroutine. The check has no
	// timeout: end cancels it with this cause as its result.
	Start(check probe.ServerCheck, onResult func(at time.Time, err error)) (end func(cause error), ok bool)
	// Wait returns when checks have finished, on Wake, or after d. By then it has delivered the results of all checks that
	// finished before the call. Only one goroutine may call it at a time.
	Wait(d time.Duration) error
	// Wake interrupts the current or the next Wait. It does not block.
	Wake()
}

// NoStarter returns a Starter that leaves all checks to the Prober.
func NoStarter() Starter { return noStarter{woken: make(chan struct{}, 1)} }

type noStarter struct {
	woken chan struct{}
}

// Start implements Starter.
func (noStarter) Start(probe.ServerCheck, func(time.Time, error)) (end func(error), ok bool) {
	return nil, false
}

// Wait implements Starter.
func (s noStarter) Wait(d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-s.woken:
	case <-timer.C:
	}
	return nil
}

// Wake implements Starter.
func (s noStarter) Wake() {
	goroutine.Wake(s.woken)
}
