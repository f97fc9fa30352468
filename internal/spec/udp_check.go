package spec

import (
	"encoding/hex"
	"net/netip"
)

// UDPCheck sends one datagram and checks the response. If no response is expected, it passes unless the server returns an
// ICMP error.
type UDPCheck struct {
	Address   netip.Addr `json:"address,omitzero" required:"false" doc:"destination address; defaults to the server's"`
	Port      *int       `json:"port,omitzero" required:"false" minimum:"1" maximum:"65535" doc:"destination port; defaults to the server's"`
	Send      string     `json:"send,omitempty" required:"false" doc:"text in the datagram, at most 4 KiB; if omitted, the datagram is empty"`
	SendHex   string     `json:"send_hex,omitempty" required:"false" doc:"instead of send: bytes in the datagram as hexadecimal digits, at most 1 KiB"`
	Expect    string     `json:"expect,omitempty" required:"false" doc:"text that a response datagram must contain, at most 4 KiB; if omitted, no response is required"`
	ExpectHex string     `json:"expect_hex,omitempty" required:"false" doc:"instead of expect: bytes that a response datagram must contain, as hexadecimal digits, at most 1 KiB"`
}

// maxCheckHex is how many bytes may be given as hexadecimal digits.
const maxCheckHex = 1 << 10

// Validate reports all invalid fields.
func (v *UDPCheck) Validate() FieldErrors {
	var errs FieldErrors
	errs.checkTarget(v.Address, v.Port)
	errs.short("/send", v.Send)
	errs.hex("/send_hex", v.SendHex)
	errs.short("/expect", v.Expect)
	errs.hex("/expect_hex", v.ExpectHex)

	if v.Send != "" && v.SendHex != "" {
		errs.add("/send_hex", "a datagram is either text or hexadecimal: remove send or send_hex")
	}
	if v.Expect != "" && v.ExpectHex != "" {
		errs.add("/expect_hex", "a datagram is either text or hexadecimal: remove expect or expect_hex")
	}
	return errs
}

// Payload returns the data to send.
func (v *UDPCheck) Payload() []byte { return bytesOf(v.Send, v.SendHex) }

// Expected returns the expected response data. It is empty if no response is required.
func (v *UDPCheck) Expected() []byte { return bytesOf(v.Expect, v.ExpectHex) }

func bytesOf(text, digits string) []byte {
	if digits == "" {
		return []byte(text)
	}
	decoded, _ := hex.DecodeString(digits) // validated
	return decoded
}

// hex reports an invalid hexadecimal string.
func (e *FieldErrors) hex(at, digits string) {
	switch _, err := hex.DecodeString(digits); {
	case err != nil:
		e.add(at, "the text is not hexadecimal with two digits per byte: write 0aff")
	case len(digits) > 2*maxCheckHex:
		e.add(at, "it has %d bytes: use at most %d", len(digits)/2, maxCheckHex)
	}
}

func (v *UDPCheck) describe() kindCheck {
	return kindCheck{validate: v.Validate, address: v.Address, port: v.Port, connects: true, protocol: UDP}
}
