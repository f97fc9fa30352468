package keepalived

import (
	"cmp"
	"fmt"
	"math"
	"net/netip"
	"path"
	"reflect"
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

// completeIPVS fills in what keepalived decides when it has read everything, and makes a service of each address of a
// group.
func (d *director) completeIPVS() {
	var all []*service
	for _, v := range d.services {
		if len(v.servers) == 0 {
			d.remarks = append(d.remarks, v.remarks...)
			d.leave(v.at, "left out: it has no real servers, and keepalived ignores it")
			continue
		}
		v.completeFamily()
		if v.group == "" {
			v.completeOptions([]endpoint{{address: v.Address, port: v.Port, mark: v.FirewallMark}})
			all = append(all, v)
			continue
		}
		endpoints := d.endpointsOf(v.group)
		if why := v.joinGroup(endpoints); why != "" {
			d.remarks = append(d.remarks, v.remarks...)
			d.leave(v.at, "left out, as keepalived does: the group %q %s", v.group, why)
			continue
		}
		v.completeOptions(endpoints)
		for i, e := range endpoints {
			one := v.copyFor(e)
			if i > 0 {
				one.remarks = nil // they are with the first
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
			d.add(g.at, g.at.shown(true), false, "left out: no virtual_server uses this group, or an earlier group has its name")
		}
	}
}

// endpointsOf returns the addresses of a virtual_server_group. The first group of a name that has any counts.
func (d *director) endpointsOf(name string) []endpoint {
	for _, g := range d.addresses {
		if g.name == name && len(g.endpoints) > 0 {
			g.used = true
			return g.endpoints
		}
	}
	return nil
}

// completeFamily takes the family from the servers, if no line has set it.
func (v *service) completeFamily() {
	if s := v.SorryServer; s != nil && !v.admits(s.Address, v.sorry) {
		v.SorryServer = nil
		v.look(v.sorryAt, "omitted, as in keepalived: the service is %s", v.Family)
	}
	if v.Family != "" || v.group != "" {
		return
	}
	v.Family = spec.IPv6
	if v.SorryServer != nil && v.SorryServer.Address.Is4() || slices.ContainsFunc(v.servers, func(r *server) bool { return r.address.Is4() }) {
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
	some := func(is func(endpoint) bool) bool { return slices.ContainsFunc(endpoints, is) }
	if v.OnePacket && v.Protocol != spec.UDP && some(func(e endpoint) bool { return e.mark == 0 }) {
		v.OnePacket = false
		v.note(v.at, "ops has no effect with %s", v.Protocol)
	}
	if v.onlyWhenActive && some(func(e endpoint) bool { return e.mark != 0 }) {
		v.onlyWhenActive = false
		v.note(v.at.find("ha_suspend"), "keepalived ignores it with a firewall mark")
	}
	if v.Persistence == nil && some(func(e endpoint) bool { return e.mark == 0 && e.port == 0 }) {
		v.persist()
		v.note(v.at, "it has persistence, as keepalived gives it where there is no port")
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
	one.Address, one.Port, one.FirewallMark, one.Family = e.address, e.port, e.mark, cmp.Or(e.family, v.Family)
	one.remarks, one.SorryServer, one.servers = slices.Clone(v.remarks), copyOf(v.SorryServer), nil
	for _, r := range v.servers {
		server := *r
		server.remarks, server.checks = slices.Clone(r.remarks), nil
		for _, c := range r.checks {
			own := *c
			own.remarks, own.script = slices.Clone(c.remarks), copyOf(c.script)
			own.TCP, own.SMTP, own.DNS, own.UDP, own.Ping = copyOf(c.TCP), copyOf(c.SMTP), copyOf(c.DNS), copyOf(c.UDP), copyOf(c.Ping)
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

// completeForwarding gives a server its own forwarding wherever that is not the service's.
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
			r.ForwardingMethod, r.Tunnel = f.method, new(f.options())
		case f.method != usual.method:
			r.ForwardingMethod, r.Tunnel = f.method, nil
		case f.method != spec.Tunnel:
			r.Tunnel = nil
		}
	}
	if s := v.SorryServer; s != nil && (v.sorryOwn || v.sorry.method != usual.method) {
		s.ForwardingMethod = v.sorry.method
	}
	if v.SorryServer != nil && v.sorry.method == spec.Tunnel && v.sorry.options() != usual.options() {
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
		v.look(v.at, "it has no protocol, which is UDP for keepalived")
	}
}

// completeServers gives real servers the ports that they have, and drops those that keepalived drops.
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
			v.leave(r.at, "left out, as keepalived does: it stands there twice")
			return true
		}
		seen[key] = true
		return false
	})
}

// completeChecks makes one health check of all checks of a server. It belongs to the service where all servers have the
// same one.
func (v *service) completeChecks(d *director) (checked bool) {
	for _, r := range v.servers {
		r.HealthCheck = r.health(v, d)
		v.remarks = append(v.remarks, r.remarks...)
		for _, c := range r.checks {
			v.remarks = append(v.remarks, c.remarks...)
		}
		r.completeAlpha(v)
		checked = checked || r.HealthCheck != nil
	}
	v.unused(&v.remarks)
	for _, r := range v.servers {
		r.unused(&v.remarks)
		for _, c := range r.checks {
			c.unused(&v.remarks)
		}
	}
	if !checked {
		return false
	}
	first := v.servers[0].HealthCheck
	if first != nil && !slices.ContainsFunc(v.servers, func(r *server) bool { return r.HealthCheck == nil || !reflect.DeepEqual(first, r.HealthCheck) }) {
		v.HealthCheck = first
		for _, r := range v.servers {
			r.HealthCheck = nil
		}
	}
	return true
}

// completeAlpha makes a server start as down if any of its checks does.
func (r *server) completeAlpha(v *service) {
	if slices.ContainsFunc(r.checks, func(c *check) bool { return c.alpha != nil }) {
		r.alpha = new(slices.ContainsFunc(r.checks, func(c *check) bool { return c.runs && *cmp.Or(c.alpha, r.alpha, &v.alpha) }))
	}
}

func (r *server) health(v *service, d *director) *spec.HealthCheck {
	var all *spec.HealthCheck
	var included []*check
	for _, c := range r.checks {
		one := c.health(r, v, d)
		switch c.runs = one != nil; {
		case one == nil:
			continue
		case all == nil:
			all = one
		case !addKind(all, one):
			c.leave(c.at, "left out: a server has one check of each kind; write a check script for the second")
			continue
		default:
			if one.Source != all.Source {
				c.differ(c.at, "all checks of a server have one source: %q counts, and not %q", all.Source, one.Source)
			}
			if one.FirewallMark != all.FirewallMark {
				c.differ(c.at, "all checks of a server have one firewall mark: %d counts, and not %d", all.FirewallMark, one.FirewallMark)
			}
			if one.Interval != all.Interval || one.Timeout != all.Timeout || one.Fall != all.Fall {
				all.Interval, all.Timeout, all.Fall = max(all.Interval, one.Interval), max(all.Timeout, one.Timeout), max(all.Fall, one.Fall)
				c.differ(c.at, "all checks of a server have one interval, timeout and fall: %s, %s and %d", short(all.Interval), short(all.Timeout), all.Fall)
			}
		}
		included = append(included, c)
	}
	for _, c := range included {
		c.checkRetryDelay(c.timing.or(r.timing).or(v.timing), all)
	}
	return all
}

// checkRetryDelay reports a check that keepalived repeats at another pace after a failure.
func (c *check) checkRetryDelay(t timing, h *spec.HealthCheck) {
	if *cmp.Or(t.retry, &c.defaults.retries) == 0 {
		return
	}
	t.took(saidRetryDelay)
	delay := *cmp.Or(t.retryDelay, new(cmp.Or(spec.Duration(c.defaults.retryDelay), *cmp.Or(t.loop, new(defaultLoop)))))
	at := cmp.Or(t.said[saidRetryDelay], c.at)
	switch {
	case delay != h.Interval:
		c.look(at, "keepalived retries a failed check after %s (delay_before_retry), and an agent after the interval of %s: "+
			"adjust interval or fall to detect a failure as fast", short(delay), short(h.Interval))
	case at != c.at:
		c.idle(at, "it equals the interval")
	}
}

// addKind puts the kind of one health check into another, unless that has it.
func addKind(all, one *spec.HealthCheck) bool {
	switch {
	case one.TCP != nil && all.TCP == nil:
		all.TCP = one.TCP
	case one.HTTP != nil && all.HTTP == nil:
		all.HTTP = one.HTTP
	case one.SMTP != nil && all.SMTP == nil:
		all.SMTP = one.SMTP
	case one.DNS != nil && all.DNS == nil:
		all.DNS = one.DNS
	case one.UDP != nil && all.UDP == nil:
		all.UDP = one.UDP
	case one.Ping != nil && all.Ping == nil:
		all.Ping = one.Ping
	case one.Script != nil && all.Script == nil:
		all.Script = one.Script
	default:
		return false
	}
	return true
}

// health returns the check as a health check with this kind alone, or nil.
func (c *check) health(r *server, v *service, d *director) *spec.HealthCheck {
	h := c.HealthCheck
	t := c.timing.or(r.timing).or(v.timing)
	h.Interval, h.Timeout, h.Rise, h.OnlyWhenActive = defaultLoop, defaultTimeout, 1, v.onlyWhenActive
	if t.loop != nil {
		h.Interval = *t.loop
	}
	if t.timeout != nil {
		h.Timeout = *t.timeout
	}
	h.Fall = c.defaults.retries + 1
	if t.retry != nil {
		h.Fall = *t.retry + 1
	}
	port := c.port
	switch {
	case port != nil || c.kind == "PING_CHECK" || c.kind == "MISC_CHECK":
	case r.checkPort != 0:
		port = &r.checkPort
	case r.port == 0:
		c.leave(c.at, "left out: it has no port to go to; give it one")
		return nil
	default:
		c.differ(c.at, "it has no port, so keepalived connects to port 0 and always fails: an agent checks port %d", r.port)
	}
	if h.Source = c.sourceInterface; c.sourceAddress.IsValid() {
		if h.Source = c.sourceAddress.String(); c.sourceInterface != "" {
			c.differ(c.at, "bind_if is omitted: a check has an address or an interface as its source, not both")
		}
	}
	// The server's own address and port need not be said, so that one check may be that of all servers.
	if port != nil && *port == r.port {
		port = nil
	}
	if c.address == r.address {
		c.address = netip.Addr{}
	}
	switch {
	case h.TCP != nil:
		h.TCP.Address, h.TCP.Port = c.address, port
	case h.HTTP != nil:
		if !c.completeHTTP(r, v) {
			return nil
		}
		h.HTTP = c.HTTP
		h.HTTP.Address, h.HTTP.Port = c.address, port
	case h.SMTP != nil:
		h.SMTP.Address, h.SMTP.Port = c.address, port
	case h.DNS != nil:
		h.DNS.Address, h.DNS.Port = c.address, port
	case h.UDP != nil:
		h.UDP.Address, h.UDP.Port = c.address, port
	case h.Ping != nil:
		h.Ping.Address = c.address
	default:
		one := c.scriptHealth(h, r, v, d)
		if one != nil {
			t.took(saidLoop)
			t.took(saidRetry)
		}
		return one
	}
	for _, what := range []int{saidLoop, saidTimeout, saidRetry} {
		t.took(what)
	}
	return c.inTime(h)
}

// inTime makes the interval longer than the timeout. keepalived needs no such rule: its interval starts when a check ends.
func (c *check) inTime(h spec.HealthCheck) *spec.HealthCheck {
	const margin = spec.Duration(10 * time.Millisecond)
	if h.Timeout == h.Interval && h.Timeout > margin {
		h.Timeout -= margin
	}
	if h.Timeout >= h.Interval {
		longer := h.Timeout + spec.Duration(time.Second)
		c.differ(c.at, "its interval is %s instead of %s, because it must exceed the timeout of %s: to detect a failure as fast as before, lower both", short(longer), short(h.Interval), short(h.Timeout))
		h.Interval = longer
	}
	return &h
}

// scriptHealth is the health check of a MISC_CHECK, or nil where its program cannot run.
func (c *check) scriptHealth(h spec.HealthCheck, r *server, v *service, d *director) *spec.HealthCheck {
	switch {
	case c.script == nil:
		c.look(c.at, "keepalived ignores it: it runs nothing")
		return nil
	case c.script.shell != "":
		c.leave(c.at, "left out, so the server counts as healthy: %s", needsShell)
		return nil
	}
	if h.Timeout = *cmp.Or(v.loop, new(defaultLoop)); c.limit != nil && *c.limit > 0 {
		h.Timeout = *c.limit
	}
	if len(c.script.command) > 0 {
		c.script.command = forEachServer(c.script.command, r)
	}
	h.Script = &spec.ScriptCheck{Name: d.checkScript(c), DynamicWeight: c.dynamic}
	return c.inTime(h)
}

// checkScript returns the name of the check script for a program with its arguments.
func (d *director) checkScript(c *check) string {
	run := use{program: *c.script, at: c.scriptAt}
	if c.user != nil {
		run.user = userOf(c, c.user, c.user.words[1:])
	}
	for _, s := range d.scripts {
		if s.at == nil && slices.Equal(s.Command, c.script.command) && s.Process == c.script.process.Process {
			if last := s.programs[len(s.programs)-1]; last.user != run.user {
				s.use(run)
			}
			return s.name
		}
	}
	base := c.script.process.Process
	if base == "" {
		base = path.Base(c.script.command[0])
	}
	taken := map[string]bool{}
	for _, s := range d.scripts {
		taken[objectName(s.name)] = true
	}
	s := &script{CheckScript: spec.DefaultCheckScript(), tracked: true}
	s.Timeout = s.Interval
	s.name = unique(objectName(strings.TrimSuffix(path.Base(base), path.Ext(base))), taken)
	s.Command, s.Processes = c.script.command, c.script.process
	s.use(run)
	d.scripts = append(d.scripts, s)
	return s.name
}

// completeHTTP puts the requests together, and reports whether there is one.
func (c *check) completeHTTP(r *server, v *service) bool {
	if len(c.requests) == 0 {
		c.look(c.at, "keepalived ignores it: it has no url with a path")
		return false
	}
	get := *c.HTTP
	get.AdditionalRequests = nil
	for i, request := range c.requests {
		for _, host := range []string{c.host, r.virtualHost, v.virtualHost} {
			if request.Host == "" {
				request.Host = host
			}
		}
		if i == 0 {
			get.HTTPRequest = request
			continue
		}
		get.AdditionalRequests = append(get.AdditionalRequests, spec.AdditionalRequest{HTTPRequest: request})
	}
	c.HTTP = &get
	return true
}

// completeFailure says what becomes of servers before their first check, and when they fail.
func (v *service) completeFailure(checked bool) {
	if !checked {
		return
	}
	v.InitialState, v.OnFailure = spec.InitialUp, spec.Remove
	if v.alpha {
		v.InitialState = spec.InitialDown
	}
	if v.inhibit {
		v.OnFailure = spec.Quiesce
		if why := v.refusesQuiesce(); why != "" {
			v.OnFailure = spec.Remove
			v.look(v.at, "inhibit_on_failure is left out: %s", why)
		}
	}
	for _, r := range v.servers {
		if r.alpha != nil {
			if state := map[bool]spec.InitialState{true: spec.InitialDown, false: spec.InitialUp}[*r.alpha]; state != v.InitialState {
				r.InitialState = state
			}
		}
		if r.inhibit == nil || *r.inhibit == v.inhibit {
			continue
		}
		if r.OnFailure = spec.Remove; *r.inhibit {
			r.OnFailure = spec.Quiesce
			if why := v.refusesQuiesce(); why != "" {
				r.OnFailure = ""
				v.look(r.at, "inhibit_on_failure is left out: %s", why)
			}
		}
	}
	v.shareServers()
}

// shareServers moves to the service what all of its servers say.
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

// refusesQuiesce says why a server that fails cannot have weight 0, or returns "".
func (v *service) refusesQuiesce() string {
	asked := v.VirtualServer
	asked.OnFailure = spec.Quiesce
	for _, e := range asked.Validate() {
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
			same = same && (one == nil) == (hook == nil) && (one == nil || spec.Equal(one, hook))
		}
		if !same {
			v.differ(v.at, "notify_up and notify_down of its real servers differ, and are left out: one hook of the service is told of all, with the server's address")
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

func (v *service) completeSorryServer() {
	s := v.SorryServer
	if s == nil {
		return
	}
	method := s.ForwardingMethod
	if method == "" {
		method = v.ForwardingMethod
	}
	if s.Port == 0 || method != spec.NAT {
		s.Port = v.Port
	}
	for _, r := range v.servers {
		if r.address == s.Address && r.port == s.Port {
			v.SorryServer = nil
			v.look(v.sorryAt, "left out, because it is one of the real servers: when all checks fail, nobody answers any more; use another machine")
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
