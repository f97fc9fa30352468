package anycast

import (
	"context"
	"net/netip"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework-validators/listvalidator"
	"github.com/hashicorp/terraform-plugin-framework/attr"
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

type anycastAddressModel struct {
	lifecycle.Defaults[spec.AnycastAddress]
	placement.Model
	lifecycle.TimeoutsModel
	Name                types.String         `tfsdk:"name"`
	Addresses           types.List           `tfsdk:"addresses"`
	AdvertiseBy         types.String         `tfsdk:"advertise_by"`
	Peers               types.Set            `tfsdk:"peers"`
	Communities         types.Set            `tfsdk:"communities"`
	OnFailure           types.String         `tfsdk:"on_failure"`
	WithdrawDelay       timetypes.GoDuration `tfsdk:"withdraw_delay"`
	TrackVirtualServers types.Set            `tfsdk:"track_virtual_servers"`
	TrackScripts        types.Set            `tfsdk:"track_scripts"`
	Notify              types.Map            `tfsdk:"notify"`

	// WebhookSecrets has the secrets of the configuration's notify. They are null in a plan and a state.
	webhookSecrets map[string]spec.Secret
}

func (m *anycastAddressModel) SetName(name string) { m.Name = types.StringValue(name) }

func (m *anycastAddressModel) Key() string { return m.Name.ValueString() }

func (m *anycastAddressModel) CopyWriteOnly(config *anycastAddressModel) {
	m.webhookSecrets = notify.WebhookSecrets(config.Notify)
}

func (m *anycastAddressModel) ToSpec(string) spec.AnycastAddress {
	v := spec.DefaultAnycastAddress()
	for _, element := range m.Addresses.Elements() {
		a, _ := netip.ParseAddr(attribute.StringOf(element)) // invalid ones are reported by the attribute
		v.Addresses = append(v.Addresses, a)
	}
	v.AdvertiseBy = attribute.StringOr(m.AdvertiseBy, v.AdvertiseBy)
	v.Peers, v.Communities = attribute.StringSet(m.Peers), attribute.StringSet(m.Communities)
	v.OnFailure = attribute.StringOr[spec.AdvertiseFailure](m.OnFailure, "")
	v.WithdrawDelay = attribute.DurationOr(m.WithdrawDelay, v.WithdrawDelay, v.WithdrawDelay)
	v.TrackVirtualServers, v.TrackScripts = attribute.StringSet(m.TrackVirtualServers), attribute.StringSet(m.TrackScripts)
	v.Notify = notify.Spec(m.Notify, m.webhookSecrets)
	return v
}

func (m *anycastAddressModel) FromSpecs(actual map[string]spec.AnycastAddress) {
	before := m.ToSpec("")
	v := drift.MergeAgreed(before, actual)
	if !slices.Equal(v.Addresses, before.Addresses) || m.Addresses.IsNull() {
		addresses := make([]attr.Value, len(v.Addresses))
		for i, a := range v.Addresses {
			addresses[i] = iptypes.NewIPAddressValue(a.String())
		}
		m.Addresses = types.ListValueMust(iptypes.IPAddressType{}, addresses)
	}
	m.AdvertiseBy = types.StringValue(string(v.AdvertiseBy))
	m.Peers, m.Communities = attribute.StringSetOrNull(v.Peers, m.Peers), attribute.StringSetOrNull(v.Communities, m.Communities)
	m.OnFailure = attribute.StringOrNull(v.OnFailure, m.OnFailure)
	m.WithdrawDelay = attribute.DurationValue(v.WithdrawDelay)
	m.TrackVirtualServers = attribute.StringSetOrNull(v.TrackVirtualServers, m.TrackVirtualServers)
	m.TrackScripts = attribute.StringSetOrNull(v.TrackScripts, m.TrackScripts)
	m.Notify = notify.Value(v.Notify, m.Notify)
}

func (m *anycastAddressModel) Validate(string) spec.FieldErrors {
	v := m.ToSpec("")
	if m.Peers.IsUnknown() || len(v.Peers) < len(m.Peers.Elements()) {
		v.Peers = []string{"unknown"} // references are known later
	}
	return append(spec.ValidateName(m.Key()), v.Validate()...)
}

func (m *anycastAddressModel) ConfigPointer(_, pointer string) string {
	return notify.WebhookPointer(m.Notify, pointer)
}

func anycastAddressSchema(ctx context.Context) schema.Schema {
	d := spec.DefaultAnycastAddress()
	return schema.Schema{
		MarkdownDescription: "Addresses that all directors serve at the same time. Each announces them while it can, and " +
			"routers spread connections over the directors (ECMP). A pair on one network segment is better served by " +
			"`lvs_vrrp_instance`.",
		Attributes: map[string]schema.Attribute{
			"name": attribute.MutableName("anycast address", "Another name changes in place, and routers notice nothing. With other "+
				"`addresses` at the same time it is another object, and forces replacement."),
			"addresses": schema.ListAttribute{
				ElementType:   iptypes.IPAddressType{},
				Required:      true,
				PlanModifiers: []planmodifier.List{attribute.UseStateForEqualAddress()},
				// The framework does not call the validation of an element's type.
				Validators: []validator.List{listvalidator.ValueStringsAre(attribute.IsAddress{})},
				MarkdownDescription: "The addresses, IPv4 or IPv6, without a prefix length. They are on no interface, and " +
					"in no network that the directors are on.",
			},
			"advertise_by": attribute.String(string(d.AdvertiseBy), "Who tells routers: `bgp`, the agent itself; "+
				"`kernel_route`, a routing daemon on the director that redistributes kernel routes, by BGP or OSPF; "+
				"`none`, where the routers have static routes."),
			"peers":       nameSetAttribute("BGP peers (`lvs_bgp_peer`) that the addresses are announced to. `bgp` needs one."),
			"communities": nameSetAttribute("BGP communities that go with the announcement, such as `65000:100`."),
			"on_failure": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "What a director does that cannot serve: `prepend` goes on announcing with a longer AS " +
					"path, so that routers use it only when no other director is left; `withdraw` ends the announcement. The " +
					"default is `prepend` with `bgp`, so that a wrong health check, which all directors apply, does not take " +
					"the address off the network, and otherwise `withdraw`.",
			},
			"withdraw_delay": attribute.Duration(d.WithdrawDelay, "How long a director that stops or is removed keeps serving after it "+
				"withdraws the addresses, so that routers can converge: `0s` to `5m`."),
			"track_virtual_servers": nameSetAttribute("Virtual servers that have to be up. By default, one of those at the " +
				"addresses is enough. Refer to their resources, so that Terraform creates them first on a new or reinstalled director."),
			"track_scripts": nameSetAttribute("Check scripts (`lvs_check_script`) that have to pass."),
			"notify": notify.Attribute("the address", spec.AnycastStates(), "What a program is given: `event`, nothing "+
				"after its own arguments, for the notification is its input as JSON."),
			"timeouts":        lifecycle.TimeoutsAttribute(ctx),
			"directors":       placement.DirectorsAttribute(),
			"director_status": placement.StatusAttribute(),
		},
	}
}

func nameSetAttribute(description string) schema.Attribute {
	return schema.SetAttribute{ElementType: types.StringType, Optional: true, MarkdownDescription: description}
}
