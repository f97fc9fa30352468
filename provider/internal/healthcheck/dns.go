package healthcheck

import (
	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var dnsCheckType = attribute.NestedType(dnsCheckAttribute)

func dnsCheckAttribute() schema.Attribute {
	d := spec.DefaultDNSCheck()
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "DNS check. Passes if the response to a query has the expected response code and any " +
			"expected records.",
		Attributes: map[string]schema.Attribute{
			"address":  probeAddressAttribute(),
			"port":     probePortAttribute(),
			"protocol": attribute.String(string(d.Protocol), "Transport protocol of the query: `udp` or `tcp`."),
			"name": schema.StringAttribute{Required: true, MarkdownDescription: "Domain name to query, such as " +
				"`www.example.com`. No search list is applied."},
			"type": attribute.String(d.Type, "Record type to query: "+attribute.CodeList(spec.DNSTypes())+"."),
			"expected_rcode": attribute.String(d.ExpectedRcode, "Expected response code: "+
				attribute.CodeList(spec.DNSRcodes())+"."),
			"expected_answers": schema.ListAttribute{
				ElementType: types.StringType,
				Optional:    true,
				MarkdownDescription: "Up to 32 records that the answer section must include, in zone file notation, such " +
					"as `192.0.2.1` or `10 mail.example.com`. Other records are allowed. If unset, only the response " +
					"code is checked, and an empty answer passes.",
			},
		},
	}
}

func dnsCheckSpec(o, _ types.Object) *spec.DNSCheck {
	v := spec.DefaultDNSCheck()
	v.Address = attribute.ParseAddress(attribute.Get[iptypes.IPAddress](o, "address"))
	v.Port = attribute.IntPointer(attribute.Get[types.Int64](o, "port"))
	v.Protocol = attribute.StringOr(attribute.Get[types.String](o, "protocol"), v.Protocol)
	v.Name = attribute.Get[types.String](o, "name").ValueString()
	v.Type = attribute.StringOr(attribute.Get[types.String](o, "type"), v.Type)
	v.ExpectedRcode = attribute.StringOr(attribute.Get[types.String](o, "expected_rcode"), v.ExpectedRcode)
	v.ExpectedAnswers = attribute.StringList(attribute.Get[types.List](o, "expected_answers"))
	return &v
}

func dnsCheckValue(v spec.DNSCheck, prior types.Object) types.Object {
	return types.ObjectValueMust(dnsCheckType().AttrTypes, map[string]attr.Value{
		"address": attribute.AddressOrNull(v.Address), "port": attribute.IntPointerValue(v.Port),
		"protocol": types.StringValue(string(v.Protocol)),
		"name":     types.StringValue(v.Name), "type": types.StringValue(v.Type),
		"expected_rcode":   types.StringValue(v.ExpectedRcode),
		"expected_answers": attribute.StringListValue(v.ExpectedAnswers, attribute.Get[types.List](prior, "expected_answers")),
	})
}
