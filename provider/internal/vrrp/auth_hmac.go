package vrrp

import (
	"cmp"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var authHMACObject = attribute.NewObject(spec.DefaultAuthHMAC, func(v *spec.AuthHMAC) attribute.Fields {
	keys := hmacKeyObject.Map("Accepted keys by ID, 1 to 255. A new secret requires a new ID.")
	keys.Optional, keys.Required = false, true
	return attribute.Fields{
		"keys":       attribute.BindWithConfig(&v.Keys, keys, hmacKeyObject.ReadMap, hmacKeyObject.MapValue),
		"active_key": attribute.RequiredIntField(&v.ActiveKey, "ID of the key that signs adverts."),
		"mode": attribute.StringField(&v.Mode, "`enforce` signs adverts and drops unauthenticated ones. `permissive` signs and "+
			"accepts all. `receive_only` does not sign and accepts all. The last two protect nothing, and are for routers that "+
			"Terraform does not manage."),
		"anti_replay": attribute.StringField(&v.AntiReplay, "`time` requires a growing sequence number and a recent timestamp, and "+
			"therefore synchronized clocks. `monotonic` requires only the sequence number."),
		"time_window": attribute.OptionalDurationField(&v.TimeWindow, "Largest accepted clock difference, `1s` to `300s` in whole "+
			"seconds. Defaults to three advertisement intervals, and at least `5s`."),
	}
})

var hmacKeyObject = attribute.NewObject(func() *spec.HMACKey { return &spec.HMACKey{} }, func(v **spec.HMACKey) attribute.Fields {
	key := cmp.Or(*v, &spec.HMACKey{}) // a response may have null for a key
	return attribute.Fields{
		"secret_wo": attribute.SecretField(&key.Secret, schema.StringAttribute{
			Optional:  true,
			Sensitive: true,
			WriteOnly: true,
			MarkdownDescription: "32 to 64 bytes, as text or as `hex:` followed by hexadecimal digits. It appears in no " +
				"plan, state or API response. It can be omitted once every member has the key.",
		}),
	}
})

func authHMACAttribute() schema.Attribute {
	return authHMACObject.Single("Authenticates adverts with HMAC-SHA256, compatible with `auth_hmac` of keepalived 2.4.2 and " +
		"later. One apply enables it, rotates a key or disables it, without a failover. See " +
		"[Authentication](../guides/vrrp.md#authentication).")
}

// authHMACSpec reads the attribute, with the secrets of config. It returns nil until the key IDs are known.
func authHMACSpec(o, config types.Object) *spec.AuthHMAC {
	if attribute.IsNullOrUnknown(attribute.Get[types.Map](o, "keys")) {
		return nil
	}
	return authHMACObject.ReadPresent(o, config)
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
