package ipvssettings

import (
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var ipvsSysctlsType = attribute.NestedType(ipvsSysctlsAttribute)

// ipvsSysctlsSpec reads the attribute; nil if it is null or unknown.
func ipvsSysctlsSpec(o types.Object) *spec.IPVSSysctls {
	if o.IsNull() || o.IsUnknown() {
		return nil
	}
	on := func(name string) *bool { return attribute.Get[types.Bool](o, name).ValueBoolPointer() }
	v := spec.IPVSSysctls{
		ExpireNodestConn: on("expire_nodest_conn"), ExpireQuiescentTemplate: on("expire_quiescent_template"),
		SloppyTCP: on("sloppy_tcp"), Conntrack: on("conntrack"), IPForward: on("ip_forward"),
		IPv6Forward: on("ipv6_forward"), ScheduleICMP: on("schedule_icmp"),
	}
	if mode := attribute.Get[types.Int64](o, "conn_reuse_mode"); !mode.IsNull() && !mode.IsUnknown() {
		v.ConnReuseMode = new(int(mode.ValueInt64()))
	}
	return &v
}

func ipvsSysctlsValue(v *spec.IPVSSysctls) types.Object {
	if v == nil {
		return types.ObjectNull(ipvsSysctlsType().AttrTypes)
	}
	mode := types.Int64Null()
	if v.ConnReuseMode != nil {
		mode = types.Int64Value(int64(*v.ConnReuseMode))
	}
	return types.ObjectValueMust(ipvsSysctlsType().AttrTypes, map[string]attr.Value{
		"expire_nodest_conn":        types.BoolPointerValue(v.ExpireNodestConn),
		"expire_quiescent_template": types.BoolPointerValue(v.ExpireQuiescentTemplate),
		"conn_reuse_mode":           mode,
		"sloppy_tcp":                types.BoolPointerValue(v.SloppyTCP),
		"schedule_icmp":             types.BoolPointerValue(v.ScheduleICMP),
		"conntrack":                 types.BoolPointerValue(v.Conntrack),
		"ip_forward":                types.BoolPointerValue(v.IPForward),
		"ipv6_forward":              types.BoolPointerValue(v.IPv6Forward),
	})
}

func ipvsSysctlsAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "Settings of the kernel by its own names, `net.ipv4.vs.*`, and whether it forwards " +
			"packets. A kernel may lack some: a plan asks the directors.",
		Attributes: map[string]schema.Attribute{
			"expire_nodest_conn": attribute.OptionalBool("Whether connections of a real server that was removed end " +
				"at once. Otherwise their packets are dropped, in case it comes back."),
			"expire_quiescent_template": attribute.OptionalBool("Whether persistence with a real server of weight 0 " +
				"ends at once. Otherwise its clients go on being sent there."),
			"conn_reuse_mode": schema.Int64Attribute{
				Optional: true,
				MarkdownDescription: "What becomes of a new connection from an address and port that was just in " +
					"use, 0 to 3: `0` stays with the former real server, `1` is scheduled anew (the kernel's own), " +
					"`2` also when the former one is only half closed.",
			},
			"sloppy_tcp": attribute.OptionalBool("Whether any TCP packet, not only a SYN, may begin a connection, as " +
				"after a takeover without connection sync. With the scheduler `mh` it reaches the same real server " +
				"through each director."),
			"schedule_icmp": attribute.OptionalBool("Whether an ICMP error is sent to the real server also for a " +
				"connection that the director does not know, as after a takeover. Path MTU discovery needs it there."),
			"conntrack": attribute.OptionalBool("Whether connections are kept in conntrack, too, so that netfilter's " +
				"rules see them. It costs time for each packet."),
			"ip_forward": attribute.OptionalBool("Whether the machine forwards IPv4 packets, as the forwarding method " +
				"`nat` needs. It is the setting of the whole machine."),
			"ipv6_forward": attribute.OptionalBool("The same for IPv6 (`net.ipv6.conf.all.forwarding`). A machine that " +
				"forwards ignores router advertisements, unless its interface has `accept_ra = 2`."),
		},
	}
}
