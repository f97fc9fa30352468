package ipvs

import (
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/identityschema"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/rollout"
)

// NewGroupResource returns the resource lvs_real_server_group.
func NewGroupResource() resource.Resource {
	return lifecycle.NewResource(realServerGroupKind(), realServerGroupSchema, func() *realServerGroupModel { return &realServerGroupModel{} })
}

// groupKeys returns the names of the virtual servers whose real servers are a group.
func groupKeys(s *spec.Snapshot) (keys []string) {
	for name, service := range s.VirtualServers {
		if service.RealServerGroup {
			keys = append(keys, name)
		}
	}
	return keys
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
	return lifecycle.Kind[spec.RealServerGroup, spec.RealServerGroupStatus]{
		SpecKind: spec.KindRealServerGroup, TypeName: "lvs_real_server_group", Title: "Real Server Group",
		Identity:   byService(),
		Keys:       groupKeys,
		Collection: (*client.Client).RealServerGroups,
		Find: func(s *spec.Snapshot, key string) (spec.RealServerGroup, bool) {
			service := s.VirtualServers[key]
			group := spec.RealServerGroup{Servers: make(map[string]spec.RealServer, len(service.RealServers))}
			for address, server := range service.RealServers {
				group.Servers[address] = server.Spec
			}
			return group, service.RealServerGroup || len(group.Servers) > 0
		},
		Fit: func(s *spec.Snapshot, key string, v spec.RealServerGroup, _ client.PutOptions) spec.Fit {
			return desiredOf(s).FitRealServerGroup(key, v)
		},
		Warnings: realServerGroupWarnings,
		Rules:    conflicts.RealServerGroup,
		Rollout:  rollout.BackupsFirst[spec.RealServerGroup](carriesService),
		Drains: func(service string, v spec.RealServerGroup) (keys []string) {
			for address := range v.Servers {
				keys = append(keys, cluster.JoinKey(service, address))
			}
			return keys
		},
		Alternative: "lvs_real_server",
		Naming:      lifecycle.Naming[spec.RealServerGroup]{Attribute: "virtual_server", Parent: spec.KindVirtualServer},
	}
}
