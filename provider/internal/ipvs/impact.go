package ipvs

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
)

func serviceImpact(ctx context.Context, p *impact.Plan, c impact.Change[spec.VirtualServer]) diag.Diagnostics {
	p.AddService(c)
	if c.Replaces {
		return append(p.AddReplacedService(ctx, c, serviceWarnings), impact.ServiceClosesSSH(c)...)
	}
	return slices.Concat(serviceWarnings(c), p.ExplainRecommendedService(c), impact.ServiceClosesSSH(c))
}

// serviceWarnings warns of a change that takes a service away from where clients reach it, or reroutes its servers.
func serviceWarnings(c impact.Change[spec.VirtualServer]) (diags diag.Diagnostics) {
	if len(c.After) == 0 {
		return nil // Terraform shows a destroy
	}

	for _, director := range slices.Sorted(maps.Keys(c.Before)) {
		before := c.Before[director]
		name := "Virtual Server " + before.Key
		present := c.Snapshots[director].VirtualServers[before.Key]
		hasServers := len(present.RealServers) > 0

		// While a change is staged, clients use the previous configuration and not the stored one.
		from := cmp.Or(present.Status.StagedEndpoint, before.Spec.Endpoint())
		method := cmp.Or(present.Status.StagedMethod, before.Spec.ForwardingMethod)

		after, stays := c.After[director]
		isIdentityKnown := c.Known("name", "address", "port", "additional_ports", "protocol", "firewall_mark", "family")
		hasUDPFlows := after.Protocol == spec.UDP && !before.Spec.OnePacket && hasServers
		affectsOnlyNewFlows := method != after.ForwardingMethod || after.OnePacket || before.Spec.Scheduler != after.Scheduler

		// AddWarning drops the duplicates of other directors.
		switch {
		case !stays:
			if serving.Carries(c.Snapshots[director], before.Key) {
				diags.AddWarning("The Resource of "+name+" Leaves Active Director "+director,
					fmt.Sprintf("Unless another resource in this plan serves it there, connections to %s through %s fail for as long as "+
						"that director has the VIP.", from, director))
			}
		case c.Replaces && !isIdentityKnown:
			if serving.MayForward(c.Snapshots[director], before.Key) {
				diags.Append(impact.ReplacedForUnknown(name))
			}
		case !isIdentityKnown:
			diags.AddWarning(name+" May Break Its Open Connections",
				fmt.Sprintf("Its endpoint is not known until apply. Open connections break unless it stays at %s.", from))
		case c.Replaces:
			diags.AddWarning("Replacing "+name+" Can Break Its Open Connections", fmt.Sprintf(
				"The name changes together with the endpoint, so Terraform replaces the resource. Unless other resources in this plan "+
					"take over or give up those endpoints, the service at %s stops, and the one at %s serves only once its servers are "+
					"healthy. To avoid that gap, rename it in a separate apply.", from, after.Endpoint()))
		case after.Endpoint() != from:
			diags.AddWarning(name+" Breaks Its Open Connections",
				fmt.Sprintf("The service moves from %s to %s, and clients have to reconnect there.", from, after.Endpoint()))
		case reroutes(method, after.ForwardingMethod) && hasServers:
			diags.Append(rerouteWarning(before.Key))
		case hasUDPFlows && affectsOnlyNewFlows:
			diags.AddWarning(name+" Keeps Its Existing Flows", "UDP clients with a fixed source port keep their server and "+
				"forwarding method until they pause for the UDP timeout, 5 minutes by default.")
		case mayLoseSourceAddress(c, before.Spec, after):
			diags.AddWarning(name+" May Break Its Open Connections", fmt.Sprintf("They keep the source NAT address %s, so they "+
				"break when that address leaves, at the next failover, or when no service has source NAT any more.",
				before.Spec.SourceAddress()))
		}
	}
	return diags
}

// mayLoseSourceAddress reports whether a service with source NAT may stop using its source address.
func mayLoseSourceAddress(c impact.Change[spec.VirtualServer], before, after spec.VirtualServer) bool {
	if before.SourceNAT == nil {
		return false
	}
	return after.SourceAddress() != before.SourceAddress() || !c.Known("source_nat")
}

func groupImpact(ctx context.Context, p *impact.Plan, c impact.Change[spec.RealServerGroup]) diag.Diagnostics {
	known := c.Known("servers", "discovery")
	for _, after := range c.After {
		known = known && after.Discovery == nil
	}

	// Discovered servers are in the snapshot, but not in the group's spec.
	for director, before := range c.Before {
		if before.Spec.Discovery != nil {
			before.Spec.Servers = spec.Specs(c.Snapshots[director].VirtualServers[before.Key].RealServers)
			c.Before[director] = before
		}
	}

	return slices.Concat(p.AddServers(ctx, c, known), rerouteWarnings(c), stayingClients(c))
}

func serverImpact(ctx context.Context, p *impact.Plan, c impact.Change[spec.RealServer]) diag.Diagnostics {
	group := asGroup(c)
	return slices.Concat(p.AddServers(ctx, group, c.Known("address", "port", "weight")), rerouteWarnings(group), stayingClients(group))
}

// asGroup treats a real server as a group of one.
func asGroup(c impact.Change[spec.RealServer]) impact.Change[spec.RealServerGroup] {
	groupOf := func(key string, v spec.RealServer) spec.RealServerGroup {
		_, address, _ := strings.Cut(key, "/")
		return spec.RealServerGroup{Servers: map[string]spec.RealServer{address: v}}
	}

	group := impact.Change[spec.RealServerGroup]{Key: c.Key, Snapshots: c.Snapshots, Replaces: c.Replaces, Known: c.Known,
		Before: map[string]impact.Present[spec.RealServerGroup]{}, After: map[string]spec.RealServerGroup{}}
	for director, v := range c.Before {
		group.Before[director] = impact.Present[spec.RealServerGroup]{Key: v.Key, Spec: groupOf(v.Key, v.Spec)}
	}
	for director, v := range c.After {
		group.After[director] = groupOf(c.Key, v)
	}
	return group
}

// reroutes reports a switch to or from direct routing. Open connections keep their forwarding method, and IPVS loses
// packets while one server has connections of both kinds.
func reroutes(before, after spec.ForwardingMethod) bool {
	return (before == spec.DirectRouting) != (after == spec.DirectRouting)
}

// rerouteWarnings warns if a server's own forwarding_method reroutes it.
func rerouteWarnings(c impact.Change[spec.RealServerGroup]) diag.Diagnostics {
	for director, before := range c.Before {
		name := cluster.NameIn(before.Key)
		service := c.Snapshots[director].VirtualServers[name].Spec
		for address, server := range before.Spec.Servers {
			after, stays := c.After[director].Servers[address]
			if stays && !c.Replaces && reroutes(server.Method(&service), after.Method(&service)) {
				return diag.Diagnostics{rerouteWarning(name)}
			}
		}
	}
	return nil
}

func rerouteWarning(service string) diag.Diagnostic {
	return diag.NewWarningDiagnostic("Virtual Server "+service+" May Be Interrupted",
		`Switching a real server from forwarding_method = "dr" can break its open connections. Switching one to "dr" while it `+
			"has connections can cut it off, so a verified apply rejects that. Switch each server at weight 0, once its connections are gone.")
}

// stayingClients warns if weight 0 will not move a server's existing clients.
func stayingClients(c impact.Change[spec.RealServerGroup]) diag.Diagnostics {
	if !c.Known("servers", "weight") {
		return nil
	}

	for _, director := range slices.Sorted(maps.Keys(c.Before)) {
		s := c.Snapshots[director]
		name := cluster.NameIn(c.Before[director].Key)
		service := s.VirtualServers[name].Spec
		for address, server := range c.Before[director].Spec.Servers {
			after, stays := c.After[director].Servers[address]
			getsWeight0 := stays && server.Weight != 0 && after.Weight <= 0
			if !getsWeight0 || service.Fences(server) {
				continue
			}
			if why := whyClientsStay(s, service); why != "" {
				return diag.Diagnostics{diag.NewWarningDiagnostic("Virtual Server "+name+" May Keep Clients on a Server With Weight 0",
					"Unless this plan changes the settings that cause it, "+why)}
			}
		}
	}
	return nil
}

func whyClientsStay(s *spec.Snapshot, service spec.VirtualServer) string {
	const remove = "To move them, remove the server"
	expiresPersistence := s.IPVSSettings != nil && s.IPVSSettings.Status.Sysctls["net.ipv4.vs.expire_quiescent_template"] != 0

	switch {
	case service.Protocol == spec.UDP && !service.OnePacket:
		return "UDP clients with a fixed source port stay until they pause for the UDP timeout, 5 minutes by default. " + remove + "."
	case service.Persistence == nil || expiresPersistence:
		return ""
	}

	return fmt.Sprintf("persistent clients stay until they pause for %s. %s, or set sysctls.expire_quiescent_template = true in "+
		"lvs_ipvs_settings.", service.Persistence.Timeout, remove)
}
