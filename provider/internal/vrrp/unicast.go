package vrrp

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// unicastToSpec sets the source and the peers of a director's unicast adverts.
func (m *instanceModel) unicastToSpec(v *spec.VRRPInstance, director string) {
	if !m.Unicast.ValueBool() {
		return
	}
	v.UnicastSource = m.unicastAddress(director)
	for _, peer := range m.unicastPeers(director) {
		v.UnicastPeers = append(v.UnicastPeers, peer.address)
	}
}

// unicastFromSpecs sets unicast if all directors agree on it.
func (m *instanceModel) unicastFromSpecs(actual map[string]spec.VRRPInstance) {
	unicasting := 0
	for _, v := range actual {
		if v.Unicasts() {
			unicasting++
		}
	}

	agreed := unicasting == 0 || unicasting == len(actual)
	if agreed || m.Unicast.IsNull() {
		m.Unicast = types.BoolValue(unicasting > 0)
	}
}

// additionalPeersFromSpecs sets additional_unicast_peers to the peers that are not members, if all directors agree on them.
func (m *instanceModel) additionalPeersFromSpecs(actual map[string]spec.VRRPInstance) {
	members := map[netip.Addr]bool{}
	for member := range m.Members.Elements() {
		members[m.unicastAddress(member)] = true
	}
	for _, v := range actual {
		members[v.UnicastSource] = true
	}

	var others [][]netip.Addr
	for _, v := range actual {
		others = append(others,
			slices.DeleteFunc(slices.Clone(v.UnicastPeers), func(a netip.Addr) bool { return members[a] }))
	}
	disagrees := func(peers []netip.Addr) bool { return !sameAddresses(peers, others[0]) }
	if len(others) == 0 || slices.ContainsFunc(others, disagrees) {
		return
	}

	var prior []netip.Addr
	for _, peer := range m.additionalPeers() {
		prior = append(prior, peer.address)
	}
	if !m.AdditionalPeers.IsNull() && sameAddresses(others[0], prior) {
		return
	}

	m.AdditionalPeers = types.ListNull(iptypes.IPAddressType{})
	if len(others[0]) > 0 || len(prior) > 0 {
		m.AdditionalPeers = attribute.TextList(others[0], iptypes.NewIPAddressValue)
	}
}

// sameAddresses compares two lists and ignores their order.
func sameAddresses(a, b []netip.Addr) bool {
	return slices.Equal(slices.SortedFunc(slices.Values(a), netip.Addr.Compare),
		slices.SortedFunc(slices.Values(b), netip.Addr.Compare))
}

// unicastAddress returns the unicast_address of a member, or the zero Addr if it is null or unknown.
func (m *instanceModel) unicastAddress(member string) netip.Addr {
	return attribute.ParseAddress(attribute.Get[iptypes.IPAddress](attribute.Entry(m.Members, member), "unicast_address"))
}

// unicastPeer is a router that a director exchanges unicast adverts with.
type unicastPeer struct {
	address netip.Addr
	// at is the JSON pointer to its address in the configuration.
	at string
}

// unicastPeers returns the peers of a director: the other members, then the additional peers. It is their order in a
// spec.
func (m *instanceModel) unicastPeers(director string) (peers []unicastPeer) {
	for _, member := range slices.Sorted(maps.Keys(m.Members.Elements())) {
		if a := m.unicastAddress(member); member != director && a.IsValid() {
			peers = append(peers, unicastPeer{a, "/members/" + member + "/unicast_address"})
		}
	}
	return append(peers, m.additionalPeers()...)
}

// additionalPeers returns the known addresses of additional_unicast_peers.
func (m *instanceModel) additionalPeers() (peers []unicastPeer) {
	for i, element := range m.AdditionalPeers.Elements() {
		if a, err := netip.ParseAddr(attribute.StringOf(element)); err == nil {
			peers = append(peers, unicastPeer{a, fmt.Sprintf("/additional_unicast_peers/%d", i)})
		}
	}
	return peers
}

// validateUnicast adds what spec cannot validate, because one director's spec does not show it.
func (m *instanceModel) validateUnicast(director string, errs spec.FieldErrors) spec.FieldErrors {
	// With unicast, an instance needs no virtual addresses, because its hooks can move them.
	if m.Unicast.ValueBool() || m.Unicast.IsUnknown() {
		errs = slices.DeleteFunc(errs, func(e spec.FieldError) bool { return e.Pointer == "/virtual_addresses" })
	}

	if !m.Unicast.ValueBool() {
		if len(m.AdditionalPeers.Elements()) > 0 && !m.Unicast.IsUnknown() {
			errs = append(errs,
				spec.FieldError{Pointer: "/additional_unicast_peers", Detail: "additional peers require unicast: set " +
					"unicast = true, or remove them"})
		}
		return errs
	}
	if m.Members.IsNull() {
		return append(errs,
			spec.FieldError{Pointer: "/unicast", Detail: "unicast requires members: set members, each with its unicast_address"})
	}

	// The source and the peers come from the members. Terraform validates them again once they are known.
	if m.Members.IsUnknown() {
		return slices.DeleteFunc(errs, func(e spec.FieldError) bool { return e.Pointer == "/unicast_source" || e.Pointer == "/unicast_peers" })
	}

	alone := len(m.Members.Elements()) < 2 && !m.AdditionalPeers.IsUnknown()
	duplicates := m.additionalMembers()
	errs = slices.DeleteFunc(errs, func(e spec.FieldError) bool {
		if at, found := m.locateUnicast(director, e.Pointer); found && duplicates[at] != "" {
			return true // reported below, with the member's name
		}
		return e.Pointer == "/unicast_peers" && !alone // the missing address is reported at the member
	})
	for _, at := range slices.Sorted(maps.Keys(duplicates)) {
		errs = append(errs,
			spec.FieldError{Pointer: at,
				Detail: fmt.Sprintf("this is the unicast_address of member %s: list only routers that are not members",
					duplicates[at])})
	}

	sourceReported := slices.ContainsFunc(errs, func(e spec.FieldError) bool { return e.Pointer == "/unicast_source" })
	if !m.unicastAddress(director).IsValid() && !sourceReported {
		errs = append(errs,
			spec.FieldError{Pointer: "/unicast_source", Detail: "unicast needs a source address on the interface for its adverts"})
	}
	return errs
}

// additionalMembers returns the additional peers that are members after all, by JSON pointer.
func (m *instanceModel) additionalMembers() map[string]string {
	members := map[string]string{}
	for _, peer := range m.additionalPeers() {
		for member := range m.Members.Elements() {
			if m.unicastAddress(member) == peer.address {
				members[peer.at] = member
			}
		}
	}
	return members
}

// locateUnicast maps an address in a spec to its location in the configuration.
func (m *instanceModel) locateUnicast(director, pointer string) (at string, found bool) {
	if pointer == "/unicast_source" {
		return "/members/" + director + "/unicast_address", true
	}
	if pointer == "/unicast_peers" {
		return "/members", true
	}

	index, is := strings.CutPrefix(pointer, "/unicast_peers/")
	if !is {
		return "", false
	}
	peers := m.unicastPeers(director)
	if i, err := strconv.Atoi(index); err == nil && i < len(peers) {
		return peers[i].at, true
	}
	return "/members", true
}
