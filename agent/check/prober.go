package check

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Prober runs one round of a check. It returns nil, a Weight or a RunningProcesses for a success. Any other error is a
// failure with a reason for the user, such as "connection refused".
//
// It returns when the context is done. The context's deadline is the check's timeout. It is called concurrently, but only
// once at a time for the same check.
type Prober interface {
	Server(ctx context.Context, check ServerCheck) error
	Script(ctx context.Context, script spec.CheckScript) error
}

// ServerCheck is the health check of a real server. All probes in it have to succeed.
type ServerCheck struct {
	Server spec.ServerKey
	TCP    *spec.TCPCheck
	HTTP   *spec.HTTPCheck
	DNS    *spec.DNSCheck
	GRPC   *spec.GRPCCheck
	SMTP   *spec.SMTPCheck
	UDP    *spec.UDPCheck
	Ping   *spec.PingCheck

	PostgreSQL, MySQL, Redis *spec.DatabaseCheck

	Script *ServerScript
	// Source and FirewallMark are those of spec.HealthCheck. Scripts ignore them.
	Source       string
	FirewallMark int64
	// VIP is set if the server must also respond on the VIP.
	VIP spec.VIPPath
}

// newServerCheck returns the probes of a health check, with its script resolved.
func newServerCheck(v *spec.HealthCheck, scripts map[string]spec.CheckScript) *ServerCheck {
	check := checkOfProbes(v.Probes)
	check.Source, check.FirewallMark = v.Source, v.FirewallMark
	if v.Script != nil {
		script := scripts[v.Script.Name]
		check.Script = &ServerScript{
			Name:          v.Script.Name,
			Command:       script.Command,
			Content:       script.Content,
			Processes:     script.Processes,
			File:          script.File,
			Unit:          script.Unit,
			Probes:        script.Probes,
			DynamicWeight: v.Script.DynamicWeight,
		}
	}
	return &check
}

func checkOfProbes(p spec.Probes) ServerCheck {
	return ServerCheck{
		TCP: p.TCP, HTTP: p.HTTP, DNS: p.DNS, GRPC: p.GRPC, SMTP: p.SMTP, UDP: p.UDP, Ping: p.Ping,
		PostgreSQL: p.PostgreSQL, MySQL: p.MySQL, Redis: p.Redis,
	}
}

// onlyConnects reports whether the check is only a TCP connection.
func (c ServerCheck) onlyConnects() bool {
	if c.TCP == nil || c.TCP.Send != "" || c.TCP.Expect != "" {
		return false
	}

	onlyTCP := ServerCheck{Server: c.Server, TCP: c.TCP, Source: c.Source, FirewallMark: c.FirewallMark}
	return c == onlyTCP
}

// ServerScript is the check script of a health check.
type ServerScript struct {
	Name string
	// The next fields are those of the script, or empty if it does not exist.
	Command   []string
	Content   string
	Processes spec.Processes
	File      string
	Unit      string
	Probes    spec.Probes
	// DynamicWeight is that of spec.ScriptCheck.
	DynamicWeight bool
}

// missing reports whether the script does not exist.
func (s *ServerScript) missing() bool {
	runsProgram := len(s.Command) > 0 || s.Content != ""
	watchesHost := s.Processes.Process != "" || s.File != "" || s.Unit != ""
	return !runsProgram && !watchesHost && !s.Probes.HasProbes()
}

// Spec returns what the script does, without its timing.
func (s *ServerScript) Spec() spec.CheckScript {
	return spec.CheckScript{Command: s.Command, Content: s.Content, Processes: s.Processes, File: s.File, Unit: s.Unit, Probes: s.Probes}
}

// Weight is a success with a weight for the server. It is returned as an error, like io.EOF.
type Weight int

// Error describes the success.
func (w Weight) Error() string { return fmt.Sprintf("its check script sets the weight to %d", int(w)) }

// passes reports whether an error is a success with more information.
func passes(err error) bool {
	_, weight := errors.AsType[Weight](err)
	_, running := errors.AsType[RunningProcesses](err)
	return weight || running
}

// Network is the Prober that really sends packets and starts programs.
type Network struct {
	// Sandbox runs the scripts. If it is nil, all of them fail.
	Sandbox *sandbox.Sandbox
	// Dial replaces (*net.Dialer).DialContext if it is not nil.
	Dial func(d *net.Dialer, ctx context.Context, network, address string) (net.Conn, error)
	// VIPs probes the VIP for the checks that require it. If it is nil, they fail.
	VIPs VIPProber
	// Files reads tracked files. If it is nil, their scripts fail.
	Files *Files
	// Units queries systemd. If it is nil, the scripts of units fail.
	Units *Units
	// Listeners returns the local addresses on which a TCP port is open. It may be nil.
	Listeners func(port uint16) ([]netip.Addr, error)
}

// Script implements Prober.
func (n Network) Script(ctx context.Context, script spec.CheckScript) error {
	switch {
	case script.Process != "":
		return findProcesses(script.Processes)
	case script.File != "":
		return n.Files.probe(ctx, script.File)
	case script.Unit != "":
		return n.Units.probe(ctx, script.Unit)
	case script.HasProbes():
		check := checkOfProbes(script.Probes)
		check.Server.Address = netip.AddrPortFrom(spec.LocalAddress(), 0) // each probe has a port
		return n.runProbes(ctx, check)
	}

	command := sandbox.Command{Line: script.Command, Content: script.Content, OnKilled: notesOf(ctx).noteKilled}
	return scriptReason(n.Sandbox.Run(ctx, command), command)
}

// Server implements Prober. It runs all probes concurrently, with one deadline.
func (n Network) Server(ctx context.Context, check ServerCheck) error {
	if check.VIP != (spec.VIPPath{}) {
		return n.serverWithVIP(ctx, check)
	}
	return n.runProbes(ctx, check)
}

// runProbes runs the kinds of a check.
func (n Network) runProbes(ctx context.Context, check ServerCheck) error {
	probes := n.probes(check)
	if len(probes) == 0 {
		return errors.New("the health check names nothing to check")
	}

	run := func(p namedProbe) error { return check.withoutPasswords(p.Probe(ctx, check.Server.Address)) }
	if len(probes) == 1 {
		return run(probes[0]) // another goroutine would wake another thread
	}

	results := make([]error, len(probes))
	var round sync.WaitGroup
	for i, p := range probes {
		round.Go(func() { results[i] = run(p) })
	}
	round.Wait()

	return combineResults(probes, results)
}

// combineResults returns the result of a round with several probes. It overwrites results.
func combineResults(probes []namedProbe, results []error) error {
	// Only a script returns a success with more information, so there is at most one.
	var pass error
	for i, err := range results {
		if passes(err) {
			pass = err
			results[i] = nil
		} else if err != nil {
			results[i] = fmt.Errorf("%s: %w", probes[i].kind, err)
		}
	}

	if err := joinErrors(results); err != nil {
		return err
	}
	return pass
}

// probe is one kind of probe of a server.
type probe interface {
	Probe(ctx context.Context, server netip.AddrPort) error
}

type namedProbe struct {
	kind string // the name in health_check
	probe
}

// probes returns the probes of a check.
func (n Network) probes(check ServerCheck) []namedProbe {
	dial := n.dialer(socket{source: check.Source, mark: check.FirewallMark})

	var named []namedProbe
	if check.TCP != nil {
		named = append(named, namedProbe{"tcp", tcpProbe{dial: dial, check: *check.TCP}})
	}
	if check.HTTP != nil {
		named = append(named, namedProbe{"http", httpProbe{dial: dial, check: *check.HTTP}})
	}
	if check.DNS != nil {
		named = append(named, namedProbe{"dns", dnsProbe{dial: dial, check: *check.DNS}})
	}
	if check.GRPC != nil {
		named = append(named, namedProbe{"grpc", grpcProbe{dial: dial, check: *check.GRPC}})
	}
	if check.SMTP != nil {
		named = append(named, namedProbe{"smtp", smtpProbe{dial: dial, check: *check.SMTP}})
	}
	if check.UDP != nil {
		named = append(named, namedProbe{"udp", udpProbe{dial: dial, check: *check.UDP}})
	}
	if check.Ping != nil {
		named = append(named, namedProbe{"ping", pingProbe{dial: dial, check: *check.Ping}})
	}

	if check.PostgreSQL != nil {
		named = append(named, namedProbe{"postgresql", n.postgreSQLProbe(dial, *check.PostgreSQL)})
	}
	if check.MySQL != nil {
		named = append(named, namedProbe{"mysql", databaseProbe{dial, *check.MySQL, queryMySQL}})
	}
	if check.Redis != nil {
		named = append(named, namedProbe{"redis", databaseProbe{dial, *check.Redis, queryRedis}})
	}

	if check.Script != nil {
		named = append(named, namedProbe{"script", scriptProbe{network: n, service: check.Server.VirtualServer, script: *check.Script}})
	}
	return named
}

// probeAddress returns the address and port of the check, or the server's own where the check has none.
func probeAddress(server netip.AddrPort, address netip.Addr, port *int) netip.AddrPort {
	if address.IsValid() {
		server = netip.AddrPortFrom(address, server.Port())
	}
	if port != nil {
		server = netip.AddrPortFrom(server.Addr(), uint16(*port))
	}
	return server
}

// AlwaysHealthy is a Prober that sends nothing and finds everything healthy, for the memory data plane.
type AlwaysHealthy struct{}

// Server implements Prober.
func (AlwaysHealthy) Server(context.Context, ServerCheck) error { return nil }

// Script implements Prober.
func (AlwaysHealthy) Script(context.Context, spec.CheckScript) error { return nil }
