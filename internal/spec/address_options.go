package spec

import (
	"cmp"
	"maps"
	"net/netip"
	"regexp"
	"slices"
)

// AddressOptions are the optional settings of one virtual address.
type AddressOptions struct {
	Interface string `json:"interface,omitempty" doc:"network interface for the address; defaults to the instance's"`
	Label     string `json:"label,omitempty" maxLength:"15" doc:"label that ip and ifconfig show for the address, such as eth0:1; IPv4 only"`
}

// addressLabel is at most IFNAMSIZ - 1 bytes (linux/if.h). Tools separate the interface from the rest by a colon.
var addressLabel = regexp.MustCompile(`^[A-Za-z0-9_.:@-]{1,15}$`)

// label validates an optional address label.
func (e *FieldErrors) label(pointer, label string, of netip.Addr) {
	switch {
	case label == "":
	case of.Is6():
		e.add(pointer, "%s is an IPv6 address, which cannot have a label: remove it", of)
	case !addressLabel.MatchString(label):
		e.add(pointer, "%q is not a valid label: use 1 to 15 letters, digits, ':', '_', '.', '-', such as eth0:1", label)
	}
}

func (v *VRRPInstance) validateAddressOptions(errs *FieldErrors) {
	if v.VirtualMAC && len(v.VirtualAddresses) > 0 && len(v.AddressesOn()[v.Interface]) == 0 {
		errs.add("/virtual_mac", "no address is on %s, and addresses on other interfaces use the MACs of those interfaces: remove it",
			v.Interface)
	}

	for _, p := range slices.SortedFunc(maps.Keys(v.AddressOptions), netip.Prefix.Compare) {
		at := pointer("/address_options", p.String())
		if !slices.Contains(v.VirtualAddresses, p) {
			errs.add(at, "%s is not in virtual_addresses: write it exactly as it appears there", p)
			continue
		}

		o := v.AddressOptions[p]
		errs.label(at+"/label", o.Label, p.Addr())
		if o.Interface != "" {
			errs.interfaceName(at+"/interface", o.Interface)
		}
	}
}

// InterfaceOf returns the interface that has one of the virtual addresses.
func (v *VRRPInstance) InterfaceOf(address netip.Prefix) string {
	return cmp.Or(v.AddressOptions[address].Interface, v.Interface)
}
