package agent

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/drift"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/ruleset"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/sysctl"
)

func (a *Agent) newRules() *ruleset.Reconciler {
	return ruleset.New(ruleset.Config{
		Simulated: !a.plane.realKernel, Publish: a.publish, Log: a.log,
		DriftPolicy: drift.Policy(a.config.DriftPolicy), ResyncInterval: a.config.ResyncInterval,
		Tracking: func() bool {
			_, err := sysctl.Named("net.netfilter.nf_conntrack_max").Int() // it comes with the module
			return err == nil
		},
	})
}

// setRules writes the nftables rules, and then the sysctl that source NAT needs. Both precede services and VIPs: without
// its marks, the clients of a service would reach the director's own sockets. The caller holds applying.
func (a *Agent) setRules(d spec.Desired, changed ...string) error {
	translated := a.rules.Translates()
	err := a.rules.Set(d, changed...)
	if a.rules.Translates() != translated {
		ctx, cancel := context.WithTimeout(context.Background(), followTimeout)
		defer cancel()
		a.settings.SyncFollowers(ctx)
	}
	return err
}

// addForwardingProblems reports the virtual servers whose connections fail although their real servers are healthy.
func (a *Agent) addForwardingProblems(services map[string]spec.VirtualServerStatus) {
	a.addRouteProblems(services)
	if !a.plane.realKernel {
		return
	}
	d := a.running()
	a.addRuleProblems(d, services)
	a.addFirewallProblems(d, services)
}

func (a *Agent) addRuleProblems(d spec.Desired, services map[string]spec.VirtualServerStatus) {
	for name, service := range services {
		v := d.VirtualServers[name]
		if v.SourceNAT == nil && !v.HasAdditionalPorts() {
			continue
		}
		w := spec.Warning{Code: spec.WarningNotForwarded, Object: spec.KindVirtualServer.Named(name)}
		w.Message, w.Fix = a.forwardingProblem(d, name, &v)
		if service.NotForwarded = w.Message; w.Message == "" && len(a.partners.known()) > 0 {
			w.Code, w.Message, w.Fix = spec.WarningSourceSeparate, d.SourceSeparation(&v), spec.FixSourceSeparation
		}
		if w.Message != "" {
			service.WarningFields = append(slices.Clip(service.WarningDetails), w).Fields()
			services[name] = service
		}
	}
}

func (a *Agent) forwardingProblem(d spec.Desired, name string, v *spec.VirtualServer) (problem, fix string) {
	if problem := a.rules.Problem(name); problem != "" {
		return problem, "run terraform apply, and check that the kernel's nftables and NAT modules can load"
	}
	source := v.SourceAddress()
	switch {
	case !source.IsValid():
	case !a.settings.Forwards(v.AddressFamily()):
		return "source NAT needs IP forwarding, which is off", "set sysctls." + spec.ForwardingSysctl(v.AddressFamily()) + " = true in lvs_ipvs_settings"
	case !a.settings.KeepsConntrack():
		return "source NAT needs net.ipv4.vs.conntrack, which is off", "set it to 1, and remove what resets it"
	case a.lacksSource(d, v.Address, source):
		return fmt.Sprintf("the source NAT address %s is not on this director, so responses do not return", source), spec.FixSourceSeparation
	}
	return "", ""
}

// lacksSource reports whether this director has the VIP without the source NAT address, or would have after a takeover.
func (a *Agent) lacksSource(d spec.Desired, vip, source netip.Addr) bool {
	return source != vip && !a.plane.isLocal(source) && (a.plane.isLocal(vip) || d.SourceOf(vip) != nil && d.SourceOf(source) == nil)
}
