package healthcheck

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

const tcpDescription = "TCP check. Passes if the server accepts a connection and sends the expected text, if any. `tcp = { port = " +
	"80 }` only connects."

var tcpCheck = attribute.NewObject(nil, func(v *spec.TCPCheck) attribute.Fields {
	return attribute.Fields{
		"address": addressField(&v.Address),
		"port":    portField(&v.Port),
		"send": attribute.OptionalStringField(&v.Send, "Text to send after connecting, such as `\"PING\\r\\n\"`, at most 4 KiB. If "+
			"unset, nothing is sent."),
		"expect": attribute.OptionalStringField(&v.Expect, "Text that must appear in the first 64 KiB of the response, at most 4 "+
			"KiB. If unset, the check does not wait for a response."),
	}
})
