package vrrp

import (
	"context"
	"maps"
	"net/netip"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/cidrtypes"
	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework-validators/listvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/drift"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/notify"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

type instanceModel struct {
	lifecycle.Defaults[spec.VRRPInstance]
	placement.Model
	lifecycle.MeantModel
	lifecycle.TimeoutsModel
	protocolModel
	Name                  types.String         `tfsdk:"name"`
	VirtualRouterID       types.Int64          `tfsdk:"virtual_router_id"`
	Interface             types.String         `tfsdk:"interface"`
	Priority              types.Int64          `tfsdk:"priority"`
	Preempt               types.Bool           `tfsdk:"preempt"`
	PreemptDelay          timetypes.GoDuration `tfsdk:"preempt_delay"`
	AdvertisementInterval timetypes.GoDuration `tfsdk:"advertisement_interval"`
	VirtualAddresses      types.List           `tfsdk:"virtual_addresses"`
	VirtualMAC            types.Bool           `tfsdk:"virtual_mac"`
	AcceptMode            types.Bool           `tfsdk:"accept_mode"`
	AddressOptions        types.Map            `tfsdk:"address_options"`
	ExcludedAddresses     types.List           `tfsdk:"excluded_addresses"`
	VirtualRoutes         types.List           `tfsdk:"virtual_routes"`
	VirtualRules          types.List           `tfsdk:"virtual_rules"`
	GARP                  types.Object         `tfsdk:"garp"`
	Members               types.Map            `tfsdk:"members"`
	SyncGroup             types.String         `tfsdk:"sync_group"`
	TrackPrimaryInterface types.Bool           `tfsdk:"track_primary_interface"`
	TrackScripts          types.Map            `tfsdk:"track_scripts"`
	TrackInterfaces       types.Map            `tfsdk:"track_interfaces"`
	TrackVirtualServers   types.Map            `tfsdk:"track_virtual_servers"`
	YieldOn               types.Set            `tfsdk:"yield_on"`
	DrainTimeout          timetypes.GoDuration `tfsdk:"drain_timeout"`
	ServicePorts          types.List           `tfsdk:"service_ports"`
	Recommended           types.Bool           `tfsdk:"recommended"`
	Notify                types.Map            `tfsdk:"notify"`

	// configNotify has the secrets of the configuration's notify. They are null in a plan and a state.
	configNotify types.Map
}

func (m *instanceModel) SetName(name string) { m.Name = types.StringValue(name) }

func (m *instanceModel) Key() string { return m.Name.ValueString() }

// CopyWriteOnly copies the values that Terraform passes only in the configuration.
func (m *instanceModel) CopyWriteOnly(config *instanceModel) {
	m.copySecrets(config.protocolModel)
	m.configNotify = config.Notify
}

// ToSpec returns the instance for a director, with the member's own priority, interface and hook commands.
func (m *instanceModel) ToSpec(director string) spec.VRRPInstance {
	v := m.sharedSpec()
	v.Priority = attribute.IntOr(m.Priority, spec.DefaultPriority)
	if !m.Members.IsNull() {
		member := attribute.Entry(m.Members, director)
		v.Priority = attribute.IntOr(attribute.Get[types.Int64](member, "priority"), spec.DefaultPriority)
		v.Interface = attribute.StringOr(attribute.Get[types.String](member, "interface"), v.Interface)
	}
	m.unicastToSpec(&v, director)
	v.Notify = notify.Spec(m.Notify, m.configNotify, director)
	return v
}

// sharedSpec returns what all members have in common.
func (m *instanceModel) sharedSpec() spec.VRRPInstance {
	v := spec.DefaultVRRPInstance()
	v.VirtualRouterID = attribute.IntOr(m.VirtualRouterID, 0)
	v.Interface = m.Interface.ValueString()
	v.Preempt = attribute.BoolOr(m.Preempt, v.Preempt)
	v.PreemptDelay = attribute.DurationOr(m.PreemptDelay, v.PreemptDelay, v.PreemptDelay)
	v.AdvertisementInterval = attribute.DurationOr(m.AdvertisementInterval, v.AdvertisementInterval, v.AdvertisementInterval)

	for _, element := range m.VirtualAddresses.Elements() {
		prefix, err := netip.ParsePrefix(attribute.StringOf(element))
		if err != nil {
			prefix = netip.Prefix{} // invalid, which its type reports
		}
		v.VirtualAddresses = append(v.VirtualAddresses, prefix)
	}

	v.AcceptMode = knownBool(m.AcceptMode)
	v.VirtualMAC = attribute.BoolOr(m.VirtualMAC, v.VirtualMAC)
	m.protocolToSpec(&v)
	v.AddressOptions = addressOptionsSpec(m.AddressOptions)
	v.ExcludedAddresses = excludedAddressObject.ReadList(m.ExcludedAddresses)
	v.VirtualRoutes = routeObject.ReadList(m.VirtualRoutes)
	v.VirtualRules = virtualRulesSpec(m.VirtualRules)
	v.GARP = garpObject.Read(m.GARP)

	v.SyncGroup = m.SyncGroup.ValueString()
	v.TrackPrimaryInterface = knownBool(m.TrackPrimaryInterface)
	v.TrackScripts = trackObject.ReadMap(m.TrackScripts, types.Map{})
	v.TrackInterfaces = trackObject.ReadMap(m.TrackInterfaces, types.Map{})
	v.TrackVirtualServers = trackObject.ReadMap(m.TrackVirtualServers, types.Map{})

	if !m.YieldOn.IsNull() {
		v.YieldOn = append([]string{}, attribute.StringSet(m.YieldOn)...)
	}
	v.DrainTimeout = attribute.DurationPointer(m.DrainTimeout, 0)
	v.ServicePorts = attribute.StringList(m.ServicePorts)
	v.Notify = notify.Spec(m.Notify, m.configNotify, "")

	v.Recommended = attribute.BoolOr(m.Recommended, true)
	v.FillDefaults()
	return v
}

// knownBool returns nil for a value that is null or unknown.
func knownBool(b types.Bool) *bool {
	if b.IsUnknown() {
		return nil
	}
	return b.ValueBoolPointer()
}

// FromSpecs sets the attributes from the values that all directors agree on, and the members from those of single
// directors.
func (m *instanceModel) FromSpecs(actual map[string]spec.VRRPInstance) {
	common := m.membersFromSpecs(actual)
	m.Notify, common = notify.RefreshCommands(m.Notify, common, instanceHooks)

	prior := m.sharedSpec()
	prior.Priority = 0
	m.sharedFromSpec(drift.MergeAgreed(prior, common))

	m.unicastFromSpecs(actual)
	m.additionalPeersFromSpecs(actual)
}

func instanceHooks(v *spec.VRRPInstance) *map[string]spec.Hook { return &v.Notify }

// membersFromSpecs sets the attributes that differ by director. It returns the specs without those differences.
func (m *instanceModel) membersFromSpecs(actual map[string]spec.VRRPInstance) map[string]spec.VRRPInstance {
	if m.Members.IsNull() {
		for _, v := range actual { // without members there is one director
			if !m.Priority.IsNull() || v.Priority != spec.DefaultPriority {
				m.Priority = types.Int64Value(int64(v.Priority))
			}
			m.Interface = types.StringValue(v.Interface)
		}
	}

	common := map[string]spec.VRRPInstance{}
	members := maps.Clone(m.Members.Elements())
	for name, v := range actual {
		if _, ok := members[name]; ok {
			member := attribute.Entry(m.Members, name)
			own := attribute.Get[types.String](member, "interface")
			if !own.IsNull() {
				own = types.StringValue(v.Interface)
				v.Interface = m.Interface.ValueString()
			}
			address := attribute.AddressValue(v.UnicastSource, attribute.Get[iptypes.IPAddress](member, "unicast_address"))
			members[name] = memberValue(v.Priority, own, address)
		}

		v.Priority = 0
		v.UnicastSource = netip.Addr{}
		v.UnicastPeers = nil
		common[name] = v
	}
	if !m.Members.IsNull() {
		m.Members = types.MapValueMust(memberType(), members)
	}

	return common
}

// sharedFromSpec is the inverse of sharedSpec.
func (m *instanceModel) sharedFromSpec(v spec.VRRPInstance) {
	m.VirtualRouterID = types.Int64Value(int64(v.VirtualRouterID))
	if v.Interface != "" || !m.Interface.IsNull() {
		m.Interface = types.StringValue(v.Interface)
	}
	m.protocolFromSpec(v)
	m.Preempt = types.BoolValue(v.Preempt)
	m.PreemptDelay = attribute.DurationValue(v.PreemptDelay)
	m.AdvertisementInterval = attribute.DurationValue(v.AdvertisementInterval)

	m.VirtualAddresses = attribute.TextList(v.VirtualAddresses, cidrtypes.NewIPPrefixValue)
	m.AcceptMode = types.BoolPointerValue(v.AcceptMode)
	m.VirtualMAC = types.BoolValue(v.VirtualMAC)
	m.AddressOptions = addressOptionsValue(v.AddressOptions, m.AddressOptions)
	m.ExcludedAddresses = excludedAddressObject.ListValue(v.ExcludedAddresses, m.ExcludedAddresses)
	m.VirtualRoutes = routeObject.ListValue(v.VirtualRoutes, m.VirtualRoutes)
	m.VirtualRules = ruleObject.ListValue(v.VirtualRules, m.VirtualRules)
	m.GARP = garpObject.Value(&v.GARP, m.GARP)

	m.SyncGroup = types.StringNull()
	if v.SyncGroup != "" {
		m.SyncGroup = types.StringValue(v.SyncGroup)
	}
	if lacksExplicitTrue := !v.Recommended && v.TracksPrimaryInterface() && m.TrackPrimaryInterface.ValueBool(); !lacksExplicitTrue {
		m.TrackPrimaryInterface = types.BoolPointerValue(v.TrackPrimaryInterface)
	}
	m.TrackScripts = trackObject.MapValue(v.TrackScripts, m.TrackScripts)
	m.TrackInterfaces = trackObject.MapValue(v.TrackInterfaces, m.TrackInterfaces)
	m.TrackVirtualServers = trackObject.MapValue(v.TrackVirtualServers, m.TrackVirtualServers)
	m.Recommended = types.BoolValue(v.Recommended)
	m.YieldOn = yieldOnValue(v, m.YieldOn)
	m.DrainTimeout = attribute.DurationPointerValue(v.DrainTimeout)
	m.ServicePorts = attribute.StringListValue(v.ServicePorts, m.ServicePorts)
	m.Notify = notify.Value(v.Notify, m.Notify)
}

// yieldOnValue returns yield_on. An empty one differs from null only with recommended.
func yieldOnValue(v spec.VRRPInstance, prior types.Set) types.Set {
	switch {
	case !v.Recommended:
		return attribute.StringSetOrNull(v.YieldOn, prior)
	case v.YieldOn == nil:
		return types.SetNull(types.StringType)
	}
	return attribute.StringSetValue(v.YieldOn)
}

func (m *instanceModel) Validate(director string) spec.FieldErrors {
	v := m.ToSpec(director)
	v.Notify = notify.SpecToValidate(m.Notify, m.configNotify, director)
	if m.SyncGroup.IsUnknown() {
		v.SyncGroup = "unknown" // so that rules which need a sync group do not fail
	}

	errs := append(spec.ValidateName(m.Key()), m.validateUnicast(director, m.validateInAnyFamily(v))...)
	if !m.Members.IsNull() && !m.Priority.IsNull() {
		errs = append(errs,
			spec.FieldError{Pointer: "/members", Detail: "priority and members are both set: the top-level priority is " +
				"only for a single director without members"})
	}
	return errs
}

// validateInAnyFamily validates a spec. The first VIP determines the address family, so while it is unknown, only the errors
// that both families have are certain.
func (m *instanceModel) validateInAnyFamily(v spec.VRRPInstance) spec.FieldErrors {
	vips := m.VirtualAddresses.Elements()
	firstIsUnknown := m.VirtualAddresses.IsUnknown() || len(vips) > 0 && vips[0].IsUnknown()
	if !firstIsUnknown {
		return v.Validate()
	}

	others := v.VirtualAddresses[min(1, len(vips)):]
	errorsWith := func(first string) spec.FieldErrors {
		v.VirtualAddresses = append([]netip.Prefix{netip.MustParsePrefix(first)}, others...)
		return v.Validate()
	}

	withIPv4, withIPv6 := errorsWith("198.51.100.1/32"), errorsWith("fe80::1/64")
	return slices.DeleteFunc(withIPv4, func(e spec.FieldError) bool { return !slices.Contains(withIPv6, e) })
}

func instanceSchema(ctx context.Context) schema.Schema {
	d := spec.DefaultVRRPInstance()
	s := schema.Schema{
		MarkdownDescription: "Manages a VRRP virtual router (RFC 9568), like `vrrp_instance` in keepalived: a set of virtual IP " +
			"addresses (VIPs) that one host has at a time, and that move to another if it fails. These hosts run `lvs-agent`, and " +
			"are called directors. One resource configures all of them, so their VIPs and virtual router ID always match.",
		Attributes: map[string]schema.Attribute{
			"name": attribute.MutableName("VRRP instance", "Renaming is done in place and does not cause a failover. "+
				"Changing `virtual_router_id`, `interface` or the address family in the same apply forces replacement."),
			"virtual_router_id": schema.Int64Attribute{
				Required: true,
				MarkdownDescription: "Virtual router ID (VRID), 1 to 255. It must be the same on all routers of this " +
					"virtual router, and unique on the network per address family. Most VRRP examples use `51`, so check " +
					"that the ID is not already in use.",
			},
			"interface": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "Network interface that sends adverts, such as `eth0`. The virtual addresses are " +
					"assigned to it unless `address_options` specifies another. Required unless every member sets its " +
					"own `interface`.",
			},
			"priority": schema.Int64Attribute{
				Optional: true,
				MarkdownDescription: "VRRP priority, 1 to 255, for a provider with a single director and no `members`. " +
					"Defaults to `100`. With `members`, set the priority on each member instead.",
			},
			"preempt": attribute.Bool(d.Preempt,
				"Whether a backup takes the VIPs from an active director that has a lower priority, as after a reboot. `false` is "+
					"keepalived's `nopreempt`. It restrains only backups: an active director always steps down when it receives an "+
					"advert with a higher priority."),
			"preempt_delay": attribute.Duration(d.PreemptDelay,
				"How long to wait before preempting an active director with a lower priority, measured from its first "+
					"received advert: `0s` to `1000s`. The delay does not apply if the active director stops or fails."),
			"advertisement_interval": attribute.Duration(d.AdvertisementInterval,
				"Interval between the active director's advertisements (adverts), `advert_int` in keepalived: `10ms` to `40.95s` "+
					"in steps of `10ms`, or `1s` to `255s` in whole seconds with version 2. Failover after a crash takes slightly "+
					"more than three intervals."),
			"virtual_addresses": schema.ListAttribute{
				ElementType:   cidrtypes.IPPrefixType{},
				Required:      true,
				PlanModifiers: []planmodifier.List{attribute.UseStateForEqualPrefix()},
				// The framework does not call the validation of an element's type.
				Validators: []validator.List{listvalidator.ValueStringsAre(attribute.IsPrefix{})},
				MarkdownDescription: "VIPs that the active director holds, with prefix length, such as `192.0.2.100/24`. " +
					"Specify 1 to 255 addresses, all IPv4 or all IPv6, in the order in which adverts list them. The " +
					"first IPv6 address must be link-local, such as `fe80::33/64`. With `unicast`, the list can be empty " +
					"if `notify` hooks move the addresses, as is common in clouds.",
			},
			"virtual_mac": attribute.Bool(d.VirtualMAC,
				"Whether the VIPs use the virtual router's MAC address (`00:00:5e:00:01:VRID` for IPv4, "+
					"`00:00:5e:00:02:VRID` for IPv6) instead of the director's. Neighbor caches then stay valid during a "+
					"failover, which brings up an interface that already has the addresses. The network must allow "+
					"directors to send from more than one MAC address, which many hypervisors and clouds do not."),
			"accept_mode": attribute.DerivedBool(true,
				"Whether programs on the active director, such as a proxy or SSH, are reachable on the VIPs. This is "+
					"Accept_Mode in RFC 9568, where it is off by default. With `false` (version 3 only), only virtual servers "+
					"and neighbor discovery work on them, and they do not respond to ping. The address owner (priority 255) "+
					"always accepts all packets. If you omit it, programs are reachable, but with `recommended`, a VIP that only has "+
					"virtual servers [does not lead to SSH](../guides/firewalls.md#other-ports-of-a-vip)."),
			"address_options":    addressOptionsAttribute(),
			"excluded_addresses": excludedAddressesAttribute(),
			"virtual_routes":     virtualRoutesAttribute(),
			"virtual_rules":      virtualRulesAttribute(),
			"garp":               garpAttribute(),
			"members":            membersAttribute(),
			"sync_group": schema.StringAttribute{
				Optional:   true,
				Validators: []validator.String{stringvalidator.LengthAtLeast(1)},
				MarkdownDescription: "Name of a sync group, whose instances fail over together: 1 to 63 characters from " +
					"`A-Z`, `a-z`, `0-9`, `_`, `.` and `-`. A group exists as long as an instance references it.",
			},
			"track_primary_interface": attribute.OptionalBool("Whether the instance is in `fault` while its `interface` is " +
				"down or has no carrier. Defaults to `true`, unless `recommended` derives `false` for a " +
				"[link that only carries adverts](../guides/vrrp.md#direct-cable)."),
			"recommended": attribute.Bool(true, "Whether the directors [derive the safe value](../guides/guarantee.md#defaults) of `yield_on`, "+
				"`drain_timeout`, `accept_mode`, `track_primary_interface`, `checksum_compatibility` and a tracker's `weight` and `proves_service` where you omit them. `false` is "+
				"plain VRRP."),
			"track_scripts": trackAttribute("Check scripts (`lvs_check_script`)", "its check succeeds"),
			"yield_on": schema.SetAttribute{
				ElementType: types.StringType,
				Optional:    true,
				MarkdownDescription: "Failures that make the active director give the VIPs to a backup that does not have the " +
					"same failure, whatever the weights and `preempt` are. `service`: a tracker that tests the service fails (see " +
					"`proves_service`); the VIPs then also stay away from a director whose service fails repeatedly. `network`: " +
					"the director has lost its router, or receives nothing. `superseded`: its database is no longer the rightful " +
					"primary, because a replica has been promoted, or because it was a replica and restarted writable. If unset, " +
					"`recommended` derives it where any working backup can take the clients. With `[]`, these failures move the VIPs " +
					"only through the trackers' weights, as in keepalived. See " +
					"[Following the service](../guides/proxy.md#following-the-service).",
			},
			"drain_timeout": attribute.OptionalDuration("How long open TCP connections to a program on the director, such as a " +
				"proxy, may continue there after a planned move of the VIPs. The new active director forwards their packets " +
				"meanwhile. Connections that remain at the timeout are reset, and `0s` resets them immediately. If unset, `recommended` " +
				"derives `5m` for a stateless service and `0s` for any other. Otherwise, a move breaks them without a reset. See [Draining " +
				"connections](../guides/proxy.md#draining-connections)."),
			"service_ports": schema.ListAttribute{
				ElementType: types.StringType,
				Optional:    true,
				MarkdownDescription: "Ports on which clients reach a program on the directors through the VIPs, such as `[443, " +
					"\"53/udp\"]`, up to 64. A backup director [probes them](../guides/serving.md#test-connections), so that status " +
					"can report an outage, and status and `lvs-agent doctor` check that the host firewall passes them. To also " +
					"fail over when a program stops listening, track a check of its port. Defaults to the local ports that the " +
					"tracked check scripts with `proves_service` probe, except those of `http` and `grpc` probes other than 80 " +
					"and 443, which are often only for monitoring.",
			},
			"track_interfaces": trackAttribute("Network interfaces of the directors",
				"it is up and has a carrier"),
			"track_virtual_servers": trackAttribute("Virtual servers (`lvs_virtual_server`)", "its state is `up`"),
			"notify": notify.Attribute("the instance", spec.InstanceStates(), "How the program receives the "+
				"notification. `event` passes it as JSON on standard input and adds no arguments. `keepalived` appends "+
				"the arguments of a keepalived notify script, such as `INSTANCE name MASTER 150`. `keepalived_group`, "+
				"for an instance in a sync group, appends arguments such as `GROUP group MASTER 0`. These two styles use "+
				"the states `MASTER`, `BACKUP`, `FAULT` and `STOP`."),
			"timeouts": lifecycle.TimeoutsAttribute(ctx, lifecycle.TimeoutNotes{
				Update: "A change that makes the directors drop each other's adverts is completed on all of them despite the " +
					"timeout, because they could otherwise all become active.",
			}),
			"directors": schema.SetAttribute{
				ElementType: types.StringType,
				Computed:    true,
				MarkdownDescription: "Names of the member directors. To put another resource on the same directors, set its " +
					"`directors` to this, such as `lvs_vrrp_instance.web.directors`.",
			},
			"director_status": placement.StatusAttribute(),
			"meant":           suppressible.Attribute(),
		},
	}
	addProtocolAttributes(s.Attributes)
	return s
}
