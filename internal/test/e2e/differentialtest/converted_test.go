package differentialtest

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const director = "d1"

// The attributes of resources that the API objects lack.
type (
	named struct {
		Name string `json:"name"`
	}
	instanceExtra struct {
		Name     string   `json:"name"`
		Password *string  `json:"auth_pass_wo"`
		Peers    []string `json:"additional_unicast_peers"`
		Members  map[string]struct {
			Priority int    `json:"priority"`
			Source   string `json:"unicast_address"`
		} `json:"members"`
	}
	serviceExtra struct {
		Name string `json:"name"`
		// Scheduler is empty for the provider's default, which is not that of the API.
		Scheduler string `json:"scheduler"`
	}
	serverExtra struct {
		Service string     `json:"virtual_server"`
		Address netip.Addr `json:"address"`
		Port    uint16     `json:"port"`
	}
	settingsExtra struct {
		Timeouts spec.IPVSTimeouts `json:"connection_timeouts"`
	}
	instance = resource[spec.VRRPInstance, instanceExtra]
)

// convertedFacts returns what agents do with a converted configuration.
func convertedFacts(t *testing.T, main string) facts {
	t.Helper()
	f, found := facts{}, evaluate(t, main)
	scripts := map[string]spec.CheckScript{}
	for _, s := range decode[spec.CheckScript, named](t, found["lvs_check_script"]) {
		scripts[s.extra.Name] = s.spec
	}
	instances := decode[spec.VRRPInstance, instanceExtra](t, found["lvs_vrrp_instance"])
	for _, v := range instances {
		own := f.of(object{owner: v.extra.Name})
		own.convertedInstance(v)
		own.convertedTracking(v, instances)
		for name := range v.spec.TrackScripts {
			s := scripts[name]
			f.of(object{owner: name}).setAll(hasScript, "true", "script_command", commandLine(s.Command), "script_interval", text(s.Interval.Std()),
				"script_timeout", text(s.Timeout.Std()), "script_rise", text(s.Rise), "script_fall", text(s.Fall))
		}
	}
	for _, s := range decode[spec.IPVSSettings, settingsExtra](t, found["lvs_ipvs_settings"]) {
		own := f.of(object{owner: global})
		if sync := s.spec.ConnectionSync; sync != nil {
			own.set("sync", strings.Join([]string{sync.Interface, sync.Follow, text(sync.SyncID), text(sync.Port), text(sync.TTL)}, " "))
		}
		for field, d := range map[string]*spec.Duration{"tcp_timeout": s.extra.Timeouts.TCP, "tcp_fin_timeout": s.extra.Timeouts.TCPFin} {
			if d != nil {
				own.set(field, text(int(d.Std().Seconds())))
			}
		}
	}
	servers := decode[spec.RealServer, serverExtra](t, found["lvs_real_server"])
	for _, v := range decode[spec.VirtualServer, serviceExtra](t, found["lvs_virtual_server"]) {
		v.spec.Scheduler = cmp.Or(v.extra.Scheduler, recommended.Scheduler)
		e := endpoint{string(v.spec.Protocol), netip.AddrPortFrom(v.spec.Address, uint16(v.spec.Port)), int(v.spec.FirewallMark), v.spec.Family == spec.IPv6}
		own := f.of(e.object())
		own.convertedService(e, &v.spec)
		for _, r := range servers {
			if r.extra.Service == v.extra.Name {
				own.convertedServer(e, &v.spec, r, scripts)
			}
		}
	}
	return f
}

// commandLine formats a command as keepalived's dump does.
func commandLine(command []string) string {
	if len(command) == 0 {
		return ""
	}
	return "'" + strings.Join(command, "' '") + "'"
}

func (f fields) convertedInstance(r instance) {
	v, member, authentication := &r.spec, r.extra.Members[director], "none"
	if r.extra.Password != nil {
		authentication = "SIMPLE_PASSWORD"
	}
	f.setAll(hasInstance, "true", "interface", v.Interface, "version", text(v.Version), "router_id", text(v.VirtualRouterID), "priority", text(member.Priority),
		"advert_int", text(v.AdvertisementInterval.Std()), "sync_group", v.SyncGroup, "preempt", text(v.Preempt), "preempt_delay", text(v.PreemptDelay.Std()),
		"accept", text(v.Accepts()), "authentication", authentication, "garp_delay", text(v.GARP.Delay.Std()), "garp_repeat", text(v.GARP.Repeat),
		"garp_refresh", text(v.GARP.Refresh.Std()), "garp_refresh_repeat", text(v.GARP.RefreshRepeat), "virtual_mac", text(v.VirtualMAC),
		"dont_track_primary", text(v.TrackPrimaryInterface != nil && !*v.TrackPrimaryInterface), "down_timer_adverts", "3")
	for _, r := range v.Rules() {
		f.addRule(r)
	}
	for name, hook := range v.Notify {
		target := f
		name, ofGroup := strings.CutPrefix(name, "group-")
		if ofGroup {
			target.owner = v.SyncGroup
		}
		target.addToSet("notify", "", name+"="+commandLine(hook.Command))
	}
	var advertised []netip.Addr
	for _, p := range v.VirtualAddresses {
		advertised = append(advertised, p.Addr())
		f.addAddress(p, v.InterfaceOf(p), "global", v.AddressOptions[p].Label)
	}
	f.set("advertised", addressList(advertised))
	for _, x := range v.ExcludedAddresses {
		f.addAddress(x.Address, cmp.Or(x.Interface, v.Interface), "global", x.Label)
	}
	for _, route := range v.Routes() {
		via := ""
		if route.Via.IsValid() {
			via = route.Via.String()
		}
		if route.AnyInterface {
			route.Interface = interfaceOf(via)
		}
		f.addRoute(route.Destination, string(route.Type), via, route.Interface, route.Metric, route.Table, "")
	}
	if len(r.extra.Peers) > 0 {
		f.setAll("peers", sortedSet(r.extra.Peers), "unicast_source", member.Source, "unicast_ttl", text(v.UnicastTTL),
			"min_ttl", text(cmp.Or(v.UnicastMinimumTTL, v.UnicastTTL)), "max_ttl", "255")
	}
}

// convertedTracking includes what an agent adds: it tracks the interfaces of VIPs, and the members of a sync group share
// the lowest priority, so a weight acts as in keepalived only if all of them have it.
func (f fields) convertedTracking(r instance, instances []instance) {
	for field, of := range map[string]func(instance) map[string]spec.Track{
		"track_interface": func(v instance) map[string]spec.Track { return v.spec.TrackInterfaces },
		"track_script":    func(v instance) map[string]spec.Track { return v.spec.TrackScripts },
	} {
		for name, track := range of(r) {
			value := tracking(track.Weight, track.Inverse)
			if track.Weight != 0 && r.spec.SyncGroup != "" &&
				slices.ContainsFunc(instances, func(o instance) bool { return o.spec.SyncGroup == r.spec.SyncGroup && of(o)[name] != track }) {
				value += " for the whole group"
			}
			f.setItem(field, name, value)
		}
	}
	for _, p := range r.spec.VirtualAddresses {
		if on := r.spec.InterfaceOf(p); on != r.spec.Interface && r.spec.TrackInterfaces[on].Weight == 0 {
			f.addToSet("track_interface", on, tracking(0, false))
		}
	}
}

func tunnelOf(method spec.ForwardingMethod, o spec.TunnelOptions) string {
	if method != spec.Tunnel {
		return ""
	}
	return string(o.Type) + " " + text(o.Port) + " " + text(o.Checksum == spec.Checksum)
}

func (f fields) convertedService(e endpoint, v *spec.VirtualServer) {
	persistence, granularity := *cmp.Or(v.Persistence, &spec.Persistence{}), ""
	if bits := persistence.PrefixLength; bits != 0 {
		if granularity = text(bits); v.AddressFamily() == spec.IPv4 {
			granularity = net.IP(net.CIDRMask(bits, 32)).String()
		}
	}
	f.setAll(hasService, "true", "scheduler", v.Scheduler, "flags", sortedSet(v.SchedulerFlags), "one_packet", text(v.OnePacket),
		"persistence", text(persistence.Timeout.Std()), "granularity", granularity, "quorum", text(v.Quorum.Weight)+" "+text(v.Quorum.Hysteresis),
		"quorum_up", commandLine(v.Notify["quorum-up"].Command), "quorum_down", commandLine(v.Notify["quorum-down"].Command))
	if s := v.SorryServer; s != nil {
		method := cmp.Or(s.ForwardingMethod, v.ForwardingMethod)
		f.setAll("sorry", s.Address.String()+" "+serverPort(e, string(method), s.Port)+" "+string(method), "sorry_tunnel", tunnelOf(method, new(spec.RealServer).TunnelOptions(v)))
	}
}

func (f fields) convertedServer(e endpoint, v *spec.VirtualServer, server resource[spec.RealServer, serverExtra], scripts map[string]spec.CheckScript) {
	r, at := v.Resolve(server.spec), netip.AddrPortFrom(server.extra.Address, server.extra.Port)
	f.server = at.Addr().String()
	method, h := r.Method(v), r.HealthCheck
	f.setAll(hasServer, "true", "port", text(int(cmp.Or(at.Port(), e.Port()))), "weight", text(r.Weight), "method", string(method), "tunnel", tunnelOf(method, r.TunnelOptions(v)),
		"thresholds", text(r.LowerThreshold)+" -> "+text(r.UpperThreshold), "alpha", text(h != nil && r.InitialState == spec.InitialDown),
		"notify_up", commandLine(v.Notify["server-up"].Command), "notify_down", commandLine(v.Notify["server-down"].Command))
	if h == nil {
		return
	}
	action, _ := v.FailureAction(server.spec)
	check := func(kind string) fields {
		c := f
		c.check = kind
		c.setAll(hasCheck, "true", "interval", text(h.Interval.Std()), "timeout", text(h.Timeout.Std()), "fall", text(h.Fall),
			"on_failure", text(action == spec.Quiesce), "ha_suspend", text(h.OnlyWhenActive))
		if h.Fall > 1 {
			c.set("retry_delay", text(cmp.Or(h.RetryInterval, &h.Interval).Std()))
		}
		return c
	}
	connecting := func(kind string, address netip.Addr, port *int) fields {
		c, target := check(kind), cmp.Or(address, at.Addr()).String()
		if kind != "ping" {
			target += " " + text(*cmp.Or(port, new(int(at.Port()))))
		}
		c.setAll("target", target, "source", h.Source, "mark", text(h.FirewallMark))
		return c
	}
	if c := h.TCP; c != nil {
		connecting("tcp", c.Address, c.Port)
	}
	if c := h.Ping; c != nil {
		connecting("ping", c.Address, nil)
	}
	if c := h.SMTP; c != nil {
		connecting("smtp", c.Address, c.Port).set("helo", c.Hello)
	}
	if c := h.DNS; c != nil {
		connecting("dns", c.Address, c.Port).set("record_type", c.Type)
	}
	if c := h.UDP; c != nil {
		connecting("udp", c.Address, c.Port).setAll("payload", text(len(c.SendHex)/2), "reply", text(len(c.ExpectHex)/2))
	}
	if c := h.Script; c != nil {
		check("script").setAll("command", commandLine(spec.CommandFor(scripts[c.Name].Command, at)), "dynamic", text(c.DynamicWeight))
	}
	if c := h.HTTP; c != nil {
		get := connecting("http", c.Address, c.Port)
		get.set("tls", text(c.TLS != nil))
		for i, request := range append([]spec.AdditionalRequest{{HTTPRequest: c.HTTPRequest}}, c.AdditionalRequests...) {
			get.addRequest(i, request.Path, request.Host, request.ExpectedStatus)
			get.addToRequest(i, "regex", request.ExpectedMatch)
			get.addToRequest(i, "regex_no_match", request.UnexpectedMatch)
			get.addToRequest(i, "digest", string(request.ExpectedDigest))
		}
	}
}
