package anycast

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
)

// peerImpact warns if a session must restart while no other director gives the same router a route.
func peerImpact(ctx context.Context, p *impact.Plan, c impact.Change[spec.BGPPeer]) diag.Diagnostics {
	return sharedView(ctx, p.Cluster()).peerWarnings(c)
}

func (v view) peerWarnings(c impact.Change[spec.BGPPeer]) (diags diag.Diagnostics) {
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(c.After)) {
		s := c.Snapshots[name]
		others := maps.Clone(v)
		delete(others, name)
		resets := sessionsReset(s, cmp.Or(c.Before[name].Key, c.Key), c.After[name])
		for _, r := range others.uncovered(routesVia(s, resets)) {
			lines = append(lines, fmt.Sprintf("Only %s advertises %s to router %s.", name, r.vip, r.router))
		}
	}

	if lines != nil {
		diags.AddWarning(fmt.Sprintf("Changing BGP Peer %s May Interrupt Traffic", c.Key), strings.Join(lines, "\n")+
			"\n\nBGP negotiates these settings when a session opens, so the session must restart. Unless the router has "+
			"another path by then, traffic is interrupted for a few seconds.")
	}
	return diags
}

// addressImpact warns of changes that withdraw routes and that no director can verify.
func addressImpact(ctx context.Context, p *impact.Plan, c impact.Change[spec.AnycastAddress]) diag.Diagnostics {
	return sharedView(ctx, p.Cluster()).addressWarnings(c)
}

func (v view) addressWarnings(c impact.Change[spec.AnycastAddress]) (diags diag.Diagnostics) {
	if c.Replaces && !c.Known("name", "addresses") {
		for director, before := range c.Before {
			if c.Snapshots[director].AnycastAddresses[before.Key].Status.State.Serves() {
				return diag.Diagnostics{impact.ReplacedForUnknown("Anycast Address " + before.Key)}
			}
		}
		return nil
	}

	affected := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(c.After)) {
		if effect := v.withdrawal(c, name); effect != "" {
			affected[effect] = append(affected[effect], name)
		}
	}

	for _, effect := range slices.Sorted(maps.Keys(affected)) {
		diags.AddWarning(fmt.Sprintf("Changing Anycast Address %s May Interrupt Traffic", c.Key),
			fmt.Sprintf("On %s: %s.", diagnostic.JoinNames(affected[effect]), effect))
	}
	return diags
}

// withdrawal describes how a change withdraws the routes of a director, or returns "".
func (v view) withdrawal(c impact.Change[spec.AnycastAddress], director string) string {
	current, next := c.Before[director].Spec, c.After[director]
	state := c.Snapshots[director].AnycastAddresses[c.Before[director].Key].Status.State
	if !state.Serves() {
		return ""
	}

	// Only with BGP can the agent verify the routes that replace the current ones.
	withdrawsRoutes := next.AdvertiseBy != current.AdvertiseBy && current.AdvertiseBy != spec.AdvertiseByNobody
	verifiable := next.AdvertiseBy == spec.AdvertiseByBGP
	withdrawsLastResort := state == spec.AnycastLastResort && next.FailureAction() == spec.Withdraw

	switch {
	case c.Replaces:
		return "changing name and addresses together replaces the object, which withdraws its routes unless another resource in " +
			"this plan takes it over. Change them in separate applies"
	case withdrawsRoutes && !verifiable:
		return fmt.Sprintf("advertise_by = %q withdraws the current routes. The agent cannot verify that a routing daemon or "+
			"static routes replace them, so set those up first", next.AdvertiseBy)
	case withdrawsLastResort && len(v.uncovered([]route{{vip: current.Addresses[0]}})) > 0:
		return `on_failure = "withdraw" withdraws the last-resort routes, and no director has a better one`
	}
	return ""
}
