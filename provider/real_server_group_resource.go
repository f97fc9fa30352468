package provider

import (
	"context"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
)

// newRealServerGroupResource returns the resource lvs_real_server_group.
func newRealServerGroupResource() resource.Resource {
	return newClusterResource(realServerGroupKind(), realServerGroupSchema, func() *realServerGroupModel { return &realServerGroupModel{} })
}

func realServerGroupSchema(ctx context.Context) schema.Schema {
	return schema.Schema{
		MarkdownDescription: "All real servers of a virtual server in one resource, for pools that are large: " +
			"Terraform's own cost grows with the square of the number of resources. The group owns every real server " +
			"of its virtual server: `lvs_real_server` beside it is an error.",
		Attributes: map[string]schema.Attribute{
			"virtual_server": schema.StringAttribute{
				Required: true,
				MarkdownDescription: "Name of the virtual server. Refer to it, `lvs_virtual_server.web.name`, so " +
					"that Terraform knows the order, and the group follows in place when the virtual server gets another name. " +
					"Another virtual server forces replacement.",
			},
			"servers": schema.DynamicAttribute{
				CustomType:    serversType{},
				Required:      true,
				PlanModifiers: []planmodifier.Dynamic{useStateForEqualServers{}},
				MarkdownDescription: "The real servers, a map by `address:port` in canonical form: `192.0.2.21:80`, " +
					"`[2001:db8::1]:80`. Each has the attributes of [`lvs_real_server`](real_server.md) that are not " +
					"its key, all of them optional, with the same defaults: " + serverAttributeNames() +
					". Those that are taken out drain.",
			},
			"timeouts":        timeoutsAttribute(ctx),
			"directors":       directorsAttribute(),
			"director_status": directorStatusAttribute(),
		},
	}
}

func serverAttributeNames() string { return codeList(slices.Sorted(maps.Keys(serverAttributes()))) }
