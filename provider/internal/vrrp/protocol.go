package vrrp

import (
	"maps"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-validators/listvalidator"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// protocolModel holds the attributes that describe adverts: their version, their authentication and how they are sent.
type protocolModel struct {
	Version               types.Int64  `tfsdk:"version"`
	ChecksumCompatibility types.String `tfsdk:"checksum_compatibility"`
	AuthPassWO            types.String `tfsdk:"auth_pass_wo"`
	AuthPassWOVersion     types.Int64  `tfsdk:"auth_pass_wo_version"`
	AuthHMAC              types.Object `tfsdk:"auth_hmac"`
	Unicast               types.Bool   `tfsdk:"unicast"`
	AdditionalPeers       types.List   `tfsdk:"additional_unicast_peers"`
	UnicastTTL            types.Int64  `tfsdk:"unicast_ttl"`
	UnicastMinimumTTL     types.Int64  `tfsdk:"unicast_minimum_ttl"`

	// configAuthPass is the password of the configuration. It is null in a plan and a state.
	configAuthPass spec.Secret
	// configAuthHMAC has the secrets of the configuration's auth_hmac.
	configAuthHMAC types.Object
}

func addProtocolAttributes(attributes map[string]schema.Attribute) {
	d := spec.DefaultVRRPInstance()
	maps.Copy(attributes, map[string]schema.Attribute{
		"version": attribute.Int(d.Version, "VRRP version: `3` (RFC 9568), or `2` (RFC 3768, IPv4 only) for routers that "+
			"do not support version 3. An instance uses only one version. Version 2 requires an interval in whole "+
			"seconds."),
		"checksum_compatibility": attribute.RecommendedString(types.StringNull(), string(d.ChecksumCompatibility),
			"Checksum of outgoing version 3 IPv4 adverts: `rfc9568`, or `rfc5798`, which includes a pseudo-header and is what "+
				"keepalived expects by default. Incoming adverts can use either. Defaults to `rfc9568`. With `recommended`, a "+
				"director switches to the form that it last received."),
		"auth_pass_wo": attribute.Secret("Version 2 only: password of at most 8 bytes, sent in cleartext in adverts "+
			"(authentication type PASS). AH authentication, which RFC 3768 removed from VRRP, is not supported.",
			"auth_pass_wo_version"),
		"auth_pass_wo_version": attribute.SecretVersion("auth_pass_wo"),
		"auth_hmac":            authHMACAttribute(),
		"unicast": attribute.Bool(false, "Whether to send adverts to each member's `unicast_address` instead of the "+
			"multicast group, for networks without multicast. Adverts are then accepted only from members and "+
			"`additional_unicast_peers`."),
		"additional_unicast_peers": schema.ListAttribute{
			ElementType:   iptypes.IPAddressType{},
			Optional:      true,
			PlanModifiers: []planmodifier.List{attribute.UseStateForEqualAddress()},
			// The framework does not call the validation of an element's type.
			Validators: []validator.List{listvalidator.ValueStringsAre(attribute.IsAddress{Resource: "VRRP Instance"})},
			MarkdownDescription: "With `unicast`, the addresses of routers that are not members, such as a director that " +
				"still runs keepalived. Every member exchanges adverts with them.",
		},
		"unicast_ttl": attribute.Int(d.UnicastTTL, "TTL or hop limit of outgoing unicast adverts, 1 to 255."),
		"unicast_minimum_ttl": schema.Int64Attribute{
			Optional: true,
			MarkdownDescription: "Minimum TTL or hop limit of incoming unicast adverts, 1 to 255. Defaults to " +
				"`unicast_ttl`, which allows no router between members. Lower it by one for each router on the path.",
		},
	})
}

// copySecrets copies the password and the keys from the configuration.
func (m *protocolModel) copySecrets(config protocolModel) {
	m.configAuthHMAC = config.AuthHMAC
	m.configAuthPass = attribute.StringOr[spec.Secret](config.AuthPassWO, "")
}

// authPassPointer returns the password's location in the configuration.
func authPassPointer(pointer string) string {
	if pointer == "/auth_pass" {
		return pointer + "_wo"
	}
	return pointer
}

// protocolToSpec sets the fields of the protocol in a spec.
func (m *protocolModel) protocolToSpec(v *spec.VRRPInstance) {
	v.Version = attribute.IntOr(m.Version, v.Version)
	v.ChecksumCompatibility = attribute.StringOr[spec.ChecksumCompatibility](m.ChecksumCompatibility, "")
	v.AuthPass = m.configAuthPass
	v.AuthPassVersion = attribute.IntOr(m.AuthPassWOVersion, 0)
	v.AuthHMAC = authHMACSpec(m.AuthHMAC, m.configAuthHMAC)
	v.UnicastTTL = attribute.IntOr(m.UnicastTTL, v.UnicastTTL)
	v.UnicastMinimumTTL = attribute.IntOr(m.UnicastMinimumTTL, 0)
}

// protocolFromSpec sets the attributes of the protocol from a spec.
func (m *protocolModel) protocolFromSpec(v spec.VRRPInstance) {
	m.Version = types.Int64Value(int64(v.Version))
	m.ChecksumCompatibility = attribute.StringOrNull(v.ChecksumCompatibility, m.ChecksumCompatibility)
	m.AuthPassWO = types.StringNull()
	m.AuthPassWOVersion = attribute.IntValue(v.AuthPassVersion, m.AuthPassWOVersion)
	m.AuthHMAC = authHMACObject.Value(v.AuthHMAC, m.AuthHMAC)
	m.UnicastTTL = types.Int64Value(int64(v.UnicastTTL))
	m.UnicastMinimumTTL = attribute.IntValue(v.UnicastMinimumTTL, m.UnicastMinimumTTL)
}
