package healthcheck

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

const pingDescription = "Ping check. Passes if the host replies to an ICMP or ICMPv6 echo request. This does not test the " +
	"service, so combine it with another check type."

var pingCheck = attribute.NewObject(nil, func(v *spec.PingCheck) attribute.Fields {
	return attribute.Fields{
		"address": addressField(&v.Address),
	}
})
