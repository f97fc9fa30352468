package vrrp

import (
	"strings"

	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var (
	authHMACType = attribute.NestedType(authHMACAttribute)
	hmacKeyType  = attribute.NestedType(hmacKeysAttribute)
)

func authHMACAttribute() schema.Attribute {
	d := spec.DefaultAuthHMAC()
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "Authenticates adverts with HMAC-SHA256, compatible with `auth_hmac` of keepalived 2.4.2 and later. One apply " +
			"enables it, rotates a key or disables it, without a failover. See " +
			"[Authentication](../guides/vrrp.md#authentication).",
		Attributes: map[string]schema.Attribute{
			"keys": hmacKeysAttribute(),
			"active_key": schema.Int64Attribute{
				Required:            true,
				MarkdownDescription: "ID of the key that signs adverts.",
			},
			"mode": attribute.String(string(d.Mode), "`enforce` signs adverts and drops unauthenticated ones. `permissive` "+
				"signs and accepts all. `receive_only` does not sign and accepts all. The last two protect nothing, and are "+
				"for routers that Terraform does not manage."),
			"anti_replay": attribute.String(string(d.AntiReplay), "`time` requires a growing sequence number and a recent "+
				"timestamp, and therefore synchronized clocks. `monotonic` requires only the sequence number."),
			"time_window": attribute.OptionalDuration("Largest accepted clock difference, `1s` to `300s` in whole seconds. " +
				"Defaults to three advertisement intervals, and at least `5s`."),
		},
	}
}

func hmacKeysAttribute() schema.Attribute {
	return schema.MapNestedAttribute{
		Required:            true,
		MarkdownDescription: "Accepted keys by ID, 1 to 255. A new secret requires a new ID.",
		NestedObject: schema.NestedAttributeObject{Attributes: map[string]schema.Attribute{
			"secret_wo": schema.StringAttribute{
				Optional:  true,
				Sensitive: true,
				WriteOnly: true,
				MarkdownDescription: "32 to 64 bytes, as text or as `hex:` followed by hexadecimal digits. It appears in no " +
					"plan, state or API response. It can be omitted once every member has the key.",
			},
		}},
	}
}

// hmacSecrets returns the secrets of a configuration by key ID.
func hmacSecrets(config types.Object) map[string]spec.Secret {
	secrets, keys := map[string]spec.Secret{}, attribute.Get[types.Map](config, "keys")
	for id := range keys.Elements() {
		secrets[id] = attribute.StringOr[spec.Secret](attribute.Get[types.String](attribute.Entry(keys, id), "secret_wo"), "")
	}
	return secrets
}

// authHMACSpec reads the attribute. It returns nil until the key IDs are known.
func authHMACSpec(o types.Object, secrets map[string]spec.Secret) *spec.AuthHMAC {
	keys := attribute.Get[types.Map](o, "keys")
	if keys.IsNull() || keys.IsUnknown() {
		return nil
	}
	a := spec.DefaultAuthHMAC()
	a.Keys = map[string]*spec.HMACKey{}
	for id := range keys.Elements() {
		a.Keys[id] = &spec.HMACKey{Secret: secrets[id]}
	}
	a.ActiveKey = attribute.IntOr(attribute.Get[types.Int64](o, "active_key"), 0)
	a.Mode = attribute.StringOr(attribute.Get[types.String](o, "mode"), a.Mode)
	a.AntiReplay = attribute.StringOr(attribute.Get[types.String](o, "anti_replay"), a.AntiReplay)
	a.TimeWindow = attribute.DurationOr(attribute.Get[timetypes.GoDuration](o, "time_window"), 0, 0)
	return &a
}

func authHMACValue(a *spec.AuthHMAC, prior types.Object) types.Object {
	if a == nil {
		return types.ObjectNull(authHMACType().AttrTypes)
	}
	keys := map[string]attr.Value{}
	for id := range a.Keys {
		keys[id] = types.ObjectValueMust(hmacKeyType().AttrTypes, map[string]attr.Value{"secret_wo": types.StringNull()})
	}
	window := timetypes.NewGoDurationNull()
	if had := attribute.Get[timetypes.GoDuration](prior, "time_window"); a.TimeWindow != 0 || attribute.DurationOr(had, 1, 1) == 0 {
		window = attribute.DurationValue(a.TimeWindow)
	}
	return types.ObjectValueMust(authHMACType().AttrTypes, map[string]attr.Value{
		"keys":        types.MapValueMust(hmacKeyType(), keys),
		"active_key":  types.Int64Value(int64(a.ActiveKey)),
		"mode":        types.StringValue(string(a.Mode)),
		"anti_replay": types.StringValue(string(a.AntiReplay)),
		"time_window": window,
	})
}

// hmacMismatches counts the received adverts that failed authentication, or nearly did.
func hmacMismatches(s spec.VRRPInstanceStatus) (n uint64) {
	for name, count := range s.Oddities {
		if strings.HasPrefix(name, "hmac_") {
			n += count
		}
	}
	return n
}
