package spec

import "net/netip"

// TCPCheck connects to the server, and optionally exchanges data.
type TCPCheck struct {
	Address netip.Addr `json:"address,omitzero" required:"false" doc:"address to connect to; defaults to the server's"`
	Port    *int       `json:"port,omitzero" required:"false" minimum:"1" maximum:"65535" doc:"port to connect to; defaults to the server's"`
	Send    string     `json:"send,omitempty" required:"false" doc:"text to send after connecting, at most 4 KiB; if omitted, nothing is sent"`
	Expect  string     `json:"expect,omitempty" required:"false" doc:"text that must appear in the first 64 KiB that the server sends, at most 4 KiB; if omitted, a successful connection passes"`
}

// Validate reports all invalid fields.
func (v *TCPCheck) Validate() FieldErrors {
	var errs FieldErrors
	errs.checkTarget(v.Address, v.Port)
	errs.short("/send", v.Send)
	errs.short("/expect", v.Expect)
	return errs
}

// short reports a text that is too long to be sent or expected.
func (e *FieldErrors) short(at, text string) { e.atMost(at, text, maxCheckText) }

func (e *FieldErrors) atMost(at, text string, limit int) {
	if len(text) > limit {
		e.add(at, "the text has %d bytes: use at most %d", len(text), limit)
	}
}

func (v *TCPCheck) describe() kindCheck {
	return kindCheck{validate: v.Validate, address: v.Address, port: v.Port, connects: true}
}
