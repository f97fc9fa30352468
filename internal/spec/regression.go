package spec

import "time"

// ProblemRegression is the Problem.Type of a write that a director rejects with a Regression.
const ProblemRegression = "urn:lvs:regression"

// Regression is the error of a verified write that would stop traffic which the director can serve now. Nothing of the
// write remains stored.
type Regression struct {
	Reason string
	// RetryFor is how long repeating the write is worthwhile, because servers may still be starting.
	RetryFor time.Duration
	// TripsTracker means that a tracker would fail here. That is harmless if another director can serve.
	TripsTracker bool
	// Starting means that only new servers fail, so that a client may use its own timeout instead of RetryFor.
	Starting bool
	// RolledBack means that the write was in effect for a moment. Directors without traffic cannot see such a regression.
	RolledBack bool
}

// Error returns the reason.
func (r *Regression) Error() string { return r.Reason }

// TrialResult is the health of a real server under a check that may not be stored yet.
type TrialResult struct {
	// Err is why the server fails, or nil.
	Err error
	// Inconclusive means that Err does not show whether the server works: it is a problem of the director, or
	// ErrInconclusive.
	Inconclusive bool
	// Probed means that the trial ran the check. Otherwise the result is the server's present health.
	Probed bool
	// Weight is set by a check script with dynamic_weight.
	Weight *int
}
