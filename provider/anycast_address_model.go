package provider

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type anycastAddressModel struct {
	modelDefaults[spec.AnycastAddress]
	placementModel
	timeoutsModel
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

	// webhookSecrets has the secrets of the configuration's notify. They are null in a plan and a state.
	webhookSecrets map[string]spec.Secret
}

func anycastAddressKind() objectKind[spec.AnycastAddress, spec.AnycastAddressState] {
	k := namedKind(spec.KindAnycastAddress, "lvs_anycast_address", "Anycast Address", "anycast address", (*client.Client).AnycastAddresses,
		func(s *spec.Snapshot) map[string]spec.Object[spec.AnycastAddress, spec.AnycastAddressState] {
			return s.AnycastAddresses
		})
	k.warnings = anycastAddressWarnings
	k.failure = anycastAddressFailure
	k.rollout = oneAtATime[spec.AnycastAddress](func(_ *spec.Snapshot, key string) []string { return []string{key} })
	k.naming = naming[spec.AnycastAddress]{
		attribute: "name",
		same:      func(a, b spec.AnycastAddress) bool { return slices.Equal(a.Addresses, b.Addresses) },
	}
	k.rules = anycastAddressRules
	return k
}

// anycastAddressWarnings says why a director does not announce an address, and another one may.
func anycastAddressWarnings(s *spec.Snapshot, name string) []readWarning {
	is := s.AnycastAddresses[name].Status
	if is.State == "" || is.State == spec.AnycastAdvertised || is.Waits {
		return nil
	}
	return []readWarning{{text: fmt.Sprintf("its state is %s: %s.", is.State, is.Reason)}}
}

// anycastAddressFailure says why nobody reaches a director at an address.
func anycastAddressFailure(s *spec.Snapshot, name string) (why, consequence string) {
	is := s.AnycastAddresses[name].Status
	if is.State == "" || is.State.Serves() || !is.IsTrouble() {
		return "", ""
	}
	return fmt.Sprintf("%s is not announced: %s", name, is.Reason), ". No router sends connections to a director."
}

func (m *anycastAddressModel) setName(name string) { m.Name = types.StringValue(name) }

func (m *anycastAddressModel) key() string { return m.Name.ValueString() }

func (m *anycastAddressModel) copyWriteOnly(config *anycastAddressModel) {
	m.webhookSecrets = webhookSecrets(config.Notify)
}

func (m *anycastAddressModel) toSpec(string) spec.AnycastAddress {
	v := spec.DefaultAnycastAddress()
	for _, element := range m.Addresses.Elements() {
		a, _ := netip.ParseAddr(stringOf(element)) // invalid ones are reported by the attribute
		v.Addresses = append(v.Addresses, a)
	}
	v.AdvertiseBy = stringOr(m.AdvertiseBy, v.AdvertiseBy)
	v.Peers, v.Communities = stringSet(m.Peers), stringSet(m.Communities)
	v.OnFailure = stringOr[spec.AdvertiseFailure](m.OnFailure, "")
	v.WithdrawDelay = durationOr(m.WithdrawDelay, v.WithdrawDelay, v.WithdrawDelay)
	v.TrackVirtualServers, v.TrackScripts = stringSet(m.TrackVirtualServers), stringSet(m.TrackScripts)
	v.Notify = hooksSpec(m.Notify, m.webhookSecrets)
	return v
}

func (m *anycastAddressModel) fromSpecs(actual map[string]spec.AnycastAddress) {
	before := m.toSpec("")
	v := mergeAgreed(before, actual)
	if !slices.Equal(v.Addresses, before.Addresses) || m.Addresses.IsNull() {
		addresses := make([]attr.Value, len(v.Addresses))
		for i, a := range v.Addresses {
			addresses[i] = iptypes.NewIPAddressValue(a.String())
		}
		m.Addresses = types.ListValueMust(iptypes.IPAddressType{}, addresses)
	}
	m.AdvertiseBy = types.StringValue(string(v.AdvertiseBy))
	m.Peers, m.Communities = nameSetValue(v.Peers, m.Peers), nameSetValue(v.Communities, m.Communities)
	m.OnFailure = stringOrNull(v.OnFailure, m.OnFailure)
	m.WithdrawDelay = durationValue(v.WithdrawDelay)
	m.TrackVirtualServers = nameSetValue(v.TrackVirtualServers, m.TrackVirtualServers)
	m.TrackScripts = nameSetValue(v.TrackScripts, m.TrackScripts)
	m.Notify = hooksValue(v.Notify, m.Notify)
}

// nameSetValue returns a set of names. An empty one is null if it is null in prior.
func nameSetValue(names []string, prior types.Set) types.Set {
	if len(names) == 0 && prior.IsNull() {
		return types.SetNull(types.StringType)
	}
	return stringSetValue(names)
}

func (m *anycastAddressModel) validate(string) spec.FieldErrors {
	v := m.toSpec("")
	if m.Peers.IsUnknown() || len(v.Peers) < len(m.Peers.Elements()) {
		v.Peers = []string{"unknown"} // references are known later
	}
	return append(spec.ValidateName(m.key()), v.Validate()...)
}

func (m *anycastAddressModel) configPointer(_, pointer string) string {
	return webhookPointer(m.Notify, pointer)
}
