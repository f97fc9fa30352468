package spec

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"math"
	"net/netip"
	"strings"
	"unicode"
	"unicode/utf8"
)

// MaxWeight is the maximum weight that all IPVS tools support.
const MaxWeight = 65535

// MaxDescription is the length of a description in characters.
const MaxDescription = 200

// RealServer is one server behind a virtual server. Its address and port are its key, a ServerKey.
type RealServer struct {
	Description      string           `json:"description,omitempty" required:"false" maxLength:"200" doc:"shown on the status page, such as a host name; it has no effect on traffic"`
	Weight           int              `json:"weight" minimum:"0" maximum:"65535" required:"false" default:"1" doc:"share of new connections, relative to the other servers; 0 takes no new ones"`
	Backup           bool             `json:"backup,omitzero" required:"false" doc:"the server is health-checked, but takes traffic only while the primary servers are below quorum"`
	ForwardingMethod ForwardingMethod `json:"forwarding_method,omitempty" enum:"nat,dr,tunnel" doc:"how packets reach this server; defaults to the service's method"`
	Tunnel           *TunnelOptions   `json:"tunnel,omitzero" required:"false" doc:"how packets to this server are encapsulated; defaults to the service's tunnel"`
	UpperThreshold   int              `json:"upper_threshold,omitzero" minimum:"0" maximum:"2147483647" required:"false" default:"0" doc:"number of open and recently closed connections at which the server stops getting new ones; 0 for no limit"`
	LowerThreshold   int              `json:"lower_threshold,omitzero" minimum:"0" maximum:"2147483647" required:"false" default:"0" doc:"number of connections below which a server that reached the upper threshold gets new ones again; 0 for the kernel's default, three quarters of the upper threshold"`
	// Omitted fields are inherited from the service.
	HealthCheck  *HealthCheck  `json:"health_check,omitzero" required:"false" doc:"how this server is checked; default: the service's setting"`
	InitialState InitialState  `json:"initial_state,omitzero" enum:"down,up" required:"false" doc:"its state until the first check; default: the service's setting"`
	OnFailure    FailureAction `json:"on_failure,omitzero" enum:"remove,quiesce" required:"false" doc:"what happens to it when it fails; default: the service's setting"`
	DrainTimeout *Duration     `json:"drain_timeout,omitzero" required:"false" doc:"how long to wait for its connections when it is removed; default: the service's setting"`
	SlowStart    *Duration     `json:"slow_start,omitzero" required:"false" doc:"how long its weight takes to ramp up when it comes up; default: the service's setting"`
}

// DefaultRealServer returns a real server with all defaults applied.
func DefaultRealServer() RealServer { return RealServer{Weight: 1} }

// UnmarshalJSONFrom fills in the defaults.
func (v *RealServer) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain RealServer
	*v = DefaultRealServer()
	err := json.UnmarshalDecode(dec, (*plain)(v))
	v.HealthCheck.FillDefaults()
	return err
}

// Validate reports all errors in the server's key and fields.
func (v *RealServer) Validate(address netip.AddrPort) FieldErrors {
	var errs FieldErrors
	if problem := unicast(address.Addr()); problem != "" {
		errs.add("/address", "%s", problem)
	}
	if utf8.RuneCountInString(v.Description) > MaxDescription || strings.ContainsFunc(v.Description, unicode.IsControl) {
		errs.add("/description", "use one line of at most %d characters", MaxDescription)
	}
	errs.within("/weight", v.Weight, 0, MaxWeight)

	if v.HealthCheck != nil {
		errs = append(errs, v.HealthCheck.Validate().Under("/health_check")...)
	}
	if v.InitialState != "" {
		errs.oneOf("/initial_state", string(v.InitialState), InitialStates())
	}
	if v.DrainTimeout != nil {
		errs = append(errs, ValidateDrainTimeout(*v.DrainTimeout).Under("/drain_timeout")...)
	}
	if v.SlowStart != nil {
		errs = append(errs, validateSlowStart(*v.SlowStart).Under("/slow_start")...)
	}
	if v.OnFailure != "" {
		errs.oneOf("/on_failure", string(v.OnFailure), FailureActions())
	}

	if v.ForwardingMethod != "" {
		errs.oneOf("/forwarding_method", string(v.ForwardingMethod), ForwardingMethods())
	}
	if v.Tunnel != nil {
		errs = append(errs, v.Tunnel.Validate().Under("/tunnel")...)
		errs.noTunnel(v.ForwardingMethod)
	}

	errs.within("/upper_threshold", v.UpperThreshold, 0, math.MaxInt32)
	errs.within("/lower_threshold", v.LowerThreshold, 0, math.MaxInt32)
	if v.LowerThreshold > 0 && v.LowerThreshold >= v.UpperThreshold {
		errs.add("/lower_threshold", "%d is not below the upper threshold of %d: use a lower value, or 0 for the kernel's default",
			v.LowerThreshold, v.UpperThreshold)
	}
	return errs
}

// Method returns the forwarding method of a server of the service.
func (v *RealServer) Method(of *VirtualServer) ForwardingMethod {
	if v.ForwardingMethod != "" {
		return v.ForwardingMethod
	}
	return of.ForwardingMethod
}

// TunnelOptions returns the server's own tunnel options, or those of the service. They apply to the forwarding method
// Tunnel.
func (v *RealServer) TunnelOptions(of *VirtualServer) TunnelOptions {
	switch {
	case v.Tunnel != nil:
		return *v.Tunnel
	case of.Tunnel != nil:
		return *of.Tunnel
	}
	return DefaultTunnelOptions()
}

func (v *RealServer) secrets() []secretField { return v.HealthCheck.secrets() }
