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
		Optional:            true,
		MarkdownDescription: "A DNS question is answered with the expected code, and records if some are expected.",
		Attributes: map[string]schema.Attribute{
			"address":  probeAddressAttribute(),
			"port":     probePortAttribute(),
			"protocol": attribute.String(string(d.Protocol), "Transport protocol of the question: `udp`, `tcp`."),
			"name": schema.StringAttribute{Required: true, MarkdownDescription: "Domain name that is asked for, such " +
				"as `www.example.com`. It is taken as it is: no search list is applied."},
			"type": attribute.String(d.Type, "Type of the records that are asked for: "+
				attribute.CodeList(spec.DNSTypes())+"."),
			"expected_rcode": attribute.String(d.ExpectedRcode, "Response code that passes: "+attribute.CodeList(spec.DNSRcodes())+
				"."),
			"expected_answers": schema.ListAttribute{
				ElementType: types.StringType,
				Optional:    true,
				MarkdownDescription: "Data of records that must be among the answers, as in a zone file, such as " +
					"`192.0.2.1` or `10 mail.example.com`, at most 32. There may be more. Left out, the code is " +
					"enough, even with no record at all.",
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
