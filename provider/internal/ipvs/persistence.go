package ipvs

import (
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var persistenceObject = attribute.NewObject(spec.DefaultPersistence, func(v *spec.Persistence) attribute.Fields {
	return attribute.Fields{
		"timeout": attribute.DurationField(&v.Timeout, "How long a client stays assigned to its server after its last connection: "+
			"`1s` to `744h`, in whole seconds."),
		"prefix_length": attribute.OptionalIntField(&v.PrefixLength, "Prefix length by which client addresses are grouped: 1 to 32 "+
			"for IPv4, or 1 to 128 for IPv6. If unset, each address is a separate client."),
		"engine": attribute.OptionalStringField(&v.Engine, "Persistence engine. `sip` (UDP only) identifies clients by SIP Call-ID. "+
			"If unset, clients are identified only by address."),
	}
})

func persistenceAttribute() schema.Attribute {
	return persistenceObject.Single("Enables session persistence: new connections from a client go to the same real server. If " +
		"unset, each connection is scheduled independently. `{}` uses the defaults.")
}
