// Package vrrp implements the resource lvs_vrrp_instance.
package vrrp

import (
	"context"
	"net/netip"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/edits"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
)

// NewInstanceResource returns the resource lvs_vrrp_instance.
func NewInstanceResource() resource.Resource {
	return lifecycle.NewResource(instanceKind(), instanceSchema, func() *instanceModel { return &instanceModel{} })
}

// sameVirtualRouter reports whether other routers see one virtual router in two instances.
func sameVirtualRouter(a, b spec.VRRPInstance) bool {
	return a.Interface == b.Interface && a.VirtualRouterID == b.VirtualRouterID && a.Family() == b.Family()
}

func instanceKind() lifecycle.Kind[spec.VRRPInstance, spec.VRRPInstanceStatus] {
	k := lifecycle.NewKind(spec.VRRPInstanceKind)
	k.Dependencies = attribute.Dependencies{
		"/auth_pass":               {"/version"},
		"/advertisement_interval":  {"/version"},
		"/address_options/*":       {"/virtual_addresses"},
		"/virtual_routes/*/onlink": {"../via"},
	}
	k.Warnings = instanceWarnings
	k.Review = review
	k.AsPlanned = withPlannedDefaults
	k.Impact = func(_ context.Context, p *impact.Plan, c change) diag.Diagnostics {
		return append(p.ExplainRecommendedInstance(c), impact.InstanceClosesSSH(c)...)
	}
	k.Suppressible = suppressible
	k.Failure = instanceFailure
	k.Ineligible = ineligible
	k.Outage = lifecycle.VIPOutage(spec.KindVRRPInstance, k.Failure)
	k.Rollout = planRollout
	k.Election = &lifecycle.Election[spec.VRRPInstance]{Active: carriesInstance, Strands: strands, Runs: runsInstance}
	k.Naming = lifecycle.Naming[spec.VRRPInstance]{Attribute: "name", Same: sameVirtualRouter}
	k.NetImpact = instanceImpact
	k.Rules = conflicts.VRRPInstance
	k.Edits = edits.VRRPInstance
	k.VIPs = &lifecycle.VIPs[spec.VRRPInstance]{
		Attributes: []string{"virtual_addresses", "excluded_addresses"},
		Of:         spec.VRRPInstance.VIPs,
		Keep:       spec.VRRPInstance.Keeping,
		Drop:       spec.VRRPInstance.WithoutExcluded,
	}
	k.Reweigh = reweigh
	k.AtStake = func(s *spec.Snapshot, name string) []netip.Addr { return s.VRRPInstances[name].Spec.VIPs() }
	return k
}

// withPlannedDefaults lets an apply pass during a rolling upgrade, in which an agent may not tell true from an omitted value. The next
// refresh shows the difference.
func withPlannedDefaults(planned, written spec.VRRPInstance) spec.VRRPInstance {
	if written.Accepts() == planned.Accepts() {
		written.AcceptMode = planned.AcceptMode
	}
	if written.Recommended && written.TracksPrimaryInterface() == planned.TracksPrimaryInterface() {
		written.TrackPrimaryInterface = planned.TrackPrimaryInterface
	}
	return written
}
