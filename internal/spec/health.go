package spec

import "fmt"

// Health is the check result of a real server or check script, or the quorum state of a service.
type Health int

// The health states. An object is HealthUnknown until its first check completes.
const (
	HealthUnknown Health = iota
	Healthy
	Unhealthy
	// SuspectedUnhealthy has never passed a check and not yet failed often enough in a row to be Unhealthy.
	SuspectedUnhealthy
	// AssumedHealthy means that this director is not checking the server and has no earlier result. It keeps a director from
	// taking over a service with an empty table.
	AssumedHealthy
)

// healthTexts are the words in logs, in events and in what one agent hands over to the next.
var healthTexts = [...]string{
	HealthUnknown: "unknown", Healthy: "passing", Unhealthy: "failing", SuspectedUnhealthy: "suspect", AssumedHealthy: "assumed",
}

// String returns "unknown", "passing", "failing", "suspect" or "assumed".
func (h Health) String() string {
	if h < 0 || int(h) >= len(healthTexts) {
		return fmt.Sprintf("Health(%d)", int(h))
	}
	return healthTexts[h]
}

// MarshalText writes what String returns.
func (h Health) MarshalText() ([]byte, error) { return []byte(h.String()), nil }

// UnmarshalText reads what MarshalText writes.
func (h *Health) UnmarshalText(text []byte) error {
	for known, name := range healthTexts {
		if name == string(text) {
			*h = Health(known)
			return nil
		}
	}
	return fmt.Errorf("%q is not a health state: use one of %q", text, healthTexts)
}
