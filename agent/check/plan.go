package check

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// targetID identifies a target: a real server, or a check script with rounds of its own.
type targetID struct {
	server spec.ServerKey
	script string // "" for a real server
}

func (i targetID) isScript() bool { return i.script != "" }

// compare sorts scripts first, because VRRP waits for them.
func (i targetID) compare(other targetID) int {
	if i.isScript() != other.isScript() {
		return strings.Compare(other.script, i.script)
	}
	return cmp.Or(
		strings.Compare(i.script, other.script),
		strings.Compare(i.server.VirtualServer, other.server.VirtualServer),
		i.server.Address.Compare(other.server.Address),
	)
}

func compareTargets(a, b *target) int { return a.id.compare(b.id) }

// plan is how to check a target. A nil plan is that of a real server without a health check, which is always healthy.
type plan struct {
	server spec.ServerKey // the zero key for a script with rounds of its own
	*method
}

// method is what the plans of a virtual server's real servers have in common. There may be very many of them.
type method struct {
	rise, fall int
	damped     bool // flaps increase the number of successes needed
	// activeAddress is the virtual address that has to be active here for the check to run. If it is invalid, the check
	// always runs.
	activeAddress netip.Addr
	round         round
	canonical     string // the round as text, from round.canonical
	// clientCertificate is the first to expire of those that the round presents, or nil.
	clientCertificate *x509.Certificate
}

// round describes one execution of a check. Nothing that it points to is modified.
type round struct {
	interval, timeout time.Duration
	retryInterval     time.Duration      // 0 if failed rounds are repeated at the interval
	server            *probe.ServerCheck // whose Server is in the plan, or
	script            spec.CheckScript   // with the script's own interval
}

// probeKey identifies equal rounds, which only need to run once.
type probeKey struct {
	server        netip.AddrPort // invalid for a script with rounds of its own
	virtualServer string         // for a script of a health check, which gets it as a variable
	canonical     string         // everything else, from canonical
}

// canonical returns the round as text without its server. Equal rounds have equal texts.
func (r round) canonical() string {
	what := struct {
		Interval, RetryInterval, Timeout spec.Duration
		Server                           *probe.ServerCheck
		Command                          []string
		Content                          string
		Processes                        spec.Processes
		File, Unit                       string
		Probes                           spec.Probes
	}{
		Interval:      spec.Duration(r.interval),
		RetryInterval: spec.Duration(r.retryInterval),
		Timeout:       spec.Duration(r.timeout),
		Command:       r.script.Command,
		Content:       r.script.Content,
		Processes:     r.script.Processes,
		File:          r.script.File,
		Unit:          r.script.Unit,
		Probes:        r.script.Probes,
	}
	if r.server != nil {
		kinds := *r.server
		kinds.Server = spec.ServerKey{}
		what.Server = &kinds
	}

	text, err := spec.EncodeWithSecrets(what)
	if err != nil {
		// Only invalid text fails to encode, and validation has excluded it.
		return fmt.Sprintf("%p: %v", r.server, err)
	}
	return string(text)
}

// watched returns the tracked file and the systemd unit that the round reads, or "".
func (r round) watched() (file, unit string) {
	if r.server != nil && r.server.Script != nil {
		return r.server.Script.File, r.server.Script.Unit
	}
	return r.script.File, r.script.Unit
}

func (p *plan) key() probeKey {
	k := probeKey{canonical: p.canonical}
	if p.round.server != nil {
		k.server = p.server.Address
		if p.round.server.Script != nil {
			k.virtualServer = p.server.VirtualServer
		}
	}
	return k
}

// serverCheck returns the check of a plan that has one.
func (p *plan) serverCheck() probe.ServerCheck {
	check := *p.round.server
	check.Server = p.server
	return check
}

// serverScript returns the script of a real server's check, or nil. The plan may be nil.
func (p *plan) serverScript() *probe.ServerScript {
	if p == nil || p.round.server == nil {
		return nil
	}
	return p.round.server.Script
}

// setsWeight reports whether a script sets the server's weight. The plan may be nil.
func (p *plan) setsWeight() bool {
	script := p.serverScript()
	return script != nil && script.DynamicWeight
}

// probe runs a round until the context's deadline. before are the processes that the last round found, or nil.
func (p *plan) probe(ctx context.Context, prober Prober, notes *probe.Notes, before *probe.RunningProcesses) probe.Result {
	// Scanning /proc is expensive, and unnecessary while the processes of the last round still run.
	if p.round.server == nil && before != nil && before.HasAny() && before.StillRunning() {
		return probe.Result{Running: before}
	}

	return notes.Run(ctx, func(ctx context.Context) error {
		if p.round.server != nil {
			return prober.Server(ctx, p.serverCheck())
		}
		return prober.Script(ctx, p.round.script)
	})
}

// counter returns the counter for this plan.
func (p *plan) counter(before counter) counter {
	// A server's first failure is only a suspicion, because it may be in the table from before the agent started. A check
	// script has no such state to keep, so its first result decides.
	isScript := p.round.server == nil
	return before.redefined(p.rise, p.fall, isScript)
}

func (p *plan) equal(other *plan) bool {
	if p == nil || other == nil {
		return p == other
	}
	return p.key() == other.key() && p.method.equal(other.method)
}

func (m *method) equal(other *method) bool {
	if m == other {
		return true
	}

	sameCounting := m.rise == other.rise && m.fall == other.fall && m.damped == other.damped
	return sameCounting && m.activeAddress == other.activeAddress && m.canonical == other.canonical
}

// with returns the plan with another ServerCheck.
func (p *plan) with(check probe.ServerCheck) *plan {
	other := *p.method
	other.round.server = &check
	other.canonical = other.round.canonical()
	return &plan{p.server, &other}
}

// lostScript reports whether next is the same plan after the deletion of its script.
func (p *plan) lostScript(next *plan) bool {
	before, after := p.serverScript(), next.serverScript()
	if before == nil || after == nil {
		return false
	}
	if before.Missing() || !after.Missing() {
		return false
	}

	lost := *p.round.server
	lost.Script = &probe.ServerScript{Name: lost.Script.Name, DynamicWeight: lost.Script.DynamicWeight}
	return p.with(lost).equal(next)
}

// withoutScript returns the plan without its script, or nil if nothing else is left to probe.
func (p *plan) withoutScript() *plan {
	server := *p.round.server
	server.Script = nil
	if server == (probe.ServerCheck{Source: server.Source, FirewallMark: server.FirewallMark, VIP: server.VIP}) {
		return nil
	}
	return p.with(server)
}

// planner creates plans from a desired state.
type planner struct {
	scripts map[string]spec.CheckScript
	// methods has the method of each health check, because most servers use that of their service.
	methods map[checkOf]*method
}

// checkOf is a health check on a virtual address.
type checkOf struct {
	check   *spec.HealthCheck
	address netip.Addr
	vip     spec.VIPPath
}

func newPlanner(d spec.Desired) planner {
	return planner{scripts: d.CheckScripts, methods: map[checkOf]*method{}}
}

// server returns the plan for a real server. others are the present targets of the virtual server: plans share an equal
// method with them.
func (p planner) server(key spec.ServerKey, service *spec.VirtualServer, server spec.RealServer,
	others map[netip.AddrPort]*target,
) *plan {
	v := service.Resolve(server).HealthCheck
	if v == nil {
		return nil
	}

	of := checkOf{check: v, address: service.Address, vip: service.VIPPath(server)}
	m, known := p.methods[of]
	if !known {
		m = p.method(of)
		for _, t := range others {
			if t.want != nil && t.want.method.equal(m) {
				m = t.want.method
				break
			}
		}
		p.methods[of] = m
	}

	return &plan{key, m}
}

// method returns the method of a health check.
func (p planner) method(of checkOf) *method {
	v := of.check
	m := &method{
		rise:              v.Rise,
		fall:              v.Fall,
		damped:            v.FlapDamping,
		clientCertificate: clientCertificate(&v.Probes),
		round:             round{interval: v.Interval.Std(), timeout: v.Timeout.Std(), server: probe.NewServerCheck(v, p.scripts)},
	}

	m.round.server.VIP = of.vip
	if v.RetryInterval != nil {
		m.round.retryInterval = v.RetryInterval.Std()
	}
	if v.OnlyWhenActive {
		m.activeAddress = of.address
	}

	m.canonical = m.round.canonical()
	return m
}

// script returns the plan for a check script.
func (p planner) script(name string) *plan {
	v := p.scripts[name]
	m := &method{rise: v.Rise, fall: v.Fall, round: round{interval: v.Interval.Std(), timeout: v.Timeout.Std(), script: v}}
	m.clientCertificate = clientCertificate(&v.Probes)
	m.canonical = m.round.canonical()
	return &plan{method: m}
}

// tracked reports whether the priority of an instance depends on a script.
func tracked(d spec.Desired, script string) bool {
	for _, instance := range d.VRRPInstances {
		if _, ok := instance.TrackScripts[script]; ok {
			return true
		}
	}
	return false
}
