package ipvssettings

import (
	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringdefault"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var connectionSyncType = attribute.NestedType(connectionSyncAttribute)

// connectionSyncSpec reads the attribute; nil if it is null or unknown.
func connectionSyncSpec(o types.Object) *spec.ConnectionSync {
	if o.IsNull() || o.IsUnknown() {
		return nil
	}
	v := spec.DefaultConnectionSync()
	v.Interface = attribute.Get[types.String](o, "interface").ValueString()
	v.Follow = attribute.Get[types.String](o, "follow").ValueString()
	v.SyncID = attribute.IntOr(attribute.Get[types.Int64](o, "sync_id"), v.SyncID)
	if group := attribute.Get[iptypes.IPAddress](o, "group"); !group.IsNull() && !group.IsUnknown() {
		v.Group = attribute.ParseAddress(group)
	}
	v.Port = attribute.IntOr(attribute.Get[types.Int64](o, "port"), v.Port)
	v.TTL = attribute.IntOr(attribute.Get[types.Int64](o, "ttl"), v.TTL)
	v.Refresh = optionalDuration(o, "refresh")
	v.MaxLength = attribute.IntOr(attribute.Get[types.Int64](o, "max_length"), 0)
	return &v
}

// connectionSyncValue returns the attribute, with the interfaces of single directors. Without any, interfaces is null,
// or an empty map if prior has one.
func connectionSyncValue(v *spec.ConnectionSync, own map[string]string, prior types.Object) types.Object {
	if v == nil {
		return types.ObjectNull(connectionSyncType().AttrTypes)
	}
	interfaces := types.MapNull(types.StringType)
	if len(own) > 0 || !attribute.Get[types.Map](prior, "interfaces").IsNull() && !prior.IsNull() {
		values := map[string]attr.Value{}
		for name, iface := range own {
			values[name] = types.StringValue(iface)
		}
		interfaces = types.MapValueMust(types.StringType, values)
	}
	return types.ObjectValueMust(connectionSyncType().AttrTypes, map[string]attr.Value{
		"interface":  types.StringValue(v.Interface),
		"interfaces": interfaces,
		"follow":     attribute.StringValue(v.Follow, prior, "follow"),
		"sync_id":    types.Int64Value(int64(v.SyncID)),
		"group":      iptypes.NewIPAddressValue(v.Group.String()),
		"port":       types.Int64Value(int64(v.Port)),
		"ttl":        types.Int64Value(int64(v.TTL)),
		"refresh":    attribute.DurationPointerValue(v.Refresh),
		"max_length": attribute.IntOrNull(v.MaxLength, attribute.Get[types.Int64](prior, "max_length")),
	})
}

func connectionSyncAttribute() schema.Attribute {
	d := spec.DefaultConnectionSync()
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "Enables connection synchronization with the kernel's master and backup sync daemons, so " +
			"that established connections survive a failover. The kernel does not support it while any real server has a " +
			"different address family than its virtual server.",
		Attributes: map[string]schema.Attribute{
			"interface": schema.StringAttribute{
				Required: true,
				MarkdownDescription: "Network interface for sync messages, such as `eth1`. It must have an IPv4 address " +
					"if `group` is IPv4. Sync messages are not authenticated, so use a network that only the directors " +
					"can access.",
			},
			"interfaces": schema.MapAttribute{
				ElementType:         types.StringType,
				Optional:            true,
				MarkdownDescription: "Overrides for `interface`, by director name.",
			},
			"follow": schema.StringAttribute{
				Optional:   true,
				Validators: []validator.String{stringvalidator.LengthAtLeast(1)},
				MarkdownDescription: "Name of a VRRP instance. A director runs the master daemon (sender) while it is " +
					"active in the instance, and the backup daemon (receiver) otherwise. If unset, both daemons always " +
					"run, which is required when directors are active for different VIPs at the same time.",
			},
			"sync_id": attribute.Int(d.SyncID, "Sync ID, 0 to 255. A backup daemon accepts only messages with its own "+
				"ID, or all messages if its ID is 0. Give each pair of directors on a network a unique ID."),
			"group": schema.StringAttribute{
				CustomType:          iptypes.IPAddressType{},
				Optional:            true,
				Computed:            true,
				Default:             stringdefault.StaticString(d.Group.String()),
				PlanModifiers:       []planmodifier.String{attribute.UseStateForEqualAddress()},
				MarkdownDescription: "IPv4 or IPv6 multicast group for sync messages. Defaults to `" + d.Group.String() + "`.",
			},
			"port": attribute.Int(d.Port, "UDP port for sync messages, 1 to 65535."),
			"ttl":  attribute.Int(d.TTL, "TTL or hop limit of sync messages, 1 to 255."),
			"refresh": attribute.OptionalDuration("How often the kernel resynchronizes a connection that carries " +
				"traffic, so that the other directors do not expire it. Specify whole seconds, such as `10s`. Defaults " +
				"to one minute."),
			"max_length": schema.Int64Attribute{
				Optional: true,
				MarkdownDescription: "Maximum size of a sync message in bytes, 1024 to 65487. Defaults to the size that " +
					"fits in a 1500-byte packet.",
			},
		},
	}
}
