package provider

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/cidrtypes"
	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type vrrpInstanceModel struct {
	modelDefaults[spec.VRRPInstance]
	placementModel
	meantModel
	timeoutsModel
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
	GARP                  types.Object         `tfsdk:"garp"`
	Members               types.Map            `tfsdk:"members"`
	SyncGroup             types.String         `tfsdk:"sync_group"`
	TrackScripts          types.Map            `tfsdk:"track_scripts"`
	TrackInterfaces       types.Map            `tfsdk:"track_interfaces"`
	TrackVirtualServers   types.Map            `tfsdk:"track_virtual_servers"`
	Notify                types.Map            `tfsdk:"notify"`

	// webhookSecrets has the secrets of the configuration's notify. They are null in a plan and a state.
	webhookSecrets map[string]spec.Secret
}

func vrrpInstanceKind() objectKind[spec.VRRPInstance, spec.VRRPInstanceStatus] {
	k := namedKind(spec.KindVRRPInstance, "lvs_vrrp_instance", "VRRP Instance", "VRRP instance", (*client.Client).VRRPInstances,
		func(s *spec.Snapshot) map[string]spec.Object[spec.VRRPInstance, spec.VRRPInstanceState] {
			return s.VRRPInstances
		})
	k.warnings = vrrpInstanceWarnings
	k.failure = vrrpInstanceFailure
	k.rollout = planRollout
	k.naming = naming[spec.VRRPInstance]{attribute: "name", same: sameVirtualRouter}
	k.impact = failoverImpact
	k.rules = vrrpInstanceRules
	return k
}

func (m *vrrpInstanceModel) setName(name string) { m.Name = types.StringValue(name) }

func (m *vrrpInstanceModel) key() string { return m.Name.ValueString() }

// copyWriteOnly copies the values that Terraform passes in the configuration alone.
func (m *vrrpInstanceModel) copyWriteOnly(config *vrrpInstanceModel) {
	m.copyAuthPass(config.protocolModel)
	m.webhookSecrets = webhookSecrets(config.Notify)
}

// toSpec returns the instance for a director, with the member's own priority and interface.
func (m *vrrpInstanceModel) toSpec(director string) spec.VRRPInstance {
	v := m.sharedSpec()
	v.Priority = intOr(m.Priority, spec.DefaultPriority)
	if !m.Members.IsNull() {
		member := entry(m.Members, director)
		v.Priority = intOr(attribute[types.Int64](member, "priority"), spec.DefaultPriority)
		v.Interface = stringOr(attribute[types.String](member, "interface"), v.Interface)
	}
	m.unicastToSpec(&v, director)
	return v
}

// sharedSpec returns what all members have in common.
func (m *vrrpInstanceModel) sharedSpec() spec.VRRPInstance {
	v := spec.DefaultVRRPInstance()
	v.VirtualRouterID = intOr(m.VirtualRouterID, 0)
	v.Interface = m.Interface.ValueString()
	v.Preempt = boolOr(m.Preempt, v.Preempt)
	v.PreemptDelay = durationOr(m.PreemptDelay, v.PreemptDelay, v.PreemptDelay)
	v.AdvertisementInterval = durationOr(m.AdvertisementInterval, v.AdvertisementInterval, v.AdvertisementInterval)
	for _, element := range m.VirtualAddresses.Elements() {
		prefix, err := netip.ParsePrefix(stringOf(element))
		if err != nil {
			prefix = netip.Prefix{} // invalid, which its type reports
		}
		v.VirtualAddresses = append(v.VirtualAddresses, prefix)
	}
	v.AcceptMode = boolOr(m.AcceptMode, v.AcceptMode)
	v.VirtualMAC = boolOr(m.VirtualMAC, v.VirtualMAC)
	m.protocolToSpec(&v)
	v.AddressOptions = addressOptionsSpec(m.AddressOptions)
	v.ExcludedAddresses = excludedAddressesSpec(m.ExcludedAddresses)
	v.VirtualRoutes = virtualRoutesSpec(m.VirtualRoutes)
	v.GARP = garpSpec(m.GARP)
	v.SyncGroup = m.SyncGroup.ValueString()
	v.TrackScripts = tracksSpec(m.TrackScripts)
	v.TrackInterfaces = tracksSpec(m.TrackInterfaces)
	v.TrackVirtualServers = tracksSpec(m.TrackVirtualServers)
	v.Notify = hooksSpec(m.Notify, m.webhookSecrets)
	return v
}

// fromSpecs sets the attributes from the values that all directors agree on, and the members from those of single
// directors.
func (m *vrrpInstanceModel) fromSpecs(actual map[string]spec.VRRPInstance) {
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
			own := attribute[types.String](entry(m.Members, name), "interface")
			if !own.IsNull() {
				own, v.Interface = types.StringValue(v.Interface), m.Interface.ValueString()
			}
			members[name] = memberValue(v.Priority, own,
				addressValue(v.UnicastSource, attribute[iptypes.IPAddress](entry(m.Members, name), "unicast_address")))
		}
		v.Priority, v.UnicastSource, v.UnicastPeers = 0, netip.Addr{}, nil
		common[name] = v
	}
	if !m.Members.IsNull() {
		m.Members = types.MapValueMust(memberType(), members)
	}

	v := m.sharedSpec()
	v.Priority = 0
	v = mergeAgreed(v, common)
	m.VirtualRouterID = types.Int64Value(int64(v.VirtualRouterID))
	if v.Interface != "" || !m.Interface.IsNull() {
		m.Interface = types.StringValue(v.Interface)
	}
	m.protocolFromSpec(v)
	m.unicastFromSpecs(actual)
	m.additionalPeersFromSpecs(actual)
	m.Preempt = types.BoolValue(v.Preempt)
	m.PreemptDelay = durationValue(v.PreemptDelay)
	m.AdvertisementInterval = durationValue(v.AdvertisementInterval)
	addresses := make([]attr.Value, len(v.VirtualAddresses))
	for i, prefix := range v.VirtualAddresses {
		addresses[i] = cidrtypes.NewIPPrefixValue(prefix.String())
	}
	m.VirtualAddresses = types.ListValueMust(cidrtypes.IPPrefixType{}, addresses)
	m.AcceptMode = types.BoolValue(v.AcceptMode)
	m.VirtualMAC = types.BoolValue(v.VirtualMAC)
	m.AddressOptions = addressOptionsValue(v.AddressOptions, m.AddressOptions)
	m.ExcludedAddresses = excludedAddressesValue(v.ExcludedAddresses, m.ExcludedAddresses)
	m.VirtualRoutes = virtualRoutesValue(v.VirtualRoutes, m.VirtualRoutes)
	m.GARP = garpValue(v.GARP)
	m.SyncGroup = types.StringNull()
	if v.SyncGroup != "" {
		m.SyncGroup = types.StringValue(v.SyncGroup)
	}
	m.TrackScripts = tracksValue(v.TrackScripts, m.TrackScripts)
	m.TrackInterfaces = tracksValue(v.TrackInterfaces, m.TrackInterfaces)
	m.TrackVirtualServers = tracksValue(v.TrackVirtualServers, m.TrackVirtualServers)
	m.Notify = hooksValue(v.Notify, m.Notify)
}

var memberType = nestedType(membersAttribute)

func memberValue(priority int, own types.String, unicastAddress iptypes.IPAddress) attr.Value {
	return types.ObjectValueMust(memberType().AttrTypes, map[string]attr.Value{
		"priority": types.Int64Value(int64(priority)), "interface": own, "unicast_address": unicastAddress,
	})
}

func (m *vrrpInstanceModel) directorsToValidate() []string {
	if members := slices.Sorted(maps.Keys(m.Members.Elements())); len(members) > 0 {
		return members
	}
	return []string{""}
}

func (m *vrrpInstanceModel) validate(director string) spec.FieldErrors {
	v := m.toSpec(director)
	if m.SyncGroup.IsUnknown() {
		v.SyncGroup = "unknown" // so that rules which need a sync group do not fail
	}
	errs := append(spec.ValidateName(m.key()), m.validateUnicast(director, v.Validate())...)
	if !m.Members.IsNull() && !m.Priority.IsNull() {
		errs = append(errs,
			spec.FieldError{Pointer: "/members", Detail: "priority stands at the top and members are given: a " +
				"priority at the top is for one director without members"})
	}
	return errs
}

// configPointer leads to the member of a director for priority, interface and addresses, if they stand there.
func (m *vrrpInstanceModel) configPointer(director, pointer string) string {
	pointer = webhookPointer(m.Notify, m.authPassPointer(pointer))
	member := "/members/" + director
	if at, found := m.locateUnicast(director, pointer); found && !m.Members.IsNull() && director != "" {
		return at
	}
	switch {
	case m.Members.IsNull() || director == "":
	case pointer == "/priority":
		return member + pointer
	case pointer == "/interface":
		if own := attribute[types.String](entry(m.Members, director), "interface"); !own.IsNull() {
			return member + pointer
		}
	}
	return pointer
}

// targetDirectors returns the members.
func (m *vrrpInstanceModel) targetDirectors(all []string) ([]string, bool, spec.FieldErrors) {
	switch {
	case m.Members.IsUnknown():
		return nil, false, nil
	case m.Members.IsNull() && len(all) == 1:
		return all, true, nil
	case m.Members.IsNull():
		return nil, true, spec.FieldErrors{{Pointer: "/members", Detail: fmt.Sprintf(
			"the provider has %d directors, so each that takes part needs its priority: members = { %s = { priority "+
				"= 150 }, … }", len(all), all[0])}}
	case len(m.Members.Elements()) == 0:
		return nil, true, spec.FieldErrors{{Pointer: "/members", Detail: "there are none: name the directors that " +
			"take part, one of " + strings.Join(all, ", ")}}
	}
	names := slices.Sorted(maps.Keys(m.Members.Elements()))
	return names, true, unknownDirectors("/members", names, all)
}

// configWarnings reports members of equal priority. Their addresses then decide which one is active.
func (m *vrrpInstanceModel) configWarnings() (warnings spec.FieldErrors) {
	if m.isMeant(meantEqualPriority) {
		return nil
	}
	members := map[int64][]string{}
	for _, name := range slices.Sorted(maps.Keys(m.Members.Elements())) {
		own := attribute[types.Int64](entry(m.Members, name), "priority")
		if !own.IsUnknown() && !entry(m.Members, name).IsUnknown() {
			priority := int64(intOr(own, spec.DefaultPriority))
			members[priority] = append(members[priority], name)
		}
	}
	for _, priority := range slices.Sorted(maps.Keys(members)) {
		if equal := members[priority]; len(equal) > 1 {
			warnings = append(warnings, spec.FieldError{Pointer: "/members", Detail: fmt.Sprintf(
				"%s have the same priority, %d: which of them becomes active is chance, and then up to their "+
					"addresses. Give each its own.", joinNames(equal), priority) + howToAnswer(meantEqualPriority)})
		}
	}
	return warnings
}

// prepareImport makes a member of each director that has the instance, unless the provider has one director only.
func (m *vrrpInstanceModel) prepareImport(actual map[string]spec.VRRPInstance, all []string) {
	m.Members = types.MapNull(memberType())
	if len(all) == 1 {
		return
	}
	interfaces := map[string]int{}
	for _, name := range slices.Sorted(maps.Keys(actual)) {
		of := actual[name].Interface
		interfaces[of]++
		if interfaces[of] > interfaces[m.Interface.ValueString()] {
			m.Interface = types.StringValue(of)
		}
	}
	members := map[string]attr.Value{}
	for name, v := range actual {
		own := types.StringNull()
		if v.Interface != m.Interface.ValueString() {
			own = types.StringValue(v.Interface)
		}
		members[name] = memberValue(v.Priority, own, addressValue(v.UnicastSource, iptypes.NewIPAddressNull()))
	}
	m.Members = types.MapValueMust(memberType(), members)
}
