package readiness

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// condition is something that can be true of a candidate in consecutive rounds.
type condition struct {
	candidate spec.Subject
	// detail distinguishes a candidate's conditions: it names a rule and a director, or is "".
	detail string
}

// streaks measures how long conditions have lasted without interruption. A streak ends with the first round that does not
// observe its condition. Each round, including the first, begins with nextRound. It is not safe for concurrent use.
type streaks struct{ previous, current map[condition]time.Time }

// nextRound forgets the conditions that the last round did not observe.
func (s *streaks) nextRound() {
	s.previous = s.current
	s.current = map[condition]time.Time{}
}

// observe records that a condition is true in the round that began at a time, and returns for how long it has been.
func (s *streaks) observe(c condition, at time.Time) time.Duration {
	since, known := s.previous[c]
	if !known {
		since = at
	}
	s.current[c] = since
	return time.Since(since)
}
