package serving

import (
	"maps"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Codes of requirements that meant does not know, because only doctor and convert report them.
const (
	codeTrackerUnclassified spec.WarningCode = "tracker_unclassified"
	codeNoServicePorts      spec.WarningCode = "no_service_ports"
	codeNoYield             spec.WarningCode = "no_yield"
	codeNoDrain             spec.WarningCode = "no_drain"
)

// The resources that a Requirement can apply to.
const (
	InstanceResource = "lvs_vrrp_instance"
	ServiceResource  = "lvs_virtual_server"
	SettingsResource = "lvs_ipvs_settings"
)

// Requirement is a setting that a VIP needs for the guarantee.
type Requirement struct {
	Code spec.WarningCode
	// Risk is what happens without the setting.
	Risk string
	// Resource gets the line Attribute = Value, in the entry Tracker of track_scripts if that is set. Value is HCL.
	// All four are empty if no single line meets the requirement.
	Resource, Tracker, Attribute, Value string
	// Decision is what only the operator can know. If it is empty, the line is safe as it is.
	Decision string
	// NeedsAgents means that the setting must wait until no director runs keepalived.
	NeedsAgents bool
}

// Place describes where the line belongs.
func (r Requirement) Place() string {
	if r.Tracker != "" {
		return "the entry " + r.Tracker + " of track_scripts"
	}
	if r.Resource == ServiceResource {
		return "each " + r.Resource + " on the VIPs"
	}
	return r.Resource
}

// Line returns the HCL that meets the requirement.
func (r Requirement) Line() string { return r.Attribute + " = " + r.Value }

// Fix returns the instruction as one sentence.
func (r Requirement) Fix() string {
	if r.Attribute == "" {
		return r.Decision
	}

	fix := "set " + r.Line() + " in " + r.Place()
	if r.Decision != "" {
		fix += ", " + r.Decision
	}
	return fix
}

// Unmet returns what the VIPs of an instance lack for the guarantee, after the directors have derived what they can.
func Unmet(stored spec.Desired, instance string) []Requirement {
	d, _ := recommended.Derive(stored, recommended.Usual())
	return append(unmetBasics(d, instance), unmetLocal(d, instance)...)
}

// balancedOn returns the virtual servers on the VIPs of an instance.
func balancedOn(d spec.Desired, instance string) (all []spec.VirtualServer) {
	v := d.VRRPInstances[instance]
	for _, service := range d.VirtualServers {
		// A firewall mark that follows no instance may match any VIP.
		matchesAnyVIP := !service.Address.IsValid() && service.Follow == ""
		if matchesAnyVIP || service.Follow == instance || includes(v, service.Address) {
			all = append(all, service)
		}
	}
	return all
}

// checksDirector reports whether an instance moves its VIPs for a failure of a director that still sends adverts. A gateway has
// no service to track other than its networks.
func checksDirector(d spec.Desired, instance string) bool {
	return slices.ContainsFunc(d.GroupOf(instance), func(name string) bool {
		v := d.VRRPInstances[name]
		return len(v.TrackScripts)+len(v.TrackInterfaces) > 0 || v.YieldsOn(spec.YieldOnNetwork)
	})
}

func trackerRequirement() Requirement {
	return Requirement{
		Code: spec.WarningNoTracker,
		Risk: "the VIPs stay on a director whose own service has failed",
		Decision: "add an lvs_check_script for that service, and name it in track_scripts; " +
			`on a gateway, set yield_on = ["network"]`,
	}
}

// unmetBasics returns the requirements of any VIP.
func unmetBasics(d spec.Desired, instance string) (all []Requirement) {
	if len(d.VirtualServers) == 0 && !checksDirector(d, instance) {
		return []Requirement{trackerRequirement()}
	}

	var tracksFlows, hasUnsyncedConnections bool
	derivesSync := d.DerivesSync()
	for _, service := range balancedOn(d, instance) {
		tracksFlows = tracksFlows || !service.OnePacket && !service.Recommended
		hasUnsyncedConnections = hasUnsyncedConnections || service.Protocol != spec.UDP && !derivesSync(service)
	}

	var settings spec.IPVSSettings
	if d.IPVSSettings != nil {
		settings = *d.IPVSSettings
	}

	if hasUnsyncedConnections && settings.ConnectionSync == nil {
		all = append(all, Requirement{
			Code:     spec.WarningNoConnectionSync,
			Risk:     "open connections break at a failover",
			Resource: ServiceResource, Attribute: "recommended", Value: "true",
		})
	}

	expiryUnset := settings.Sysctls == nil || settings.Sysctls.ExpireNodestConn == nil
	if tracksFlows && expiryUnset {
		all = append(all, Requirement{
			Code:     spec.WarningPortReuse,
			Risk:     "clients that reuse their source port, such as NFS and busy proxies, stay on a failed real server for minutes",
			Resource: SettingsResource, Attribute: "sysctls", Value: "{ expire_nodest_conn = true }",
		})
	}
	return all
}

// unmetLocal returns the requirements of a VIP that a program on the directors serves, or that is a gateway.
func unmetLocal(d spec.Desired, instance string) []Requirement {
	v, group := d.VRRPInstances[instance], d.GroupOf(instance)
	service := recommended.LocalServiceOf(d, group, recommended.Usual())

	balances := slices.ContainsFunc(group, func(name string) bool { return balancedOn(d, name) != nil })
	onlyBalances := balances && !service.Tracked
	if onlyBalances || !checksDirector(d, instance) {
		return nil
	}

	if !service.Tracked && !service.Undecided {
		if d.GroupYieldsOn(v, spec.YieldOnNetwork) && len(v.ServicePorts) == 0 {
			return nil // a gateway
		}
		return []Requirement{trackerRequirement()}
	}

	all := unclassifiedTrackers(d, v)
	if len(d.ServicePortsOf(instance)) == 0 {
		all = append(all, Requirement{
			Code:     codeNoServicePorts,
			Risk:     "no director tests whether clients can connect to the VIPs",
			Resource: InstanceResource, Attribute: "service_ports", Value: "[PORT]",
			Decision: `with the ports that clients use, such as 443 or "53/udp"; a gateway has none`,
		})
	}
	return slices.Concat(all, missingYield(d, v, service), missingDrain(v, service))
}

func unclassifiedTrackers(d spec.Desired, v spec.VRRPInstance) (all []Requirement) {
	for _, name := range slices.Sorted(maps.Keys(v.TrackScripts)) {
		script := d.CheckScripts[name]
		if !recommended.NeedsClassification(v.TrackScripts[name], script) {
			continue
		}

		r := Requirement{
			Code:     codeTrackerUnclassified,
			Risk:     "the directors do not know whether check script " + name + " tests the service",
			Resource: InstanceResource, Tracker: name, Attribute: "proves_service", Value: "true",
		}
		if !recommended.ChecksStateless(script) {
			r.Decision = "if a director cannot serve while it fails; use false for a maintenance switch or a preference"
		}
		all = append(all, r)
	}
	return all
}

func missingYield(d spec.Desired, v spec.VRRPInstance, service recommended.LocalService) []Requirement {
	facts := slices.Clone(v.YieldOn)
	for _, fact := range []string{spec.YieldOnService, spec.YieldOnNetwork} {
		if !d.GroupYieldsOn(v, fact) {
			facts = append(facts, fact)
		}
	}
	isChosen := v.Recommended && v.YieldOn != nil
	if neverYields := v.Priority == spec.OwnerPriority; neverYields || isChosen || len(facts) == len(v.YieldOn) {
		return nil
	}

	r := Requirement{
		Code:     codeNoYield,
		Risk:     "the VIPs can stay on a director that has lost its service or its router",
		Resource: InstanceResource, Attribute: "yield_on", Value: `["` + strings.Join(facts, `", "`) + `"]`,
		NeedsAgents: true,
	}
	// Any other backup may be a replica, which must not get the writes.
	if !service.IsStateless() {
		r.Decision = "if a tracker proves the service and, for a database, passes only on the primary"
	}
	return []Requirement{r}
}

func missingDrain(v spec.VRRPInstance, service recommended.LocalService) []Requirement {
	if v.DrainTimeout != nil {
		return nil
	}

	r := Requirement{
		Code:     codeNoDrain,
		Risk:     "a planned move of the VIPs leaves open connections hanging",
		Resource: InstanceResource, Attribute: "drain_timeout", Value: `"5m"`,
		NeedsAgents: true,
	}
	// A drain would let clients keep writing to a former primary.
	if !service.IsStateless() {
		r.Value = `"0s"`
		r.Decision = `which resets them, as a database needs; for a proxy, use "5m" to let them finish`
	}
	return []Requirement{r}
}
