package hook

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// withoutUncheckedFault returns an event as if VRRP instances kept their state until their checks have a first result. ok is
// false if nothing has happened then. Fault hooks stop services and page operators, so a healthy boot must not run them.
func withoutUncheckedFault(e spec.Event) (_ spec.Event, ok bool) {
	switch {
	case e.State == nil:
		return e, true
	case e.State.Unchecked:
		return spec.Event{}, false
	case e.State.UncheckedFrom == "":
		return e, true
	}

	change := *e.State // other readers of the log share the original
	change.From, change.UncheckedFrom = string(change.UncheckedFrom), ""
	e.State = &change

	// From initialize to initialize is a stop before the first result, which stop hooks still receive.
	staysBackup := change.From == change.To && change.To == string(spec.InstanceBackup)
	return e, !staysBackup
}
