package readiness

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// condition is something that can be true of a candidate in consecutive rounds.
type condition struct {
	candidate spec.Subject
	// outage is the service that only the candidate can serve. If it is "", the holder's API cannot be read.
	outage string
}

// streaks measures how long conditions have lasted without interruption. The zero value is ready to use.
type streaks struct{ previous, current map[condition]time.Time }

// nextRound forgets the conditions that the last round did not observe.
func (s *streaks) nextRound() { s.previous, s.current = s.current, map[condition]time.Time{} }

// observe records that a condition is true in this round, and returns for how long it has been.
func (s *streaks) observe(c condition) time.Duration {
	since, known := s.previous[c]
	if !known {
		since = time.Now()
	}
	s.current[c] = since
	return time.Since(since)
}
