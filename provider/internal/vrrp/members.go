package vrrp

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/notify"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

var memberType = attribute.NestedType(membersAttribute)

func memberValue(priority int, own types.String, unicastAddress iptypes.IPAddress) attr.Value {
	return types.ObjectValueMust(memberType().AttrTypes, map[string]attr.Value{
		"priority": types.Int64Value(int64(priority)), "interface": own, "unicast_address": unicastAddress,
	})
}

func (m *instanceModel) DirectorsToValidate() []string {
	if members := slices.Sorted(maps.Keys(m.Members.Elements())); len(members) > 0 {
		return members
	}
	if m.Members.IsNull() {
		return notify.Commands(m.Notify).DirectorsToValidate()
	}
	return []string{""}
}

// ConfigPointer maps priority, interface and addresses to a director's member, if they are set there.
func (m *instanceModel) ConfigPointer(director, pointer string) string {
	pointer = notify.ConfigPointer(m.Notify, director, authPassPointer(pointer))
	if m.Members.IsNull() || director == "" {
		return pointer
	}
	if at, found := m.locateUnicast(director, pointer); found {
		return at
	}

	member := "/members/" + director
	switch pointer {
	case "/priority":
		return member + pointer
	case "/interface":
		if own := attribute.Get[types.String](attribute.Entry(m.Members, director), "interface"); !own.IsNull() {
			return member + pointer
		}
	}
	return pointer
}

// TargetDirectors returns the members.
func (m *instanceModel) TargetDirectors(all []string) ([]string, bool, spec.FieldErrors) {
	targets, known, errs := m.memberNames(all)
	return targets, known, append(errs, placement.CheckCommands(notify.Commands(m.Notify), targets, all)...)
}

func (m *instanceModel) memberNames(all []string) (names []string, known bool, errs spec.FieldErrors) {
	switch {
	case m.Members.IsUnknown():
		return nil, false, nil
	case m.Members.IsNull() && len(all) == 1:
		return all, true, nil
	case m.Members.IsNull():
		return nil, true, spec.FieldErrors{{Pointer: "/members", Detail: fmt.Sprintf(
			"the provider has %d directors, so list each member with its priority: members = { %s = { priority = 150 }, "+
				"… }", len(all), all[0])}}
	case len(m.Members.Elements()) == 0:
		return nil, true, spec.FieldErrors{{Pointer: "/members", Detail: "members is empty: add at least one of " +
			strings.Join(all, ", ")}}
	}

	names = slices.Sorted(maps.Keys(m.Members.Elements()))
	return names, true, placement.UnknownDirectors("/members", names, all)
}

// PrepareImport makes a member of each director that has the instance, unless the provider has one director only.
func (m *instanceModel) PrepareImport(actual map[string]spec.VRRPInstance, all []string) {
	m.Notify = notify.PrepareImport(actual, instanceHooks)
	m.Members = types.MapNull(memberType())
	if len(all) == 1 {
		return
	}

	// The instance gets the most common interface, so that the fewest members need their own.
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
		members[name] = memberValue(v.Priority, own, attribute.AddressValue(v.UnicastSource, iptypes.NewIPAddressNull()))
	}
	m.Members = types.MapValueMust(memberType(), members)
}

func membersAttribute() schema.Attribute {
	return schema.MapNestedAttribute{
		Optional: true,
		MarkdownDescription: "Directors that participate in the virtual router, by name. Required when the provider has " +
			"more than one director. Directors that are not listed do not get the instance.",
		NestedObject: attribute.EntrySchema(map[string]schema.Attribute{
			"priority": attribute.Int(spec.DefaultVRRPInstance().Priority, "VRRP priority, 1 to 254. The available "+
				"director with the highest priority becomes active, so give each a different value. 255 is reserved for "+
				"the address owner, which has the virtual addresses permanently configured on its interface and is "+
				"active whenever it is running."),
			"interface": schema.StringAttribute{
				Optional:            true,
				MarkdownDescription: "Network interface on this director, if it differs from the instance's `interface`.",
			},
			"unicast_address": schema.StringAttribute{
				CustomType: iptypes.IPAddressType{},
				Optional:   true,
				MarkdownDescription: "With `unicast`, the interface address from which this director sends adverts and " +
					"at which it receives them.",
			},
		}),
	}
}
