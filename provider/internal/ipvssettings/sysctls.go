package ipvssettings

import (
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

var sysctlsObject = attribute.NewObject(nil, func(v *spec.IPVSSysctls) attribute.Fields {
	return attribute.Fields{
		"expire_nodest_conn": attribute.BoolPointerField(&v.ExpireNodestConn, "Whether to expire the connections of a removed real "+
			"server immediately. Otherwise their packets are dropped, in case the server returns."),
		"expire_quiescent_template": attribute.BoolPointerField(&v.ExpireQuiescentTemplate, "Whether to expire persistence for a "+
			"real server with weight 0 immediately. Otherwise its clients are still sent to it."),
		"conn_reuse_mode": attribute.IntPointerField(&v.ConnReuseMode, "How to handle a new connection that reuses a recent client "+
			"address and port, 0 to 3. `0` keeps the previous real server, `1` (the kernel default) reschedules the connection, and "+
			"`2` also reschedules it when the previous connection is only half closed."),
		"sloppy_tcp": attribute.BoolPointerField(&v.SloppyTCP, "Whether any TCP packet, not only a SYN, can create a connection, as "+
			"is needed after a failover without connection sync. With the `mh` scheduler, every director selects the same real "+
			"server."),
		"schedule_icmp": attribute.BoolPointerField(&v.ScheduleICMP, "Whether to forward ICMP errors to a real server for "+
			"connections that the director does not know, such as after a failover. Path MTU discovery depends on this for such "+
			"connections."),
		"conntrack": attribute.BoolPointerField(&v.Conntrack, "Whether to also track IPVS connections in conntrack, so that "+
			"netfilter rules can match them. This adds overhead to every packet."),
		"ip_forward": attribute.BoolPointerField(&v.IPForward, "Whether the host forwards IPv4 packets, as the `nat` forwarding "+
			"method requires. This is a host-wide setting."),
		"ipv6_forward": attribute.BoolPointerField(&v.IPv6Forward, "Whether the host forwards IPv6 packets "+
			"(`net.ipv6.conf.all.forwarding`). A forwarding host ignores router advertisements unless the interface has "+
			"`accept_ra` set to 2."),
		"ip_nonlocal_bind": attribute.BoolPointerField(&v.IPNonlocalBind, "Whether programs may bind an IPv4 address that the host "+
			"does not have, so that a proxy which listens only on the VIP can start on a backup. This is a host-wide setting."),
		"ipv6_nonlocal_bind": attribute.BoolPointerField(&v.IPv6NonlocalBind, "The same for IPv6 (`net.ipv6.ip_nonlocal_bind`)."),
		"accept_local": attribute.BoolPointerField(&v.AcceptLocal, "Whether the host accepts IPv4 packets from its own addresses, "+
			"so that programs on the active director can use a `dr` or `tunnel` service. It also admits packets that forge such a "+
			"source. This is a host-wide setting."),
	}
})

func ipvsSysctlsAttribute() schema.Attribute {
	return sysctlsObject.Single("IPVS sysctls (`net.ipv4.vs.*`) and host-wide ones, which also work without IPVS. The plan " +
		"checks that each director's kernel supports them.")
}
