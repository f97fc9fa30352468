package keepalived

import (
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file reconciles keepalived's behavior with what the directors derive for omitted attributes. Afterward, the objects are
// those that the provider sends for the output.

// keepMeaning specifies what keepalived does wherever a derived value would decide differently about a server or a VIP.
func (c *configuration) keepMeaning() {
	c.recommendRouters()
	c.keepRouters(c.routers)
	c.excuseIdleWeights()

	for _, b := range c.services {
		b.recommendUnless(b.onePacketConflict(), b.sorryServerConflict(), b.probeConflict(), b.persistenceConflict())
	}

	_, derived := recommended.Derive(c.desired(), recommended.Usual())
	for _, b := range c.services {
		b.keep(derived.Services[b.name])
	}
}

// recommendRouters omits the values of each instance that equal those of plain VRRP.
func (c *configuration) recommendRouters() {
	for _, r := range c.routers {
		r.Recommended = true
		if r.ChecksumCompatibility == spec.ChecksumRFC9568 {
			r.ChecksumCompatibility = ""
		}
		if r.Accepts() {
			r.AcceptMode = nil
		}
		r.TrackScripts, r.TrackInterfaces = withoutZeroWeights(r.TrackScripts), withoutZeroWeights(r.TrackInterfaces)
	}
}

func withoutZeroWeights(tracks map[string]spec.Track) map[string]spec.Track {
	tracks = maps.Clone(tracks)
	for name, t := range tracks {
		t.WeightOmitted = t.Weight == 0
		tracks[name] = t
	}
	return tracks
}

// keepRouters turns off the yield_on, the weights and the closed SSH port that any director would derive for some virtual routers.
func (c *configuration) keepRouters(routers []*router) {
	var all []recommended.Values
	for _, d := range c.directors {
		_, derived := recommended.Derive(c.desiredOn(d.name), recommended.Usual())
		all = append(all, derived)
	}

	for _, r := range routers {
		for _, derived := range all {
			r.keep(derived.Instances[r.name])
		}
	}
}

func (r *router) keep(derived *spec.DerivedInstance) {
	if derived == nil {
		return
	}

	if derived.YieldOn != nil {
		r.YieldOn = []string{}
	}
	if derived.WithoutSSH != nil {
		r.AcceptMode = new(true)
	}
	for name := range derived.Weights {
		tracker := r.TrackScripts[name]
		tracker.WeightOmitted = false
		r.TrackScripts[name] = tracker
	}
}

// excuseIdleWeights sets yield_on = [] where the plan would otherwise reject weights that never move the VIPs.
func (c *configuration) excuseIdleWeights() {
	running, _ := recommended.Derive(c.desired(), recommended.Usual())

	for _, r := range c.routers {
		v := running.VRRPInstances[r.name]
		_, areSmall := serving.FindSmallWeights(v, r.priorities())
		isJudged := len(r.members) > 1 && v.SyncGroup == "" && len(v.TrackScripts) > 0
		if isJudged && v.YieldOn == nil && (areSmall || v.HasIdleWeight()) {
			r.YieldOn = []string{}
		}
	}
}

// recommendUnless makes a service recommended if all conflicts are empty.
func (b *mergedService) recommendUnless(conflicts ...string) {
	for _, conflict := range conflicts {
		if conflict != "" {
			b.note(b.at, "recommended = false, because %s", conflict)
			return
		}
	}
	b.Recommended = true
}

// asRecommended returns the virtual server as it would be with recommended.
func (b *mergedService) asRecommended() *spec.VirtualServer {
	v := b.VirtualServer
	v.Recommended = true
	return &v
}

func (b *mergedService) someServer(matches func(spec.RealServer) bool) bool {
	return slices.ContainsFunc(b.servers, func(r *server) bool { return matches(r.RealServer) })
}

func (b *mergedService) onePacketConflict() string {
	if b.SendsAllPacketsToOneServer() {
		return b.Scheduler + " with one_packet sends all packets to one server"
	}
	return ""
}

func (b *mergedService) sorryServerConflict() string {
	if b.TranslatesToLoopback() && b.asRecommended().Validate() != nil {
		return "clients cannot reach a loopback sorry server through nat"
	}
	return ""
}

// probeConflict ignores a single server, which a derived probe never takes out.
func (b *mergedService) probeConflict() string {
	isUnchecked := func(r spec.RealServer) bool { return b.Resolve(r).HealthCheck == nil }
	if len(b.servers) > 1 && b.someServer(isUnchecked) {
		return "probes would take out servers that keepalived does not check"
	}
	return ""
}

// persistenceConflict leaves expire_quiescent_template to the host. An explicit false would override a host that has turned it on.
func (b *mergedService) persistenceConflict() string {
	mayHaveWeight0 := func(r spec.RealServer) bool {
		r = b.Resolve(r)
		isDynamic := r.HealthCheck != nil && r.HealthCheck.Script != nil && r.HealthCheck.Script.DynamicWeight
		return r.Weight == 0 || r.OnFailure == spec.Quiesce || isDynamic
	}
	if b.Persistence != nil && b.someServer(mayHaveWeight0) {
		return "persistent clients would leave a server with weight 0"
	}
	return ""
}

// keep turns off the probes of the VIP and failing open. A checked service always has an on_failure.
func (b *mergedService) keep(derived *spec.DerivedService) {
	if derived == nil {
		return
	}

	probesVIP := func(r *server) bool {
		return recommended.ProbesOf(&b.VirtualServer, r.key(), r.RealServer).VIP != spec.VIPPath{}
	}
	if b.HealthCheck != nil && slices.ContainsFunc(b.servers, probesVIP) {
		b.HealthCheck = copyOf(b.HealthCheck)
		b.HealthCheck.RequireVIP = new(false)
	}
	if derived.FailOpen && b.someServer(b.mayFailOpen) {
		b.FailOpen = &spec.FailOpen{Disabled: true}
	}
}

func (b *mergedService) mayFailOpen(r spec.RealServer) bool {
	return recommended.MayFailOpen(&b.VirtualServer, r)
}

// gains names what the directors derive for the configuration, or returns "".
func (c *configuration) gains() string {
	stored := c.desired()
	running := recommended.DerivationOf(stored, recommended.Usual())
	derived := running.Values
	derivesSync := stored.DerivesSync()
	gained := map[string]bool{}
	gain := func(name string, applies bool) {
		if applies {
			gained[name] = true
		}
	}

	for _, v := range derived.Instances {
		gain("failover after a failure of the service or the router", slices.Contains(v.YieldOn, spec.YieldOnService))
		gain("failover after a failure of the router", slices.Equal(v.YieldOn, []string{spec.YieldOnNetwork}))
		gain("draining or resetting connections when a VIP moves", v.DrainTimeout != nil)
	}
	for _, b := range c.services {
		gain("connection sync", derivesSync(b.VirtualServer))
		gain("forwarding for nat", b.ForwardingMethod == spec.NAT && recommended.DerivesForwarding(stored, &b.VirtualServer, false))

		if v := derived.Services[b.name]; v != nil {
			gain("probes of the servers", len(b.servers) > 1 && (v.Probe || v.ProbeVIP && b.HealthCheck != nil))
			gain("failing open", v.FailOpen && b.someServer(b.mayFailOpen))
			gain("a reachable sorry server", v.SorryMethod != "")
		}
	}
	for _, s := range running.Survey.IPVSSysctls() {
		gain("safer IPVS sysctls", s.LeftOut == "")
	}

	return joinNames(slices.Sorted(maps.Keys(gained)))
}

// desired returns the objects of all directors, without real servers. An instance has its highest priority, which reveals an
// address owner.
func (c *configuration) desired() spec.Desired {
	d := c.desiredOn("")
	for _, r := range c.routers {
		v := r.VRRPInstance
		v.Priority = slices.Max(r.priorities())
		d.VRRPInstances[r.name] = v
	}
	for _, b := range c.services {
		d.VirtualServers[b.name] = b.VirtualServer
	}
	return d
}

// desiredOn returns the objects of one director, without real servers.
func (c *configuration) desiredOn(director string) spec.Desired {
	d := spec.Desired{
		VRRPInstances:  map[string]spec.VRRPInstance{},
		VirtualServers: map[string]spec.VirtualServer{},
		CheckScripts:   map[string]spec.CheckScript{},
		IPVSSettings:   c.settings,
	}

	for _, r := range c.routers {
		for _, m := range r.members {
			if m.director == director {
				d.VRRPInstances[r.name] = r.on(m)
			}
		}
	}
	for _, b := range c.services {
		if slices.Contains(b.directors, director) {
			d.VirtualServers[b.name] = b.VirtualServer
		}
	}
	for _, s := range c.scripts {
		d.CheckScripts[s.name] = s.CheckScript
	}
	return d
}
