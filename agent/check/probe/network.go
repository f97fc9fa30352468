package probe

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

// Network is the check.Prober that really sends packets and starts programs. Only Dial is optional, but a field is used only by
// the checks that need it.
type Network struct {
	// Sandbox runs the scripts.
	Sandbox *sandbox.Sandbox
	// VIPs probes the VIP for the checks that require it.
	VIPs VIPProber
	// Retries spaces the UDP probes of servers that have returned an ICMP error.
	Retries *Retries
	// Files reads tracked files.
	Files *Files
	// Units queries systemd.
	Units *Units
	// Listeners returns the local addresses on which a TCP port is open, to find a local Patroni.
	Listeners func(port uint16) ([]netip.Addr, error)
	// Dial replaces (*net.Dialer).DialContext. Nil means the host's own network.
	Dial func(d *net.Dialer, ctx context.Context, network, address string) (net.Conn, error)
}

// Script implements check.Prober.
func (n Network) Script(ctx context.Context, script spec.CheckScript) error {
	switch {
	case script.Process != "":
		return findProcesses(ctx, script.Processes)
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

// Server implements check.Prober. It runs all probes concurrently, with one deadline.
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

	failures := make([]error, len(probes))
	var round sync.WaitGroup
	for i, p := range probes {
		round.Go(func() {
			if err := run(p); err != nil {
				failures[i] = fmt.Errorf("%s: %w", p.name, err)
			}
		})
	}
	round.Wait()

	return joinErrors(failures)
}

// kind is one kind of probe of a server.
type kind interface {
	Probe(ctx context.Context, server netip.AddrPort) error
}

type namedProbe struct {
	name string // as in health_check
	kind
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
		named = append(named, namedProbe{"udp", udpProbe{dial: dial, check: *check.UDP, retries: n.Retries}})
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
