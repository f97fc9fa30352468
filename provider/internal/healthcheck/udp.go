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
		MarkdownDescription: "A datagram is answered as expected. Where nothing is expected (`udp = {}`), the check " +
			"passes when anything comes back, or when nine tenths of `timeout` go by without an ICMP error: a server " +
			"that is switched off passes then, too, if nobody says so.",
		Attributes: map[string]schema.Attribute{
			"address": probeAddressAttribute(),
			"port":    probePortAttribute(),
			"send": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Text in the datagram, at most 4 KiB. Left out, the datagram is empty, unless " +
					"there is `send_hex`.",
			},
			"send_hex": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Instead of `send`: bytes in the datagram as hexadecimal digits, such as " +
					"`1b00ff`, at most 1 KiB.",
			},
			"expect": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Text that is in the first 8 KiB of the datagram that comes back, at most 4 " +
					"KiB. Left out, none needs to come, unless there is `expect_hex`.",
			},
			"expect_hex": schema.StringAttribute{
				Optional:            true,
				MarkdownDescription: "Instead of `expect`: bytes as hexadecimal digits, at most 1 KiB.",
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
