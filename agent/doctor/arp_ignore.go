package doctor

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Values of arp_ignore that can suppress ARP replies for a local address.
const (
	arpSameNetwork = 2 // reply only to senders in the address's subnet
	arpSilent      = 8
)

func arpIgnore() Cause {
	return Cause{
		Name:    "arp_ignore",
		Symptom: "The active director has the VIP but does not reply to ARP for it, or a backup director also replies",
		Remedy:  "On directors, set `arp_ignore = 0`, or 1 if they are also real servers",
		Free:    true,
		find:    findARPIgnore,
	}
}

func findARPIgnore(_ context.Context, d *Director) (all spec.Warnings, _ error) {
	carriers, own := d.carriers(), spec.InterfacesByAddress(d.Status.Facts.Interfaces)
	for _, iface := range slices.Sorted(maps.Keys(carriers)) {
		value, err := interfaceSetting(iface, "arp_ignore")
		if err != nil {
			return all, err
		}

		for _, p := range carriers[iface] {
			f := spec.Warning{Object: spec.Subject{Name: fmt.Sprintf("net.ipv4.conf.%s.arp_ignore", iface)}}
			on, here := own[p.Addr()]
			ignoresOtherHosts := value == arpSameNetwork && p.IsSingleIP()
			onOtherInterface := here && on != iface

			switch {
			case !p.Addr().Is4():
				continue
			case value == arpSilent || ignoresOtherHosts:
				f.Message = fmt.Sprintf("the value is %d for this interface or for all, so the director does not reply to ARP requests for %s", value, p.Addr())
				f.Fix = persistently(iface, "arp_ignore=1")
			case value == 0 && onOtherInterface && d.isBackupFor(p.Addr()):
				f.Message = fmt.Sprintf("the value is 0 and %s is on %s, so this director replies to ARP requests for the VIP although it is a backup",
					p.Addr(), on)
				f.Fix = persistently(iface, "arp_ignore=1", "arp_announce=2")
			default:
				continue
			}

			all = append(all, f)
			break
		}
	}
	return all, nil
}

// isBackupFor reports whether this director is a backup of the instance that has a virtual address.
func (d *Director) isBackupFor(a netip.Addr) bool {
	source := d.Desired.SourceOf(a)
	return source != nil && source.Kind == spec.KindVRRPInstance && d.Status.VRRPInstances[source.Name].State == spec.InstanceBackup
}
