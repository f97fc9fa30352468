package provider

import (
	"context"
	"maps"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timeouts/resource/timeouts"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework-validators/objectvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringdefault"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// newIPVSSettingsResource returns the resource lvs_ipvs_settings.
func newIPVSSettingsResource() resource.Resource {
	return newClusterResource(ipvsSettingsKind(), ipvsSettingsSchema, func() *ipvsSettingsModel { return &ipvsSettingsModel{} })
}

func ipvsSettingsSchema(ctx context.Context) schema.Schema {
	return schema.Schema{
		MarkdownDescription: "Settings of the directors' machines that belong to IPVS: connection sync, timeouts and " +
			"sysctls. A director has one such object. What is left out is left alone; what is taken out, or " +
			"destroyed, becomes what it was before.",
		Attributes: map[string]schema.Attribute{
			"connection_sync":     connectionSyncAttribute(),
			"connection_timeouts": connectionTimeoutsAttribute(),
			"sysctls":             ipvsSysctlsAttribute(),
			"timeouts":            ipvsSettingsTimeoutsAttribute(ctx),
			"operation_timeouts":  formerOperationTimeoutsAttribute(ctx),
			"directors":           directorsAttribute(),
			"director_status":     directorStatusAttribute(),
			"meant": meantAttribute(meantConnReuseMode, "`conn_reuse_mode = 0` takes the effect from "+
				"`expire_nodest_conn`"),
		},
	}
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
			"sync_id": intAttribute(d.SyncID, "Id in the messages, 0 to 255: a backup hears those of its own id "+
				"alone, and with 0 all. Give each pair on a network its own."),
			"group": schema.StringAttribute{
				CustomType:    iptypes.IPAddressType{},
				Optional:      true,
				Computed:      true,
				Default:       stringdefault.StaticString(d.Group.String()),
				PlanModifiers: []planmodifier.String{useStateForEqualAddress()},
				MarkdownDescription: "Multicast address of the messages, IPv4 or IPv6. The default is `" +
					d.Group.String() + "`.",
			},
			"port": intAttribute(d.Port, "UDP port of the messages, 1 to 65535."),
			"ttl":  intAttribute(d.TTL, "TTL or hop limit of the messages, 1 to 255."),
			"refresh": optionalDurationAttribute("How often a connection with traffic is told of again: whole seconds, such " +
				"as `10s`. A director that joins or comes back then knows all of them after one and a half times as " +
				"long. Left out, the kernel tells of a connection when its state changes, and after some packets."),
			"max_length": schema.Int64Attribute{
				Optional: true,
				MarkdownDescription: "Most bytes of a message, 1024 to 65487. Left out, what fits into 1500 bytes " +
					"with its headers.",
			},
		},
	}
}

func connectionTimeoutsAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "How long the kernel remembers connections without traffic: whole seconds, `1s` to " +
			"`576h`.",
		Attributes: map[string]schema.Attribute{
			"tcp":     optionalDurationAttribute("Of an established TCP connection. The kernel's own is `15m`."),
			"tcp_fin": optionalDurationAttribute("Of a TCP connection after a FIN. The kernel's own is `2m`."),
			"udp":     optionalDurationAttribute("Of a UDP flow. The kernel's own is `5m`."),
		},
	}
}

// ipvsSettingsTimeoutsAttribute is the usual timeouts, which take the kernel's as well: these had no name of their own
// before.
func ipvsSettingsTimeoutsAttribute(ctx context.Context) schema.Attribute {
	attributes := map[string]schema.Attribute{}
	for _, name := range []string{"tcp", "tcp_fin", "udp"} {
		attributes[name] = schema.StringAttribute{
			CustomType:          timetypes.GoDurationType{},
			Optional:            true,
			PlanModifiers:       []planmodifier.String{useStateForEqualDuration()},
			Validators:          []validator.String{stringvalidator.ConflictsWith(path.MatchRoot("connection_timeouts"))},
			MarkdownDescription: formerName("connection_timeouts." + name),
		}
	}
	usual := operationTimeoutsAttribute(ctx)
	maps.Copy(attributes, usual.Attributes)
	return schema.SingleNestedAttribute{Optional: true, Attributes: attributes}
}

func formerOperationTimeoutsAttribute(ctx context.Context) schema.Attribute {
	former := operationTimeoutsAttribute(ctx)
	former.MarkdownDescription = formerName("timeouts")
	former.Validators = []validator.Object{objectvalidator.ConflictsWith(
		path.MatchRoot("timeouts").AtName("create"), path.MatchRoot("timeouts").AtName("update"),
		path.MatchRoot("timeouts").AtName("delete"))}
	return former
}

func operationTimeoutsAttribute(ctx context.Context) schema.SingleNestedAttribute {
	of, _ := timeouts.Attributes(ctx, timeouts.Opts{
		Create: true, Update: true, Delete: true,
		CreateDescription: "How long the directors have to take the settings" + timeoutDefaultText +
			" Then what was set becomes what it was before.",
		UpdateDescription: "How long the directors have to change them" + timeoutDefaultText +
			" Then the state says how far it went, and the next apply goes on.",
		DeleteDescription: "How long the directors have to put back what was before" + timeoutDefaultText +
			" Then the destroy fails, and the next one goes on.",
	}).(schema.SingleNestedAttribute)
	return of
}

func ipvsSysctlsAttribute() schema.Attribute {
	return schema.SingleNestedAttribute{
		Optional: true,
		MarkdownDescription: "Settings of the kernel by its own names, `net.ipv4.vs.*`, and whether it forwards " +
			"packets. A kernel may lack some: a plan asks the directors.",
		Attributes: map[string]schema.Attribute{
			"expire_nodest_conn": optionalBoolAttribute("Whether connections of a real server that was removed end " +
				"at once. Otherwise their packets are dropped, in case it comes back."),
			"expire_quiescent_template": optionalBoolAttribute("Whether persistence with a real server of weight 0 " +
				"ends at once. Otherwise its clients go on being sent there."),
			"conn_reuse_mode": schema.Int64Attribute{
				Optional: true,
				MarkdownDescription: "What becomes of a new connection from an address and port that was just in " +
					"use, 0 to 3: `0` stays with the former real server, `1` is scheduled anew (the kernel's own), " +
					"`2` also when the former one is only half closed.",
			},
			"sloppy_tcp": optionalBoolAttribute("Whether any TCP packet, not only a SYN, may begin a connection, as " +
				"after a takeover without connection sync. With the scheduler `mh` it reaches the same real server " +
				"through each director."),
			"schedule_icmp": optionalBoolAttribute("Whether an ICMP error is sent to the real server also for a " +
				"connection that the director does not know, as after a takeover. Path MTU discovery needs it there."),
			"conntrack": optionalBoolAttribute("Whether connections are kept in conntrack, too, so that netfilter's " +
				"rules see them. It costs time for each packet."),
			"ip_forward": optionalBoolAttribute("Whether the machine forwards IPv4 packets, as the forwarding method " +
				"`nat` needs. It is the setting of the whole machine."),
			"ipv6_forward": optionalBoolAttribute("The same for IPv6 (`net.ipv6.conf.all.forwarding`). A machine that " +
				"forwards ignores router advertisements, unless its interface has `accept_ra = 2`."),
		},
	}
}
