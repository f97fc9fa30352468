package keepalived

import (
	"cmp"
	"net/netip"
	"path"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// completeChecks merges each server's checks into one health check, and moves it to the service if all servers share it.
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
	differs := func(r *server) bool { return !reflect.DeepEqual(first, r.HealthCheck) }
	if first != nil && !slices.ContainsFunc(v.servers, differs) {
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
		c.runs = one != nil
		switch {
		case one == nil:
			continue
		case all == nil:
			all = one
		case !addKind(all, one):
			c.omit(c.at, "omitted: a server has one check of each kind; write a check script for the second")
			continue
		default:
			c.mergeSettings(all, one)
		}
		included = append(included, c)
	}

	if all != nil {
		all.RetryInterval = retryInterval(included, r.or(v.timing), all.Interval)
		if all.RetryInterval == nil && all.Timeout >= all.Interval { // only then may a round outlast the interval
			all.RetryInterval = new(all.Interval)
		}
	}
	return all
}

// mergeSettings merges the settings that all checks of a server share from one, which c was converted to, into all.
func (c *check) mergeSettings(all, one *spec.HealthCheck) {
	if one.Source != all.Source {
		c.differ(c.at, "all checks of a server have one source: %q is used instead of %q", all.Source, one.Source)
	}
	if one.FirewallMark != all.FirewallMark {
		c.differ(c.at, "all checks of a server have one firewall mark: %d is used instead of %d", all.FirewallMark, one.FirewallMark)
	}

	if one.Interval != all.Interval || one.Timeout != all.Timeout || one.Fall != all.Fall {
		all.Interval = max(all.Interval, one.Interval)
		all.Timeout = max(all.Timeout, one.Timeout)
		all.Fall = max(all.Fall, one.Fall)
		c.differ(c.at, "all checks of a server have one interval, timeout and fall: %s, %s and %d", short(all.Interval), short(all.Timeout), all.Fall)
	}
}

// retryInterval returns the longest delay_before_retry of the checks that retry, or nil if that is the interval.
func retryInterval(checks []*check, outer timing, interval spec.Duration) *spec.Duration {
	const shortest, longest = spec.Duration(10 * time.Millisecond), spec.Duration(24 * time.Hour)

	var common spec.Duration
	for _, c := range checks {
		t := c.or(outer)
		if *cmp.Or(t.retry, &c.defaults.retries) == 0 {
			continue
		}

		t.markUsed(sourceRetryDelay)
		at := cmp.Or(t.sources[sourceRetryDelay], c.at)
		loop := *cmp.Or(t.loop, new(defaultLoop))
		byDefault := cmp.Or(spec.Duration(c.defaults.retryDelay), loop)
		written := *cmp.Or(t.retryDelay, &byDefault)
		delay := min(max(written, shortest), longest)
		switch {
		case delay != written:
			c.differ(at, "the retry delay is out of range: %s is used", short(delay))
		case delay == interval && at != c.at:
			c.idle(at, "it equals the interval")
		}

		if common != 0 && delay != common {
			c.differ(c.at, "all checks of a server have one retry_interval: %s", short(max(common, delay)))
		}
		common = max(common, delay)
	}

	if common == 0 || common == interval {
		return nil
	}
	return &common
}

// addKind copies the probe of one into all, unless all already has a probe of that kind.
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

// health converts the check to a health check with a single probe, or returns nil.
func (c *check) health(r *server, v *service, d *director) *spec.HealthCheck {
	h := c.HealthCheck
	t := c.timing.or(r.timing).or(v.timing)
	h.Interval = defaultLoop
	h.Timeout = defaultTimeout
	h.Rise = 1
	h.OnlyWhenActive = v.onlyWhenActive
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

	port, ok := c.targetPort(r)
	if !ok {
		return nil
	}

	h.Source = c.sourceInterface
	if c.sourceAddress.IsValid() {
		h.Source = c.sourceAddress.String()
		if c.sourceInterface != "" {
			c.differ(c.at, "bind_if is omitted: a check has an address or an interface as its source, not both")
		}
	}

	// Omit the server's own address and port, so that all servers can share one check.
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
			t.markUsed(sourceLoop)
			t.markUsed(sourceRetry)
		}
		return one
	}

	for _, what := range []int{sourceLoop, sourceTimeout, sourceRetry} {
		t.markUsed(what)
	}
	return &h
}

// targetPort returns the port that the check connects to, which may be nil. It returns false if the check is omitted.
func (c *check) targetPort(r *server) (port *int, ok bool) {
	needsPort := c.kind != "PING_CHECK" && c.kind != "MISC_CHECK"
	switch {
	case c.port != nil || !needsPort:
		return c.port, true
	case r.checkPort != 0:
		return &r.checkPort, true
	case r.port == 0:
		c.omit(c.at, "omitted: it has no port to connect to; set one")
		return nil, false
	default:
		c.differ(c.at, "it has no port, so keepalived connects to port 0 and always fails: an agent checks port %d", r.port)
		return nil, true
	}
}

// scriptHealth converts a MISC_CHECK, or returns nil if its program cannot run.
func (c *check) scriptHealth(h spec.HealthCheck, r *server, v *service, d *director) *spec.HealthCheck {
	switch {
	case c.script == nil:
		c.todo(c.at, "keepalived ignores it: it runs nothing")
		return nil
	case c.script.shell != "":
		c.omit(c.at, "omitted, so the server counts as healthy: %s", needsShell)
		return nil
	}

	h.Timeout = *cmp.Or(v.loop, new(defaultLoop))
	if c.limit != nil && *c.limit > 0 {
		h.Timeout = *c.limit
	}
	if len(c.script.command) > 0 {
		c.script.command = forEachServer(c.script.command, r)
	}
	h.Script = &spec.ScriptCheck{Name: d.checkScript(c), DynamicWeight: c.dynamic}
	return &h
}

// checkScript returns the name of the check script for a program with its arguments.
func (d *director) checkScript(c *check) string {
	run := use{program: *c.script, at: c.scriptAt}
	if c.user != nil {
		run.user = userOf(c, c.user, c.user.words[1:])
	}

	action := scriptAction{commandKey(c.script.command), c.script.process.Process}
	if s := d.scriptIndex.ofChecks[action]; s != nil {
		if last := s.programs[len(s.programs)-1]; last.user != run.user {
			s.use(run)
		}
		return s.name
	}

	base := c.script.process.Process
	if base == "" {
		base = path.Base(c.script.command[0])
	}

	s := &script{CheckScript: spec.DefaultCheckScript(), tracked: true}
	s.Timeout = s.Interval
	s.name = d.scriptIndex.names.unique(objectName(strings.TrimSuffix(path.Base(base), path.Ext(base))))
	s.Command, s.Processes = c.script.command, c.script.process
	s.use(run)
	d.scripts = append(d.scripts, s)
	d.scriptIndex.ofChecks[action] = s
	return s.name
}

// completeHTTP combines the requests, and reports whether there are any.
func (c *check) completeHTTP(r *server, v *service) bool {
	if len(c.requests) == 0 {
		c.todo(c.at, "keepalived ignores it: it has no url with a path")
		return false
	}

	get := *c.HTTP
	get.AdditionalRequests = nil
	for i, request := range c.requests {
		for _, host := range []string{c.host, r.virtualHost, v.virtualHost} {
			request.Host = cmp.Or(request.Host, host)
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
