package spec

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
)

// Protocol is the transport protocol of a virtual server.
type Protocol string

// The protocols that IPVS balances.
const (
	TCP  Protocol = "tcp"
	UDP  Protocol = "udp"
	SCTP Protocol = "sctp"
)

// Protocols lists every Protocol.
func Protocols() []string { return []string{string(TCP), string(UDP), string(SCTP)} }

// ForwardingMethod is how IPVS hands a packet to a real server.
type ForwardingMethod string

// The forwarding methods: rewriting the destination, direct routing, IP-in-IP.
const (
	NAT           ForwardingMethod = "nat"
	DirectRouting ForwardingMethod = "dr"
	Tunnel        ForwardingMethod = "tunnel"
)

// ForwardingMethods lists every ForwardingMethod.
func ForwardingMethods() []string {
	return []string{string(NAT), string(DirectRouting), string(Tunnel)}
}

// Schedulers lists the schedulers of the kernel's IPVS by name. A kernel may be built without some.
func Schedulers() []string {
	return []string{"rr", "wrr", "lc", "wlc", "fo", "ovf", "lblc", "lblcr", "dh", "sh", "mh", "sed", "nq", "twos"}
}

// schedulerFlags are the flags of each scheduler that has some, by the names that ipvsadm gives them. The kernel numbers
// them: package balance has the numbers.
func schedulerFlags() map[string][]string {
	return map[string][]string{"sh": {"sh-fallback", "sh-port"}, "mh": {"mh-fallback", "mh-port"}}
}

// SchedulerFlags lists the flags of all schedulers.
func SchedulerFlags() []string { return slices.Concat(schedulerFlags()["sh"], schedulerFlags()["mh"]) }

// VirtualServer is a service of the director: an address and port, or what the firewall has marked, and
// how connections to it are spread over real servers.
type VirtualServer struct {
	Address          netip.Addr       `json:"address,omitzero" required:"false" doc:"virtual IP address of the service; an instance usually carries it"`
	Port             int              `json:"port,omitzero" minimum:"0" maximum:"65535" doc:"port of the service, required with an address; 0 requires persistence, and matches every port that no other service has"`
	AdditionalPorts  []string         `json:"additional_ports,omitempty" maxItems:"64" doc:"more ports and ranges of the same service, such as 443 and 30000-31000; needs nftables"`
	FirewallMark     int64            `json:"firewall_mark,omitzero" minimum:"1" maximum:"4294967295" doc:"instead of an address and port: match packets that have this firewall mark"`
	Family           Family           `json:"family,omitempty" enum:"ipv4,ipv6" doc:"address family of the marked packets, required with a firewall mark"`
	Protocol         Protocol         `json:"protocol" enum:"tcp,udp,sctp" required:"false" default:"tcp" doc:"transport protocol; with a firewall mark, that of the marked packets, if they all have the same"`
	Scheduler        string           `json:"scheduler" enum:"rr,wrr,lc,wlc,fo,ovf,lblc,lblcr,dh,sh,mh,sed,nq,twos" required:"false" default:"wlc" doc:"IPVS scheduler, by the kernel's name"`
	SchedulerFlags   []string         `json:"scheduler_flags,omitempty" enum:"sh-fallback,sh-port,mh-fallback,mh-port" doc:"scheduler flags: fallback selects another server if the one that a client hashes to has weight 0, and port includes the client's port in the hash"`
	ForwardingMethod ForwardingMethod `json:"forwarding_method" enum:"nat,dr,tunnel" doc:"how packets reach the real servers; no default, because each method needs a different setup on the real servers"`
	Tunnel           *TunnelOptions   `json:"tunnel,omitzero" required:"false" doc:"encapsulation for the forwarding method tunnel; defaults to IP in IP"`
	SourceNAT        *SourceNAT       `json:"source_nat,omitzero" required:"false" doc:"with the forwarding method nat: also replace the client's address; needs nftables"`
	Clients          *Clients         `json:"clients,omitzero" required:"false" doc:"restricts who can use the service; needs nftables; default: all clients"`
	Persistence      *Persistence     `json:"persistence,omitzero" required:"false" doc:"keeps a client with its real server; without it each connection goes where the scheduler sends it"`
	OnePacket        bool             `json:"one_packet,omitzero" required:"false" doc:"schedule each packet separately, for UDP services whose requests are one packet"`
	HealthCheck      *HealthCheck     `json:"health_check,omitzero" required:"false" doc:"how real servers are checked; without it every server counts as healthy, unless recommended derives a probe"`
	InitialState     InitialState     `json:"initial_state" enum:"down,up" required:"false" default:"down" doc:"state of a real server until its first check: down keeps it out of the table until it passes, and up keeps it in until it fails; a server can override this"`
	OnFailure        FailureAction    `json:"on_failure,omitzero" enum:"remove,quiesce" required:"false" doc:"what happens to a real server that fails: remove takes it out of the table, and quiesce sets its weight to 0 so that its connections can finish; default: quiesce if that keeps clients off the server, otherwise remove; a server can override this"`
	DrainTimeout     Duration         `json:"drain_timeout" required:"false" doc:"default 30s; how long to wait for the connections of a removed real server; 0s removes it immediately; a server can override this"`
	SlowStart        Duration         `json:"slow_start,omitzero" required:"false" doc:"default 0s; how long the weight of a real server that comes up takes to ramp up from 1 to its full value; a server can override this"`
	Quorum           Quorum           `json:"quorum" required:"false" doc:"how many servers must be up for the service to be up, in units of their weights"`
	FailOpen         *FailOpen        `json:"fail_open,omitzero" required:"false" doc:"keeps sending traffic to failing servers while too few pass their health checks; off by default, but recommended derives a narrow form"`
	SorryServer      *SorryServer     `json:"sorry_server,omitzero" required:"false" doc:"replaces the real servers while the quorum is lost; without it, they are left unchanged"`
	Follow           string           `json:"follow,omitempty" doc:"VRRP instance: the service is in the kernel's table only while this director is active in it; if omitted, always"`
	Recommended      bool             `json:"recommended,omitzero" required:"false" doc:"the director derives the safe value of what is omitted, and its status shows those values"`
	Notify           map[string]Hook  `json:"notify,omitempty" doc:"hooks that are notified of each state change of the virtual server and its real servers, keyed by a name that you choose"`
}

// DefaultVirtualServer returns a virtual server with all defaults applied.
func DefaultVirtualServer() VirtualServer {
	return VirtualServer{Protocol: TCP, Scheduler: "wlc", InitialState: InitialDown, DrainTimeout: DefaultDrainTimeout, Quorum: DefaultQuorum()}
}

// UnmarshalJSONFrom fills in the defaults, and sorts the lists that are sets.
func (v *VirtualServer) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain VirtualServer
	*v = DefaultVirtualServer()
	err := json.UnmarshalDecode(dec, (*plain)(v))
	slices.Sort(v.SchedulerFlags)
	slices.Sort(v.AdditionalPorts)
	v.FillDefaults()
	return err
}

// FillDefaults is VRRPInstance.FillDefaults for a virtual server.
func (v *VirtualServer) FillDefaults() {
	if !v.Recommended {
		v.HealthCheck.FillDefaults()
	}
}

// Validate reports all invalid fields.
func (v *VirtualServer) Validate() FieldErrors {
	var errs FieldErrors
	v.validateIdentity(&errs)
	errs = append(errs, v.validateAdditionalPorts().Under("/additional_ports")...)
	errs = append(errs, v.validateSourceNAT().Under("/source_nat")...)
	errs = append(errs, v.validateClients().Under("/clients")...)
	errs.oneOf("/protocol", string(v.Protocol), Protocols())

	errs.oneOf("/scheduler", v.Scheduler, Schedulers())
	v.validateSchedulerFlags(&errs)
	errs.oneOf("/forwarding_method", string(v.ForwardingMethod), ForwardingMethods())
	if v.Tunnel != nil {
		errs = append(errs, v.Tunnel.Validate().Under("/tunnel")...)
		errs.noTunnel(v.ForwardingMethod)
	}
	if v.Persistence != nil {
		errs = append(errs, v.Persistence.validate(v).Under("/persistence")...)
	}
	connectionOriented := v.Protocol == TCP || v.Protocol == SCTP
	if v.OnePacket && v.FirewallMark == 0 && connectionOriented {
		errs.add("/one_packet", "%s is connection-oriented, so its packets cannot be scheduled separately: "+
			"use it with udp or a firewall mark", v.Protocol)
	}

	if v.HealthCheck != nil {
		errs = append(errs, v.HealthCheck.Validate().Under("/health_check")...)
		errs = append(errs, v.admitHealthCheck(v.HealthCheck)...)
		errs = append(errs, v.admitRequireVIP(v.HealthCheck, v.ForwardingMethod)...)
		v.validateProtocol(&errs, "/protocol", v.HealthCheck)
	}

	errs.oneOf("/initial_state", string(v.InitialState), InitialStates())
	errs = append(errs, v.admitFailure(v.OnFailure)...)
	errs = append(errs, ValidateDrainTimeout(v.DrainTimeout).Under("/drain_timeout")...)
	errs = append(errs, validateSlowStart(v.SlowStart).Under("/slow_start")...)
	errs = append(errs, v.Quorum.validate().Under("/quorum")...)
	errs = append(errs, v.validateFailOpen()...)
	errs.reference("/follow", v.Follow)
	errs.hooks(KindVirtualServer, v.Notify, "")
	return append(errs, v.validateSorryServer().Under("/sorry_server")...)
}

// validateIdentity reports what is wrong with the service's identity: address and port, or firewall mark and family.
func (v *VirtualServer) validateIdentity(errs *FieldErrors) {
	if v.FirewallMark != 0 {
		v.validateFirewallMark(errs)
		return
	}

	if v.Address == (netip.Addr{}) {
		errs.add("/address", "an address or a firewall mark is required")
	} else if problem := unicast(v.Address); problem != "" {
		errs.add("/address", "%s", problem)
	}
	if v.Port != 0 {
		errs.within("/port", v.Port, 1, 65535)
	} else if v.Persistence == nil {
		errs.add("/port", "a port is required: use 1 to 65535; 0 (every port) requires persistence")
	}
	if v.Family != "" {
		errs.add("/family", "the address determines the family: omit it, or use a firewall mark")
	}
}

// validateFirewallMark is validateIdentity for a service by firewall mark.
func (v *VirtualServer) validateFirewallMark(errs *FieldErrors) {
	if v.FirewallMark < 1 || v.FirewallMark > math.MaxUint32 {
		errs.add("/firewall_mark", "%d is out of range: use 1 to 4294967295", v.FirewallMark)
	}
	if v.Address != (netip.Addr{}) {
		errs.add("/firewall_mark", "a service has a firewall mark or an address, not both: remove one")
	}
	if v.Port != 0 {
		errs.add("/port", "the firewall rule selects the ports that it marks: omit the port")
	}
	errs.oneOf("/family", string(v.Family), []string{string(IPv4), string(IPv6)})
}

func (v *VirtualServer) validateSchedulerFlags(errs *FieldErrors) {
	if !slices.Contains(Schedulers(), v.Scheduler) {
		return
	}

	has := schedulerFlags()[v.Scheduler]
	for i, flag := range v.SchedulerFlags {
		switch {
		case len(has) == 0:
			errs.add("/scheduler_flags", "%q is not a flag of scheduler %q, which has no flags: remove it", flag, v.Scheduler)
		case !slices.Contains(has, flag):
			errs.add("/scheduler_flags", "%q is not a flag of scheduler %q: use %s", flag, v.Scheduler, strings.Join(has, ", "))
		case slices.Contains(v.SchedulerFlags[:i], flag):
			errs.add("/scheduler_flags", "%q is listed twice: remove one", flag)
		}
	}
}

// noTunnel reports a tunnel's options with another forwarding method.
func (e *FieldErrors) noTunnel(method ForwardingMethod) {
	if method == NAT || method == DirectRouting {
		e.add("/tunnel", "forwarding_method %q has no tunnel: omit it, or use the method tunnel", method)
	}
}

// Fallback reports whether the scheduler takes another server for a client whose own has weight 0.
func (v *VirtualServer) Fallback() bool {
	return slices.Contains(v.SchedulerFlags, v.Scheduler+"-fallback")
}

// SendsAllPacketsToOneServer reports whether the scheduler compares connection counts, which one_packet keeps at 0.
func (v *VirtualServer) SendsAllPacketsToOneServer() bool {
	return v.OnePacket && v.Protocol == UDP && slices.Contains([]string{"lc", "wlc", "sed", "nq"}, v.Scheduler)
}

// Admit reports why a real server cannot belong to the service. Direct routing and tunneling keep the destination port, and
// only a tunnel carries one family inside the other.
func (v *VirtualServer) Admit(address netip.AddrPort, server RealServer) FieldErrors {
	errs := append(v.admit(address, server), v.admitFailure(server.OnFailure)...)
	errs = append(errs, v.admitHealthCheck(server.HealthCheck)...)
	errs = append(errs, v.admitFencing(server)...)
	errs = append(errs, v.admitVIPProbe(address.Addr(), server)...)
	if v.SorryServer != nil && v.SorryServer.AddrPort() == address {
		errs.add("/address", "%s is the service's sorry server: it cannot also be one of its real servers", address)
	}

	if check := v.Resolve(server).HealthCheck; errs == nil && check != nil {
		errs = check.admit(address)
	}
	if server.HealthCheck != nil {
		v.validateProtocol(&errs, "/health_check", server.HealthCheck)
	}
	return errs
}

// admitHealthCheck reports why the service's servers cannot be checked that way.
func (v *VirtualServer) admitHealthCheck(check *HealthCheck) FieldErrors {
	var errs FieldErrors
	if check != nil && check.OnlyWhenActive && v.FirewallMark != 0 {
		errs.add("/health_check/only_when_active", "a firewall mark service has no address that could be active: omit it")
	}
	if check != nil && v.FailOpen.IsOn() && check.SelectsRole() {
		errs.add("/health_check", "the check selects servers by role, and fail_open would send clients to the others: remove fail_open")
	}
	return errs
}

// admit is Admit for any server, the sorry server among them.
func (v *VirtualServer) admit(address netip.AddrPort, server RealServer) FieldErrors {
	var errs FieldErrors
	method := server.Method(v)
	if family := v.AddressFamily(); FamilyOf(address.Addr()) != family && method != Tunnel {
		errs.add("/address", "%s is not %s like the service: use a server of that family, or the forwarding method tunnel",
			address.Addr(), family)
	}

	switch port := int(address.Port()); {
	case v.HasAdditionalPorts():
		if port != 0 {
			errs.add("/port", "with additional_ports, each connection keeps its port: use 0, and give the health check a port")
		}
	case method != NAT && v.FirewallMark != 0 && port != 0:
		errs.add("/port", "with a firewall mark, forwarding_method %q keeps the client's destination port: use 0, or nat", method)
	case method != NAT && v.FirewallMark == 0 && port != v.Port:
		errs.add("/port", "forwarding_method %q keeps the port: use the service's port %d, or nat", method, v.Port)
	case method == NAT && port == 0 && v.Port != 0:
		errs.add("/port", "0 keeps the client's destination port, and is only for services with several ports: use 1 to 65535")
	}

	if v.SourceNAT != nil && v.ForwardingMethod == NAT && method != NAT {
		errs.add("/forwarding_method", "the service has source_nat, which needs nat for all servers: remove %q", method)
	}
	if server.Tunnel != nil {
		errs.noTunnel(method)
	}
	return errs
}

// Endpoint returns the kernel's key of the service as text. No two virtual servers may have the same.
func (v *VirtualServer) Endpoint() string {
	if v.FirewallMark != 0 {
		return fmt.Sprintf("firewall mark %d (%s)", v.FirewallMark, v.Family)
	}
	if v.HasAdditionalPorts() {
		return v.listener() + " with additional ports"
	}
	return v.listener()
}

// oneOf reports a value that is not in the list.
func (e *FieldErrors) oneOf(pointer, value string, words []string) {
	if slices.Contains(words, value) {
		return
	}
	if value == "" {
		e.add(pointer, "a value is required: one of %s", strings.Join(words, ", "))
		return
	}
	e.add(pointer, "%q is not supported: use one of %s", value, strings.Join(words, ", "))
}

func (v *VirtualServer) secrets() []secretField {
	return append(v.HealthCheck.secrets(), hookSecrets(v.Notify)...)
}
