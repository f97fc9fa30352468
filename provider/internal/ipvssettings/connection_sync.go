package ipvssettings

import (
	"net/netip"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringdefault"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// connectionSync is the attribute: the common settings, and the interfaces of individual directors.
type connectionSync struct {
	spec.ConnectionSync
	interfaces map[string]string
}

func defaultConnectionSync() connectionSync {
	return connectionSync{ConnectionSync: spec.DefaultConnectionSync()}
}

var connectionSyncObject = attribute.NewObject(defaultConnectionSync, func(v *connectionSync) attribute.Fields {
	group := attribute.OptionalAddress("IPv4 or IPv6 multicast group for sync messages. Defaults to `" + v.Group.String() + "`.")
	group.Computed, group.Default = true, stringdefault.StaticString(v.Group.String())
	return attribute.Fields{
		"interface": attribute.RequiredStringField(&v.Interface, "Network interface for sync messages, such as `eth1`. It must have "+
			"an IPv4 address if `group` is IPv4. Sync messages are not authenticated, so use a network that only the directors can "+
			"access."),
		"interfaces": attribute.StringMapField(&v.interfaces, "Overrides for `interface`, by director name."),
		"follow": attribute.Bind(&v.Follow, schema.StringAttribute{
			Optional:   true,
			Validators: []validator.String{stringvalidator.LengthAtLeast(1)},
			MarkdownDescription: "Name of a VRRP instance. A director runs the master daemon (sender) while it is " +
				"active in the instance, and the backup daemon (receiver) otherwise. If unset, both daemons always " +
				"run, which is required when directors are active for different VIPs at the same time.",
		}, attribute.StringOr, attribute.StringOrNull),
		"sync_id": attribute.IntField(&v.SyncID, "Sync ID, 0 to 255. A backup daemon accepts only messages with its own ID, or all "+
			"messages if its ID is 0. Give each pair of directors on a network a unique ID."),
		"group": attribute.Bind(&v.Group, group, addressOr, attribute.Unary(attribute.AddressOrNull)),
		"port":  attribute.IntField(&v.Port, "UDP port for sync messages, 1 to 65535."),
		"ttl":   attribute.IntField(&v.TTL, "TTL or hop limit of sync messages, 1 to 255."),
		"refresh": attribute.DurationPointerField(&v.Refresh, "How often this director resends a connection that carries "+
			"traffic, so that the other directors do not expire it. It does not change what they send. Specify whole seconds, such "+
			"as `10s`. Defaults to one minute."),
		"max_length": attribute.OptionalIntField(&v.MaxLength, "Maximum size of a sync message in bytes, 1024 to 65487. Defaults to "+
			"the size that fits in a 1500-byte packet."),
	}
})

func addressOr(v iptypes.IPAddress, fallback netip.Addr) netip.Addr {
	if attribute.IsNullOrUnknown(v) {
		return fallback
	}
	return attribute.ParseAddress(v)
}

// connectionSyncValue returns the attribute, with the interfaces of individual directors.
func connectionSyncValue(v *spec.ConnectionSync, own map[string]string, prior types.Object) types.Object {
	if v == nil {
		return connectionSyncObject.Value(nil, prior)
	}
	return connectionSyncObject.Value(&connectionSync{*v, own}, prior)
}

func connectionSyncAttribute() schema.Attribute {
	return connectionSyncObject.Single("Uses the kernel's multicast sync, so that open connections survive a failover. It replaces the " +
		"automatic sync of recommended virtual servers. Set it if the peer is keepalived, or for anycast. The kernel does not " +
		"support it while any real server has a different address family than its virtual server.")
}
