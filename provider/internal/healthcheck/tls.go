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
				MarkdownDescription: "Server name to send (SNI) and to verify in the certificate. Defaults to `host` " +
					"without its port, or else to the destination address.",
			},
			"ca_cert_pem": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "PEM-encoded CA certificates for verifying the server's certificate. Defaults to " +
					"the director's system trust store.",
			},
			"minimum_version": attribute.String(string(d.MinimumVersion), "Minimum TLS version: "+
				attribute.CodeList(spec.TLSVersions())+"."),
			"verify": attribute.Bool(d.Verify, "Whether to verify that the certificate is signed by a trusted CA, "+
				"matches the server name and is currently valid."),
			"min_validity": attribute.Duration(d.MinValidity, "Minimum remaining validity of the certificate, `0s` to "+
				"`8760h`. The check fails if it expires sooner."),
			"client_cert_pem": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "PEM-encoded client certificate and its chain, presented if the server requests " +
					"one. Requires `client_key_pem_wo`.",
			},
			"client_key_pem_wo": attribute.Secret("PEM-encoded private key of the client certificate.",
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
