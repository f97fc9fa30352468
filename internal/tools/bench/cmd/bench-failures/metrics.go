package main

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// metric is a figure of a trial, with the agent's goal.
type metric struct {
	name  string
	unit  bench.Unit
	of    func(*trial) float64
	bound bench.Bound
}

func (m metric) within(d time.Duration) metric {
	m.bound.Below = d.Seconds()
	return m
}

func (m metric) atMost(n float64) metric {
	m.bound.Below = n + 1
	return m
}

func timed(name string, of func(*trial) time.Duration) metric {
	return metric{name: name, unit: bench.Seconds, of: func(t *trial) float64 { return of(t).Seconds() }}
}

func counted(name string, of func(*trial) int) metric {
	return metric{name: name, unit: bench.Number, of: func(t *trial) float64 { return float64(of(t)) }}
}

var (
	outage         = timed("outage", (*trial).outage)
	moves          = counted("moves", (*trial).moves)
	twoHolders     = timed("time with the VIP on both directors", func(t *trial) time.Duration { return t.bothHeld })
	afterLastStep  = timed("time until served", func(t *trial) time.Duration { return t.timeUntil(t.row.server, t.lastStepEnded) })
	wrongWrites    = counted("writes to the wrong database", func(t *trial) int { return len(t.misdirected()) })
	lastWrongWrite = timed("time until the last such write", func(t *trial) time.Duration { return slices.Max(append(t.misdirected(), 0)) })
)

// connections counts the open connections that have met one of the fates.
func connections(name string, fates ...fate) metric {
	return counted(name+" connections", func(t *trial) (n int) {
		for _, f := range t.fates {
			if slices.Contains(fates, f) {
				n++
			}
		}
		return n
	})
}

// afterVerdict is the time from the change of a director's check until the right server responds.
func afterVerdict(director int) metric {
	return timed("time from the check's verdict", func(t *trial) time.Duration { return t.timeUntil(t.row.server, t.verdicts[director]) })
}

// misdirected returns how long after the last step each response of the wrong server arrived.
func (t *trial) misdirected() (delays []time.Duration) {
	for _, r := range t.served() {
		if r.at.After(t.lastStepEnded) && r.server != nodeName(t.row.server) {
			delays = append(delays, r.at.Sub(t.lastStepEnded))
		}
	}
	return delays
}
