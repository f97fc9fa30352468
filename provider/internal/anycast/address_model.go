package anycast

import (
	"context"
	"net/netip"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework-validators/listvalidator"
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

	// configNotify has the secrets of the configuration's notify. They are null in a plan and a state.
	configNotify types.Map
}

func (m *anycastAddressModel) SetName(name string) { m.Name = types.StringValue(name) }

func (m *anycastAddressModel) Key() string { return m.Name.ValueString() }

func (m *anycastAddressModel) CopyWriteOnly(config *anycastAddressModel) {
	m.configNotify = config.Notify
}

func (m *anycastAddressModel) ToSpec(director string) spec.AnycastAddress {
	v := spec.DefaultAnycastAddress()
	for _, element := range m.Addresses.Elements() {
		a, _ := netip.ParseAddr(attribute.StringOf(element)) // invalid ones are reported by the attribute
		v.Addresses = append(v.Addresses, a)
	}

	v.AdvertiseBy = attribute.StringOr(m.AdvertiseBy, v.AdvertiseBy)
	v.Peers = attribute.StringSet(m.Peers)
	v.Communities = attribute.StringSet(m.Communities)
	v.OnFailure = attribute.StringOr[spec.AdvertiseFailure](m.OnFailure, "")
	v.WithdrawDelay = attribute.DurationOr(m.WithdrawDelay, v.WithdrawDelay, v.WithdrawDelay)
	v.TrackVirtualServers = attribute.StringSet(m.TrackVirtualServers)
	v.TrackScripts = attribute.StringSet(m.TrackScripts)
	v.Notify = notify.Spec(m.Notify, m.configNotify, director)
	return v
}

func (m *anycastAddressModel) FromSpecs(actual map[string]spec.AnycastAddress) {
	m.Notify, actual = notify.RefreshCommands(m.Notify, actual, addressHooks)

	before := m.ToSpec("")
	v := drift.MergeAgreed(before, actual)

	if !slices.Equal(v.Addresses, before.Addresses) || m.Addresses.IsNull() {
		m.Addresses = attribute.TextList(v.Addresses, iptypes.NewIPAddressValue)
	}
	m.AdvertiseBy = types.StringValue(string(v.AdvertiseBy))
	m.Peers = attribute.StringSetOrNull(v.Peers, m.Peers)
	m.Communities = attribute.StringSetOrNull(v.Communities, m.Communities)
	m.OnFailure = attribute.StringOrNull(v.OnFailure, m.OnFailure)
	m.WithdrawDelay = attribute.DurationValue(v.WithdrawDelay)
	m.TrackVirtualServers = attribute.StringSetOrNull(v.TrackVirtualServers, m.TrackVirtualServers)
	m.TrackScripts = attribute.StringSetOrNull(v.TrackScripts, m.TrackScripts)
	m.Notify = notify.Value(v.Notify, m.Notify)
}

func (m *anycastAddressModel) Validate(director string) spec.FieldErrors {
	v := m.ToSpec("")
	if m.Peers.IsUnknown() || len(v.Peers) < len(m.Peers.Elements()) {
		v.Peers = []string{"unknown"} // references are known later
	}
	v.Notify = notify.SpecToValidate(m.Notify, m.configNotify, director)
	return append(spec.ValidateName(m.Key()), v.Validate()...)
}

func (m *anycastAddressModel) ConfigPointer(director, pointer string) string {
	return notify.ConfigPointer(m.Notify, director, pointer)
}

func (m *anycastAddressModel) DirectorsToValidate() []string {
	return notify.Commands(m.Notify).DirectorsToValidate()
}

func (m *anycastAddressModel) TargetDirectors(all []string) ([]string, bool, spec.FieldErrors) {
	targets, known, errs := m.Model.TargetDirectors(all)
	return targets, known, append(errs, placement.CheckCommands(notify.Commands(m.Notify), targets, all)...)
}

func (m *anycastAddressModel) PrepareImport(actual map[string]spec.AnycastAddress, _ []string) {
	m.Notify = notify.PrepareImport(actual, addressHooks)
}

func addressHooks(v *spec.AnycastAddress) *map[string]spec.Hook { return &v.Notify }

func anycastAddressSchema(ctx context.Context) schema.Schema {
	d := spec.DefaultAnycastAddress()
	return schema.Schema{
		MarkdownDescription: "Manages anycast VIPs, which all directors serve simultaneously. Each director announces " +
			"them while it can serve them, and routers balance connections across the directors (ECMP). For a pair of " +
			"directors on one network segment, prefer `lvs_vrrp_instance`.",
		Attributes: map[string]schema.Attribute{
			"name": attribute.MutableName("anycast address", "Renaming is done in place and does not affect routing. "+
				"Changing `addresses` in the same apply forces replacement."),
			"addresses": schema.ListAttribute{
				ElementType:   iptypes.IPAddressType{},
				Required:      true,
				PlanModifiers: []planmodifier.List{attribute.UseStateForEqualAddress()},
				// The framework does not call the validation of an element's type.
				Validators: []validator.List{listvalidator.ValueStringsAre(attribute.IsAddress{Resource: "Anycast Address"})},
				MarkdownDescription: "IPv4 or IPv6 addresses, without a prefix length. They are not assigned to an " +
					"interface, and must be outside the directors' connected networks.",
			},
			"advertise_by": attribute.String(string(d.AdvertiseBy), "How routers learn the addresses: `bgp` (from the "+
				"agent), `kernel_route` (from a routing daemon on the director that redistributes kernel routes into BGP "+
				"or OSPF) or `none` (the routers have static routes)."),
			"peers": nameSetAttribute("BGP peers (`lvs_bgp_peer`) to announce the addresses to. At least one is " +
				"required with `advertise_by = \"bgp\"`."),
			"communities": nameSetAttribute("BGP communities to attach to the routes, such as `65000:100`."),
			"on_failure": schema.StringAttribute{
				Optional: true,
				MarkdownDescription: "What a director does when it cannot serve the addresses. `prepend` keeps " +
					"announcing them with a longer AS path, so that routers use the director only as a last resort. " +
					"`withdraw` withdraws the routes. Defaults to `prepend` with `bgp`, so that a faulty health check, " +
					"which fails on every director, does not take the addresses off the network. Otherwise defaults to " +
					"`withdraw`.",
			},
			"withdraw_delay": attribute.Duration(d.WithdrawDelay, "How long a director that stops or is removed keeps serving after it "+
				"withdraws the addresses, so that routers can converge: `0s` to `5m`."),
			"track_virtual_servers": nameSetAttribute("Virtual servers that must be up. By default, it is enough that " +
				"one virtual server on these addresses is up. Reference their resources, so that Terraform creates them " +
				"first on a new or reinstalled director."),
			"track_scripts": nameSetAttribute("Check scripts (`lvs_check_script`) that must pass."),
			"notify": notify.Attribute("the address", spec.AnycastStates(), "How the program receives the notification. "+
				"`event` passes it as JSON on standard input and adds no arguments."),
			"timeouts":        lifecycle.TimeoutsAttribute(ctx, lifecycle.TimeoutNotes{}),
			"directors":       placement.DirectorsAttribute(),
			"director_status": placement.StatusAttribute(),
		},
	}
}

func nameSetAttribute(description string) schema.Attribute {
	return schema.SetAttribute{ElementType: types.StringType, Optional: true, MarkdownDescription: description}
}
