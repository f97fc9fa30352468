package main

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

// Client load for each address.
const (
	held          = 300
	probeInterval = 5 * time.Millisecond
	// maxProbeInterval applies while the host is overloaded.
	maxProbeInterval = 50 * time.Millisecond
)

// group is the directors that serve one address, with the client that observes it.
type group struct {
	site      *site
	address   netip.Addr
	directors map[string]*vm
	terraform *director.Terraform
	variables map[string]string

	probe       *traffic.Probe
	connections *traffic.Connections
	// doomed are the connections that a dead real server had.
	doomed []netip.AddrPort
}

// result is what the client observed during an event.
type result struct {
	broken, doomed, failed int
	gap                    time.Duration
	// causes describes the failed new connections.
	causes string
	// others are connections that broke and were not a dead real server's.
	others []error
}

func (r result) String() string {
	broken := fmt.Sprint(r.broken)
	if r.doomed > 0 {
		broken += fmt.Sprintf(" of %d", r.doomed)
	}
	return fmt.Sprintf("%9s %7d %9s", broken, r.failed, r.gap.Round(time.Millisecond))
}

// apply applies the configuration with another value of a variable.
func apply(name, value string) step {
	return step{"terraform apply with new " + name, func(ctx context.Context, g *group) error {
		g.variables[name] = value
		return terraformApply(ctx, g)
	}}
}

func terraformApply(ctx context.Context, g *group) error {
	arguments := []string{"apply", "-auto-approve"}
	for _, name := range slices.Sorted(maps.Keys(g.variables)) {
		arguments = append(arguments, "-var", name+"="+g.variables[name])
	}
	output, err := g.terraform.Run(ctx, arguments...)
	if err != nil {
		return fmt.Errorf("terraform apply: %w\n%s", err, output)
	}
	return nil
}

// on is a step of one director.
func on(action, name string, do func(*vm, context.Context) error) step {
	return step{action + " " + name, func(ctx context.Context, g *group) error { return do(g.directors[name], ctx) }}
}

func starts(name string) step     { return serialized(on("start", name, (*vm).start)) }
func isUpgraded(name string) step { return serialized(on("upgrade", name, (*vm).upgrade)) }
func stops(name string) step      { return on("stop", name, (*vm).stop) }
func isKilled(name string) step   { return on("kill", name, (*vm).kill) }
func isCutOff(name string) step   { return on("disconnect", name, (*vm).isCutOff) }
func comesBack(name string) step  { return on("reconnect", name, (*vm).comesBack) }

// serialized wraps a step so that no other agent starts concurrently.
func serialized(s step) step {
	return step{s.name, func(ctx context.Context, g *group) error {
		g.site.starting.Lock()
		defer g.site.starting.Unlock()
		return s.do(ctx, g)
	}}
}

// hops waits until exactly these directors are the router's next hops, each with a BFD session. The router keeps the route
// of a killed agent, and detects nothing until the next agent starts.
func hops(names ...string) step {
	return step{"wait for routes via " + strings.Join(names, ", "), func(ctx context.Context, g *group) error {
		err := g.await(ctx, func() (bool, string) {
			routes, err := g.site.router.Output(ctx, "ip", "route", "show", g.address.String())
			if err != nil {
				return false, err.Error()
			}
			var now []string
			for _, name := range slices.Sorted(maps.Keys(g.directors)) {
				if strings.Contains(routes+" ", fmt.Sprintf("via %s ", g.directors[name].address)) {
					now = append(now, name)
				}
			}
			return slices.Equal(now, names), fmt.Sprintf("the router sends to %v, and should to %v", now, names)
		})
		if err != nil {
			return err
		}
		return g.await(ctx, func() (bool, string) {
			bfdPeers, err := g.site.frr.Run(ctx, "bfdd", "show bfd peers brief")
			for _, name := range names {
				if !regexp.MustCompile(regexp.QuoteMeta(g.directors[name].address.String()) + ` +up`).MatchString(bfdPeers) {
					return false, fmt.Sprintf("the router does not hear %s by BFD: %v\n%s", name, err, bfdPeers)
				}
			}
			return true, ""
		})
	}}
}

// leads waits until a director is the active one.
func leads(name string) step {
	return step{"wait until " + name + " is active", func(ctx context.Context, g *group) error {
		return g.await(ctx, func() (bool, string) {
			is, err := g.directors[name].status(ctx)
			return err == nil && is.VRRPInstances["web"].State == spec.InstanceActive, fmt.Sprintf("%s is %s, and should be active: %v",
				name, is.VRRPInstances["web"].State, err)
		})
	}}
}

// distrusts makes one director consider a real server down, by dropping the responses to its health checks.
func distrusts(name, server string) step {
	return step{"fail the checks of " + server + " on " + name, func(ctx context.Context, g *group) error {
		s, d := g.site.servers[server], g.directors[name]
		if _, err := s.Output(ctx, "ip", "route", "add", "blackhole", d.address.String()); err != nil {
			return err
		}
		return g.await(ctx, func() (bool, string) {
			table, err := d.Output(ctx, "ipvsadm", "-Ln")
			if err != nil {
				return false, err.Error()
			}
			for line := range strings.Lines(table) {
				if fields := strings.Fields(line); len(fields) > 3 && strings.HasPrefix(fields[1], s.address.String()+":") && fields[3] != "0" {
					return false, fmt.Sprintf("%s sends to %s:\n%s", name, server, table)
				}
			}
			return true, ""
		})
	}}
}

// dies stops a real server's services, which breaks its connections.
func dies(server string) step {
	return step{"kill " + server, func(_ context.Context, g *group) error {
		g.doomed = g.site.servers[server].die()[g.address]
		return nil
	}}
}

// await waits until a condition holds. The condition's string describes what is missing.
func (g *group) await(ctx context.Context, condition func() (holds bool, missing string)) error {
	for {
		holds, missing := condition()
		if holds {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s: %w", missing, context.Cause(ctx))
		case <-time.After(300 * time.Millisecond): // faster polling would take CPU time from the agents
		}
	}
}

// watch starts probing the address until ctx is canceled.
func (g *group) watch(ctx context.Context) error {
	g.probe = traffic.NewProbe(g.site.client, netip.AddrPortFrom(g.address, webPort), probeInterval)
	g.probe.MaxInterval = maxProbeInterval
	g.site.running.Go(func() { _ = g.probe.Run(ctx) })
	return g.run(ctx, step{"open connections", connect})
}

// connect opens long-lived connections, and waits for a response on each.
func connect(ctx context.Context, g *group) (err error) {
	if g.connections != nil {
		g.connections.Close()
	}
	if g.connections, err = traffic.Connect(ctx, g.site.client, netip.AddrPortFrom(g.address, echoPort), held); err != nil {
		return err
	}
	return g.connections.WaitForAnswers(ctx)
}

// measure takes the steps, and returns what the client saw meanwhile.
func (g *group) measure(ctx context.Context, steps []step) (r result, err error) {
	if len(g.connections.Broken()) > 0 {
		if err := g.run(ctx, step{"replace broken connections", connect}); err != nil {
			return r, err
		}
	}
	g.doomed = nil
	g.probe.Reset()
	if err := g.run(ctx, steps...); err != nil {
		return r, err
	}
	err = g.run(ctx, step{"wait for responses", func(ctx context.Context, g *group) error { return g.connections.Settle(ctx) }})
	broken := g.connections.Broken()
	r = result{broken: len(broken), doomed: len(g.doomed), failed: g.probe.Failures(), gap: g.probe.Gap(), causes: g.probe.Causes()}
	for client, reason := range broken {
		if !slices.Contains(g.doomed, client) {
			r.others = append(r.others, fmt.Errorf("%s: %w", client, reason))
		}
	}
	return r, err
}
