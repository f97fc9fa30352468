package hook

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// A webhook for fault is usually an alert. So it sees a VRRP instance whose failing check only drops the priority to 1 as if it were in
// fault. It still learns of a takeover by that last resort.

// lastResorts has the instances that are one, and whether fault is the last state that those webhooks have got.
type lastResorts map[string]bool

func alertsOnFault(v spec.Hook) bool {
	return v.Webhook != nil && v.Covers(string(spec.InstanceFault))
}

// views returns an event as the webhooks for fault see it, if they do, and as all other hooks see it.
func (l lastResorts) views(e spec.Event) (alert *spec.Event, plain spec.Event) {
	if e.Kind != spec.KindVRRPInstance || e.State == nil {
		return &e, e
	}

	change := *e.State // other readers of the log share the original
	change.LastResort = false
	plain = e
	plain.State = &change

	from, to, isNews := l.step(e)
	if !isNews {
		return nil, plain
	}

	alerted := change
	alerted.From, alerted.To = from, to
	e.Type, e.State = spec.EventStateChanged, &alerted
	return &e, plain
}

// step returns the change of state that the webhooks for fault get.
func (l lastResorts) step(e spec.Event) (from, to string, isNews bool) {
	const fault, active, initialize = string(spec.InstanceFault), string(spec.InstanceActive), string(spec.InstanceInitialize)

	from, to = e.State.From, e.State.To
	showsFault, isKnown := l[e.Name]
	delete(l, e.Name)

	switch {
	case e.Type == spec.EventLastResortBegun:
		l[e.Name] = true
		return from, fault, from != fault

	case e.Type == spec.EventLastResortEnded:
		// An instance that was renamed meanwhile is unknown.
		return fault, to, (showsFault || !isKnown) && to != fault

	case !e.State.LastResort:
		return from, to, true
	}

	// An active instance passes through initialize when it yields, and any other one only when it stops.
	stops := to == initialize && from != active
	if to != active && !stops {
		to = fault
	}
	if showsFault {
		from = fault
	}
	l[e.Name] = to == fault
	return from, to, !showsFault || to != fault
}
