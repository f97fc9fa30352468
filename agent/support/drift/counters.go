package drift

import (
	"maps"
	"sync"
)

// Metrics holds the counts since startup.
type Metrics struct {
	// Writes is the number of changes that were sent to the kernel.
	Writes uint64
	// Drift is the number of external changes, by field.
	Drift map[string]uint64
	// Failures is the number of passes that failed to apply the desired state.
	Failures uint64
}

// Counters accumulates Metrics. The zero value is ready to use. It is safe for concurrent use.
type Counters struct {
	mu sync.Mutex
	m  Metrics
}

// Wrote counts changes that were sent to the kernel.
func (c *Counters) Wrote(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.m.Writes += uint64(n)
}

// Failed counts a pass that failed.
func (c *Counters) Failed() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.m.Failures++
}

// Drifted counts a difference in a field.
func (c *Counters) Drifted(field string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.m.Drift == nil {
		c.m.Drift = map[string]uint64{}
	}
	c.m.Drift[field]++
}

// Metrics returns a copy of the current counts.
func (c *Counters) Metrics() Metrics {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.m
	m.Drift = maps.Clone(m.Drift)
	return m
}
