package spec

// FailOpen keeps a virtual server sending traffic to servers that fail their health checks, once so many fail that the
// checks are more likely to be wrong than the servers.
type FailOpen struct {
	BelowPercent int  `json:"below_percent" minimum:"0" maximum:"100" required:"false" default:"0" doc:"fail open while no server passes, or fewer than this percentage of them"`
	Disabled     bool `json:"disabled,omitzero" required:"false" doc:"never fail open, even with recommended"`
	// Narrow is the derived form, which is never stored. While no server passes, it keeps only those that passed last and whose
	// failure may be the check's own.
	Narrow bool `json:"-"`
}

// IsOn is false for a nil FailOpen.
func (f *FailOpen) IsOn() bool { return f != nil && !f.Disabled }

// IsNarrow is false for a nil FailOpen.
func (f *FailOpen) IsNarrow() bool { return f != nil && f.Narrow }

// Applies reports whether a pool fails open when this many of its servers pass. It is false for a nil FailOpen.
func (f *FailOpen) Applies(passing, servers int) bool {
	if !f.IsOn() || servers <= 0 {
		return false
	}
	return passing == 0 || 100*passing < f.BelowPercent*servers
}

const fencedReason = `on_failure = "remove" with drain_timeout = "0s" fences a failing server, and fail_open would keep sending traffic to it`

func (v *VirtualServer) validateFailOpen() FieldErrors {
	if v.FailOpen == nil {
		return nil
	}

	var errs FieldErrors
	errs.within("/fail_open/below_percent", v.FailOpen.BelowPercent, 0, 100)
	if v.FailOpen.Disabled && v.FailOpen.BelowPercent != 0 {
		errs.add("/fail_open/below_percent", "failing open is turned off, so there is no threshold: remove one of them")
	}
	if v.FailOpen.IsOn() && v.Fences(RealServer{}) {
		errs.add("/fail_open", "%s: remove fail_open", fencedReason)
	}
	return errs
}

// admitFencing rejects a server whose own settings fence it in a virtual server that fails open.
func (v *VirtualServer) admitFencing(server RealServer) FieldErrors {
	if !v.FailOpen.IsOn() || !v.Fences(server) {
		return nil
	}

	at := "/on_failure"
	if server.OnFailure == "" {
		at = "/drain_timeout"
	}
	return FieldErrors{{Pointer: at, Detail: fencedReason + ": remove fail_open from the virtual server, or let the server drain"}}
}
