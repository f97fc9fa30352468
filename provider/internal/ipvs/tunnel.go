package ipvs

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var tunnelObject = attribute.NewObject(spec.DefaultTunnelOptions, func(v *spec.TunnelOptions) attribute.Fields {
	return attribute.Fields{
		"type": attribute.StringField(&v.Type, "Encapsulation type: "+attribute.CodeList(spec.TunnelTypes())+".").
			IfUnknown(func() { v.Type = "" }), // the other attributes may be valid with the type that is still unknown
		"port": attribute.OptionalIntField(&v.Port, "UDP port on which the real servers receive `gue` packets, 1 to 65535. Required "+
			"with `gue`, and not allowed otherwise."),
		"checksum": attribute.StringField(&v.Checksum, "Checksum of the outer header: `none`, `checksum` or `remote_checksum` "+
			"(`gue` only), which offloads the inner checksum to the real server. `ipip` has no checksum."),
	}
})
