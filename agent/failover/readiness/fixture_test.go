package readiness

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The functions in this file supply the dependencies that a test has left out, as those of a director on which nothing happens.

func completeSources(s Sources) Sources {
	if s.OthersUntil == nil {
		s.OthersUntil = func(ctx context.Context, _ func(serving.Cluster) bool) serving.Cluster { return s.Others(ctx) }
	}
	return s
}

func newGate(c Config) *Gate {
	c.Sources = completeSources(c.Sources)
	if c.Scripts == nil {
		c.Scripts = func(context.Context) ScriptStatuses { return nil }
	}
	if c.BlockingHook == nil {
		c.BlockingHook = func(string) string { return "" }
	}
	if c.Ruled == nil {
		c.Ruled = func(string, spec.Ruling, bool) {}
	}
	return New(c)
}

func completeYielder(y *Yielder) *Yielder {
	y.Polled = completeSources(y.Polled)
	if y.Failovers == nil {
		y.Failovers = noFailovers{}
	}
	return y
}

type noFailovers struct{}

func (noFailovers) Recalled(string) bool           { return false }
func (noFailovers) EndFailover(string) error       { return nil }
func (noFailovers) Resume(context.Context, string) {}

func completeMonitor(m *Monitor) *Monitor {
	if m.Withhold == nil {
		m.Withhold = func([]string) {}
	}
	if m.Recheck == nil {
		m.Recheck = func() {}
	}
	if m.Exclusive == nil {
		m.Exclusive = func() bool { return false }
	}
	if m.Unauthenticated == nil {
		m.Unauthenticated = func() []string { return nil }
	}
	return m
}
