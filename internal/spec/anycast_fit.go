package spec

import (
	"fmt"
	"net/netip"
	"slices"
)

// FitAnycastAddress reports how an object of that name would fit the others.
func (d Desired) FitAnycastAddress(name string, v AnycastAddress) Fit {
	var fit Fit
	taken(&fit.Conflicts, "anycast address", d.AnycastAddresses, name)
	fit.Conflicts = append(fit.Conflicts, d.AnycastConflicts(name, v)...)

	internal, external := "", ""
	for i, peer := range v.Peers {
		refer(&fit, fmt.Sprintf("/peers/%d", i), "BGP peer", d.BGPPeers, peer)
		if p, ok := d.BGPPeers[peer]; ok && p.External() {
			external = peer
		} else if ok {
			internal = peer
		}
	}
	if internal != "" && external != "" && v.FailureAction() == Prepend {
		fit.Conflicts.add("/on_failure", "%s is an iBGP peer and %s is an eBGP peer, "+
			"and a route of last resort is advertised differently to each: use withdraw, or two anycast addresses", internal, external)
	}

	for i, a := range v.Addresses {
		if problem := d.familyMismatch(v, a); problem != "" {
			fit.Conflicts.add(fmt.Sprintf("/addresses/%d", i), "%s", problem)
		}
	}

	for i, script := range v.TrackScripts {
		refer(&fit, fmt.Sprintf("/track_scripts/%d", i), "check script", d.CheckScripts, script)
	}
	for i, service := range v.TrackVirtualServers {
		refer(&fit, fmt.Sprintf("/track_virtual_servers/%d", i), "virtual server", d.VirtualServers, service)
	}
	return fit
}

// WithLocalPeers returns v without the peers that this director lacks on purpose: those that exist elsewhere, and
// those that the stored address already names. If no peer would remain, it returns v unchanged.
func (d Desired) WithLocalPeers(name string, v AnycastAddress, elsewhere []string) AnycastAddress {
	local := slices.DeleteFunc(slices.Clone(v.Peers), func(peer string) bool {
		if _, exists := d.BGPPeers[peer]; exists {
			return false
		}
		return slices.Contains(elsewhere, peer) || slices.Contains(d.AnycastAddresses[name].Peers, peer)
	})
	if len(local) > 0 {
		v.Peers = local
	}
	return v
}

// familyMismatch returns an error message if no peer accepts routes of the address's family, or "". Peers that do not exist yet are
// assumed to accept them.
func (d Desired) familyMismatch(v AnycastAddress, a netip.Addr) string {
	if len(v.Peers) == 0 {
		return ""
	}
	for _, peer := range v.Peers {
		if p, known := d.BGPPeers[peer]; !known || p.Address.Is4() == a.Is4() {
			return ""
		}
	}
	return fmt.Sprintf("%s is %s, and routes are advertised only to peers of the same address family: add a BGP peer of that family",
		a, FamilyOf(a))
}

// AnycastConflicts reports the conflicts of the spec v that involve an anycast address: v is one, uses the same address, or
// would make directors choose different real servers for a connection.
func (d Desired) AnycastConflicts(key string, v any) FieldErrors {
	var errs FieldErrors
	switch v := v.(type) {
	case AnycastAddress:
		d.anycastConflicts(&errs, key, v)
	case VRRPInstance:
		for _, name := range sortedNames(d.AnycastAddresses) {
			for _, a := range d.AnycastAddresses[name].Addresses {
				if v.has(a) {
					errs.add("/virtual_addresses", "%s belongs to anycast address %q, which is active on all directors: "+
						"an address cannot use both VRRP and anycast", a, name)
				}
			}
		}

	case VirtualServer:
		if name := d.AnycastAt(v.Address); name != "" {
			errs = v.disagreement(name)
			for _, server := range d.ServersOf(key) {
				for _, e := range d.RealServers[key][server.Address].disagreement(&v, name) {
					errs.add(PointerToServers+server.Address.String(), "real server %s: %s", server.Address, e.Detail)
				}
			}
		}

	case RealServer:
		if parsed, err := ParseServerKey(key); err == nil {
			service := d.VirtualServers[parsed.VirtualServer]
			if name := d.AnycastAt(service.Address); name != "" {
				errs = v.disagreement(&service, name)
			}
		}

	case IPVSSettings:
		if len(d.AnycastAddresses) > 0 {
			errs = v.disagreement(sortedNames(d.AnycastAddresses)[0])
		}
	}
	return errs
}

func (d Desired) anycastConflicts(errs *FieldErrors, name string, v AnycastAddress) {
	for i, a := range v.Addresses {
		at := fmt.Sprintf("/addresses/%d", i)
		for _, other := range sortedNames(d.AnycastAddresses) {
			if other != name && slices.Contains(d.AnycastAddresses[other].Addresses, a) {
				errs.add(at, "%s already belongs to anycast address %q: an address can be in only one object", a, other)
			}
		}
		for _, instance := range sortedNames(d.VRRPInstances) {
			if o := d.VRRPInstances[instance]; o.has(a) {
				errs.add(at, "%s belongs to VRRP instance %q, which is active on one director at a time: "+
					"an address cannot use both VRRP and anycast", a, instance)
			}
		}

		for _, service := range sortedNames(d.VirtualServers) {
			o := d.VirtualServers[service]
			if o.Address != a {
				continue
			}
			for _, e := range o.disagreement(name) {
				errs.add(at, "virtual server %q at %s: %s", service, a, e.Detail)
			}
			for _, server := range d.ServersOf(service) {
				for _, e := range d.RealServers[service][server.Address].disagreement(&o, name) {
					errs.add(at, "real server %s: %s", server, e.Detail)
				}
			}
		}
	}

	if d.IPVSSettings != nil {
		for _, e := range d.IPVSSettings.disagreement(name) {
			errs.add("", "the IPVS settings: %s", e.Detail)
		}
	}
}

// AnycastAt returns the name of the anycast address that has an address, or "".
func (d Desired) AnycastAt(a netip.Addr) string {
	if !a.IsValid() {
		return ""
	}
	for _, name := range sortedNames(d.AnycastAddresses) {
		if slices.Contains(d.AnycastAddresses[name].Addresses, a) {
			return name
		}
	}
	return ""
}

// A router may send the next packet of a connection through another director, which has to choose the same real server.
const otherDirector = "another director may receive the next packet of a connection to anycast address %q, "

// disagreement reports the settings that would make directors choose different real servers for one connection.
func (v *VirtualServer) disagreement(anycast string) FieldErrors {
	var errs FieldErrors
	why := fmt.Sprintf(otherDirector, anycast)

	if v.ForwardingMethod == NAT {
		errs.add("/forwarding_method", "%sand could not translate the responses: use dr or tunnel instead of nat", why)
	}
	if !v.KeepsPlaces() {
		errs.add("/scheduler", "%sand only scheduler mh with the flag mh-fallback selects the same real server there: "+
			"use them instead of %s", why, v.Scheduler)
	}
	if v.Persistence != nil {
		errs.add("/persistence", "%sand does not know the client's real server: remove it; mh without mh-port keeps a client on its server", why)
	}
	if v.OnFailure == Remove {
		errs.add("/on_failure", "%sand selects a different real server if only one director has removed this one: use quiesce", why)
	}
	if v.SlowStart > 0 {
		errs.add("/slow_start", "%sand selects by weights, which would not ramp up at the same time: remove it", why)
	}
	rejectDynamicWeight(&errs, v.HealthCheck, why)
	if v.Follow != "" {
		errs.add("/follow", "%swhether or not VRRP instance %q is active there: remove it", why, v.Follow)
	}
	return errs
}

// disagreement is the same check for a single real server. It ignores the settings of the server's service.
func (v RealServer) disagreement(service *VirtualServer, anycast string) FieldErrors {
	var errs FieldErrors
	why := fmt.Sprintf(otherDirector, anycast)

	if v.Method(service) == NAT && service.ForwardingMethod != NAT {
		errs.add("/forwarding_method", "%sand could not translate the responses: use dr or tunnel instead of nat", why)
	}
	if v.OnFailure == Remove {
		errs.add("/on_failure", "%sand selects a different real server if only one director has removed this one: use quiesce", why)
	}
	if v.SlowStart != nil && *v.SlowStart > 0 {
		errs.add("/slow_start", "%sand selects by weights, which would not ramp up at the same time: remove it", why)
	}
	rejectDynamicWeight(&errs, v.HealthCheck, why)
	if v.UpperThreshold > 0 {
		errs.add("/upper_threshold", "%sand counts its connections separately: remove it", why)
	}
	return errs
}

func rejectDynamicWeight(errs *FieldErrors, check *HealthCheck, why string) {
	if check != nil && check.Script != nil && check.Script.DynamicWeight {
		errs.add("/health_check/script/dynamic_weight", "%sand selects by weights, which a script may report differently there: remove it", why)
	}
}

// disagreement is the same check for the host's IPVS settings.
func (v *IPVSSettings) disagreement(anycast string) FieldErrors {
	var errs FieldErrors
	if v.Sysctls == nil {
		return nil
	}

	why := fmt.Sprintf(otherDirector, anycast)
	if s := v.Sysctls.ExpireNodestConn; s != nil && *s {
		errs.add("/sysctls/expire_nodest_conn", "it closes connections while the real servers are reordered, "+
			"which anycast address %q requires: remove it", anycast)
	}
	if s := v.Sysctls.SloppyTCP; s != nil && !*s {
		errs.add("/sysctls/sloppy_tcp", "%sand resets the connection without this setting: remove it, or set it to true", why)
	}
	if s := v.Sysctls.ScheduleICMP; s != nil && !*s {
		errs.add("/sysctls/schedule_icmp", "%sand the ICMP errors of path MTU discovery, which it drops without this setting: "+
			"remove it, or set it to true", why)
	}
	return errs
}

// Advertisers returns the anycast addresses that are announced to a BGP peer, in order.
func (d Desired) Advertisers(peer string) []string {
	return slices.DeleteFunc(sortedNames(d.AnycastAddresses), func(name string) bool {
		return !slices.Contains(d.AnycastAddresses[name].Peers, peer)
	})
}
