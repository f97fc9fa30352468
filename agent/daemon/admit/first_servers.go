package admit

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/trial"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file finds why a service cannot forward to its first real servers. No client can lose anything yet, so it mostly warns.

const (
	// probedServers is how many servers of one write are probed.
	probedServers = 16

	// A probe is slow if it takes slowProbe. There are none while maxSlowProbes have ended within slowProbeMemory, so that
	// silent servers cannot delay an apply with many services.
	slowProbe       = 300 * time.Millisecond
	maxSlowProbes   = 5
	slowProbeMemory = time.Minute

	// planLifetime is how long the apply of planned IPVS settings is expected.
	planLifetime = time.Hour
)

// settingsRequest has the IPVS settings that a write or a dry run would leave. They are nil after a delete.
type settingsRequest struct {
	settings *spec.IPVSSettings
	at       time.Time
}

// noteSettings records a request for the IPVS settings. Terraform may write them after the real servers, but it always plans
// them first, so the plan's dry run is the only sign that the same apply enables forwarding.
func (a *Admitter) noteSettings(w trial.Write) {
	if w.Kind != spec.KindIPVSSettings {
		return
	}
	if after, err := w.Preview(a.Store.Desired()); err == nil {
		a.requested.Store(&settingsRequest{after.IPVSSettings, time.Now()})
	}
}

// FirstServerWarnings returns why a virtual server cannot forward to its stored real servers.
func (a *Admitter) FirstServerWarnings(ctx context.Context, name string) spec.Warnings {
	if !a.Host.Forwards {
		return nil
	}

	d := a.Store.Desired()
	service := d.VirtualServers[name]

	var direct []netip.AddrPort
	var remoteNAT netip.AddrPort // the responses of a local server are not forwarded
	for _, at := range slices.SortedFunc(maps.Keys(d.RealServers[name]), netip.AddrPort.Compare) {
		switch server := d.RealServers[name][at]; {
		case server.Method(&service) != spec.NAT:
			direct = append(direct, at)
		case !remoteNAT.IsValid() && !a.Host.IsLocal(at.Addr()):
			remoteNAT = at
		}
	}

	all := a.ignoredVIPWarnings(ctx, d, name, direct)
	if family := service.AddressFamily(); remoteNAT.IsValid() && !a.willForward(d, &service, remoteNAT.Addr()) {
		all = append(all, spec.Warning{
			Code: spec.WarningNATNeedsForwarding, Object: spec.KindVirtualServer.Named(name),
			Message: fmt.Sprintf("IP forwarding is off, or will be after a reboot. Unless another resource of this apply enables it, "+
				"the responses of nat servers such as %s reach no client", remoteNAT),
			Fix: fmt.Sprintf("set sysctls = { %s = true } in lvs_ipvs_settings", spec.ForwardingSysctl(family)),
		})
	}
	return all
}

// checkIPv6NAT rejects the first remote nat servers of a recommended IPv6 service if nothing enables forwarding, because they
// could never work. A dry run is exempt: the plan may not have come to the IPVS settings yet.
func (a *Admitter) checkIPv6NAT(w trial.Write) error {
	addsServers := !w.Deletes && (w.Kind == spec.KindRealServer || w.Kind == spec.KindRealServerGroup)
	if !addsServers || !w.Verify || w.DryRun || !a.Host.Forwards {
		return nil
	}

	name, _, _ := strings.Cut(w.Key, "/")
	before := a.Store.Desired()
	service := before.VirtualServers[name]
	needsHost := service.Recommended && service.AddressFamily() == spec.IPv6 && !a.DerivesForwarding(before, &service)
	isRemote := func(server netip.Addr) bool { return !a.Host.IsLocal(server) }
	if !needsHost || slices.ContainsFunc(recommended.NATServers(before, name), isRemote) {
		return nil
	}

	after, err := w.Preview(before)
	if err != nil {
		return err
	}
	for _, server := range recommended.NATServers(after, name) {
		if isRemote(server) && !a.willForward(after, &service, server) {
			return &spec.Regression{RetryFor: trial.SiblingWait, Reason: fmt.Sprintf("the nat servers of virtual server %s could "+
				"serve no client: they need IPv6 forwarding, which is off, or will be after a reboot. Set sysctls = { ipv6_forward = true } in "+
				"lvs_ipvs_settings", name)}
		}
	}
	return nil
}

// willForward reports whether the host forwards the responses of a server, or recently requested settings enable that.
func (a *Admitter) willForward(d spec.Desired, service *spec.VirtualServer, server netip.Addr) bool {
	family := service.AddressFamily()
	forwards := a.ForwardingFrom(d)(server) == system.ForwardingOn
	if forwards && a.DerivesForwarding(d, service) {
		return true
	}

	if r := a.requested.Load(); r != nil && time.Since(r.at) < planLifetime {
		if _, then := a.Settings.Forwarding(family, r.settings); then {
			return true
		}
	}

	// A removed setting has left it on until the next reboot.
	if now, then := a.Settings.Forwarding(family, d.IPVSSettings); now && !then {
		return false
	}
	return forwards
}

// ignoredVIPWarnings probes some dr and tunnel servers of a service, and reports the first that does not serve the VIP.
func (a *Admitter) ignoredVIPWarnings(ctx context.Context, d spec.Desired, name string, servers []netip.AddrPort) spec.Warnings {
	if len(servers) == 0 || a.slowProbes.Load() >= maxSlowProbes {
		return nil
	}

	sample := map[netip.AddrPort]spec.RealServer{}
	for _, at := range servers[:min(len(servers), probedServers)] {
		sample[at] = d.RealServers[name][at]
	}
	d.RealServers = spec.Servers[spec.RealServer]{name: sample}

	start := time.Now()
	problems := a.Host.IgnoredVIPs(ctx, d)
	if time.Since(start) >= slowProbe {
		a.slowProbes.Add(1)
		time.AfterFunc(slowProbeMemory, func() { a.slowProbes.Add(-1) })
	}
	if len(problems) == 0 {
		return nil
	}

	return spec.Warnings{{
		Code: spec.WarningServerIgnoresVIP, Object: spec.KindVirtualServer.Named(name), Fix: problems[0].Fix,
		Message: fmt.Sprintf("real server %s serves no client, unless a firewall blocks only the director's test connection. "+
			"The other servers may need the same fix. In that test, %s", problems[0].Object.Name, problems[0].Message),
	}}
}
