package web

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// sampleInterval is the time between the points of a sparkline, and maxSamples is their number: three minutes.
	sampleInterval = 2 * time.Second
	maxSamples     = 90
)

// history holds the history that a single status does not provide.
//
// Each drawing of the page is one round, from begin to end. A row that a round does not use is forgotten. Live.mu guards
// the history.
type history struct {
	// numbers are by name of a service, or service/server. A number is never used again.
	numbers map[string]*rowHistory
	last    int
	round   int
	// sampled is when the last points were added to lines, and sampling is whether this round adds some.
	sampled  time.Time
	sampling bool
}

// rowHistory is what is kept of a service or a real server.
type rowHistory struct {
	number, round int
	line          []uint64
	// draining is when its drain began, and first how many connections it had left at most since.
	draining time.Time
	first    uint64
	// latency is the duration of a check that the page shows.
	latency time.Duration
}

func newHistory() *history { return &history{numbers: map[string]*rowHistory{}} }

func (h *history) begin(now time.Time) {
	h.round++
	h.sampling = now.Sub(h.sampled) >= sampleInterval
	if h.sampling {
		h.sampled = now
	}
}

// end removes the entries that were not seen since begin.
func (h *history) end() {
	for name, r := range h.numbers {
		if r.round != h.round {
			delete(h.numbers, name)
		}
	}
}

func (h *history) get(name string) *rowHistory {
	r, known := h.numbers[name]
	if !known {
		h.last++
		r = &rowHistory{number: h.last}
		h.numbers[name] = r
	}
	r.round = h.round
	return r
}

func (h *history) number(name string) int { return h.get(name).number }

// line returns the rates of the last minutes, including the current one.
func (h *history) line(name string, rate uint64) []uint64 {
	r := h.get(name)
	if h.sampling {
		// Clipping makes append copy the line, which earlier page states still share.
		recent := r.line[max(0, len(r.line)+1-maxSamples):]
		r.line = append(slices.Clip(recent), rate)
	}
	return r.line
}

// drain returns the progress of a drain.
func (h *history) drain(name string, since time.Time, left uint64, until time.Time) *progress {
	r := h.get(name)
	if !r.draining.Equal(since) {
		r.draining = since
		r.first = left
	}
	r.first = max(r.first, left)
	return &progress{Now: left, First: r.first, Until: until.UTC()}
}

// check describes the last health check. The duration follows only clear changes, so that jitter does not resend every row.
func (h *history) check(name string, facts *spec.CheckFacts) string {
	r := h.get(name)
	took := facts.Latency.Std()
	jitter := max(r.latency/2, 2*time.Millisecond)
	if r.latency == 0 || (took-r.latency).Abs() > jitter {
		r.latency = max(took.Round(time.Millisecond), time.Millisecond)
	}

	if facts.Passed {
		return "passed in " + r.latency.String()
	}
	return "failed in " + r.latency.String()
}
