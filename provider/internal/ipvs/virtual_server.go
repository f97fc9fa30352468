// Package ipvs implements the resources lvs_virtual_server, lvs_real_server and lvs_real_server_group.
package ipvs

import (
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/checkresult"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/edits"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
)

// NewVirtualServerResource returns the resource lvs_virtual_server.
func NewVirtualServerResource() resource.Resource {
	return lifecycle.NewResource(virtualServerKind(), virtualServerSchema, func() *virtualServerModel { return &virtualServerModel{} })
}

func virtualServerKind() lifecycle.Kind[spec.VirtualServer, spec.VirtualServerStatus] {
	k := lifecycle.NewKind(spec.VirtualServerKind)
	k.Dependencies = attribute.Dependencies{
		"/protocol":                        {"/health_check"},
		"/on_failure":                      {"/scheduler_flags"},
		"/health_check/postgresql/patroni": {"../role"},
		"/sorry_server/address":            {"../forwarding_method", "/forwarding_method", "/address", "/family"},
		"/sorry_server/port":               {"../forwarding_method", "/forwarding_method", "/port", "/firewall_mark", "/additional_ports"},
	}
	k.Warnings = virtualServerWarnings
	k.Outage = serviceOutage
	k.Impact = serviceImpact
	k.Cutover = serviceCutover
	k.CheckResults = checkresult.OfService
	k.Suppressible = suppressible
	k.Rollout = planServiceRollout
	k.Naming = lifecycle.Naming[spec.VirtualServer]{
		Attribute: "name",
		Same:      func(a, b spec.VirtualServer) bool { return a.Endpoint() == b.Endpoint() },
		Endpoint:  func(v spec.VirtualServer) string { return v.Endpoint() },
		Needs:     []string{"address", "port", "additional_ports", "protocol", "firewall_mark", "family"},
	}
	k.Rules = conflicts.VirtualServer
	k.Edits = edits.VirtualServer
	k.Stage = serviceStage
	k.TakesPorts = true
	return k
}

func serviceStage(s *spec.Snapshot, name string) (staged, awaitsWrite bool) {
	status := s.VirtualServers[name].Status
	return !status.StagedUntil.IsZero(), status.StageAwaitsWrite
}
