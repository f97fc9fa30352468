package ipvssettings

import (
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var timeoutsObject = attribute.NewObject(nil, func(v *spec.IPVSTimeouts) attribute.Fields {
	return attribute.Fields{
		"tcp":     attribute.DurationPointerField(&v.TCP, "Timeout of an established TCP connection. The kernel default is `15m`."),
		"tcp_fin": attribute.DurationPointerField(&v.TCPFin, "Timeout of a TCP connection after a FIN. The kernel default is `2m`."),
		"udp":     attribute.DurationPointerField(&v.UDP, "Timeout of a UDP flow. The kernel default is `5m`."),
	}
})

func connectionTimeoutsAttribute() schema.Attribute {
	return timeoutsObject.Single("Idle timeouts of IPVS connections: `1s` to `576h`, in whole seconds.")
}
