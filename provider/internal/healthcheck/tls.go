package healthcheck

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var tlsCheck = attribute.NewObject(spec.DefaultTLSCheck, func(v *spec.TLSCheck) attribute.Fields {
	return attribute.Fields{
		"server_name": attribute.OptionalStringField(&v.ServerName, "Server name to send (SNI) and to verify in the certificate. "+
			"Defaults to `host` without its port, or else to the destination address."),
		"ca_cert_pem": attribute.OptionalStringField(&v.CACertPEM, "PEM-encoded CA certificates for verifying the server's "+
			"certificate. Defaults to the director's system trust store."),
		"minimum_version": attribute.StringField(&v.MinimumVersion, "Minimum TLS version: "+attribute.CodeList(spec.TLSVersions())+"."),
		"verify": attribute.BoolField(&v.Verify, "Whether to verify that the certificate is signed by a trusted CA, matches the "+
			"server name and is currently valid."),
		"min_validity": attribute.DurationField(&v.MinValidity, "Minimum remaining validity of the certificate, `0s` to `8760h`. "+
			"The check fails if it expires sooner."),
		"client_cert_pem": attribute.OptionalStringField(&v.ClientCertPEM, "PEM-encoded client certificate and its chain, presented "+
			"if the server requests one. Requires `client_key_pem_wo`."),
	}.WithSecret("client_key_pem_wo", &v.ClientKeyPEM, &v.ClientKeyPEMVersion, "PEM-encoded private key of the client "+
		"certificate.")
})
