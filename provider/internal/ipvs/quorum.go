package ipvs

import (
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var quorumObject = attribute.NewObject(spec.DefaultQuorum, func(v *spec.Quorum) attribute.Fields {
	return attribute.Fields{
		"weight": attribute.IntField(&v.Weight, "Minimum total weight of the servers that are up, 1 to 2147483647."),
		"hysteresis": attribute.IntField(&v.Hysteresis, "Margin above and below `weight`, so that one flapping server does not make "+
			"the service flap. Must be at least 0 and less than `weight`."),
	}
})

func quorumAttribute() schema.Attribute {
	return quorumObject.WithDefaults("Total weight of healthy real servers that the service requires to be up. The service " +
		"comes up at `weight` + `hysteresis`, and goes down below `weight` - `hysteresis` or when no server is left. " +
		"`track_virtual_servers` of `lvs_vrrp_instance` uses this state.")
}

func quorumSpec(o types.Object) spec.Quorum {
	q := quorumObject.Read(o)
	if attribute.Get[types.Int64](o, "weight").IsUnknown() {
		q.Weight = max(q.Weight, q.Hysteresis+1) // the hysteresis may be valid with the weight that is still unknown
	}
	return q
}

var sorryServerObject = attribute.NewObject(nil, func(v *spec.SorryServer) attribute.Fields {
	return attribute.Fields{
		"address": attribute.AddressField(&v.Address, "IP address of the sorry server. It must not be one of the service's real "+
			"servers.").Required(),
		"port": attribute.RequiredIntField(&v.Port, "Port of the sorry server. With the `dr` and `tunnel` forwarding methods, it "+
			"must match the service's port."),
		"forwarding_method": attribute.OptionalStringField(&v.ForwardingMethod, "Forwarding method for the sorry server: "+
			attribute.CodeList(spec.ForwardingMethods())+". Defaults to the virtual server's setting."),
	}
})

func sorryServerAttribute() schema.Attribute {
	return sorryServerObject.Single("Fallback server that replaces the real servers while the quorum is lost. Their established " +
		"connections are treated like those of a failed server. The sorry server is not health-checked. If unset, the real " +
		"servers are left as they are.")
}
