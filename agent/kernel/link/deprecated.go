package link

import (
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Held is the former name of ClaimedAddress.
//
// Deprecated: Use [ClaimedAddress].
type Held = ClaimedAddress

// Owns is the former name of CheckSource.
//
// Deprecated: Use [Kernel.CheckSource].
func (k *Kernel) Owns(iface string, address netip.Addr) error { return k.CheckSource(iface, address) }

// Provide is the former name of EnsureLink.
//
// Deprecated: Use [Kernel.EnsureLink].
func (k *Kernel) Provide(l spec.VirtualLink, addresses []netip.Prefix) (index int, err error) {
	return k.EnsureLink(l, addresses)
}

// Refuse is the former name of DropPacketsTo.
//
// Deprecated: Use [Kernel.DropPacketsTo].
func (k *Kernel) Refuse(addresses []netip.Addr) error { return k.DropPacketsTo(addresses) }

// Owns is the former name of CheckSource.
//
// Deprecated: Use [Memory.CheckSource].
func (m *Memory) Owns(iface string, address netip.Addr) error { return m.CheckSource(iface, address) }

// Provide is the former name of EnsureLink.
//
// Deprecated: Use [Memory.EnsureLink].
func (m *Memory) Provide(l spec.VirtualLink, addresses []netip.Prefix) (index int, err error) {
	return m.EnsureLink(l, addresses)
}

// Refuse is the former name of DropPacketsTo.
//
// Deprecated: Use [Memory.DropPacketsTo].
func (m *Memory) Refuse(addresses []netip.Addr) error { return m.DropPacketsTo(addresses) }

// SetOwn is the former name of SetOwnAddress.
//
// Deprecated: Use [Memory.SetOwnAddress].
func (m *Memory) SetOwn(iface string, own netip.Prefix) { m.SetOwnAddress(iface, own) }

// SetTrouble is the former name of SetFailure.
//
// Deprecated: Use [Memory.SetFailure].
func (m *Memory) SetTrouble(iface, message string) { m.SetFailure(iface, message) }

// Steal is the former name of RemoveExternally.
//
// Deprecated: Use [Memory.RemoveExternally].
func (m *Memory) Steal(iface string, address netip.Prefix) { m.RemoveExternally(iface, address) }
