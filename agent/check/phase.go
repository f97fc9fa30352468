package check

import (
	"math"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file decides where in its interval the rounds of a series start. A series reaches that phase through its offset.

// maxAligned is the largest number of series on a director that aligns any. It bounds the probes that start together.
const maxAligned = 8

// choosePhase sets the offset of a series after a round.
func (c *Checker) choosePhase(s *series, isFirstRound bool) {
	aligns := c.aligns(s)

	switch {
	case aligns && s.isSteady():
		// A retry, or a round that a change has started early, loses the phase. So this is repeated after each round.
		s.offset = s.lastDue.Sub(c.lastTick(s.lastDue, s.round.interval))
	case aligns:
		// A shorter gap would let fall failures or rise passes span less time than configured.
		s.offset = 0
	case isFirstRound:
		// The rounds end up jitter-0.5 intervals later, so 0.5 keeps their phase. They may only move earlier (see shift),
		// which makes that 0.5-jitter, modulo one interval. Adding 1 keeps the remainder from being negative.
		s.offset = time.Duration(math.Mod(1.5-c.jitter(), 1) * float64(s.round.interval))
	}
}

// aligns reports whether a series shares its wakeups with the agent's other periodic jobs. With only a few checks, waking the
// process costs about as much as they do.
//
// Each process has its own phase, so the directors still do not check a server at the same time. Programs keep their random phases,
// because they would compete for the CPU within their timeouts. So do servers that one failure removes, or a moment's loss could remove
// them all.
func (c *Checker) aligns(s *series) bool {
	runsProgram := s.round.script.IsProgram() || s.serverScript() != nil
	isFragile := func(t *target) bool { return !t.id.isScript() && t.counter.fall <= 1 }

	return c.lastTick != nil && !runsProgram && len(c.series) <= maxAligned && !slices.ContainsFunc(s.targets, isFragile)
}

// isSteady reports whether the last round has passed, and no target is waiting for more passes.
func (s *series) isSteady() bool {
	for _, t := range s.targets {
		if !t.lastPassed() || t.counter.health != spec.Healthy {
			return false
		}
	}
	return true
}

// shift returns how much earlier the next round starts. A gap is never longer than the interval, which would delay the detection
// of a failure, nor shorter than half of it, which would weaken rise and fall.
func (s *series) shift(now time.Time) time.Duration {
	step := s.offset
	if step > s.round.interval/2 {
		step /= 2
	}

	untilNextRound := s.lastDue.Add(s.round.interval).Sub(now)
	step = max(0, min(step, untilNextRound))
	s.offset -= step
	return step
}
