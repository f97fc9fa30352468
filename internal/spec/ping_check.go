package spec

import "net/netip"

// PingCheck sends the server an echo request (ICMP, or ICMPv6 to an IPv6 address), and waits for the reply.
type PingCheck struct {
	Address netip.Addr `json:"address,omitzero" required:"false" doc:"destination address; defaults to the server's"`
}

// Validate reports all invalid fields.
func (v *PingCheck) Validate() FieldErrors {
	var errs FieldErrors
	errs.checkTarget(v.Address, nil)
	return errs
}

func (v *PingCheck) describe() kindCheck {
	return kindCheck{validate: v.Validate, address: v.Address}
}
