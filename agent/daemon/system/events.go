package system

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Publish publishes events, and logs those that are transitions: a line each, with the same keys whatever has changed.
func (s *System) Publish(events ...spec.Event) {
	s.Events.Publish(events...)
	s.Reverted.Note(events...)

	for _, e := range events {
		if s.Probation != nil {
			s.Probation.Observe(e)
		}
		s.Tenure.Note(e)
		s.Failovers.Observe(e)

		switch e.Kind {
		case spec.KindVirtualServer:
			s.Wake(ServiceEvent, e.Name)
		case spec.KindAnycastAddress:
			s.Wake(AnycastEvent)
		case spec.KindCheckScript, spec.KindVRRPInstance:
			s.Wake(TrackerEvent)
		}
		if affectsPlacement(e) {
			s.Wake(PlacementEvent)
		}

		message, level, details := transition(e)
		if message == "" {
			continue // the publisher logs it, in more detail or less often
		}

		attrs := append(spec.LogAttrs(e.Kind, e.Name, e.Server), details...)
		if e.Reason != "" {
			attrs = append(attrs, slog.String("reason", e.Reason))
		}
		s.Log.LogAttrs(context.Background(), level, message, attrs...)
	}
}

// transition returns the log line of an event, or no message.
func transition(e spec.Event) (message string, level slog.Level, details []slog.Attr) {
	switch e.Type {
	case spec.EventStateChanged:
		if e.State.From != "" {
			details = append(details, slog.String("from", e.State.From))
		}
		details = append(details, slog.String("to", e.State.To))
		if e.Kind == spec.KindVRRPInstance {
			details = append(details, slog.Int("priority", e.State.EffectivePriority),
				slog.String("active_router", e.State.ActiveRouter))
		}
		if outOfService(e.State.To) {
			level = slog.LevelWarn
		}
		return "state changed", level, details
	case spec.EventFailoverBegun:
		return "failover started", level, nil
	case spec.EventFailoverEnded:
		return "failover ended", level, nil
	case spec.EventLastResortBegun:
		return "serving only as a last resort", slog.LevelWarn, nil
	case spec.EventLastResortEnded:
		return "no longer a last resort", level, nil
	case spec.EventServerPaused:
		return "real server paused", slog.LevelWarn, nil
	case spec.EventFailOpenBegun:
		return "failing open", slog.LevelWarn, nil
	case spec.EventFailOpenEnded:
		return "no longer failing open", level, nil
	case spec.EventBackupsBegun:
		return "backup servers in use", slog.LevelWarn, nil
	case spec.EventBackupsEnded:
		return "backup servers no longer in use", level, nil
	case spec.EventPathFailed:
		return "clients cannot connect", slog.LevelError, nil
	case spec.EventPathRestored:
		return "the witness no longer fails", level, nil
	case spec.EventMoveUndone:
		return "takeover undone", slog.LevelError, nil
	case spec.EventRolledBack:
		return "change rolled back", slog.LevelWarn, nil
	case spec.EventDrainBegun:
		return "drain started", level, []slog.Attr{slog.String("drain", string(e.Drain.Kind))}
	case spec.EventDrainEnded:
		return "drain ended", level, []slog.Attr{slog.String("drain", string(e.Drain.Kind)),
			slog.Duration("took", max(0, time.Since(e.Drain.Since)).Round(time.Millisecond))}
	case spec.EventVIPDrainBegun:
		return "VIP drain started", level, nil
	case spec.EventVIPDrainEnded:
		return "VIP drain ended", level, nil
	case spec.EventLost:
		return "some transitions were not logged", slog.LevelWarn, nil
	}
	return "", level, nil
}

// outOfService reports whether a state needs an operator's attention.
func outOfService(state string) bool {
	return slices.Contains([]string{string(spec.InstanceFault), spec.ServiceDown, spec.ServiceDegraded, spec.ServerUnhealthy,
		spec.Unhealthy.String(), string(spec.AnycastNoPeer), string(spec.AnycastLastResort)}, state)
}

// SpecChanges returns the events of one write to the store.
func SpecChanges(d spec.Desired, changes []spec.Change, entry spec.HistoryEntry) (events []spec.Event) {
	author := entry.Author
	edits := map[spec.Subject]*spec.EditSummary{}
	for _, o := range entry.Objects {
		// The history lists a drain under its real server, but the change has a kind of its own.
		if o.Action == "drained" || o.Action == "undrained" {
			o.Kind = spec.KindDrain
		}
		edits[o.Subject] = o.Summary()
	}

	for _, c := range changes {
		if c.Kind == spec.KindOwnership || c.Kind == spec.KindPlanNote || c.Kind == spec.KindStage {
			continue // the object is unchanged
		}

		object := c.Kind.Named(c.Key)
		e := object.Event(spec.EventSpecChanged)
		e.Spec = &spec.ObjectChange{Revision: d.Revision}
		e.By = &author
		e.Edit = edits[object]
		if c.Value != nil {
			e.Spec.ETag = spec.ETag(c.Value)
		}
		if _, staged := d.Stages[c.Key]; staged && c.Kind == spec.KindVirtualServer {
			e.Reason = "the previous configuration keeps serving until the edit is complete"
		}
		events = append(events, e)
	}

	return events
}
