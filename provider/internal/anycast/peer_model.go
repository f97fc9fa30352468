package anycast

import (
	"context"
	"maps"
	"net/netip"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework-validators/mapvalidator"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/drift"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

type bgpPeerModel struct {
	lifecycle.Defaults[spec.BGPPeer]
	placement.Model
	lifecycle.TimeoutsModel
	Name              types.String         `tfsdk:"name"`
	Address           iptypes.IPAddress    `tfsdk:"address"`
	Interface         types.String         `tfsdk:"interface"`
	Multihop          types.Int64          `tfsdk:"multihop"`
	TTLSecurity       types.Bool           `tfsdk:"ttl_security"`
	RemoteAS          types.Int64          `tfsdk:"remote_as"`
	LocalAS           types.Int64          `tfsdk:"local_as"`
	HoldTime          timetypes.GoDuration `tfsdk:"hold_time"`
	BFD               types.Object         `tfsdk:"bfd"`
	GracefulRestart   timetypes.GoDuration `tfsdk:"graceful_restart"`
	PasswordWO        types.String         `tfsdk:"password_wo"`
	PasswordWOVersion types.Int64          `tfsdk:"password_wo_version"`
	SourceAddresses   types.Map            `tfsdk:"source_addresses"`
	RouterIDs         types.Map            `tfsdk:"router_ids"`

	// password is that of the configuration. It is null in a plan and a state.
	password spec.Secret
}

func (m *bgpPeerModel) SetName(name string) { m.Name = types.StringValue(name) }

func (m *bgpPeerModel) Key() string { return m.Name.ValueString() }

func (m *bgpPeerModel) CopyWriteOnly(config *bgpPeerModel) {
	m.password = attribute.StringOr[spec.Secret](config.PasswordWO, "")
}

func (m *bgpPeerModel) ToSpec(director string) spec.BGPPeer {
	v := spec.DefaultBGPPeer()
	v.Address = attribute.ParseAddress(m.Address)
	v.Interface = attribute.StringOr(m.Interface, "")
	v.Multihop = attribute.IntOr(m.Multihop, 0)
	v.TTLSecurity = attribute.BoolOr(m.TTLSecurity, false)
	v.RemoteAS = int64(attribute.IntOr(m.RemoteAS, 1))
	v.LocalAS = int64(attribute.IntOr(m.LocalAS, 1))
	v.HoldTime = attribute.DurationOr(m.HoldTime, v.HoldTime, v.HoldTime)
	v.BFD = bfdObject.ReadPresent(m.BFD, types.Object{})
	v.GracefulRestart = attribute.DurationOr(m.GracefulRestart, 0, 0)
	v.Password = m.password
	v.PasswordVersion = attribute.IntOr(m.PasswordWOVersion, 0)
	v.SourceAddress = addressOn(m.SourceAddresses, director)
	v.RouterID = addressOn(m.RouterIDs, director)
	return v
}

// addressOn returns the address of a director in a map.
func addressOn(of types.Map, director string) netip.Addr {
	a, _ := netip.ParseAddr(attribute.StringOf(of.Elements()[director])) // invalid ones are reported by the attribute
	return a
}

func (m *bgpPeerModel) FromSpecs(actual map[string]spec.BGPPeer) {
	sources, ids := map[string]netip.Addr{}, map[string]netip.Addr{}
	common := map[string]spec.BGPPeer{}
	for name, v := range actual {
		sources[name], ids[name] = v.SourceAddress, v.RouterID
		v.SourceAddress, v.RouterID = netip.Addr{}, netip.Addr{}
		common[name] = v
	}

	shared := m.ToSpec("")
	shared.SourceAddress, shared.RouterID = netip.Addr{}, netip.Addr{}
	v := drift.MergeAgreed(shared, common)

	m.Address = attribute.AddressValue(v.Address, m.Address)
	m.Interface = attribute.StringOrNull(v.Interface, m.Interface)
	m.Multihop = attribute.IntOrNull(v.Multihop, m.Multihop)
	if v.TTLSecurity || !m.TTLSecurity.IsNull() {
		m.TTLSecurity = types.BoolValue(v.TTLSecurity)
	}
	m.RemoteAS = types.Int64Value(v.RemoteAS)
	m.LocalAS = types.Int64Value(v.LocalAS)
	m.HoldTime = attribute.DurationValue(v.HoldTime)
	m.BFD = bfdObject.Value(v.BFD, m.BFD)
	m.GracefulRestart = timetypes.NewGoDurationNull()
	if v.GracefulRestart != 0 {
		m.GracefulRestart = attribute.DurationValue(v.GracefulRestart)
	}
	m.PasswordWO = types.StringNull()
	m.PasswordWOVersion = attribute.IntValue(v.PasswordVersion, m.PasswordWOVersion)
	m.SourceAddresses = addressesOn(sources, m.SourceAddresses)
	m.RouterIDs = addressesOn(ids, m.RouterIDs)
}

// addressesOn returns the addresses of directors. It omits those in prior that a director no longer has.
func addressesOn(actual map[string]netip.Addr, prior types.Map) types.Map {
	values := map[string]attr.Value{}
	for name, v := range prior.Elements() {
		if _, known := actual[name]; !known {
			values[name] = v // that director was not read
		}
	}

	for name, a := range actual {
		if a.IsValid() {
			values[name] = iptypes.NewIPAddressValue(a.String())
			if addressOn(prior, name) == a {
				values[name] = prior.Elements()[name]
			}
		}
	}

	if len(values) == 0 && prior.IsNull() {
		return types.MapNull(iptypes.IPAddressType{})
	}
	return types.MapValueMust(iptypes.IPAddressType{}, values)
}

// DirectorsToValidate returns any director, and those with addresses of their own.
func (m *bgpPeerModel) DirectorsToValidate() []string {
	own := maps.Clone(m.SourceAddresses.Elements())
	if own == nil {
		own = map[string]attr.Value{}
	}
	maps.Copy(own, m.RouterIDs.Elements())
	return append([]string{""}, slices.Sorted(maps.Keys(own))...)
}

func (m *bgpPeerModel) Validate(director string) spec.FieldErrors {
	v := m.ToSpec(director)
	return append(spec.ValidateName(m.Key()), v.Validate()...)
}

func (m *bgpPeerModel) ConfigPointer(director, pointer string) string {
	switch {
	case pointer == "/password":
		return pointer + "_wo"
	case director == "":
	case pointer == "/source_address":
		return "/source_addresses/" + director
	case pointer == "/router_id":
		return "/router_ids/" + director
	}
	return pointer
}

// TargetDirectors also reports unknown directors in source_addresses and router_ids.
func (m *bgpPeerModel) TargetDirectors(all []string) ([]string, bool, spec.FieldErrors) {
	targets, known, errs := m.Model.TargetDirectors(all)
	if known {
		for at, of := range map[string]types.Map{"/source_addresses": m.SourceAddresses, "/router_ids": m.RouterIDs} {
			errs = append(errs, placement.UnknownDirectors(at, slices.Sorted(maps.Keys(of.Elements())), all)...)
		}
	}
	return targets, known, errs
}

func bgpPeerSchema(ctx context.Context) schema.Schema {
	d := spec.DefaultBGPPeer()
	return schema.Schema{
		MarkdownDescription: "Manages a BGP peer: a router to which the directors announce anycast addresses " +
			"(`lvs_anycast_address`), so that it balances connections across them. The directors initiate the sessions " +
			"and import no routes.",
		Attributes: map[string]schema.Attribute{
			"name": attribute.MutableName("BGP peer", "Renaming is done in place and keeps the sessions up. Changing "+
				"`address` or `interface` in the same apply forces replacement."),
			"address": schema.StringAttribute{
				CustomType:    iptypes.IPAddressType{},
				Required:      true,
				PlanModifiers: []planmodifier.String{attribute.UseStateForEqualAddress()},
				MarkdownDescription: "IP address of the router. It receives only routes of the same address family, so " +
					"create two peers for IPv4 and IPv6.",
			},
			"interface": schema.StringAttribute{Optional: true,
				MarkdownDescription: "Interface that the router is on. Required for a link-local IPv6 `address`, and not allowed otherwise."},
			"multihop": schema.Int64Attribute{Optional: true,
				MarkdownDescription: "Maximum number of hops to a router that is not directly connected, 2 to 255. It selects " +
					"multihop BFD (RFC 5883) and sets the limit of `ttl_security`."},
			"ttl_security": attribute.OptionalBool("Drop BGP packets that come from further away than the router (RFC 5082). " +
				"Enable TTL security on the router first. A router can use it without this setting."),
			"remote_as": schema.Int64Attribute{Required: true,
				MarkdownDescription: "AS number of the router, 1 to 4294967295."},
			"local_as": schema.Int64Attribute{Required: true,
				MarkdownDescription: "AS number of the directors. It can be the same as `remote_as` (iBGP) or different (eBGP)."},
			"hold_time": attribute.Duration(d.HoldTime, "How long a session can be silent before the other side is "+
				"declared down: `3s` to `18h12m15s`, in whole seconds."),
			"bfd": bfdAttribute(),
			"graceful_restart": attribute.OptionalDuration("How long the router retains the routes when the agent is " +
				"upgraded or crashes, while the kernel keeps forwarding. Specify whole seconds, such as `20s`. Requires " +
				"`bfd`, which detects the failure of the whole director. If unset, an upgrade briefly withdraws the " +
				"director's routes."),
			"password_wo": attribute.Secret("TCP MD5 signature key (RFC 2385), at most 80 bytes. Both sides must use the same key.",
				"password_wo_version"),
			"password_wo_version": attribute.SecretVersion("password_wo"),
			"source_addresses": directorAddressesAttribute("Source address of the session, by director name. Defaults to " +
				"the source address of the route to the router."),
			"router_ids": directorAddressesAttribute("BGP identifier in IPv4 notation, by director name. Defaults to the " +
				"local address of a session, or to a generated identifier over IPv6."),
			"timeouts":        lifecycle.TimeoutsAttribute(ctx, lifecycle.TimeoutNotes{}),
			"directors":       placement.DirectorsAttribute(),
			"director_status": placement.StatusAttribute(),
		},
	}
}

func directorAddressesAttribute(description string) schema.Attribute {
	return schema.MapAttribute{
		ElementType: iptypes.IPAddressType{},
		Optional:    true,
		// The framework does not call the validation of an element's type.
		Validators:          []validator.Map{mapvalidator.ValueStringsAre(attribute.IsAddress{Resource: "BGP Peer"})},
		MarkdownDescription: description,
	}
}

var bfdObject = attribute.NewObject(spec.DefaultBFD, func(v *spec.BFD) attribute.Fields {
	return attribute.Fields{
		"interval": attribute.DurationField(&v.Interval, "Interval between BFD packets: `10ms` to `10s`."),
		"multiplier": attribute.IntField(&v.Multiplier, "Number of missed packets after which the session is declared down, 2 to "+
			"50."),
	}
})

func bfdAttribute() schema.Attribute {
	return bfdObject.Single("Enables Bidirectional Forwarding Detection (RFC 5880), so that both sides detect a path failure " +
		"without waiting for `hold_time`. BFD must also be enabled on the router. `{}` uses the defaults.")
}
