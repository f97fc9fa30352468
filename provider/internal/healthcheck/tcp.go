package healthcheck

import (
	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var tcpCheckType = attribute.NestedType(tcpCheckAttribute)

func tcpCheckAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "TCP check. Passes if the server accepts a connection and sends the expected text, if any. " +
			"`tcp = {}` only connects.",
		Attributes: map[string]schema.Attribute{
			"address": probeAddressAttribute(),
			"port":    probePortAttribute(),
			"send": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Text to send after connecting, such as `\"PING\\r\\n\"`, at most 4 KiB. If unset, " +
					"nothing is sent.",
			},
			"expect": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Text that must appear in the first 64 KiB of the response, at most 4 KiB. If " +
					"unset, the check does not wait for a response.",
			},
		},
	}
}

func tcpCheckSpec(o, _ types.Object) *spec.TCPCheck {
	return &spec.TCPCheck{
		Address: attribute.ParseAddress(attribute.Get[iptypes.IPAddress](o, "address")),
		Port:    attribute.IntPointer(attribute.Get[types.Int64](o, "port")),
		Send:    attribute.Get[types.String](o, "send").ValueString(),
		Expect:  attribute.Get[types.String](o, "expect").ValueString(),
	}
}

func tcpCheckValue(v spec.TCPCheck, prior types.Object) types.Object {
	return types.ObjectValueMust(tcpCheckType().AttrTypes, map[string]attr.Value{
		"address": attribute.AddressOrNull(v.Address), "port": attribute.IntPointerValue(v.Port),
		"send": attribute.StringValue(v.Send, prior, "send"), "expect": attribute.StringValue(v.Expect, prior, "expect"),
	})
}
