package doctor

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/sysctl"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func forwardingOff() Cause {
	return Cause{
		Name:    "forwarding_off",
		Symptom: "With `nat`, clients get no responses: IP forwarding is disabled on this host",
		Remedy:  "Set `sysctls = { ip_forward = true }` in `lvs_ipvs_settings` (IPv6: `ipv6_forward = true`)",
		Free:    true,
		find:    findForwardingOff,
	}
}

func findForwardingOff(_ context.Context, d *Director) (all spec.Warnings, _ error) {
	configured := d.configuredSysctls()
	for _, kind := range []struct {
		family             spec.Family
		setting, attribute string
		configured         *bool
	}{
		{spec.IPv4, "net.ipv4.ip_forward", "ip_forward", configured.IPForward},
		{spec.IPv6, "net.ipv6.conf.all.forwarding", "ipv6_forward", configured.IPv6Forward},
	} {
		if on, known := d.Status.IPVSSettings.Sysctls[kind.setting]; !known || on != 0 {
			continue
		}

		forwardsFrom := d.forwardingInterfaces()
		server, ok := d.firstServer(func(key spec.ServerKey, service *spec.VirtualServer, method spec.ForwardingMethod) bool {
			server := key.Address.Addr()
			return method == spec.NAT && spec.FamilyOf(server) == kind.family && !forwardsFrom(service, server)
		})
		if !ok {
			continue
		}

		w := spec.Warning{
			Object:  spec.Subject{Name: kind.setting},
			Message: fmt.Sprintf("the value is 0, so clients receive no responses from real servers with forwarding_method nat, such as %s", server),
			Fix:     fmt.Sprintf("set sysctls = { %s = true } in lvs_ipvs_settings", kind.attribute),
		}
		if isOn(kind.configured) {
			w = d.asDrift(w, kind.attribute)
		}
		all = append(all, w)
	}
	return all, nil
}

// forwardingInterfaces returns a test for the servers whose responses an interface forwards, although the host does not.
func (d *Director) forwardingInterfaces() func(*spec.VirtualServer, netip.Addr) bool {
	isLeftOut := slices.ContainsFunc(d.Status.DerivedSysctls, func(s spec.DerivedSysctl) bool {
		return strings.HasSuffix(s.Name, ".forwarding") && s.LeftOut != ""
	})

	var networks []netip.Prefix
	for name, i := range d.Status.Facts.Interfaces {
		if on, err := sysctl.IPv4Conf(name, "forwarding").Int(); err == nil && on != 0 {
			networks = append(networks, i.Addresses...)
		}
	}

	return func(service *spec.VirtualServer, server netip.Addr) bool {
		isAttached := server.Is4() && slices.ContainsFunc(networks, func(p netip.Prefix) bool { return p.Contains(server) })
		return isAttached || recommended.DerivesForwarding(d.Desired, service) && !isLeftOut
	}
}
