package recommended

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// statelessDrain lets the connections to a proxy finish.
	statelessDrain = spec.Duration(5 * time.Minute)
	// lastResortWeight takes any priority down to 1.
	lastResortWeight = -253
)

// group is a sync group, or an instance without one.
type group struct {
	spec.Desired
	facts    Facts
	services *census
	members  []spec.VRRPInstance
	service  LocalService
	// isLocal means that a program on the directors serves the VIPs, or may.
	isLocal bool
	// balances means that a virtual server is on the VIPs.
	balances bool
	// hasPartner means that another agent is a member. During a migration, a known director still leaves its part to keepalived.
	hasPartner bool
}

func groupOf(d spec.Desired, names []string, facts Facts, services *census) group {
	g := group{Desired: d, facts: facts, services: services, service: LocalServiceOf(d, names, facts)}
	for _, name := range names {
		v := d.VRRPInstances[name]
		g.members = append(g.members, v)

		// A firewall mark may match none of the VIPs.
		g.balances = g.balances || services.followed.has(name) || slices.ContainsFunc(v.VIPs(), services.addresses.has)
	}

	hasPorts := g.some(func(v spec.VRRPInstance) bool { return len(v.ServicePorts) > 0 })
	g.isLocal = g.service.Tracked || g.service.Undecided || hasPorts

	isOnlyHere := func(name string) bool { return d.Ownerships.Get(spec.KindVRRPInstance, name).HasOneDirector() }
	g.hasPartner = facts.HasPartners && !slices.ContainsFunc(names, isOnlyHere)
	return g
}

func (g group) some(matches func(spec.VRRPInstance) bool) bool {
	return slices.ContainsFunc(g.members, matches)
}

func (g group) derive(instance string, v spec.VRRPInstance) spec.DerivedInstance {
	if !v.Recommended {
		return spec.DerivedInstance{}
	}
	derived := spec.DerivedInstance{Reasons: spec.Reasons{}}

	if facts, reason := g.yieldOn(); facts != nil {
		derived.YieldOn, derived.Reasons["/yield_on"] = facts, reason
	}
	if timeout, reason := g.drainTimeout(); timeout != nil {
		derived.DrainTimeout, derived.Reasons["/drain_timeout"] = timeout, reason
	}
	if v.TrackPrimaryInterface == nil && HasAdvertLink(v) && g.facts.ReachedApart[instance] {
		derived.TrackPrimaryInterface = new(false)
		derived.Reasons["/track_primary_interface"] = "the link only carries adverts, and a direct cable loses its carrier with the other director"
	}
	if derived.IsGateway = g.needsEveryLink(v); derived.IsGateway {
		derived.Reasons["/excluded_addresses"] = "a gateway cannot forward without the links of all its addresses"
	}
	if derived.WithoutSSH = g.withoutSSH(v); derived.WithoutSSH != nil {
		derived.Reasons["/accept_mode"] = "the clients of a virtual server must not reach the director's SSH server"
	}

	for name, tracker := range v.TrackScripts {
		script, at := g.CheckScripts[name], "/track_scripts/"+name

		if proves, reason := g.provesService(tracker, script); reason != "" {
			derived.ProvesService = with(derived.ProvesService, name, proves)
			derived.Reasons[at+"/proves_service"] = reason
		}
		if tracker.WeightOmitted && testsService(g.Desired, tracker, script, g.facts) && !tracker.Inverse && g.mayHoldAsLastResort() {
			derived.Weights = with(derived.Weights, name, lastResortWeight)
			derived.Reasons[at+"/weight"] = "if the check fails on all directors, it may be wrong, so one keeps the VIPs"
		}
	}
	return derived
}

func with[V bool | int | Survey](m map[string]V, key string, value V) map[string]V {
	if m == nil {
		m = map[string]V{}
	}
	m[key] = value
	return m
}

// HasAdvertLink reports whether a recommended instance uses its interface for nothing but adverts. Without any VIP, hooks move the
// addresses, and nothing shows which link they use.
func HasAdvertLink(v spec.VRRPInstance) bool {
	_, isTracked := v.TrackInterfaces[v.Interface]
	routesThere := slices.ContainsFunc(v.Routes(), func(r spec.VirtualRoute) bool { return !r.AnyInterface && r.Interface == v.Interface })

	isOnlyForAdverts := len(v.VIPs()) > 0 && len(v.AddressesOn()[v.Interface]) == 0 && !routesThere
	return v.Recommended && !isTracked && isOnlyForAdverts
}

func isOwner(v spec.VRRPInstance) bool { return v.Priority == spec.OwnerPriority }

// yieldOn returns nil unless any working backup can take the clients. The backup of an unknown service may be a replica.
// A fact of one member applies to the whole group, and so does an explicit list.
func (g group) yieldOn() (facts []string, reason string) {
	isDecided := g.some(func(v spec.VRRPInstance) bool { return v.YieldOn != nil })
	if isDecided || g.some(isOwner) {
		return nil, ""
	}

	both := []string{spec.YieldOnNetwork, spec.YieldOnService}
	switch {
	case g.service.hasPrimary:
		return append(both, spec.YieldOnSuperseded), "a check script selects the primary database"
	case g.service.hasRole:
		return both, "a check script selects the role of a database"
	case g.service.IsStateless():
		return both, "the check scripts test a stateless service"
	case g.isLocal:
		return nil, ""
	case g.balances:
		return []string{spec.YieldOnNetwork}, "the VIPs only have virtual servers"
	case g.routes():
		return []string{spec.YieldOnNetwork}, "the VIPs are those of a gateway"
	}
	return nil, ""
}

// routes reports whether the group connects networks. A sync group or a ping alone is no proof: an unchecked database can have both.
func (g group) routes() bool {
	return g.spansInterfaces() || g.forwards() && len(g.VirtualServers) == 0
}

// needsEveryLink is false beside a service, which a director can provide on its other VIPs. It must stay able to take those over.
func (g group) needsEveryLink(v spec.VRRPInstance) bool {
	hasSideLink := slices.ContainsFunc(v.ExcludedAddresses, func(a spec.ExcludedAddress) bool {
		return a.Interface != "" && a.Interface != v.Interface
	})
	return hasSideLink && !g.isLocal && (!g.balances || g.forwards())
}

func (g group) spansInterfaces() bool {
	interfaces := map[string]bool{}
	for _, v := range g.members {
		for iface := range v.AddressesOn() {
			interfaces[iface] = true
		}
	}
	return len(interfaces) > 1
}

func (g group) forwards() bool {
	sysctls := sysctlsOf(g.Desired)
	return isOn(sysctls.IPForward) || isOn(sysctls.IPv6Forward)
}

func isOn(setting *bool) bool { return setting != nil && *setting }

// drainTimeout returns nil without a local service, and beside keepalived, which cannot forward connections. A drain never affects
// the ports of virtual servers.
func (g group) drainTimeout() (_ *spec.Duration, reason string) {
	isDecided := g.some(func(v spec.VRRPInstance) bool { return v.DrainTimeout != nil })

	switch {
	case isDecided, !g.isLocal, !g.hasPartner, !g.facts.CanDrain:
		return nil, ""
	case g.service.IsStateless():
		return new(statelessDrain), "the connections to a stateless service can finish on the former active director"
	}
	return new(spec.Duration(0)), "the service may be a database, whose clients must not keep writing to a former primary"
}

// provesService returns no reason if the default of Track.Proves stands.
func (g group) provesService(tracker spec.Track, script spec.CheckScript) (proves bool, reason string) {
	switch {
	case tracker.ProvesService != nil, tracker.Inverse:
		return false, ""
	case NeedsClassification(tracker, script) && ChecksStateless(script):
		return true, "the process is that of a stateless service"

	// Without a weight, a failure is a fault, in which the director really cannot serve.
	case tracker.Weight != 0 && probesOtherHost(g.Desired, script, g.facts):
		return false, "the script probes another host, so only its weight counts"
	}
	return false, ""
}

// mayHoldAsLastResort reports whether the lowest priority moves the VIPs as surely and as soon as a fault does.
func (g group) mayHoldAsLastResort() bool {
	needsFault := func(v spec.VRRPInstance) bool {
		return isOwner(v) || v.Priority == 1 || !v.Preempt || v.PreemptDelay > 0 || runsProgramIn(v.Notify, string(spec.InstanceFault))
	}
	return g.service.IsStateless() && g.hasPartner && !g.some(needsFault)
}

// runsProgramIn reports whether a hook may rely on a state of failure, for example to restart a service or to withdraw a route. A
// webhook is usually an alert.
func runsProgramIn(hooks map[string]spec.Hook, state string) bool {
	for _, hook := range hooks {
		if hook.Webhook == nil && hook.Covers(state) {
			return true
		}
	}
	return false
}
