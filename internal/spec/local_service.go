package spec

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// The reasons in the LocalService of a VRRP instance or an anycast address.
const (
	// ReasonTrackerFails means that a tracker which proves the service fails.
	ReasonTrackerFails = "tracker_fails"
	// ReasonStandby means that the director's database works, but has another role.
	ReasonStandby = "standby"
	// ReasonTrackerUnproven means that the director is in fault because of a tracker that may only express a preference.
	ReasonTrackerUnproven = "tracker_unproven"
	// ReasonHookFails and ReasonHookPending mean that a hook with retry has not succeeded.
	ReasonHookFails   = "hook_fails"
	ReasonHookPending = "hook_pending"
	// ReasonChecksPending means that a check has no result yet.
	ReasonChecksPending = "checks_pending"
	// ReasonCheckInconclusive means that a check only keeps its last result. See ErrInconclusive.
	ReasonCheckInconclusive = "check_inconclusive"
	// ReasonSystemdBusy means that the only doubt is an unresponsive systemd, and that other evidence shows the service to run.
	ReasonSystemdBusy = "systemd_busy"
	// ReasonNotForwarded means that the director does not pass the clients' traffic.
	ReasonNotForwarded = "not_forwarded"
)

// Proves reports whether a director on which the tracker fails cannot serve. script is the zero value unless one is tracked.
func (t Track) Proves(script CheckScript) bool {
	if t.ProvesService != nil {
		return *t.ProvesService
	}
	return script.IsBuiltIn() && !t.Inverse
}

// IsUnclassified reports whether nothing shows what the failure of a tracked script means.
func (t Track) IsUnclassified(script CheckScript) bool {
	return t.ProvesService == nil && !t.Inverse && !t.Proves(script)
}

// Definiteness is how much the failure of a tracked script tells about the cause. A greater value comes first in a diagnosis.
type Definiteness int

// The values of Definiteness.
const (
	// Incidental is the failure of a tracker that only expresses a preference, or whose unit may have the wrong name.
	Incidental Definiteness = iota
	// Symptom is that of a probe or a program.
	Symptom
	// ProgramDown is that of a unit or a process, which makes the probes of its service fail too.
	ProgramDown
)

// Definiteness classifies a failing script.
func (t Track) Definiteness(script CheckScript, state CheckScriptState) Definiteness {
	isPreference := t.Inverse || t.ProvesService != nil && !*t.ProvesService
	switch {
	case isPreference, state.UnitMissing:
		return Incidental
	case script.Unit != "", script.Process != "":
		return ProgramDown
	}
	return Symptom
}

// IsStandby reports whether the director only waits for its database to get the tracked role.
func (s VRRPInstanceState) IsStandby() bool {
	return s.State != InstanceActive && s.LocalService.Reason == ReasonStandby
}

// IsTrouble reports whether the instance is in fault for another reason than the role of its database.
func (s VRRPInstanceState) IsTrouble() bool { return s.State == InstanceFault && !s.IsStandby() }

// Label returns the state as the status shows it to an operator.
func (s VRRPInstanceState) Label() string {
	if s.State == InstanceFault && s.IsStandby() {
		return ReasonStandby
	}
	return string(s.State)
}

// LacksIPVS reports whether the kernel has no IPVS although something needs it.
func (s Status) LacksIPVS() bool { return !s.IPVS.Available && len(s.VirtualServers) > 0 }

// IsEmpty reports whether the director has no VIP and no virtual server.
func (s Status) IsEmpty() bool {
	return len(s.VRRPInstances)+len(s.AnycastAddresses)+len(s.VirtualServers) == 0
}

// ServicePort is a port on which a program of the director serves a VIP.
type ServicePort struct {
	Protocol Protocol
	Port     int
}

const maxServicePorts = 64

func parseServicePort(text string) (_ ServicePort, ok bool) {
	number, protocol, explicit := strings.Cut(text, "/")
	if !explicit {
		protocol = string(TCP)
	}

	// Text that does not parse also differs from its formatted result, so the error is redundant.
	port, _ := strconv.ParseUint(number, 10, 16)
	canonical := strconv.FormatUint(port, 10) == number
	ok = canonical && port > 0 && slices.Contains(Protocols(), protocol)
	return ServicePort{Protocol: Protocol(protocol), Port: int(port)}, ok
}

func (v *VRRPInstance) validateServicePorts(errs *FieldErrors) {
	if len(v.ServicePorts) > maxServicePorts {
		errs.add("/service_ports", "there are %d ports: use at most %d", len(v.ServicePorts), maxServicePorts)
		return
	}

	for i, text := range v.ServicePorts {
		if _, ok := parseServicePort(text); !ok {
			errs.add(fmt.Sprintf("/service_ports/%d", i), "%q is not a port: write 1 to 65535, with /udp or /sctp unless it is TCP",
				OneLine(text))
		}
	}
}

// ServicePortsOf returns the ports on which the director itself serves the VIPs of an instance, as far as they are known.
func (d Desired) ServicePortsOf(instance string) (ports []ServicePort) {
	v := d.VRRPInstances[instance]
	for _, text := range v.ServicePorts {
		port, _ := parseServicePort(text) // validated
		ports = append(ports, port)
	}
	if ports != nil {
		return ports
	}

	for _, name := range slices.Sorted(maps.Keys(v.TrackScripts)) {
		if script := d.CheckScripts[name]; v.TrackScripts[name].Proves(script) {
			ports = append(ports, script.ClientPorts()...)
		}
	}
	return ports
}

// ClientPorts returns the local ports of a script's probes that clients use too. HTTP and gRPC probes often have a port of
// their own, which a firewall closes on purpose.
func (v *CheckScript) ClientPorts() (ports []ServicePort) {
	for _, k := range v.probeKinds().configured() {
		remote := k.address.IsValid() && !k.address.IsLoopback()
		if k.port == nil || remote {
			continue
		}

		webProbe := k.name == "http" || k.name == "grpc"
		webPort := *k.port == 80 || *k.port == 443
		if webProbe && !webPort {
			continue
		}

		protocol := TCP
		dnsOverUDP := k.name == "dns" && v.DNS.Protocol == UDP
		if k.protocol == UDP || dnsOverUDP {
			protocol = UDP
		}
		ports = append(ports, ServicePort{Protocol: protocol, Port: *k.port})
	}
	return ports
}

// IsGateway reports whether the VIPs of an instance appear to be next hops, on which no program has to listen. Such an
// instance forwards or depends on other networks, and neither names a port nor tracks a script that may check a service.
func (d Desired) IsGateway(instance string) bool {
	v := d.VRRPInstances[instance]
	for name, tracker := range v.TrackScripts {
		auxiliary := tracker.ProvesService != nil && !*tracker.ProvesService
		if d.CheckScripts[name].Ping == nil && !auxiliary {
			return false
		}
	}

	joinsNetworks := v.SyncGroup != "" || len(v.VirtualRoutes)+len(v.TrackInterfaces)+len(v.TrackScripts) > 0
	routes := joinsNetworks || d.enablesForwarding()
	return routes && len(d.ServicePortsOf(instance)) == 0
}

func (d Desired) enablesForwarding() bool {
	if d.IPVSSettings == nil || d.IPVSSettings.Sysctls == nil {
		return false
	}

	on := func(setting *bool) bool { return setting != nil && *setting }
	return on(d.IPVSSettings.Sysctls.IPForward) || on(d.IPVSSettings.Sysctls.IPv6Forward)
}
