package vrrp

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// logEntry is a log line, or events, that another goroutine writes. transition marks a state change.
type logEntry struct {
	log        *slog.Logger
	level      slog.Level
	message    string
	attrs      []slog.Attr
	transition bool
	// events are published with the line. Their subscriber logs transitions.
	events []spec.Event
}

// logQueue takes log lines from threads that must not block.
type logQueue struct {
	queue chan<- logEntry
	// lost counts events that were discarded because the queue was full.
	lost *atomic.Uint64
}

func newLogQueue(queue chan<- logEntry) logQueue { return logQueue{queue, new(atomic.Uint64)} }

// log queues a line. If the queue is full, the line is discarded: adverts matter more.
func (q logQueue) log(n logEntry) {
	select {
	case q.queue <- n:
	default:
		q.lost.Add(uint64(len(n.events)))
	}
}

// writeLog writes the queued lines and publishes their events.
func (e *Engine) writeLog(entries <-chan logEntry, l *eventLoop) {
	for n := range entries {
		e.Publish(n.events...)
		e.reportLost(l)
		if n.message != "" {
			n.log.LogAttrs(context.Background(), n.level, n.message, n.attrs...)
		}
		if n.transition {
			e.Changed()
		}
	}
}

// rivalryEnded returns an event that reports the active state again after a split brain.
func (r *virtualRouter) rivalryEnded() logEntry {
	e := r.stateChanged(spec.InstanceActive)
	e.Time = time.Now().Round(0)
	e.Reason = "split brain ended: another router is no longer active"
	return logEntry{events: []spec.Event{e}}
}

// silencePrecision is the unit of advertisement intervals.
const silencePrecision = 10 * time.Millisecond

// stateChanged returns the event for a change of state.
func (r *virtualRouter) stateChanged(from spec.InstanceState) spec.Event {
	now := r.state.Load()

	reason := now.Reason
	if silence := r.machine.SilentFor(); silence > 0 && now.State != spec.InstanceFault {
		reason = "the director was silent for " + silence.Round(silencePrecision).String()
	}

	return spec.Event{
		Type:   spec.EventStateChanged,
		Time:   now.Since,
		Kind:   spec.KindVRRPInstance,
		Name:   r.name(),
		Reason: reason,
		State: &spec.StateChange{
			From:              string(from),
			To:                string(now.State),
			EffectivePriority: now.EffectivePriority,
			ActiveRouter:      now.ActiveRouter,
			Unchecked:         now.UncheckedFrom != "",
			LastResort:        r.lastResort,
		},
	}
}

// failoverEntry returns the event for the beginning or end of a failover.
func (r *virtualRouter) failoverEntry(what spec.EventType) logEntry {
	return logEntry{events: []spec.Event{{Type: what, Time: time.Now().Round(0), Kind: spec.KindVRRPInstance, Name: r.name()}}}
}

func mismatchEvent(instance string, m Mismatch, source netip.Addr) spec.Event {
	return spec.Event{Type: spec.EventOdditySeen, Kind: spec.KindVRRPInstance, Name: instance, Reason: m.remedy(),
		Oddity: &spec.OddityEvent{Oddity: string(m), Source: source.String()}}
}

// addressesRestored returns the events for missing addresses that were restored.
func addressesRestored(instance string, addresses []netip.Prefix) []spec.Event {
	var events []spec.Event
	for _, p := range addresses {
		events = append(events, spec.KindVRRPInstance.Named(instance).RestoredEvent("virtual_addresses", p.String()))
	}
	return events
}

// addressesEvicted returns the events for addresses that were removed because the instance is not active.
func addressesEvicted(instance string, addresses []netip.Prefix) []spec.Event {
	var events []spec.Event
	for _, p := range addresses {
		d := spec.Drift{
			Kind:   spec.KindVRRPInstance,
			Name:   instance,
			Field:  "virtual_addresses",
			Actual: p.String(),
			Want:   "without " + p.String() + " while not active",
		}
		events = append(events, d.RepairEvent(spec.RepairReverted))
	}
	return events
}

// reportLost publishes how many events were discarded since the last call.
func (e *Engine) reportLost(l *eventLoop) {
	if n := l.lost.Swap(0); n > 0 {
		e.Changed() // a lost event may have been the last change of a state
		e.Publish(spec.Event{
			Type:   spec.EventLost,
			Kind:   spec.KindVRRPInstance,
			Reason: fmt.Sprintf("%d VRRP events arrived faster than they could be reported", n),
		})
	}
}
