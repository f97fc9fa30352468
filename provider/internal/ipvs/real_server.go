package ipvs

import (
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/identityschema"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/checkresult"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/edits"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
)

// NewRealServerResource returns the resource lvs_real_server.
func NewRealServerResource() resource.Resource {
	return lifecycle.NewResource(realServerKind(), realServerSchema, func() *realServerModel { return &realServerModel{} })
}

// byServer is the identity of a real server.
func byServer() lifecycle.Identity {
	return lifecycle.Identity{
		Attributes: map[string]identityschema.Attribute{
			"virtual_server": identityschema.StringAttribute{RequiredForImport: true,
				Description: "Name of the virtual server."},
			"address": identityschema.StringAttribute{RequiredForImport: true,
				Description: "IP address of the real server."},
			"port": identityschema.Int64Attribute{RequiredForImport: true,
				Description: "Port of the real server."},
		},
		Parts: func(key string) (map[string]any, error) {
			k, err := spec.ParseServerKey(key)
			return map[string]any{"virtual_server": k.VirtualServer, "address": k.Address.Addr().String(),
				"port": int64(k.Address.Port())}, err
		},
	}
}

func realServerKind() lifecycle.Kind[spec.RealServer, spec.RealServerStatus] {
	k := lifecycle.NewKind(spec.RealServerKind)
	k.Dependencies = attribute.Dependencies{"/health_check/postgresql/patroni": {"../role"}}
	k.Identity = byServer()
	k.Fit = func(s *spec.Snapshot, key string, v spec.RealServer, o client.PutOptions) spec.Fit {
		k, err := spec.ParseServerKey(key)
		if err != nil {
			return spec.Fit{}
		}
		beside := desiredOf(s)
		if o.Ungroup {
			beside, _ = beside.DissolveGroup(k.VirtualServer, false)
		}
		return beside.FitRealServer(k, v)
	}
	k.Warnings = realServerWarnings
	k.AfterUpdate = afterServerUpdate
	k.CheckResults = checkresult.OfServer
	k.Suppressible = suppressibleOfServers
	k.Rules = conflicts.RealServer
	k.Edits = edits.RealServer
	k.Rollout = verifierFirst(serverChecks)
	k.Drains = func(_ *spec.Snapshot, key string) []string { return []string{key} }
	k.Review = reviewServer
	k.Impact = serverImpact
	k.Cutover = serverCutover
	k.Alternative = "lvs_real_server_group"
	k.UpdateOptions = client.PutOptions{Ungroup: true}
	k.Naming = lifecycle.Naming[spec.RealServer]{Attribute: "virtual_server", Parent: spec.KindVirtualServer}
	return k
}

// desiredOf returns the objects of a director that a real server may conflict with.
func desiredOf(s *spec.Snapshot) spec.Desired {
	d := spec.Desired{
		VirtualServers: make(map[string]spec.VirtualServer, len(s.VirtualServers)),
		CheckScripts:   spec.Specs(s.CheckScripts),
		Groups:         map[string]spec.Owned{},
	}
	for name, v := range s.VirtualServers {
		d.VirtualServers[name] = v.Spec
		if v.RealServerGroup {
			d.Groups[name] = spec.Owned{}
		}
	}
	if s.IPVSSettings != nil {
		d.IPVSSettings = &s.IPVSSettings.Spec
	}
	return d
}
