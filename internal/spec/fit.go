package spec

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
)

// Fit is the result of checking a request against the existing objects. Conflicts are errors regardless of later writes.
// Unresolved references become valid once the missing object exists. A dry run lists them separately, because the same apply
// may create that object.
type Fit struct {
	Conflicts  FieldErrors
	Unresolved FieldErrors
}

// FitVRRPInstance reports how an instance of that name would fit the other objects.
func (d Desired) FitVRRPInstance(name string, v VRRPInstance) Fit {
	var fit Fit
	taken(&fit.Conflicts, "VRRP instance", d.VRRPInstances, name)
	d.fitOtherInstances(&fit, name, v)
	fit.Conflicts = append(fit.Conflicts, v.AuthHMAC.replacedKeys(d.VRRPInstances[name].AuthHMAC)...)
	fit.Conflicts = append(fit.Conflicts, d.AnycastConflicts(name, v)...)
	d.fitTrackers(&fit, name, v)
	return fit
}

// fitOtherInstances reports a sync group, ID or address that conflicts with another instance.
func (d Desired) fitOtherInstances(fit *Fit, name string, v VRRPInstance) {
	// The instances of a group change the case of its name one by one, so a current member may differ from the others.
	inGroup := strings.EqualFold(d.VRRPInstances[name].SyncGroup, v.SyncGroup)

	for _, other := range d.near(name, v) {
		o := d.VRRPInstances[other]
		if !inGroup && differOnlyInCase(o.SyncGroup, v.SyncGroup) {
			fit.Conflicts.add("/sync_group", "VRRP instance %q is in %q, which differs only in case: use the same spelling for both",
				other, o.SyncGroup)
		}
		if o.Interface == v.Interface && o.VirtualRouterID == v.VirtualRouterID && o.Family() == v.Family() {
			fit.Conflicts.add("/virtual_router_id", "%d is used for %s by VRRP instance %q on %s: use another ID",
				v.VirtualRouterID, v.Family(), other, v.Interface)
		}

		for i, address := range v.VirtualAddresses {
			if o.hasOn(v.InterfaceOf(address), address.Addr()) {
				fit.Conflicts.add(fmt.Sprintf("/virtual_addresses/%d", i), "%s belongs to VRRP instance %q: "+
					"an address can be in only one instance", address.Addr(), other)
			}
		}
		for i, x := range v.ExcludedAddresses {
			if o.hasOn(x.on(v.Interface), x.Address.Addr()) {
				fit.Conflicts.add(fmt.Sprintf("/excluded_addresses/%d/address", i), "%s belongs to VRRP instance %q: "+
					"an address can be in only one instance", x.Address.Addr(), other)
			}
		}
	}
}

// fitTrackers reports tracked objects that do not exist, and scripts that an instance cannot track.
func (d Desired) fitTrackers(fit *Fit, name string, v VRRPInstance) {
	for _, script := range slices.Sorted(maps.Keys(v.TrackScripts)) {
		refer(fit, pointer("/track_scripts", script), "check script", d.CheckScripts, script)
		tracked := d.CheckScripts[script]
		if kind, vip := tracked.probeOf(v.VIPs()); kind != "" {
			fit.Conflicts.add(pointer("/track_scripts", script), probesOwnVIP, script, vip, name)
		}
		if tracked.NeedsServer() {
			fit.Conflicts.add(pointer("/track_scripts", script), "the command of check script %q refers to the real server that it "+
				"checks (%s, %s), and an instance has no real server: track another script", script, serverAddress, serverPort)
		}
	}

	for _, service := range slices.Sorted(maps.Keys(v.TrackVirtualServers)) {
		refer(fit, pointer("/track_virtual_servers", service), "virtual server", d.VirtualServers, service)
	}
}

// near returns the sorted names of the other instances that may conflict with one. It is a cheap filter, because a director
// may have a thousand instances.
func (d Desired) near(name string, v VRRPInstance) (names []string) {
	has := map[netip.Addr]bool{}
	for _, p := range v.VirtualAddresses {
		has[p.Addr()] = true
	}
	for _, x := range v.ExcludedAddresses {
		has[x.Address.Addr()] = true
	}

	for other, o := range d.VRRPInstances {
		if other == name {
			continue
		}

		sameID := o.Interface == v.Interface && o.VirtualRouterID == v.VirtualRouterID
		sharesAddress := slices.ContainsFunc(o.VirtualAddresses, func(p netip.Prefix) bool { return has[p.Addr()] }) ||
			slices.ContainsFunc(o.ExcludedAddresses, func(x ExcludedAddress) bool { return has[x.Address.Addr()] })
		if sameID || sharesAddress || differOnlyInCase(o.SyncGroup, v.SyncGroup) {
			names = append(names, other)
		}
	}

	slices.Sort(names)
	return names
}

// PointerToServers begins the pointer of a conflict between a virtual server and one of its real servers, whose address
// and port follow. They are objects of their own.
const PointerToServers = "/real_servers/"

// FitVirtualServer reports how a virtual server of that name would fit the other objects.
func (d Desired) FitVirtualServer(name string, v VirtualServer) Fit {
	var fit Fit
	taken(&fit.Conflicts, "virtual server", d.VirtualServers, name)
	for _, other := range d.servedBy(v) {
		if other != name {
			at := "/address"
			if v.FirewallMark != 0 {
				at = "/firewall_mark"
			}
			fit.Conflicts.add(at, "%s is served by virtual server %q: a service can have only one owner", v.Endpoint(), other)
		}
	}

	fit.Conflicts = append(fit.Conflicts, d.portConflicts(name, &v)...)
	if conflict := d.IPVSSettings.SourceNATConflict(); conflict != "" && v.SourceNAT != nil {
		fit.Conflicts.add("/source_nat", "%s", conflict)
	}

	for _, server := range d.ServersOf(name) {
		problems := v.Admit(server.Address, d.RealServers[name][server.Address])
		problems = append(problems, d.unsynced(v, server.Address.Addr())...)
		for _, problem := range problems {
			fit.Conflicts.add(PointerToServers+server.Address.String(), "real server %s would no longer be valid: %s",
				server.Address, problem.Detail)
		}
	}

	if d.Groups[name].Discovery != nil && v.Fences(RealServer{}) {
		fit.Conflicts.add("/drain_timeout", "%s", fencedDiscovery)
	}
	if v.SorryServer != nil {
		fit.Conflicts = append(fit.Conflicts, d.unsynced(v, v.SorryServer.Address).Under("/sorry_server")...)
	}

	fit.Conflicts = append(fit.Conflicts, d.AnycastConflicts(name, v)...)
	d.fitHealthCheck(&fit, v.HealthCheck)
	if v.Follow != "" {
		refer(&fit, "/follow", "VRRP instance", d.VRRPInstances, v.Follow)
	}
	return fit
}

// servedBy returns the virtual servers of the same service, in order.
func (d Desired) servedBy(v VirtualServer) (names []string) {
	for name, o := range d.VirtualServers {
		mayMatch := o.Address == v.Address && o.Port == v.Port && o.FirewallMark == v.FirewallMark
		if mayMatch && o.Endpoint() == v.Endpoint() {
			names = append(names, name)
		}
	}

	// A virtual server with a stage still serves at its previous endpoint.
	for name, stage := range d.Stages {
		if stage.Service.Endpoint() == v.Endpoint() {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// FitCheckScript reports how a check script of that name would fit the other objects.
func (d Desired) FitCheckScript(name string, v CheckScript) Fit {
	var fit Fit
	taken(&fit.Conflicts, "check script", d.CheckScripts, name)
	if !v.NeedsServer() && !v.HasProbes() {
		return fit
	}

	for _, instance := range slices.Sorted(maps.Keys(d.VRRPInstances)) {
		if _, tracks := d.VRRPInstances[instance].TrackScripts[name]; !tracks {
			continue
		}
		if kind, vip := v.probeOf(d.VRRPInstances[instance].VIPs()); kind != "" {
			fit.Conflicts.add("/"+kind+"/address", probesOwnVIP, name, vip, instance)
		}
		if v.NeedsServer() {
			fit.Conflicts.add("/command", "%s and %s refer to a real server, and VRRP instance %q, which tracks the script, "+
				"has none: use literal values, or a separate script for the health check", serverAddress, serverPort, instance)
		}
	}
	return fit
}

func (d Desired) fitHealthCheck(fit *Fit, check *HealthCheck) {
	if check == nil || check.Script == nil {
		return
	}
	refer(fit, "/health_check/script/name", "check script", d.CheckScripts, check.Script.Name)
}

// FitRealServer reports how a real server would fit the other objects.
func (d Desired) FitRealServer(key ServerKey, v RealServer) Fit {
	fit := d.fitServer(key, v)
	fit.Conflicts = append(d.ownedByGroup(key.VirtualServer), fit.Conflicts...)
	return fit
}

func (d Desired) fitServer(key ServerKey, v RealServer) Fit {
	var fit Fit
	service, ok := d.VirtualServers[key.VirtualServer]
	if !ok {
		refer(&fit, "/virtual_server", "virtual server", d.VirtualServers, key.VirtualServer)
		return fit
	}

	fit.Conflicts = append(service.Admit(key.Address, v), d.unsynced(service, key.Address.Addr())...)
	fit.Conflicts = append(fit.Conflicts, d.AnycastConflicts(key.String(), v)...)
	d.fitHealthCheck(&fit, v.HealthCheck)
	return fit
}
