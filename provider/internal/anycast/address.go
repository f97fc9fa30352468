// Package anycast implements the resources lvs_anycast_address and lvs_bgp_peer.
package anycast

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/edits"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
)

// NewAddressResource returns the resource lvs_anycast_address.
func NewAddressResource() resource.Resource {
	return lifecycle.NewResource(anycastAddressKind(), anycastAddressSchema, func() *anycastAddressModel { return &anycastAddressModel{} })
}

func anycastAddressKind() lifecycle.Kind[spec.AnycastAddress, spec.AnycastAddressState] {
	k := lifecycle.NewKind(spec.AnycastAddressKind)
	k.Dependencies = attribute.Dependencies{"/peers": {"/advertise_by"}}
	k.Warnings = anycastAddressWarnings
	k.Failure = anycastAddressFailure
	k.Outage = lifecycle.VIPOutage(spec.KindAnycastAddress, k.Failure)
	k.Rollout = addressRollout
	k.Elsewhere = peersElsewhere
	k.Naming = lifecycle.Naming[spec.AnycastAddress]{
		Attribute: "name",
		Same:      func(a, b spec.AnycastAddress) bool { return slices.Equal(a.Addresses, b.Addresses) },
	}
	k.Impact = addressImpact
	k.Rules = conflicts.AnycastAddress
	k.Edits = edits.AnycastAddress
	k.VIPs = &lifecycle.VIPs[spec.AnycastAddress]{
		Attributes: []string{"addresses"},
		Of:         func(v spec.AnycastAddress) []netip.Addr { return v.Addresses },
		Keep:       spec.AnycastAddress.Keeping, Drop: spec.AnycastAddress.WithoutVIPs,
	}
	k.AtStake = func(s *spec.Snapshot, name string) []netip.Addr { return s.AnycastAddresses[name].Spec.Addresses }
	return k
}

// peersElsewhere returns the peers of an address that exist on any director. The others are typos.
func peersElsewhere(ctx context.Context, c *cluster.Cluster, v spec.AnycastAddress) []string {
	if len(v.Peers) < 2 {
		return nil // every director needs a peer
	}
	return slices.DeleteFunc(slices.Clone(v.Peers), func(peer string) bool {
		for name := range sharedView(ctx, c) {
			if _, err := client.Of(c.Directors[name].Client, spec.BGPPeerKind).Get(ctx, peer); err == nil {
				return false
			}
		}
		return true
	})
}

// anycastAddressWarnings explains why a director does not announce an address, and another one may.
func anycastAddressWarnings(s *spec.Snapshot, name string) spec.Warnings {
	status := s.AnycastAddresses[name].Status
	if status.State == "" || status.State == spec.AnycastAdvertised {
		return nil
	}
	if expected := status.Waits || status.LocalService.Reason == spec.ReasonStandby; expected {
		return nil
	}

	return spec.Warnings{{
		Code: spec.WarningAnycastNotAdvertised, Object: spec.KindAnycastAddress.Named(name),
		Message: fmt.Sprintf("its state is %s: %s", status.State, status.Reason),
	}}
}

// anycastAddressFailure explains why clients cannot reach an address on a director.
func anycastAddressFailure(s *spec.Snapshot, name string) (why, consequence string) {
	status := s.AnycastAddresses[name].Status
	if status.State == "" || status.State.Serves() || !status.IsTrouble() {
		return "", ""
	}
	return fmt.Sprintf("%s is not announced: %s", name, status.Reason), ". No router sends traffic for it to any director."
}
