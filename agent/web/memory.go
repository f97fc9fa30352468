package web

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// sampleInterval is the time between the points of a sparkline, and maxSamples is their number: three minutes.
	sampleInterval = 2 * time.Second
	maxSamples     = 90
)

// memory holds the history that a single status does not provide.
type memory struct {
	// numbers are by name of a service, or service/server. A number is never used again.
	numbers map[string]*remembered
	last    int
	round   int
	// sampled is when the last points were added to lines, and sampling says whether this round adds some.
	sampled  time.Time
	sampling bool
}

// remembered is what is kept of a service or a real server.
type remembered struct {
	number, round int
	line          []uint64
	// draining is when its drain began, and first how many connections it had left at most since.
	draining time.Time
	first    uint64
	// latency is the duration of a check that the page shows.
	latency time.Duration
}

func newMemory() *memory { return &memory{numbers: map[string]*remembered{}} }

func (m *memory) begin(now time.Time) {
	m.round++
	if m.sampling = now.Sub(m.sampled) >= sampleInterval; m.sampling {
		m.sampled = now
	}
}

// end removes the entries that were not seen since begin.
func (m *memory) end() {
	for name, r := range m.numbers {
		if r.round != m.round {
			delete(m.numbers, name)
		}
	}
}

func (m *memory) get(name string) *remembered {
	r, known := m.numbers[name]
	if !known {
		m.last++
		r = &remembered{number: m.last}
		m.numbers[name] = r
	}
	r.round = m.round
	return r
}

func (m *memory) number(name string) int { return m.get(name).number }

// line returns the rates of the last minutes, including the current one.
func (m *memory) line(name string, rate uint64) []uint64 {
	r := m.get(name)
	if m.sampling {
		line := append(r.line[max(0, len(r.line)+1-maxSamples):len(r.line):len(r.line)], rate)
		r.line = line
	}
	return r.line
}

// drain returns the progress of a drain.
func (m *memory) drain(name string, since time.Time, left uint64, until time.Time) *progress {
	r := m.get(name)
	if !r.draining.Equal(since) {
		r.draining, r.first = since, left
	}
	r.first = max(r.first, left)
	return &progress{Now: left, First: r.first, Until: until}
}

// check describes the last health check. The duration follows only clear changes, so that jitter does not resend every row.
func (m *memory) check(name string, facts *spec.CheckFacts) string {
	r, took := m.get(name), facts.Latency.Std()
	if r.latency == 0 || (took-r.latency).Abs() > max(r.latency/2, 2*time.Millisecond) {
		r.latency = max(took.Round(time.Millisecond), time.Millisecond)
	}
	if facts.Passed {
		return "passed in " + r.latency.String()
	}
	return "failed in " + r.latency.String()
}
