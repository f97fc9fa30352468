package link

import (
	"cmp"
	"encoding/json/jsontext"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Check validates an instance against this host. It reports missing interfaces, interfaces without multicast, and virtual
// addresses that belong to the host. It changes nothing.
//
// A missing interface is not an error if a stored instance already uses it. It existed then, and may come back, for example
// a tunnel or a device that was unplugged. The instance is in fault meanwhile.
func (k *Kernel) Check(v spec.VRRPInstance, stored map[string]spec.VRRPInstance) spec.FieldErrors {
	known := usedBy(stored)
	l, err := k.netlink.link(v.Interface)
	switch {
	case isAbsent(err) && known(v.Interface):
		return k.checkOtherInterfaces(v, known)
	case isAbsent(err):
		return spec.FieldErrors{{Pointer: "/interface", Detail: k.missingInterface(v.Interface)}}
	case err != nil:
		return spec.FieldErrors{
			{Pointer: "/interface", Detail: fmt.Sprintf("cannot inspect %s: %v", v.Interface, err)},
		}
	case !v.Unicasts() && !multicasts(l):
		return spec.FieldErrors{
			{
				Pointer: "/interface",
				Detail:  fmt.Sprintf("%s does not support multicast, which adverts need: use another interface", v.Interface),
			},
		}
	}

	errs := append(k.claims.Check(v, stored), checkMTU(v, l.Attrs().MTU)...)
	errs = append(errs, checkFeatures(v)...)
	errs = append(errs, k.checkOtherInterfaces(v, known)...)
	if v.Unicasts() {
		if err := k.CheckSource(v.Interface, v.UnicastSource); err != nil {
			errs = append(errs, spec.FieldError{Pointer: "/unicast_source", Detail: err.Error() + ": adverts cannot be sent from it"})
		}
	}
	return errs
}

// usedBy returns a function that reports whether an instance uses an interface. The function is rarely called, so it builds
// its index on first use.
func usedBy(stored map[string]spec.VRRPInstance) func(iface string) bool {
	interfaces := sync.OnceValue(func() map[string]bool {
		all := map[string]bool{}
		for _, v := range stored {
			addInterfaces(all, v)
		}
		return all
	})
	return func(iface string) bool { return interfaces()[iface] }
}

func addInterfaces(all map[string]bool, v spec.VRRPInstance) {
	all[v.Interface] = true
	for iface := range v.TrackInterfaces {
		all[iface] = true
	}
	for iface := range v.AddressesOn() {
		all[iface] = true
	}
	for _, r := range v.VirtualRoutes {
		all[r.Interface] = true
	}
}

// checkMTU reports too many addresses for one advert, because adverts must not be fragmented.
func checkMTU(v spec.VRRPInstance, mtu int) spec.FieldErrors {
	overhead, size := 20+8, 4 // the headers of IPv4 and VRRP
	if v.Family() == spec.IPv6 {
		overhead, size = 40+8, 16
	}
	if v.Version == spec.VRRPv2 {
		overhead += spec.MaxAuthPass
	}
	if v.AuthHMAC != nil {
		overhead += spec.HMACTrailerLen
	}

	most := (mtu - overhead) / size
	if len(v.VirtualAddresses) <= most {
		return nil
	}

	detail := fmt.Sprintf("%d addresses do not fit in an advert on %s, whose MTU is %d: use at most %d",
		len(v.VirtualAddresses), v.Interface, mtu, most)
	return spec.FieldErrors{{Pointer: "/virtual_addresses", Detail: detail}}
}

// checkOtherInterfaces checks the tracked interfaces, and those of addresses and virtual routes.
func (k *Kernel) checkOtherInterfaces(v spec.VRRPInstance, known func(iface string) bool) spec.FieldErrors {
	var errs spec.FieldErrors
	checkInterface := func(pointer, iface string) {
		if iface == "" {
			return
		}
		if _, err := k.netlink.link(iface); isAbsent(err) && !known(iface) {
			errs = append(errs, spec.FieldError{Pointer: pointer, Detail: k.missingInterface(iface)})
		}
	}

	for _, iface := range slices.Sorted(maps.Keys(v.TrackInterfaces)) {
		checkInterface("/track_interfaces/"+iface, iface)
	}
	for _, p := range v.VirtualAddresses {
		at := jsontext.Pointer("/address_options").AppendToken(p.String())
		checkInterface(string(at)+"/interface", v.AddressOptions[p].Interface)
	}
	for i, x := range v.ExcludedAddresses {
		checkInterface(fmt.Sprintf("/excluded_addresses/%d/interface", i), x.Interface)
	}
	for i, r := range v.VirtualRoutes {
		checkInterface(fmt.Sprintf("/virtual_routes/%d/interface", i), r.Interface)
	}
	return errs
}

func (k *Kernel) missingInterface(iface string) string {
	names, err := k.interfaceNames()
	if err != nil || len(names) == 0 {
		return fmt.Sprintf("%s does not exist on this director", iface)
	}
	return fmt.Sprintf("%s does not exist on this director: it has %s", iface, strings.Join(names, ", "))
}

// Check reports virtual addresses that belong to the host. Only an owner (priority 255) may use those.
func (c *claims) Check(v spec.VRRPInstance, _ map[string]spec.VRRPInstance) spec.FieldErrors {
	if v.Priority == spec.OwnerPriority && !v.VirtualMAC {
		return nil
	}

	var errs spec.FieldErrors
	own := map[string][]netip.Prefix{}
	for iface, addresses := range v.AddressesOn() {
		var err error
		own[iface], err = c.ownAddresses(iface, addresses)
		if err != nil {
			return spec.FieldErrors{{Pointer: "/interface", Detail: err.Error()}}
		}
	}

	report := func(iface string, p netip.Prefix, pointer, alternative string) {
		if slices.Contains(own[iface], p) {
			advice := alternative + c.removalAdvice(iface, p.Addr())
			detail := fmt.Sprintf("%s is %s's own address: use an unused address%s", p.Addr(), iface, advice)
			errs = append(errs, spec.FieldError{Pointer: pointer, Detail: detail})
		}
	}

	for i, p := range v.VirtualAddresses {
		report(v.InterfaceOf(p), p, fmt.Sprintf("/virtual_addresses/%d", i), ", or priority 255 here")
	}
	for i, x := range v.ExcludedAddresses {
		report(cmp.Or(x.Interface, v.Interface), x.Address, fmt.Sprintf("/excluded_addresses/%d/address", i), "")
	}
	return errs
}
