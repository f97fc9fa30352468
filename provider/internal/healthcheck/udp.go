package healthcheck

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

const udpDescription = "UDP check. Passes if the server sends the expected response. Without `expect` or `expect_hex`, silence " +
	"passes too: the check passes on any response, or when 90% of `timeout` elapses without an ICMP error. A server that is " +
	"powered off then fails once ARP or neighbor discovery has failed twice. Behind a router that sends no ICMP errors, it " +
	"passes."

var udpCheck = attribute.NewObject(nil, func(v *spec.UDPCheck) attribute.Fields {
	return attribute.Fields{
		"address": addressField(&v.Address),
		"port":    portField(&v.Port),
		"send": attribute.OptionalStringField(&v.Send, "Text to send, at most 4 KiB. Without `send` or `send_hex`, the datagram is "+
			"empty."),
		"send_hex": attribute.OptionalStringField(&v.SendHex, "Bytes to send, in hexadecimal, such as `1b00ff`, at most 1 KiB. "+
			"Conflicts with `send`."),
		"expect": attribute.OptionalStringField(&v.Expect, "Text that must appear in the first 8 KiB of the response, at most 4 "+
			"KiB. Without `expect` or `expect_hex`, no response is required."),
		"expect_hex": attribute.OptionalStringField(&v.ExpectHex, "Bytes that the response must contain, in hexadecimal, at most 1 "+
			"KiB. Conflicts with `expect`."),
	}
})
