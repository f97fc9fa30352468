package healthcheck

import (
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var tlsCheckType = attribute.NestedType(func() schema.Attribute { return tlsCheckAttribute("") })

func tlsCheckAttribute(description string) schema.Attribute {
	d := spec.DefaultTLSCheck()
	return schema.SingleNestedAttribute{
		Optional:            true,
		MarkdownDescription: description,
		Attributes: map[string]schema.Attribute{
			"server_name": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Name that is asked for (SNI) and that the certificate must be for. Left out, " +
					"it is `host` without its port, or else the address that is sent to.",
			},
			"ca_cert_pem": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Certificates of the authorities that may have signed the server's, in PEM. " +
					"Left out, they are those of the director's system.",
			},
			"minimum_version": attribute.String(string(d.MinimumVersion), "Least version of TLS that passes: "+
				attribute.CodeList(spec.TLSVersions())+"."),
			"verify": attribute.Bool(d.Verify, "Whether the certificate must be signed by a known authority, be for "+
				"the name and be valid today."),
			"min_validity": attribute.Duration(d.MinValidity, "A certificate that expires sooner fails: `0s` "+
				"to `8760h`."),
			"client_cert_pem": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Certificate that the agent shows a server that asks for one, with the chain up " +
					"to its authority, in PEM. Left out, it shows none. It needs `client_key_pem_wo`.",
			},
			"client_key_pem_wo": attribute.Secret("Key of the client certificate, in PEM.",
				"client_key_pem_wo_version"),
			"client_key_pem_wo_version": attribute.SecretVersion("client_key_pem_wo"),
		},
	}
}

// tlsCheckSpec reads the attribute; nil if it is null. An unknown one counts as present. config is the same attribute
// in the configuration, which has the write-only values.
func tlsCheckSpec(o, config types.Object) *spec.TLSCheck {
	if o.IsNull() {
		return nil
	}
	v := spec.DefaultTLSCheck()
	v.ServerName = attribute.Get[types.String](o, "server_name").ValueString()
	v.CACertPEM = attribute.Get[types.String](o, "ca_cert_pem").ValueString()
	v.MinimumVersion = attribute.StringOr(attribute.Get[types.String](o, "minimum_version"), v.MinimumVersion)
	v.Verify = attribute.BoolOr(attribute.Get[types.Bool](o, "verify"), v.Verify)
	v.MinValidity = attribute.DurationOr(attribute.Get[timetypes.GoDuration](o, "min_validity"), v.MinValidity, v.MinValidity)
	v.ClientCertPEM = attribute.Get[types.String](o, "client_cert_pem").ValueString()
	v.ClientKeyPEM = attribute.StringOr[spec.Secret](attribute.Get[types.String](config, "client_key_pem_wo"), "")
	v.ClientKeyPEMVersion = attribute.IntOr(attribute.Get[types.Int64](o, "client_key_pem_wo_version"), 0)
	return &v
}

func tlsCheckValue(v *spec.TLSCheck, prior types.Object) types.Object {
	if v == nil {
		return types.ObjectNull(tlsCheckType().AttrTypes)
	}
	return types.ObjectValueMust(tlsCheckType().AttrTypes, map[string]attr.Value{
		"server_name":     attribute.StringValue(v.ServerName, prior, "server_name"),
		"ca_cert_pem":     attribute.StringValue(v.CACertPEM, prior, "ca_cert_pem"),
		"minimum_version": types.StringValue(string(v.MinimumVersion)), "verify": types.BoolValue(v.Verify),
		"min_validity":      attribute.DurationValue(v.MinValidity),
		"client_cert_pem":   attribute.StringValue(v.ClientCertPEM, prior, "client_cert_pem"),
		"client_key_pem_wo": types.StringNull(),
		"client_key_pem_wo_version": attribute.IntValue(v.ClientKeyPEMVersion,
			attribute.Get[types.Int64](prior, "client_key_pem_wo_version")),
	})
}
