package healthcheck

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

const patroniDescription = "Lets [Patroni](../guides/database.md#patroni) on the database's host decide whether it is the primary. " +
	"Requires `role = \"primary\"`."

var patroniCheck = attribute.NewObject(spec.DefaultPatroniCheck, func(v *spec.PatroniCheck) attribute.Fields {
	return attribute.Fields{
		"port": attribute.IntField(&v.Port, "Port of Patroni's REST API, 1 to 65535."),
		"tls":  tlsCheck.Field(&v.TLS, "Enables HTTPS. `tls = {}` verifies Patroni's certificate. If unset, requests are unencrypted."),
		"dcs_endpoints": attribute.StringListField(&v.DCSEndpoints, "IP address and port of each member of Patroni's configuration store, "+
			"such as `192.0.2.20:2379`. A leader that reaches neither their majority nor another director "+
			"[fails early](../guides/database.md#failures-and-partitions). Only for `lvs_check_script`."),
	}
})
