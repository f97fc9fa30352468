package spec

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"net/netip"

	"golang.org/x/net/http/httpguts"
)

// SMTPCheck waits for the server's greeting, and sends EHLO and QUIT but no mail (RFC 5321).
type SMTPCheck struct {
	Address  netip.Addr `json:"address,omitzero" required:"false" doc:"address to connect to; defaults to the server's"`
	Port     *int       `json:"port,omitzero" required:"false" minimum:"1" maximum:"65535" doc:"port to connect to; defaults to the server's"`
	Hello    string     `json:"hello" required:"false" default:"localhost" doc:"name that the agent sends in EHLO"`
	STARTTLS *TLSCheck  `json:"starttls,omitzero" required:"false" doc:"start TLS after EHLO, as on ports 25 and 587 (RFC 3207); disabled if omitted"`
	TLS      *TLSCheck  `json:"tls,omitzero" required:"false" doc:"use TLS from the start of the connection, as on port 465 (RFC 8314); disabled if omitted"`
}

// DefaultSMTPCheck returns an SMTP check with all defaults applied.
func DefaultSMTPCheck() SMTPCheck { return SMTPCheck{Hello: "localhost"} }

// UnmarshalJSONFrom fills in the defaults.
func (v *SMTPCheck) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain SMTPCheck
	*v = DefaultSMTPCheck()
	return json.UnmarshalDecode(dec, (*plain)(v))
}

// Validate reports all invalid fields.
func (v *SMTPCheck) Validate() FieldErrors {
	var errs FieldErrors
	errs.checkTarget(v.Address, v.Port)
	if v.Hello == "" || len(v.Hello) > 255 || !httpguts.ValidHostHeader(v.Hello) {
		errs.add("/hello", "%q is not a valid EHLO name: write d1.example.com, or an address as [192.0.2.11]", v.Hello)
	}

	if v.STARTTLS != nil && v.TLS != nil {
		errs.add("/starttls", "TLS starts either with the connection or after EHLO: remove starttls or tls")
	}
	if v.STARTTLS != nil {
		errs = append(errs, v.STARTTLS.Validate().Under("/starttls")...)
	}
	if v.TLS != nil {
		errs = append(errs, v.TLS.Validate().Under("/tls")...)
	}
	return errs
}

func (v *SMTPCheck) describe() kindCheck {
	return kindCheck{validate: v.Validate, address: v.Address, port: v.Port, connects: true, protocol: TCP,
		tls:     []*TLSCheck{v.STARTTLS, v.TLS},
		secrets: append(under("/starttls", v.STARTTLS.secrets()), under("/tls", v.TLS.secrets())...)}
}
