package spec

import (
	"cmp"
	"maps"
	"net/netip"
)

// This file has the values that a director derives for recommended objects. Package recommended has the rules.

// Reasons explains derived values, by the JSON pointer of their fields in the spec.
type Reasons map[string]string

// DerivedInstance has the values that a director uses for what a VRRP instance omits.
type DerivedInstance struct {
	YieldOn       []string        `json:"yield_on,omitempty"`
	DrainTimeout  *Duration       `json:"drain_timeout,omitzero"`
	Weights       map[string]int  `json:"weights,omitempty" doc:"by check script"`
	ProvesService map[string]bool `json:"proves_service,omitempty" doc:"by check script"`

	TrackPrimaryInterface *bool        `json:"track_primary_interface,omitzero"`
	WithoutSSH            []netip.Addr `json:"without_ssh,omitempty" doc:"the VIPs that drop new connections to TCP port 22"`
	IsGateway             bool         `json:"gateway,omitzero" doc:"its network includes the links of its excluded addresses"`

	Reasons Reasons `json:"reasons" doc:"why each value is derived, by JSON pointer"`
}

// With returns the instance as it runs. derived may be nil.
func (v VRRPInstance) With(derived *DerivedInstance) VRRPInstance {
	if derived == nil {
		return v
	}

	// The spec and the status of a snapshot are not read at the same instant, so an explicit value may be newer.
	if v.YieldOn == nil {
		v.YieldOn = derived.YieldOn
	}
	v.DrainTimeout = cmp.Or(v.DrainTimeout, derived.DrainTimeout)
	v.TrackPrimaryInterface = cmp.Or(v.TrackPrimaryInterface, derived.TrackPrimaryInterface)
	v.IsGateway = derived.IsGateway
	if v.AcceptMode == nil {
		v.WithoutSSH = derived.WithoutSSH
	}

	v.TrackScripts = maps.Clone(v.TrackScripts)
	for name, t := range v.TrackScripts {
		if weight, isDerived := derived.Weights[name]; isDerived && t.WeightOmitted {
			t.Weight, t.WeightOmitted, t.ReplacesFault = weight, false, true
		}
		if proves, isDerived := derived.ProvesService[name]; isDerived && t.ProvesService == nil {
			t.ProvesService = &proves
		}
		v.TrackScripts[name] = t
	}
	return v
}

// DerivedService has the values that a director uses for what a virtual server omits.
type DerivedService struct {
	Probe       bool             `json:"probe,omitzero" doc:"servers without a health check are probed"`
	ProbeVIP    bool             `json:"probe_vip,omitzero" doc:"dr and tunnel servers are probed on the VIP"`
	FailOpen    bool             `json:"fail_open,omitzero" doc:"the servers that passed last stay in service if the check may be at fault"`
	OnFailure   FailureAction    `json:"on_failure,omitempty" enum:"remove,quiesce"`
	SorryMethod ForwardingMethod `json:"sorry_server_forwarding_method,omitempty" enum:"nat,dr,tunnel"`
	Follow      string           `json:"follow,omitempty"`
	Reasons     Reasons          `json:"reasons" doc:"why each value is derived, by JSON pointer"`
}

// With returns the virtual server as it runs. derived may be nil. The probes are no part of its health check.
func (v VirtualServer) With(derived *DerivedService) VirtualServer {
	if derived == nil {
		return v
	}

	if derived.FailOpen {
		v.FailOpen = &FailOpen{Narrow: true}
	}
	v.OnFailure = cmp.Or(v.OnFailure, derived.OnFailure)
	v.Follow = cmp.Or(v.Follow, derived.Follow)
	if derived.SorryMethod != "" {
		v.SorryServer = &SorryServer{Address: v.SorryServer.Address, Port: v.SorryServer.Port, ForwardingMethod: derived.SorryMethod}
	}
	return v
}

// DerivedSysctl is a kernel setting that recommended virtual servers need.
type DerivedSysctl struct {
	Name    string `json:"name"`
	Value   int    `json:"value"`
	Reason  string `json:"reason"`
	LeftOut string `json:"left_out,omitempty" doc:"why the director does not set it"`

	Momentary bool `json:"momentary,omitzero" doc:"although it is left out, the director sets it while it removes a UDP server"`
}

// Running returns an instance of a snapshot with the values that its director has derived.
func Running(instance Object[VRRPInstance, VRRPInstanceState]) VRRPInstance {
	return instance.Spec.With(instance.Status.Derived)
}
