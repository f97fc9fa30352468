package spec

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"slices"
	"strings"
)

// TunnelType is the encapsulation of packets to a real server.
type TunnelType string

// The kinds of tunnel: IP in IP, Generic UDP Encapsulation, Generic Routing Encapsulation.
const (
	IPIP TunnelType = "ipip"
	GUE  TunnelType = "gue"
	GRE  TunnelType = "gre"
)

// TunnelTypes lists every TunnelType.
func TunnelTypes() []string { return []string{string(IPIP), string(GUE), string(GRE)} }

// TunnelChecksum is the checksum of the outer packet.
type TunnelChecksum string

// The checksums: none, one of the whole packet, or one that the real server computes for the inner packet.
const (
	NoChecksum     TunnelChecksum = "none"
	Checksum       TunnelChecksum = "checksum"
	RemoteChecksum TunnelChecksum = "remote_checksum"
)

// TunnelOptions specify how packets are encapsulated with the forwarding method Tunnel.
type TunnelOptions struct {
	Type     TunnelType     `json:"type" enum:"ipip,gue,gre" required:"false" default:"ipip" doc:"encapsulation type"`
	Port     int            `json:"port,omitzero" minimum:"1" maximum:"65535" doc:"UDP port on which the real servers receive gue; required for gue, and not allowed otherwise"`
	Checksum TunnelChecksum `json:"checksum" enum:"none,checksum,remote_checksum" required:"false" default:"none" doc:"checksum of the encapsulation: ipip has none, and gre has no remote_checksum"`
}

// DefaultTunnelOptions returns the options of a tunnel that has none of its own: IP in IP, without a checksum.
func DefaultTunnelOptions() TunnelOptions { return TunnelOptions{Type: IPIP, Checksum: NoChecksum} }

// UnmarshalJSONFrom fills in the defaults.
func (v *TunnelOptions) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain TunnelOptions
	*v = DefaultTunnelOptions()
	return json.UnmarshalDecode(dec, (*plain)(v))
}

// checksums lists what a kind of tunnel can carry; nil for a kind that is not known.
func (t TunnelType) checksums() []string {
	switch t {
	case IPIP:
		return []string{string(NoChecksum)}
	case GUE:
		return []string{string(NoChecksum), string(Checksum), string(RemoteChecksum)}
	case GRE:
		return []string{string(NoChecksum), string(Checksum)}
	}
	return nil
}

// Validate reports all invalid fields.
func (v *TunnelOptions) Validate() FieldErrors {
	var errs FieldErrors
	errs.oneOf("/type", string(v.Type), TunnelTypes())
	errs.oneOf("/checksum", string(v.Checksum), GUE.checksums())

	switch {
	case errs != nil:
	case v.Type == GUE:
		if v.Port == 0 {
			errs.add("/port", "gue requires the UDP port that the real servers listen on, such as 6080")
			break
		}
		errs.within("/port", v.Port, 1, 65535)
	case v.Port != 0:
		errs.add("/port", "%s has no port: omit it, or use gue", v.Type)
	}

	allowed := v.Type.checksums()
	if errs == nil && !slices.Contains(allowed, string(v.Checksum)) {
		errs.add("/checksum", "%s has no %s: use %s", v.Type, v.Checksum, strings.Join(allowed, " or "))
	}
	return errs
}
