package doctor

import (
	"context"
	"fmt"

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
	for _, server := range d.Status.Unforwarded {
		family := spec.FamilyOf(server.Address.Addr())
		setting, configured := "net.ipv4.ip_forward", d.configuredSysctls().IPForward
		if family == spec.IPv6 {
			setting, configured = "net.ipv6.conf.all.forwarding", d.configuredSysctls().IPv6Forward
		}

		effect := "the value is 0, so clients receive no responses"
		switch {
		case server.AfterReboot:
			effect = "the value is 0, and the agent no longer derives forwarding, so after a reboot clients will receive no responses"
		case d.Status.IPVSSettings.Sysctls[setting] != 0:
			effect = "forwarding is off on an interface, so clients receive no responses"
		}

		w := spec.Warning{
			Object:  spec.Subject{Name: setting},
			Message: fmt.Sprintf("%s from real servers with forwarding_method nat, such as %s", effect, server.Key()),
			Fix:     fmt.Sprintf("set sysctls = { %s = true } in lvs_ipvs_settings", spec.ForwardingSysctl(family)),
		}
		switch {
		case d.Status.IPVSSettings.Sysctls[setting] != 0:
			w.Fix = "set net.ipv4.conf.INTERFACE.forwarding to 1 for the interface toward that server, and remove what resets it"
		case isOn(configured):
			w = d.asDrift(w, spec.ForwardingSysctl(family))
		}
		all = append(all, w)
	}
	return all, nil
}
