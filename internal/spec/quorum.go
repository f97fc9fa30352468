package spec

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"net/netip"
	"slices"
)

// Quorum is the sum of the weights of healthy real servers that a service needs to be up. The service comes up at
// Weight+Hysteresis. It goes down below Weight-Hysteresis, and always without a healthy server.
type Quorum struct {
	Weight     int `json:"weight" minimum:"1" maximum:"2147483647" required:"false" default:"1" doc:"minimum total weight of the servers that are up, for the service to be up"`
	Hysteresis int `json:"hysteresis" minimum:"0" required:"false" default:"0" doc:"the service comes up this far above weight, and goes down this far below it; less than weight"`
}

// maxQuorum keeps sums of weights within 32 bits.
const maxQuorum = 1<<31 - 1

// DefaultQuorum returns the quorum of a service that is up while any server is.
func DefaultQuorum() Quorum { return Quorum{Weight: 1} }

// UnmarshalJSONFrom fills in the defaults.
func (q *Quorum) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain Quorum
	*q = DefaultQuorum()
	return json.UnmarshalDecode(dec, (*plain)(q))
}

func (q *Quorum) validate() FieldErrors {
	var errs FieldErrors
	errs.within("/weight", q.Weight, 1, maxQuorum)
	switch {
	case q.Hysteresis < 0:
		errs.add("/hysteresis", "%d is out of range: use 0 or more", q.Hysteresis)
	case q.Hysteresis >= q.Weight:
		errs.add("/hysteresis", "%d is not less than the quorum's weight of %d, "+
			"so the service would stay up with almost no servers: use a lower value", q.Hysteresis, q.Weight)
	}
	return errs
}

// SorryServer takes the connections of a service that has lost its quorum, in place of its real servers. It
// is not checked.
type SorryServer struct {
	Address          netip.Addr       `json:"address" doc:"address of the server"`
	Port             int              `json:"port" minimum:"0" maximum:"65535" doc:"port of the server; with the forwarding methods dr and tunnel, it must be the service's port"`
	ForwardingMethod ForwardingMethod `json:"forwarding_method,omitzero" enum:"nat,dr,tunnel" required:"false" doc:"default: the service's, or dr for a loopback address with recommended"`
}

// AddrPort returns the server's address and port.
func (s SorryServer) AddrPort() netip.AddrPort {
	return netip.AddrPortFrom(s.Address, uint16(s.Port))
}

func (v *VirtualServer) validateSorryServer() FieldErrors {
	var errs FieldErrors
	s := v.SorryServer
	if s == nil {
		return nil
	}

	server := RealServer{ForwardingMethod: s.ForwardingMethod}
	if s.ForwardingMethod != "" {
		errs.oneOf("/forwarding_method", string(s.ForwardingMethod), ForwardingMethods())
	}
	if problem := unicast(s.Address); problem != "" {
		errs.add("/address", "%s", problem)
		return errs
	}
	errs.within("/port", s.Port, 0, 65535)

	// The remaining rules compare the server with the service, so both must be valid.
	if errs != nil || !v.identified() || !slices.Contains(ForwardingMethods(), string(server.Method(v))) {
		return errs
	}
	if errs = v.admit(s.AddrPort(), server); errs == nil && v.Recommended && v.TranslatesToLoopback() {
		return v.validateLoopbackSorryServer()
	}
	return errs
}

// TranslatesToLoopback reports whether the sorry server is a nat server on a loopback address. The kernel drops the packets of
// remote clients to it, whereas dr delivers them locally.
func (v *VirtualServer) TranslatesToLoopback() bool {
	s := v.SorryServer
	return s != nil && s.Address.IsLoopback() && cmp.Or(s.ForwardingMethod, v.ForwardingMethod) == NAT
}

// validateLoopbackSorryServer reports why dr cannot be derived for such a server.
func (v *VirtualServer) validateLoopbackSorryServer() (errs FieldErrors) {
	const problem = "clients cannot reach a loopback address through nat"
	s := v.SorryServer

	switch {
	case v.SourceNAT != nil:
		errs.add("/address", "%s, which source_nat needs: use an address of another host", problem)
	case s.Port != 0 && s.Port != v.Port:
		errs.add("/port", "%s, which another port needs: listen on the service's port, or use the director's own address", problem)
	case s.ForwardingMethod == NAT:
		errs.add("/forwarding_method", "%s: omit it, or use dr", problem)
	}
	return errs
}

// identified reports whether the service has an address and port, or a firewall mark and family.
func (v *VirtualServer) identified() bool {
	if v.FirewallMark != 0 {
		return v.Family != ""
	}
	hasPort := v.Port != 0 || v.takesAllPorts()
	return unicast(v.Address) == "" && hasPort
}

// Needed returns the weight with which a virtual server stays up, or else comes up.
func (q Quorum) Needed(isUp bool) int {
	if isUp {
		return max(1, q.Weight-q.Hysteresis)
	}
	return max(1, q.Weight+q.Hysteresis)
}
