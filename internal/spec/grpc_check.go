package spec

import (
	"net/netip"
	"unicode/utf8"
)

// GRPCCheck queries the server's gRPC health service (grpc.health.v1).
type GRPCCheck struct {
	Address netip.Addr `json:"address,omitzero" required:"false" doc:"address to connect to; defaults to the server's"`
	Port    *int       `json:"port,omitzero" required:"false" minimum:"1" maximum:"65535" doc:"port to connect to; defaults to the server's"`
	Service string     `json:"service,omitempty" required:"false" doc:"service to check; if omitted, the server as a whole"`
	TLS     *TLSCheck  `json:"tls,omitzero" required:"false" doc:"use TLS; plaintext if omitted"`
}

// Validate reports all invalid fields.
func (v *GRPCCheck) Validate() FieldErrors {
	var errs FieldErrors
	errs.checkTarget(v.Address, v.Port)
	errs.short("/service", v.Service)
	if !utf8.ValidString(v.Service) {
		errs.add("/service", "%q is not valid UTF-8, which service names must be", v.Service)
	}
	if v.TLS != nil {
		errs = append(errs, v.TLS.Validate().Under("/tls")...)
	}
	return errs
}

func (v *GRPCCheck) describe() kindCheck {
	return kindCheck{validate: v.Validate, address: v.Address, port: v.Port, connects: true, protocol: TCP,
		tls: []*TLSCheck{v.TLS}, secrets: under("/tls", v.TLS.secrets())}
}
