package keepalived

import (
	"cmp"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// keepalived's defaults.
const (
	defaultLoop    = spec.Duration(time.Minute)
	defaultTimeout = spec.Duration(5 * time.Second)
)

// completeIPVS applies keepalived's post-parse rules, and expands each group into one service per address.
func (d *director) completeIPVS() {
	var all []*service
	groups := d.addressGroups()
	for _, v := range d.services {
		if len(v.servers) == 0 {
			d.remarks = append(d.remarks, v.remarks...)
			d.omit(v.at, "omitted: it has no real servers, and keepalived ignores it")
			continue
		}

		v.completeFamily()
		if v.group == "" {
			v.completeOptions([]endpoint{{address: v.Address, port: v.Port, mark: v.FirewallMark}})
			all = append(all, v)
			continue
		}

		var endpoints []endpoint
		if g := groups[v.group]; g != nil {
			g.used, endpoints = true, g.endpoints
		}
		if why := v.joinGroup(endpoints); why != "" {
			d.remarks = append(d.remarks, v.remarks...)
			d.omit(v.at, "omitted, as in keepalived: the group %q %s", v.group, why)
			continue
		}

		v.completeOptions(endpoints)
		for i, e := range endpoints {
			one := v.copyFor(e)
			if i > 0 {
				one.remarks = nil // the first service keeps the remarks
			}
			all = append(all, one)
		}
	}

	d.services = all
	for _, v := range all {
		v.complete(d)
	}

	for _, g := range d.addresses {
		if !g.used {
			d.add(g.at, g.at.shown(true), false, "omitted: no virtual_server uses this group, or an earlier group has its name")
		}
	}
}

// addressGroups returns the virtual_server_group blocks by name. The first one of a name that has addresses applies.
func (d *director) addressGroups() map[string]*addressGroup {
	groups := map[string]*addressGroup{}
	for _, g := range d.addresses {
		if groups[g.name] == nil && len(g.endpoints) > 0 {
			groups[g.name] = g
		}
	}
	return groups
}

// completeFamily takes the family from the servers, if no line has set it.
func (v *service) completeFamily() {
	if s := v.SorryServer; s != nil && !v.admits(s.Address, v.sorry) {
		v.SorryServer = nil
		v.todo(v.sorryAt, "omitted, as in keepalived: the service is %s", v.Family)
	}
	if v.Family != "" || v.group != "" {
		return
	}

	sorryIsIPv4 := v.SorryServer != nil && v.SorryServer.Address.Is4()
	hasIPv4Server := slices.ContainsFunc(v.servers, func(r *server) bool { return r.address.Is4() })
	v.Family = spec.IPv6
	if sorryIsIPv4 || hasIPv4Server {
		v.Family = spec.IPv4
	}
}

// joinGroup takes the family from a group. It returns why keepalived ignores the service, or "".
func (v *service) joinGroup(endpoints []endpoint) string {
	has := map[spec.Family]bool{}
	for _, e := range endpoints {
		if e.mark == 0 {
			e.family = spec.FamilyOf(e.address)
		}
		has[e.family] = true
	}

	switch {
	case len(endpoints) == 0:
		return "has no addresses"
	case has[spec.IPv4] && has[spec.IPv6] && has[""]:
		return "has both families and a firewall mark without one"
	case has[spec.IPv4] && v.Family == spec.IPv6, has[spec.IPv6] && v.Family == spec.IPv4:
		return "is not only " + string(v.Family) + ", as the service is"
	case has[spec.IPv6]:
		v.Family = spec.IPv6
	}
	v.Family = cmp.Or(v.Family, spec.IPv4)
	return ""
}

// completeOptions applies the rules that keepalived has for a virtual_server with all of its endpoints.
func (v *service) completeOptions(endpoints []endpoint) {
	hasAddress := slices.ContainsFunc(endpoints, func(e endpoint) bool { return e.mark == 0 })
	hasMark := slices.ContainsFunc(endpoints, func(e endpoint) bool { return e.mark != 0 })
	hasAllPorts := slices.ContainsFunc(endpoints, func(e endpoint) bool { return e.mark == 0 && e.port == 0 })

	if v.OnePacket && v.Protocol != spec.UDP && hasAddress {
		v.OnePacket = false
		v.note(v.at, "ops has no effect with %s", v.Protocol)
	}
	if v.onlyWhenActive && hasMark {
		v.onlyWhenActive = false
		v.note(v.at.find("ha_suspend"), "keepalived ignores it with a firewall mark")
	}

	if v.Persistence == nil && hasAllPorts {
		v.persist()
		v.note(v.at, "it has persistence, which keepalived enables for a service without a port")
	}
	if v.group != "" && v.Persistence != nil && v.Persistence.PrefixLength != 0 {
		v.note(v.at.find("persistence_granularity"), "keepalived ignores it for a group: to enable it, set prefix_length = %d in persistence", v.Persistence.PrefixLength)
		v.Persistence.PrefixLength = 0
	}

	switch {
	case v.engine == nil:
	case v.Persistence == nil:
		v.note(v.engine, "it has no effect without persistence_timeout")
	default:
		v.Persistence.Engine = v.engine.word(1)
	}

	v.completeSchedulerFlags()
}

func (v *service) completeSchedulerFlags() {
	for _, flag := range v.flags {
		// The kernel has two bits, whose meaning depends on the scheduler.
		name := v.Scheduler + "-fallback"
		if word := flag.words[0]; word == "flag-2" || strings.HasSuffix(word, "-port") {
			name = v.Scheduler + "-port"
		}
		if !slices.Contains(spec.SchedulerFlags(), name) || slices.Contains(v.SchedulerFlags, name) {
			v.note(flag, "it adds nothing with the scheduler %s", v.Scheduler)
			continue
		}
		v.SchedulerFlags = append(v.SchedulerFlags, name)
	}
	slices.Sort(v.SchedulerFlags)
}

// copyFor returns the service for one endpoint of its group. It shares nothing that complete changes.
func (v *service) copyFor(e endpoint) *service {
	one := *v
	one.Address = e.address
	one.Port = e.port
	one.FirewallMark = e.mark
	one.Family = cmp.Or(e.family, v.Family)
	one.remarks = slices.Clone(v.remarks)
	one.SorryServer = copyOf(v.SorryServer)
	one.servers = nil

	for _, r := range v.servers {
		server := *r
		server.remarks = slices.Clone(r.remarks)
		server.checks = nil
		for _, c := range r.checks {
			own := *c
			own.remarks = slices.Clone(c.remarks)
			own.script = copyOf(c.script)
			own.TCP = copyOf(c.TCP)
			own.SMTP = copyOf(c.SMTP)
			own.DNS = copyOf(c.DNS)
			own.UDP = copyOf(c.UDP)
			own.Ping = copyOf(c.Ping)
			server.checks = append(server.checks, &own)
		}
		one.servers = append(one.servers, &server)
	}
	return &one
}

func copyOf[T any](p *T) *T {
	if p == nil {
		return nil
	}
	return new(*p)
}

// completeForwarding sets a server's forwarding method only if it differs from the service's.
func (v *service) completeForwarding() {
	v.ForwardingMethod = cmp.Or(v.ForwardingMethod, spec.NAT)
	if v.ForwardingMethod != spec.Tunnel {
		v.Tunnel = nil
	}

	usual := v.forwarding()
	for _, r := range v.servers {
		switch f := r.forwarding(); {
		case f.method == "":
		case f.method == spec.Tunnel && f.options() != usual.options():
			r.ForwardingMethod = f.method
			r.Tunnel = new(f.options())
		case f.method != usual.method:
			r.ForwardingMethod, r.Tunnel = f.method, nil
		case f.method != spec.Tunnel:
			r.Tunnel = nil
		}
	}

	if v.SorryServer == nil {
		return
	}
	if v.sorryOwn || v.sorry.method != usual.method {
		v.SorryServer.ForwardingMethod = v.sorry.method
	}
	if v.sorry.method == spec.Tunnel && v.sorry.options() != usual.options() {
		v.differ(v.sorryAt, "its tunnel options are omitted: a sorry server has those of its service")
	}
}

func (v *service) complete(d *director) {
	v.completeIdentity()
	v.completeForwarding()
	v.completeServers()
	checks := v.completeChecks(d)
	v.completeFailure(checks)
	v.completeHooks()
	v.completeSorryServer()
	v.completeQuorum()
}

func (v *service) completeIdentity() {
	if v.FirewallMark != 0 {
		if v.protocolSet {
			v.note(v.at, "keepalived ignores the protocol with a firewall mark")
		}
		v.Protocol = spec.TCP
		return
	}
	v.Family = ""
	if !v.protocolSet {
		v.todo(v.at, "it has no protocol, which is UDP for keepalived")
	}
}

// completeServers resolves the ports of real servers, and drops the servers that keepalived drops.
func (v *service) completeServers() {
	seen := map[netip.AddrPort]bool{}
	v.servers = slices.DeleteFunc(v.servers, func(r *server) bool {
		if !r.weighted {
			r.Weight = v.weight
		}

		wanted := v.Port
		if method := r.Method(&v.VirtualServer); r.port == 0 && v.FirewallMark == 0 {
			r.port = wanted
		} else if method != spec.NAT && r.port != wanted {
			v.note(r.at, "it has the port %d, the service's, as with keepalived: %s keeps the port", wanted, method)
			r.port = wanted
		}

		key := netip.AddrPortFrom(r.address, uint16(r.port))
		if seen[key] {
			v.omit(r.at, "omitted, as in keepalived: it is listed twice")
			return true
		}
		seen[key] = true
		return false
	})
}

// completeFailure sets the servers' initial state and the action on failure.
func (v *service) completeFailure(checked bool) {
	if !checked {
		return
	}

	v.InitialState = initialState(v.alpha)
	v.OnFailure = spec.Remove
	if v.inhibit {
		v.OnFailure = spec.Quiesce
		if why := v.whyNoQuiesce(); why != "" {
			v.OnFailure = spec.Remove
			v.todo(v.at, "inhibit_on_failure is omitted: %s", why)
		}
	}

	for _, r := range v.servers {
		if r.alpha != nil && *r.alpha != v.alpha {
			r.InitialState = initialState(*r.alpha)
		}

		if r.inhibit == nil || *r.inhibit == v.inhibit {
			continue
		}
		r.OnFailure = spec.Remove
		if *r.inhibit {
			r.OnFailure = spec.Quiesce
			if why := v.whyNoQuiesce(); why != "" {
				r.OnFailure = ""
				v.todo(r.at, "inhibit_on_failure is omitted: %s", why)
			}
		}
	}

	v.shareServers()
}

// initialState translates keepalived's alpha mode, in which a server is down until its checks pass.
func initialState(alpha bool) spec.InitialState {
	if alpha {
		return spec.InitialDown
	}
	return spec.InitialUp
}

// shareServers moves the settings that all servers share to the service.
func (v *service) shareServers() {
	first := v.servers[0]
	if first.OnFailure != "" && !slices.ContainsFunc(v.servers, func(r *server) bool { return r.OnFailure != first.OnFailure }) {
		v.OnFailure = first.OnFailure
		for _, r := range v.servers {
			r.OnFailure = ""
		}
	}
	if first.InitialState != "" && !slices.ContainsFunc(v.servers, func(r *server) bool { return r.InitialState != first.InitialState }) {
		v.InitialState = first.InitialState
		for _, r := range v.servers {
			r.InitialState = ""
		}
	}
}

// whyNoQuiesce returns the reason why failed servers cannot be quiesced, or "".
func (v *service) whyNoQuiesce() string {
	quiesced := v.VirtualServer
	quiesced.OnFailure = spec.Quiesce
	for _, e := range quiesced.Validate() {
		if e.Pointer == "/on_failure" {
			return e.Detail
		}
	}
	return ""
}

// completeHooks turns notify_up and notify_down of all servers into hooks of the service.
func (v *service) completeHooks() {
	for name, of := range map[string]func(*server) *spec.Hook{
		"server-up":   func(r *server) *spec.Hook { return r.up },
		"server-down": func(r *server) *spec.Hook { return r.down },
	} {
		var hook *spec.Hook
		same := true
		for i, r := range v.servers {
			one := of(r)
			if i == 0 {
				hook = one
			}
			same = same && sameHook(one, hook)
		}
		if !same {
			v.differ(v.at, "notify_up and notify_down differ between its real servers, and are omitted: a single hook on the service is notified of all servers, with the server's address")
			continue
		}
		if hook == nil {
			continue
		}

		if v.Notify == nil {
			v.Notify = map[string]spec.Hook{}
		}
		v.Notify[name] = *hook
		for _, r := range v.servers {
			v.use(r.programs...)
		}
	}
}

func sameHook(a, b *spec.Hook) bool {
	if a == nil || b == nil {
		return a == b
	}
	return spec.Equal(a, b)
}

func (v *service) completeSorryServer() {
	s := v.SorryServer
	if s == nil {
		return
	}

	method := cmp.Or(s.ForwardingMethod, v.ForwardingMethod)
	if s.Port == 0 || method != spec.NAT {
		s.Port = v.Port
	}

	for _, r := range v.servers {
		if r.address == s.Address && r.port == s.Port {
			v.SorryServer = nil
			v.todo(v.sorryAt, "omitted, because it is one of the real servers: when all checks fail, no server responds; use another host")
			return
		}
	}
}

func (v *service) completeQuorum() {
	sum := 0
	for _, r := range v.servers {
		sum = min(sum+r.Weight, math.MaxInt32)
	}

	if v.Quorum.Weight > max(1, sum) {
		v.note(v.at, "its quorum is %d, the sum of all weights, as with keepalived", sum)
		v.Quorum.Weight = max(1, sum)
	}
	if v.Quorum.Hysteresis >= v.Quorum.Weight {
		v.note(v.at, "its hysteresis is %d, as with keepalived: it is less than the quorum", v.Quorum.Weight-1)
		v.Quorum.Hysteresis = v.Quorum.Weight - 1
	}
}

func short(d spec.Duration) string { return shortened(d.String()) }

func itoa(n int) string { return fmt.Sprint(n) }
