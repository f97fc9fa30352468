package ipvs

import (
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/identityschema"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/checkresult"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/edits"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
)

// NewGroupResource returns the resource lvs_real_server_group.
func NewGroupResource() resource.Resource {
	return lifecycle.NewResource(realServerGroupKind(), realServerGroupSchema, func() *realServerGroupModel { return &realServerGroupModel{} })
}

// byService is the identity of an object that belongs to a virtual server and has its name.
func byService() lifecycle.Identity {
	return lifecycle.Identity{
		Attributes: map[string]identityschema.Attribute{
			"virtual_server": identityschema.StringAttribute{RequiredForImport: true,
				Description: "Name of the virtual server."},
		},
		Parts: func(key string) (map[string]any, error) { return map[string]any{"virtual_server": key}, nil },
	}
}

func realServerGroupKind() lifecycle.Kind[spec.RealServerGroup, spec.RealServerGroupStatus] {
	k := lifecycle.NewKind(spec.RealServerGroupKind)
	k.Dependencies = attribute.Dependencies{
		"/servers/*/health_check/timeout":            {"../interval", "../retry_interval"},
		"/servers/*/health_check/postgresql/patroni": {"../role"},
		"/servers/*/tunnel/port":                     {"../type"},
		"/servers/*/tunnel/checksum":                 {"../type"},
	}
	k.Identity = byService()
	k.Fit = func(s *spec.Snapshot, key string, v spec.RealServerGroup, _ client.PutOptions) spec.Fit {
		return desiredOf(s).FitRealServerGroup(key, v)
	}
	k.Warnings = realServerGroupWarnings
	k.AfterUpdate = afterGroupUpdate
	k.CheckResults = checkresult.OfGroup
	k.Suppressible = suppressibleOfServers
	k.Rules = conflicts.RealServerGroup
	k.Edits = edits.RealServerGroup
	k.Rollout = verifierFirst(groupChecks)
	k.Drains = func(s *spec.Snapshot, service string) (keys []string) {
		for address := range s.VirtualServers[service].RealServers {
			keys = append(keys, cluster.JoinKey(service, address))
		}
		return keys
	}
	k.Review = reviewGroup
	k.Impact = groupImpact
	k.Cutover = groupCutover
	k.Alternative = "lvs_real_server"
	k.Naming = lifecycle.Naming[spec.RealServerGroup]{Attribute: "virtual_server", Parent: spec.KindVirtualServer}
	return k
}
