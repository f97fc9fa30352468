package overview

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// HealthState is what the health check of a real server has found. A drain does not change it.
type HealthState string

// The states of a real server's health. One without a check is Healthy once a probe or a client has confirmed it.
const (
	Healthy   HealthState = spec.ServerHealthy
	Unhealthy HealthState = spec.ServerUnhealthy
	// OtherRole is a working database that has another role than the check selects.
	OtherRole HealthState = spec.ReasonStandby
	// Unconfirmed is a server without a check. It gets clients like a healthy one.
	Unconfirmed HealthState = "not checked"
	Unchecked   HealthState = spec.NotCheckedYet
)

// Health is the worst state that any director reports.
type Health struct {
	State HealthState
	// On names the directors that report it, if others do not.
	On []string
	// Reason is the result of the check on the first of them.
	Reason string
}

// HealthOn returns the state that one director reports.
func HealthOn(s spec.RealServerState) HealthState {
	switch {
	case s.Unconfirmed:
		return Unconfirmed
	case s.Healthy:
		return Healthy
	case s.Standby:
		return OtherRole
	case s.Phase() == spec.CheckPending:
		return Unchecked
	}
	return Unhealthy
}

func healthOf(reports []serverReport) Health {
	// One director's confirmation is enough, and only the one with the clients may get any.
	order := []HealthState{Unconfirmed, Healthy, Unchecked, OtherRole, Unhealthy}
	worst := slices.MaxFunc(reports, func(a, b serverReport) int {
		return slices.Index(order, HealthOn(a.RealServerState)) - slices.Index(order, HealthOn(b.RealServerState))
	})

	h := Health{State: HealthOn(worst.RealServerState), Reason: worst.Reason}
	if on := directorsOf(reports, func(r serverReport) bool { return HealthOn(r.RealServerState) == h.State }); len(on) < len(reports) && h.State != Healthy {
		h.On = on
	}
	return h
}

// String returns a phrase such as "unhealthy on d2".
func (h Health) String() string {
	if len(h.On) > 0 {
		return string(h.State) + " on " + listOf(h.On)
	}
	return string(h.State)
}

// Sign is neutral for a server that has neither passed nor failed.
func (h Health) Sign() Sign {
	switch h.State {
	case Healthy:
		return SignOK
	case Unhealthy:
		return SignBad
	}
	return ""
}
