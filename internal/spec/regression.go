package spec

import "time"

// ProblemRegression is the Problem.Type of a write that a director rejects with a Regression.
const ProblemRegression = "urn:lvs:regression"

// Regression is the error of a verified write that would stop traffic which the director can serve now. Nothing of the
// write is stored.
type Regression struct {
	Reason string
	// RetryFor is how long repeating the write is worthwhile, because servers may still be starting.
	RetryFor time.Duration
}

// Error returns the reason.
func (r *Regression) Error() string { return r.Reason }
