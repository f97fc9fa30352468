package healthcheck

import (
	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var udpCheckType = attribute.NestedType(udpCheckAttribute)

func udpCheckAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "UDP check. Passes if the server sends the expected response. If no response is specified " +
			"(`udp = {}`), it passes on any response, or when 90% of `timeout` elapses without an ICMP error. In that " +
			"case, a server that is powered off also passes unless an ICMP error reports it.",
		Attributes: map[string]schema.Attribute{
			"address": probeAddressAttribute(),
			"port":    probePortAttribute(),
			"send": schema.StringAttribute{
				Optional:            true,
				MarkdownDescription: "Text to send, at most 4 KiB. Without `send` or `send_hex`, the datagram is empty.",
			},
			"send_hex": schema.StringAttribute{
				Optional:            true,
				MarkdownDescription: "Bytes to send, in hexadecimal, such as `1b00ff`, at most 1 KiB. Conflicts with `send`.",
			},
			"expect": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Text that must appear in the first 8 KiB of the response, at most 4 KiB. Without " +
					"`expect` or `expect_hex`, no response is required.",
			},
			"expect_hex": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Bytes that the response must contain, in hexadecimal, at most 1 KiB. Conflicts " +
					"with `expect`.",
			},
		},
	}
}

func udpCheckSpec(o, _ types.Object) *spec.UDPCheck {
	return &spec.UDPCheck{
		Address:   attribute.ParseAddress(attribute.Get[iptypes.IPAddress](o, "address")),
		Port:      attribute.IntPointer(attribute.Get[types.Int64](o, "port")),
		Send:      attribute.Get[types.String](o, "send").ValueString(),
		SendHex:   attribute.Get[types.String](o, "send_hex").ValueString(),
		Expect:    attribute.Get[types.String](o, "expect").ValueString(),
		ExpectHex: attribute.Get[types.String](o, "expect_hex").ValueString(),
	}
}

func udpCheckValue(v spec.UDPCheck, prior types.Object) types.Object {
	return types.ObjectValueMust(udpCheckType().AttrTypes, map[string]attr.Value{
		"address": attribute.AddressOrNull(v.Address), "port": attribute.IntPointerValue(v.Port),
		"send": attribute.StringValue(v.Send, prior, "send"), "send_hex": attribute.StringValue(v.SendHex, prior, "send_hex"),
		"expect": attribute.StringValue(v.Expect, prior, "expect"), "expect_hex": attribute.StringValue(v.ExpectHex, prior, "expect_hex"),
	})
}
