package provider

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type bgpPeerModel struct {
	modelDefaults[spec.BGPPeer]
	placementModel
	timeoutsModel
	Name              types.String         `tfsdk:"name"`
	Address           iptypes.IPAddress    `tfsdk:"address"`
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

func bgpPeerKind() objectKind[spec.BGPPeer, spec.BGPPeerState] {
	k := namedKind(spec.KindBGPPeer, "lvs_bgp_peer", "BGP Peer", "BGP peer", (*client.Client).BGPPeers,
		func(s *spec.Snapshot) map[string]spec.Object[spec.BGPPeer, spec.BGPPeerState] { return s.BGPPeers })
	k.warnings = bgpPeerWarnings
	k.rollout = oneAtATime[spec.BGPPeer](announcedTo)
	k.naming = naming[spec.BGPPeer]{
		attribute: "name",
		same:      func(a, b spec.BGPPeer) bool { return a.Address == b.Address },
		needs:     []string{"address"},
	}
	return k
}

// bgpPeerWarnings says why a director has no session with a peer, or what is wrong with it. Without an address there is
// none to have.
func bgpPeerWarnings(s *spec.Snapshot, name string) []readWarning {
	is := s.BGPPeers[name].Status
	switch {
	case is.Reason == "" || is.State == spec.PeerConnecting || len(announcedTo(s, name)) == 0:
		return nil
	case is.State == spec.PeerEstablished:
		return []readWarning{{text: is.Reason + "."}}
	}
	return []readWarning{{text: "there is no BGP session: " + is.Reason + "."}}
}

func (m *bgpPeerModel) setName(name string) { m.Name = types.StringValue(name) }

func (m *bgpPeerModel) key() string { return m.Name.ValueString() }

func (m *bgpPeerModel) copyWriteOnly(config *bgpPeerModel) {
	m.password = stringOr[spec.Secret](config.PasswordWO, "")
}

func (m *bgpPeerModel) toSpec(director string) spec.BGPPeer {
	v := spec.DefaultBGPPeer()
	v.Address = parseAddress(m.Address)
	v.RemoteAS, v.LocalAS = int64(intOr(m.RemoteAS, 1)), int64(intOr(m.LocalAS, 1))
	v.HoldTime = durationOr(m.HoldTime, v.HoldTime, v.HoldTime)
	if o := m.BFD; !o.IsNull() {
		bfd := spec.DefaultBFD()
		bfd.Interval = durationOr(attribute[timetypes.GoDuration](o, "interval"), bfd.Interval, bfd.Interval)
		bfd.Multiplier = intOr(attribute[types.Int64](o, "multiplier"), bfd.Multiplier)
		v.BFD = &bfd
	}
	v.GracefulRestart = durationOr(m.GracefulRestart, 0, 0)
	v.Password, v.PasswordVersion = m.password, intOr(m.PasswordWOVersion, 0)
	v.SourceAddress, v.RouterID = addressOn(m.SourceAddresses, director), addressOn(m.RouterIDs, director)
	return v
}

// addressOn returns the address of a director in a map.
func addressOn(of types.Map, director string) netip.Addr {
	a, _ := netip.ParseAddr(stringOf(of.Elements()[director])) // invalid ones are reported by the attribute
	return a
}

func (m *bgpPeerModel) fromSpecs(actual map[string]spec.BGPPeer) {
	sources, ids := map[string]netip.Addr{}, map[string]netip.Addr{}
	common := map[string]spec.BGPPeer{}
	for name, v := range actual {
		sources[name], ids[name] = v.SourceAddress, v.RouterID
		v.SourceAddress, v.RouterID = netip.Addr{}, netip.Addr{}
		common[name] = v
	}
	shared := m.toSpec("")
	shared.SourceAddress, shared.RouterID = netip.Addr{}, netip.Addr{}
	v := mergeAgreed(shared, common)
	m.Address = addressValue(v.Address, m.Address)
	m.RemoteAS, m.LocalAS = types.Int64Value(v.RemoteAS), types.Int64Value(v.LocalAS)
	m.HoldTime = durationValue(v.HoldTime)
	m.BFD = types.ObjectNull(bfdType().AttrTypes)
	if v.BFD != nil {
		m.BFD = types.ObjectValueMust(bfdType().AttrTypes, map[string]attr.Value{
			"interval": durationValue(v.BFD.Interval), "multiplier": types.Int64Value(int64(v.BFD.Multiplier)),
		})
	}
	m.GracefulRestart = timetypes.NewGoDurationNull()
	if v.GracefulRestart != 0 {
		m.GracefulRestart = durationValue(v.GracefulRestart)
	}
	m.PasswordWO, m.PasswordWOVersion = types.StringNull(), intValue(v.PasswordVersion, m.PasswordWOVersion)
	m.SourceAddresses, m.RouterIDs = addressesOn(sources, m.SourceAddresses), addressesOn(ids, m.RouterIDs)
}

// addressesOn returns the addresses of directors. Those that stand in prior and are not on a director any more are left
// out.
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

// directorsToValidate returns any director, and those with addresses of their own.
func (m *bgpPeerModel) directorsToValidate() []string {
	own := maps.Clone(m.SourceAddresses.Elements())
	if own == nil {
		own = map[string]attr.Value{}
	}
	maps.Copy(own, m.RouterIDs.Elements())
	return append([]string{""}, slices.Sorted(maps.Keys(own))...)
}

func (m *bgpPeerModel) validate(director string) spec.FieldErrors {
	v := m.toSpec(director)
	if m.BFD.IsUnknown() {
		bfd := spec.DefaultBFD()
		v.BFD = &bfd
	}
	return append(spec.ValidateName(m.key()), v.Validate()...)
}

func (m *bgpPeerModel) configPointer(director, pointer string) string {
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

// targetDirectors also reports unknown directors in source_addresses and router_ids.
func (m *bgpPeerModel) targetDirectors(all []string) ([]string, bool, spec.FieldErrors) {
	targets, known, errs := m.placementModel.targetDirectors(all)
	if known {
		for at, of := range map[string]types.Map{"/source_addresses": m.SourceAddresses, "/router_ids": m.RouterIDs} {
			errs = append(errs, unknownDirectors(at, slices.Sorted(maps.Keys(of.Elements())), all)...)
		}
	}
	return targets, known, errs
}
