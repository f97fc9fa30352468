package cluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// findTunnels records the partners that a director knows only by Terraform's end of a tunnel.
func (d *Director) findTunnels(ctx context.Context, own *spec.Snapshot, stored spec.Partners) {
	var tunneled []string
	for _, name := range slices.Sorted(maps.Keys(stored)) {
		if d.failsAtTunnel(ctx, own, d.Partners[name], stored[name]) {
			tunneled = append(tunneled, name+" at "+stored[name])
		}
	}

	if tunneled != nil {
		d.tunneled.Store(&tunneled)
	}
}

// failsAtTunnel reports whether the director tries in vain to read a running partner at a forwarded port.
func (d *Director) failsAtTunnel(ctx context.Context, own *spec.Snapshot, partner *Director, endpoint string) bool {
	if !strings.HasPrefix(endpoint, "https://") || !client.IsLocal(endpoint) {
		return false
	}

	// A loopback address is right for directors that share a host.
	host, err := partner.peek(ctx)
	if err != nil || slices.Equal(host.Addresses, own.Addresses) {
		return false
	}

	// Only the director knows whether its agent.hcl overrides the endpoint.
	view, err := d.Client.Cluster(client.OmitTraffic(ctx, true))
	return err == nil && slices.ContainsFunc(view.Directors, func(seen spec.ClusterDirector) bool {
		return seen.Endpoint == endpoint && seen.Status == nil
	})
}

func (d *Director) addTunnelWarning(diags *diag.Diagnostics) {
	tunneled := d.tunneled.Swap(nil)
	if tunneled == nil {
		return
	}

	diags.AddWarning("Director "+d.Name+" Cannot Reach Its Partners", fmt.Sprintf("%s looks for %s, but a loopback address works "+
		"only on Terraform's host. Plain VRRP still fails over, but the directors cannot compare their services or confirm a change.\n\n"+
		"In the provider block, set each director's partner_endpoint to the URL at which the others reach it, and apply again.",
		d.Name, spec.FirstFew(*tunneled)))
}
