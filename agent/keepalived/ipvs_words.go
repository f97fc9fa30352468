package keepalived

import (
	"cmp"
	"math"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// service is a virtual_server of one director. With a group it is one for each of the group's addresses.
type service struct {
	remarks
	uses
	spec.VirtualServer
	at    *statement
	group string
	name  string // snmp_name
	timing
	weight         int
	inhibit, alpha bool
	virtualHost    string
	engine         *statement // persistence_engine
	onlyWhenActive bool
	protocolSet    bool
	sorryAt        *statement
	servers        []*server
	// sorry is the forwarding of the sorry server, and sorryOwn is set if a line of its own specifies that.
	sorry    forwarding
	sorryOwn bool
	flags    []*statement
}

// server is a real_server.
type server struct {
	remarks
	uses
	spec.RealServer
	at      *statement
	address netip.Addr
	port    int
	// checkPort is the port as written. Checks use it even if forwarding changes the port.
	checkPort int
	weighted  bool
	timing
	inhibit, alpha *bool
	virtualHost    string
	checks         []*check
	up, down       *spec.Hook
	// inherited is the forwarding that the service had where the server is defined. A later lvs_method only applies to
	// servers that inherited none.
	inherited forwarding
	// outer is the timing of the service.
	outer *timing
}

// forwarding is a forwarding method with its tunnel options, which are nil by default.
type forwarding struct {
	method spec.ForwardingMethod
	tunnel *spec.TunnelOptions
}

func (f forwarding) options() spec.TunnelOptions {
	return *cmp.Or(f.tunnel, new(spec.DefaultTunnelOptions()))
}

func (v *service) forwarding() forwarding { return forwarding{v.ForwardingMethod, v.Tunnel} }

// timing holds the timing settings of checks. Nil fields are inherited from the enclosing block.
type timing struct {
	loop, timeout, retryDelay *spec.Duration
	retry                     *int
	// sources holds the statement that set each field.
	sources [4]*statement
}

// Indexes into timing.sources.
const (
	sourceLoop = iota
	sourceTimeout
	sourceRetry
	sourceRetryDelay
)

// or fills unset fields from outer.
func (t timing) or(outer timing) timing {
	if t.loop == nil {
		t.loop, t.sources[sourceLoop] = outer.loop, outer.sources[sourceLoop]
	}
	if t.timeout == nil {
		t.timeout, t.sources[sourceTimeout] = outer.timeout, outer.sources[sourceTimeout]
	}
	if t.retry == nil {
		t.retry, t.sources[sourceRetry] = outer.retry, outer.sources[sourceRetry]
	}
	if t.retryDelay == nil {
		t.retryDelay, t.sources[sourceRetryDelay] = outer.retryDelay, outer.sources[sourceRetryDelay]
	}
	return t
}

// markUsed marks a setting as used by a check.
func (t timing) markUsed(what int) {
	if t.sources[what] != nil {
		t.sources[what].used = true
	}
}

// unused adds a remark for each setting that no check uses.
func (t timing) unused(r *remarks) {
	for _, s := range t.sources {
		if s != nil && !s.used {
			r.idle(s, "no check uses that value")
		}
	}
}

// withSource wraps a parser to record the statement if its value is valid.
func withSource[T timed](what int, take func(T, *statement)) func(T, *statement) {
	return func(to T, s *statement) {
		take(to, s)
		if s.counts {
			to.times().sources[what] = s
		}
	}
}

// timed is an object that has a timing.
type timed interface {
	remarkTarget
	times() *timing
}

func (t *timing) times() *timing { return t }

// The bounds of retry. Only a check may have 0.
var (
	checkRetries  = bounds{high: maxUnsigned, limit: 254}
	serverRetries = bounds{low: 1, high: maxUnsigned, limit: 254, strict: true}
)

// timingWords returns the keywords that are valid in a virtual server, a real server and a check.
func timingWords[T timed](retries bounds) []keyword[T] {
	return []keyword[T]{
		{name: "delay_loop", take: withSource(sourceLoop, seconds(positiveTime, func(to T, d spec.Duration) { to.times().loop = &d }))},
		{name: "connect_timeout", take: withSource(sourceTimeout, seconds(span{time.Microsecond, maxUnsigned * time.Microsecond}, func(to T, d spec.Duration) {
			to.times().timeout = &d
		}))},
		{name: "retry", take: withSource(sourceRetry, number(retries, func(to T, n int) { to.times().retry = &n }))},
		{name: "delay_before_retry", take: withSource(sourceRetryDelay, seconds(anyTime, func(to T, d spec.Duration) { to.times().retryDelay = &d }))},
		{name: "warmup", idle: "first checks are staggered automatically"},
	}
}

func serviceWords(all *index, server vocabulary[*server]) vocabulary[*service] {
	type word = keyword[*service]
	list := append(timingWords[*service](serverRetries),
		word{name: "lvs_sched", also: []string{"lb_algo"}, take: value(func(v *service, s *statement, value string) {
			if !slices.Contains(spec.Schedulers(), value) {
				v.todo(s, "keepalived ignores it and uses %s: it is not a kernel scheduler", v.Scheduler)
				return
			}
			replace(v, s)
			v.Scheduler = value
		})},
		word{name: "lvs_method", also: []string{"lb_kind"}, take: func(v *service, s *statement) {
			f := readMethod(v, s, v.forwarding())
			v.ForwardingMethod, v.Tunnel = f.method, f.tunnel
		}},
		word{name: "protocol", take: argument(func(v *service, s *statement, value string) {
			p := spec.Protocol(strings.ToLower(value))
			if !slices.Contains(spec.Protocols(), string(p)) {
				v.todo(s, "keepalived ignores it: it must be tcp, udp or sctp")
				return
			}
			v.Protocol, v.protocolSet = p, true
		})},
		word{name: "ip_family", take: argument(func(v *service, s *statement, value string) {
			family, known := map[string]spec.Family{"inet": spec.IPv4, "inet6": spec.IPv6}[value]
			if !known {
				v.todo(s, "keepalived ignores it: it must be inet or inet6")
				return
			}
			if v.Family != "" && v.Family != family {
				v.todo(s, "keepalived ignores it: the service is already %s", v.Family)
				return
			}
			v.Family = family
			if v.Address.IsValid() {
				v.note(s, "the address determines the family")
			}
		})},
		word{name: "persistence_timeout", take: readPersistence},
		word{name: "persistence_granularity", take: argument(readGranularity)},
		word{name: "persistence_engine", take: argument(func(v *service, s *statement, _ string) { v.engine = s })},
		word{name: "ops", take: func(v *service, _ *statement) { v.OnePacket = true }},
		word{name: "flag-1", also: []string{"flag-2"}, take: func(v *service, s *statement) { v.flags = append(v.flags, s) }},
		word{name: "flag-3", idle: "no scheduler uses it"},
		word{name: "hashed", idle: "the kernel sets it"},
		word{name: "ha_suspend", take: func(v *service, _ *statement) { v.onlyWhenActive = true }},
		word{name: "virtualhost", take: argument(func(v *service, _ *statement, value string) { v.virtualHost = value })},
		word{name: "snmp_name", take: argument(func(v *service, _ *statement, value string) { v.name = value })},
		word{name: "alpha", take: func(v *service, _ *statement) { v.alpha = true }},
		word{name: "omega", idle: "when an agent stops, its services keep running"},
		word{name: "inhibit_on_failure", take: func(v *service, _ *statement) { v.inhibit = true }},
		word{name: "quorum", take: number(bounds{low: 1, high: maxUnsigned, resets: true, fallback: 1}, func(v *service, n int) {
			v.Quorum.Weight = n
		})},
		word{name: "hysteresis", take: number(bounds{high: maxUnsigned}, func(v *service, n int) { v.Quorum.Hysteresis = n })},
		word{name: "weight", take: number(bounds{low: 1, high: math.MaxInt32, limit: spec.MaxWeight}, func(v *service, n int) { v.weight = n })},
		word{name: "quorum_up", take: serviceHook("quorum-up", spec.ServiceUp)},
		word{name: "quorum_down", take: serviceHook("quorum-down", spec.ServiceDown)},
		word{name: "smtp_alert", take: func(v *service, s *statement) {
			v.alert(s)
		}},
		word{name: "sorry_server", take: readSorryServer},
		word{name: "sorry_server_inhibit", idle: "the sorry server is out of the table while the others serve"},
		word{name: "sorry_server_lvs_method", take: func(v *service, s *statement) {
			if v.SorryServer == nil {
				v.todo(s, "keepalived ignores it: it appears before the sorry server")
				return
			}
			v.sorry = readMethod(v, s, v.sorry)
			v.sorryOwn = true
		}},
		word{name: "real_server", take: func(v *service, s *statement) { readServer(all, server, v, s) }},
	)

	for _, flag := range spec.SchedulerFlags() {
		list = append(list, word{name: flag, take: func(v *service, s *statement) {
			if !strings.HasPrefix(flag, v.Scheduler+"-") {
				v.note(s, "keepalived ignores it: the scheduler at this line is %s", v.Scheduler)
				return
			}
			v.flags = append(v.flags, s)
		}})
	}
	return words(all, "virtual_server", list...)
}

func serverWords(all *index, checks map[string]checkKind) vocabulary[*server] {
	type word = keyword[*server]
	threshold := bounds{high: maxUnsigned, limit: math.MaxInt32}
	list := append(timingWords[*server](serverRetries),
		word{name: "weight", take: number(bounds{high: math.MaxInt32, limit: spec.MaxWeight}, func(v *server, n int) {
			v.Weight, v.weighted = n, true
		})},
		word{name: "lvs_method", take: func(v *server, s *statement) {
			if f := readMethod(v, s, v.forwarding()); s.counts {
				v.ForwardingMethod, v.Tunnel = f.method, f.tunnel
			}
		}},
		word{name: "uthreshold", take: number(threshold, func(v *server, n int) { v.UpperThreshold = n })},
		word{name: "lthreshold", take: number(threshold, func(v *server, n int) { v.LowerThreshold = n })},
		word{name: "inhibit_on_failure", take: boolean(func(v *server, _ *statement, on bool) { v.inhibit = &on })},
		word{name: "alpha", take: boolean(func(v *server, _ *statement, on bool) { v.alpha = &on })},
		word{name: "virtualhost", take: argument(func(v *server, _ *statement, value string) { v.virtualHost = value })},
		word{name: "snmp_name", idle: "a server is named by its address"},
		word{name: "smtp_alert", take: func(v *server, s *statement) {
			v.alert(s)
		}},
		word{name: "notify_up", take: once(
			func(v *server) bool { return v.up != nil },
			func(v *server, s *statement) { v.up = serverHook(v, s, spec.ServerHealthy) },
		)},
		word{name: "notify_down", take: once(
			func(v *server) bool { return v.down != nil },
			func(v *server, s *statement) { v.down = serverHook(v, s, spec.ServerUnhealthy) },
		)},
		word{name: "FILE_CHECK", lost: "check with a script that reads the file"},
		word{name: "BFD_CHECK", lost: "check with a script that queries the BFD daemon"},
	)

	for name, kind := range checks {
		list = append(list, word{name: name, take: func(v *server, s *statement) {
			c := &check{kind: name, at: s, defaults: kind}
			kind.begin(c)
			kind.words.read(all, c, s.body)
			if c.SMTP != nil { // only this kind inherits its timeout where it is defined
				now := c.timing.or(v.timing).or(*v.outer)
				c.timeout = cmp.Or(now.timeout, new(defaultTimeout))
				c.sources[sourceTimeout] = now.sources[sourceTimeout]
			}
			v.checks = append(v.checks, c)
		}})
	}
	return words(all, "real_server", list...)
}

// forwarding returns the server's own forwarding, or else what it has inherited.
func (r *server) forwarding() forwarding {
	if r.ForwardingMethod == "" {
		return r.inherited
	}
	return forwarding{r.ForwardingMethod, r.Tunnel}
}

const defaultPersistence = spec.Duration(6 * time.Minute)

func (v *service) persist() *spec.Persistence {
	if v.Persistence == nil {
		v.Persistence = &spec.Persistence{Timeout: defaultPersistence}
	}
	return v.Persistence
}

func readPersistence(v *service, s *statement) {
	switch s.word(1) {
	case "":
		replace(v, s)
		v.persist().Timeout = defaultPersistence
	case "0":
		v.note(s, "keepalived ignores 0")
	default:
		wholeSeconds(bounds{low: 1, high: maxTimeout, strict: true}, func(v *service, d spec.Duration) { v.persist().Timeout = d })(v, s)
	}
}

// readGranularity reads a netmask for IPv4, or a prefix length for IPv6. It sets the family of a service without one.
func readGranularity(v *service, s *statement, value string) {
	impliesIPv6 := v.Family == "" && !strings.Contains(value, ".")
	if v.Family == spec.IPv6 || impliesIPv6 {
		if n, ok := (bounds{low: 1, high: 128, strict: true}).read(v, s, value); ok {
			v.Family, v.persist().PrefixLength = spec.IPv6, n
		}
		return
	}

	mask, err := netip.ParseAddr(value)
	isDotted := err == nil && mask.Is4()
	_, afterNumber := leadingInteger(value)
	if !isDotted && afterNumber != "" {
		v.todo(s, "keepalived ignores it: it is not a netmask")
		return
	}

	ones, _ := net.IPMask(mask.AsSlice()).Size()
	v.Family, v.persist().PrefixLength = spec.IPv4, ones%32
	switch ones {
	case 0:
		v.differ(s, "omitted: keepalived reads it as a netmask, and no prefix_length matches that mask")
	case 32:
		v.note(s, "it is the default")
	}
}

// readMethod reads a forwarding method: NAT, DR or TUN with its options. With an invalid option keepalived changes the
// method, and keeps the earlier options.
func readMethod(to remarkTarget, s *statement, before forwarding) forwarding {
	method, known := map[string]spec.ForwardingMethod{"NAT": spec.NAT, "DR": spec.DirectRouting, "TUN": spec.Tunnel}[s.word(1)]
	if !known {
		to.list().todo(s, "keepalived ignores it: it must be NAT, DR or TUN")
		return before
	}

	replace(to, s)
	if len(s.words) == 2 {
		return forwarding{method: method}
	}

	tunnel := spec.DefaultTunnelOptions()
	valid := true
	for i := 2; i < len(s.words) && valid; i++ {
		switch s.words[i] {
		case "type":
			i++
			tunnel.Type = spec.TunnelType(s.word(i))
		case "port":
			i++
			tunnel.Port, valid = bounds{low: 1, high: math.MaxUint16, strict: true}.read(to, s, s.word(i))
		case "nocsum":
			tunnel.Checksum = spec.NoChecksum
		case "csum":
			tunnel.Checksum = spec.Checksum
		case "remcsum":
			tunnel.Checksum = spec.RemoteChecksum
		default:
			valid = false
		}
	}

	if !valid || tunnel.Validate() != nil {
		to.list().todo(s, "keepalived ignores what follows %s: these are not valid tunnel options", s.word(1))
		return forwarding{method, before.tunnel}
	}
	return forwarding{method, &tunnel}
}

func readSorryServer(v *service, s *statement) {
	a, ok := hostOf(v, s, s.word(1))
	port, valid := portOf(v, s, s.word(2)) // without one it is the service's
	if !ok || !valid {
		return
	}
	replace(v, s)
	v.SorryServer = &spec.SorryServer{Address: a, Port: port}
	v.sorryAt = s
	v.sorry, v.sorryOwn = v.forwarding(), false
}

// admits reports whether keepalived accepts a server's family. The first server that needs no tunnel sets the family of
// a service without one.
func (v *service) admits(a netip.Addr, f forwarding) bool {
	if f.method == spec.Tunnel {
		return true
	}
	v.Family = cmp.Or(v.Family, spec.FamilyOf(a))
	return v.Family == spec.FamilyOf(a)
}

func readServer(all *index, known vocabulary[*server], v *service, s *statement) {
	r := &server{RealServer: spec.DefaultRealServer(), at: s, inherited: v.forwarding(), outer: &v.timing}
	host, _, _ := strings.Cut(s.word(1), "/")
	a, err := netip.ParseAddr(host)
	port, ok := portOf(r, s, s.word(2))
	if err != nil || !ok {
		v.omit(s, "keepalived ignores it: a real server has an IP address and a port")
		return
	}

	r.address = a.Unmap()
	r.port = port
	r.checkPort = port
	known.read(all, r, s.body)
	if !v.admits(r.address, r.forwarding()) {
		v.omit(s, "omitted, as in keepalived: it is not %s, as the service is", v.Family)
		return
	}
	v.servers = append(v.servers, r)
}

func serviceHook(name, state string) func(*service, *statement) {
	return once(func(v *service) bool { return v.Notify[name].Command != nil }, func(v *service, s *statement) {
		hook, run := readHook(v, s, spec.HookEvent)
		if run == nil {
			return
		}

		hook.States = []string{state}
		if v.Notify == nil {
			v.Notify = map[string]spec.Hook{}
		}
		v.Notify[name] = hook
		v.use(*run)
	})
}

func serverHook(v *server, s *statement, state string) *spec.Hook {
	hook, run := readHook(v, s, spec.HookEvent)
	if run == nil {
		return nil
	}
	v.use(*run)
	hook.States = []string{state}
	return &hook
}
