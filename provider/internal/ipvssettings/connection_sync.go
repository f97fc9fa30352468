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
		MarkdownDescription: "The directors tell each other of their connections, so that one that takes over knows " +
			"them: the kernel's sync daemons, master and backup. The kernel has none beside real servers of another " +
			"family than their virtual server.",
		Attributes: map[string]schema.Attribute{
			"interface": schema.StringAttribute{
				Required: true,
				MarkdownDescription: "Network interface of the directors that the messages go over, such as `eth1`. " +
					"It needs an IPv4 address where `group` is an IPv4 one. Messages are not authenticated: use a " +
					"network that only directors are on.",
			},
			"interfaces": schema.MapAttribute{
				ElementType: types.StringType,
				Optional:    true,
				MarkdownDescription: "Network interface of single directors, by the director's name, where it " +
					"differs from `interface`.",
			},
			"follow": schema.StringAttribute{
				Optional:   true,
				Validators: []validator.String{stringvalidator.LengthAtLeast(1)},
				MarkdownDescription: "Name of a VRRP instance: while it is active on a director, the master runs " +
					"there and tells, and otherwise the backup, which hears. Left out, both run always, as directors " +
					"need that are active for different addresses at the same time.",
			},
			"sync_id": attribute.Int(d.SyncID, "Id in the messages, 0 to 255: a backup hears those of its own id "+
				"alone, and with 0 all. Give each pair on a network its own."),
			"group": schema.StringAttribute{
				CustomType:    iptypes.IPAddressType{},
				Optional:      true,
				Computed:      true,
				Default:       stringdefault.StaticString(d.Group.String()),
				PlanModifiers: []planmodifier.String{attribute.UseStateForEqualAddress()},
				MarkdownDescription: "Multicast address of the messages, IPv4 or IPv6. The default is `" +
					d.Group.String() + "`.",
			},
			"port": attribute.Int(d.Port, "UDP port of the messages, 1 to 65535."),
			"ttl":  attribute.Int(d.TTL, "TTL or hop limit of the messages, 1 to 255."),
			"refresh": attribute.OptionalDuration("How often the kernel reports a connection with traffic again, so that the other " +
				"directors do not expire it: whole seconds, such as `10s`. If unset, every minute."),
			"max_length": schema.Int64Attribute{
				Optional: true,
				MarkdownDescription: "Most bytes of a message, 1024 to 65487. Left out, what fits into 1500 bytes " +
					"with its headers.",
			},
		},
	}
}
