package report

import (
	"github.com/lvs-director/terraform-provider-lvs/agent/support/metric"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func emitDrain(e metric.Emitter, instance string, drain spec.VIPDrain, resets uint64) {
	draining := 0.0
	if drain.Phase == spec.VIPDraining {
		draining = 1
	}

	e.Gauge("lvs_vrrp_draining", "1 while connections finish on this director after the VIPs have left.", draining, "instance", instance)
	e.Gauge("lvs_vrrp_drain_connections", "Connections that are still open on this director after the VIPs have left.",
		float64(drain.Connections), "instance", instance)
	e.Counter("lvs_vrrp_drain_resets_total", "Connections that this director has reset because the VIPs have left.", resets, "instance", instance)
}
