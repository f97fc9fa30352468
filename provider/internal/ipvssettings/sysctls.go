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
		IPNonlocalBind: on("ip_nonlocal_bind"), IPv6NonlocalBind: on("ipv6_nonlocal_bind"), AcceptLocal: on("accept_local"),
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
		"ip_nonlocal_bind":          types.BoolPointerValue(v.IPNonlocalBind),
		"ipv6_nonlocal_bind":        types.BoolPointerValue(v.IPv6NonlocalBind),
		"accept_local":              types.BoolPointerValue(v.AcceptLocal),
	})
}

func ipvsSysctlsAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "IPVS sysctls (`net.ipv4.vs.*`) and host-wide ones, which also work without IPVS. The plan checks " +
			"that each director's kernel supports them.",
		Attributes: map[string]schema.Attribute{
			"expire_nodest_conn": attribute.OptionalBool("Whether to expire the connections of a removed real server " +
				"immediately. Otherwise their packets are dropped, in case the server returns."),
			"expire_quiescent_template": attribute.OptionalBool("Whether to expire persistence for a real server with " +
				"weight 0 immediately. Otherwise its clients are still sent to it."),
			"conn_reuse_mode": schema.Int64Attribute{
				Optional: true,
				MarkdownDescription: "How to handle a new connection that reuses a recent client address and port, 0 to " +
					"3. `0` keeps the previous real server, `1` (the kernel default) reschedules the connection, and `2` " +
					"also reschedules it when the previous connection is only half closed.",
			},
			"sloppy_tcp": attribute.OptionalBool("Whether any TCP packet, not only a SYN, can create a connection, as is " +
				"needed after a failover without connection sync. With the `mh` scheduler, every director selects the " +
				"same real server."),
			"schedule_icmp": attribute.OptionalBool("Whether to forward ICMP errors to a real server for connections " +
				"that the director does not know, such as after a failover. Path MTU discovery depends on this for such " +
				"connections."),
			"conntrack": attribute.OptionalBool("Whether to also track IPVS connections in conntrack, so that netfilter " +
				"rules can match them. This adds overhead to every packet."),
			"ip_forward": attribute.OptionalBool("Whether the host forwards IPv4 packets, as the `nat` forwarding method " +
				"requires. This is a host-wide setting."),
			"ipv6_forward": attribute.OptionalBool("Whether the host forwards IPv6 packets " +
				"(`net.ipv6.conf.all.forwarding`). A forwarding host ignores router advertisements unless the interface " +
				"has `accept_ra = 2`."),
			"ip_nonlocal_bind": attribute.OptionalBool("Whether programs may bind an IPv4 address that the host does not " +
				"have, so that a proxy which listens only on the VIP can start on a backup. This is a host-wide setting."),
			"ipv6_nonlocal_bind": attribute.OptionalBool("The same for IPv6 (`net.ipv6.ip_nonlocal_bind`)."),
			"accept_local": attribute.OptionalBool("Whether the host accepts IPv4 packets from its own addresses, so that " +
				"programs on the active director can use a `dr` or `tunnel` service. It also admits packets that forge " +
				"such a source. This is a host-wide setting."),
		},
	}
}
