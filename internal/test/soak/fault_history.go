package soak

import (
	"sync"
	"time"
)

// faultHistory records the faults of each host.
type faultHistory struct {
	clock *clock

	mu    sync.Mutex
	hosts map[string]*condition
}

// condition is the condition of one host.
type condition struct {
	faults      map[Step]effect // that have not ended
	wellSince   time.Duration   // when the last fault with any effect ended
	honestSince time.Duration   // when the last misleading fault ended
}

func newFaultHistory(c *clock, hosts ...string) *faultHistory {
	t := &faultHistory{clock: c, hosts: map[string]*condition{}}
	for _, h := range hosts {
		t.hosts[h] = &condition{faults: map[Step]effect{}}
	}
	return t
}

func (t *faultHistory) begin(s Step, h effect) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if h != harmless {
		t.hosts[s.On].faults[s] = h
	}
}

func (t *faultHistory) end(s Step) {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.hosts[s.On]
	h, was := c.faults[s]
	if !was {
		return
	}
	delete(c.faults, s)
	c.wellSince = t.clock.Now()
	if h == misleading {
		c.honestSince = c.wellSince
	}
}

// healthySince returns since when the host has had no fault. ok is false while it has one.
func (t *faultHistory) healthySince(host string) (since time.Duration, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.hosts[host]
	return c.wellSince, len(c.faults) == 0
}

// withoutFaultSince returns since when no host has misled the others. ok is false while one does. A host that is also absent
// does not count.
func (t *faultHistory) withoutFaultSince(hosts []string) (since time.Duration, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, name := range hosts {
		c := t.hosts[name]
		since = max(since, c.honestSince)
		misleads, isAbsent := false, false
		for _, h := range c.faults {
			misleads, isAbsent = misleads || h == misleading, isAbsent || h == absent
		}
		if misleads && !isAbsent {
			return 0, false
		}
	}
	return since, true
}
