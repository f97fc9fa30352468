package edit

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// EditedService is the label of the service that the edits are about.
const EditedService = "web"

// Service is a virtual server as a client and the kernel should see it.
type Service struct {
	// Label identifies the service across edits.
	Label string
	// Name is the name on the directors.
	Name string
	// Endpoint is where clients connect.
	Endpoint netip.AddrPort
	// Protocol, Scheduler and FirewallMark are the attributes of those names. FirewallMark may be empty.
	Protocol, Scheduler, FirewallMark string
	// SeveralPorts means that the agent marks its packets.
	SeveralPorts bool
	// Follows reports that only the director with the VIP programs the service.
	Follows   bool
	Directors []string
	Servers   []Server
}

// Server is a real server.
type Server struct {
	Address        netip.AddrPort
	Method, Weight string
	Backup         bool
	Directors      []string
}

// Services returns the virtual servers.
func (c Config) Services() (services []Service) {
	for _, label := range c.children("virtual_server") {
		path := "virtual_server." + label
		port := cmp.Or(c.get(path+".port"), c.get("local.port"))
		s := Service{
			Label: label, Name: c.get(path + ".name"),
			Endpoint: netip.MustParseAddrPort(cmp.Or(c.get(path+".address"), c.get("local.vip")) + ":" + port),
			Protocol: cmp.Or(c.get(path+".protocol"), "tcp"), Scheduler: c.get(path + ".scheduler"),
			FirewallMark: c.get(path + ".firewall_mark"), Follows: c.has(path + ".follow"), Directors: c.directorsOf(path),
			SeveralPorts: c.has(path + ".additional_ports"),
		}
		if path == service {
			s.Servers = c.webServers()
		} else {
			s.Servers = []Server{{Address: netip.MustParseAddrPort(sideServer + ":" + port), Method: "dr", Weight: "1", Directors: s.Directors}}
		}
		services = append(services, s)
	}
	return services
}

// Targets returns what clients connect to, by label: the TCP services, or the directors' own web server.
func (c Config) Targets() map[string]Service {
	targets := map[string]Service{}
	if c.layout.Topology.ServesLocally() {
		targets[EditedService] = Service{Label: EditedService, Endpoint: netip.MustParseAddrPort(c.get("local.vip") + ":80")}
	}
	for _, s := range c.Services() {
		if s.Protocol == "tcp" {
			targets[s.Label] = s
		}
	}
	return targets
}

func (c Config) webServers() (all []Server) {
	for _, path := range c.resources("real_server") {
		owner := path
		if c.grouped() {
			owner = group
		}
		all = append(all, Server{
			Address: netip.MustParseAddrPort(c.serverAddress(path)), Method: c.inherited(path, "forwarding_method"),
			Weight: c.get(path + ".weight"), Backup: c.get(path+".backup") == "true", Directors: c.directorsOf(owner),
		})
	}
	return all
}

func (c Config) serverAddress(path string) string {
	return c.get(path+".address") + ":" + c.get(path+".port")
}

// inherited returns an attribute of a real server that defaults to that of its service.
func (c Config) inherited(server, attribute string) string {
	return cmp.Or(c.get(server+"."+attribute), c.get(service+"."+attribute))
}

// Objects returns the sorted objects that a director should store, such as "virtual_server web" and
// "real_server web/192.0.2.21:80".
func (c Config) Objects(director string) (objects []string) {
	for _, kind := range append([]string{"ipvs_settings"}, namedKinds...) {
		for _, path := range c.resources(kind) {
			if slices.Contains(c.directorsOf(path), director) {
				objects = append(objects, strings.TrimSpace(kind+" "+c.get(path+".name")))
			}
		}
	}
	for _, s := range c.Services() {
		for _, server := range s.Servers {
			if slices.Contains(server.Directors, director) {
				objects = append(objects, "real_server "+s.Name+"/"+server.Address.String())
			}
		}
	}
	slices.Sort(objects)
	return objects
}

// Companions returns the labels of the other services that move with the web service.
func (c Config) Companions() []string {
	return slices.DeleteFunc(c.children("virtual_server"), func(label string) bool {
		return label == EditedService || c.has("vrrp_instance."+label)
	})
}

// Carriers returns the directors that may hold or announce the VIP of the web service.
func (c Config) Carriers() []string {
	if c.has(anycast) {
		return c.directorsOf(anycast)
	}
	return c.directorsOf(instance)
}

// DetectionTime returns how long the health checks take to notice that every probe is rejected.
func (c Config) DetectionTime() (longest time.Duration) {
	for _, owner := range append(c.resources("real_server"), service, proxyScript, roleScript) {
		if !within(owner, "check_script") {
			owner += ".health_check"
		}
		if interval, err := time.ParseDuration(c.get(owner + ".interval")); err == nil {
			longest = max(longest, interval*time.Duration(number(c.get(owner+".fall"))))
		}
	}
	return longest
}

// TakeoverTime returns how long the protocol takes to move traffic away from a director that has fallen silent.
func (c Config) TakeoverTime() time.Duration {
	if c.has(anycast) {
		return c.duration("bgp_peer.r1.hold_time", "9s") + c.duration("bgp_peer.r1.graceful_restart", "0s") + time.Second
	}
	return 4 * c.AdvertInterval()
}

// AdvertInterval returns the time between two adverts of the web service's instance.
func (c Config) AdvertInterval() time.Duration {
	return c.duration(instance+".advertisement_interval", "1s")
}

func (c Config) duration(path, otherwise string) time.Duration {
	d, _ := time.ParseDuration(cmp.Or(c.get(path), otherwise)) // only mistakes are invalid
	return d
}

// Carrier returns the API path of the VRRP instance or anycast address of the web service.
func (c Config) Carrier() string {
	if c.has(anycast) {
		return "/v1/anycast-addresses/" + c.get(anycast+".name")
	}
	return "/v1/vrrp-instances/" + c.get(instance+".name")
}

// HMACKey returns the secret of the VRRP instance's first key, or "".
func (c Config) HMACKey() string { return c.get(instance + `.auth_hmac.keys.("1").secret_wo`) }

// Sets reports whether the configuration sets an attribute, such as "virtual_server.web.follow".
func (c Config) Sets(path string) bool { return c.has(path) }

// Preempts reports whether the VRRP instance has preemption on.
func (c Config) Preempts() bool { return c.get(instance+".preempt") != "false" }

// SyncsConnections reports whether every director learns the connections of the others.
func (c Config) SyncsConnections() bool {
	configured := c.has(settings+".connection_sync") && len(c.directorsOf(settings)) == len(c.layout.Topology.Directors())
	return configured || c.DerivesSync()
}

// DerivesSync reports whether the connections are synced over the directors' APIs.
func (c Config) DerivesSync() bool {
	return c.layout.Topology.canDeriveSync() && !c.has(settings+".connection_sync") && !c.HasPlainService()
}

// HasPlainService reports whether a virtual server has recommended = false.
func (c Config) HasPlainService() bool {
	return slices.ContainsFunc(c.resources("virtual_server"), func(path string) bool { return c.get(path+".recommended") == "false" })
}

// KeepsOnlyPersistentClients reports whether the web service has persistence, and all its servers have weight 0.
func (c Config) KeepsOnlyPersistentClients() bool {
	return c.has(service+".persistence") && !slices.ContainsFunc(c.webServers(), func(s Server) bool { return s.Weight != "0" })
}

// PresumesHealth reports whether a server of the web service counts as healthy until its checks fail.
func (c Config) PresumesHealth() bool {
	return slices.ContainsFunc(c.resources("real_server"), func(s string) bool { return c.inherited(s, "initial_state") == "up" })
}

// ProxyInstance returns the name of the VRRP instance whose VIP follows the directors' own proxies or databases, or "".
func (c Config) ProxyInstance() string {
	if !c.layout.Topology.ServesLocally() {
		return ""
	}
	return c.get(instance + ".name")
}

// RouterID returns the BGP identifier that is configured for a director's session with router r1, or "".
func (c Config) RouterID(director string) string { return c.get("bgp_peer.r1.router_ids." + director) }

func (c Config) directorsOf(path string) []string {
	if members := c.children(path + ".members"); members != nil {
		return members
	}
	if names := c.get(path + ".directors"); names != "" && !c.has(path+".for_each") {
		return strings.Split(strings.Trim(names, `["]`), `", "`)
	}
	return c.layout.Topology.Directors()
}

func list(names []string) string { return `["` + strings.Join(names, `", "`) + `"]` }

// AddsServingServer reports whether a server of the web service gets its first weight.
func AddsServingServer(from, to Config) bool {
	return slices.ContainsFunc(to.webServers(), func(s Server) bool {
		return s.Weight != "0" && !slices.ContainsFunc(from.webServers(), func(old Server) bool { return old.Address == s.Address && old.Weight != "0" })
	})
}
