package healthcheck

import (
	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var smtpCheckType = attribute.NestedType(smtpCheckAttribute)

func smtpCheckAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "SMTP check. Passes if the server greets with 220 and accepts `EHLO`, and `STARTTLS` if " +
			"configured. No mail is sent.",
		Attributes: map[string]schema.Attribute{
			"address": probeAddressAttribute(),
			"port":    probePortAttribute(),
			"hello":   attribute.String(spec.DefaultSMTPCheck().Hello, "Host name to send in `EHLO`."),
			"starttls": tlsCheckAttribute("Enables STARTTLS after `EHLO`, as on ports 25 and 587. `starttls = {}` " +
				"verifies the server's certificate. Disabled by default."),
			"tls": tlsCheckAttribute("Enables implicit TLS, as on port 465. Disabled by default."),
		},
	}
}

// smtpCheckSpec reads the attribute. config is the same attribute in the configuration, which has the write-only
// values.
func smtpCheckSpec(o, config types.Object) *spec.SMTPCheck {
	v := spec.DefaultSMTPCheck()
	v.Address = attribute.ParseAddress(attribute.Get[iptypes.IPAddress](o, "address"))
	v.Port = attribute.IntPointer(attribute.Get[types.Int64](o, "port"))
	v.Hello = attribute.StringOr(attribute.Get[types.String](o, "hello"), v.Hello)
	v.STARTTLS = tlsCheckSpec(attribute.Get[types.Object](o, "starttls"), attribute.Get[types.Object](config, "starttls"))
	v.TLS = tlsCheckSpec(attribute.Get[types.Object](o, "tls"), attribute.Get[types.Object](config, "tls"))
	return &v
}

func smtpCheckValue(v spec.SMTPCheck, prior types.Object) types.Object {
	return types.ObjectValueMust(smtpCheckType().AttrTypes, map[string]attr.Value{
		"address": attribute.AddressOrNull(v.Address), "port": attribute.IntPointerValue(v.Port), "hello": types.StringValue(v.Hello),
		"starttls": tlsCheckValue(v.STARTTLS, attribute.Get[types.Object](prior, "starttls")),
		"tls":      tlsCheckValue(v.TLS, attribute.Get[types.Object](prior, "tls")),
	})
}
