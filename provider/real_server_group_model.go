package provider

import (
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type realServerGroupModel struct {
	modelDefaults[spec.RealServerGroup]
	placementModel
	timeoutsModel
	VirtualServer types.String `tfsdk:"virtual_server"`
	Servers       serversValue `tfsdk:"servers"`
}

func realServerGroupKind() objectKind[spec.RealServerGroup, spec.RealServerGroupStatus] {
	return objectKind[spec.RealServerGroup, spec.RealServerGroupStatus]{
		specKind: spec.KindRealServerGroup, typeName: "lvs_real_server_group", title: "Real Server Group",
		identity:   byService(),
		keys:       groupKeys,
		collection: (*client.Client).RealServerGroups,
		find: func(s *spec.Snapshot, key string) (spec.RealServerGroup, bool) {
			service := s.VirtualServers[key]
			group := spec.RealServerGroup{Servers: make(map[string]spec.RealServer, len(service.RealServers))}
			for address, server := range service.RealServers {
				group.Servers[address] = server.Spec
			}
			return group, service.RealServerGroup || len(group.Servers) > 0
		},
		fit: func(s *spec.Snapshot, key string, v spec.RealServerGroup, _ client.PutOptions) spec.Fit {
			return desiredOf(s).FitRealServerGroup(key, v)
		},
		warnings: realServerGroupWarnings,
		rules:    realServerGroupRules,
		rollout:  backupsFirst[spec.RealServerGroup](carriesService),
		drains: func(service string, v spec.RealServerGroup) (keys []string) {
			for address := range v.Servers {
				keys = append(keys, joinKey(service, address))
			}
			return keys
		},
		alternative: "lvs_real_server",
		naming:      naming[spec.RealServerGroup]{attribute: "virtual_server", parent: spec.KindVirtualServer},
	}
}

func (m *realServerGroupModel) setName(name string) { m.VirtualServer = types.StringValue(name) }

func (m *realServerGroupModel) key() string { return m.VirtualServer.ValueString() }

func (m *realServerGroupModel) toSpec(string) spec.RealServerGroup {
	v, _ := decodeServers(m.Servers.Dynamic) // validate reports its errors
	return v
}

func (m *realServerGroupModel) fromSpecs(actual map[string]spec.RealServerGroup) {
	m.Servers.Dynamic = encodeServers(mergeAgreed(m.toSpec(""), actual), m.Servers.Dynamic)
}

func (m *realServerGroupModel) validate(string) spec.FieldErrors {
	var errs spec.FieldErrors
	for _, e := range spec.ValidateName(m.key()) {
		errs = append(errs, spec.FieldError{Pointer: "/virtual_server", Detail: e.Detail})
	}
	v, unreadable := decodeServers(m.Servers.Dynamic)
	if unreadable != nil {
		return append(errs, unreadable...)
	}
	return append(errs, v.Validate()...)
}
