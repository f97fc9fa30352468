package migration

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Held returns the VIPs of keepalived's instances that are among the host's addresses.
func Held(managed spec.Desired, addresses map[string][]netip.Prefix) (held []netip.Addr) {
	for iface, prefixes := range addresses {
		for _, p := range prefixes {
			// A director that is also a real server always has the VIP on lo, but that does not make it the holder.
			if iface != "lo" && hasVIP(managed, p.Addr()) {
				held = append(held, p.Addr())
			}
		}
	}
	slices.SortFunc(held, netip.Addr.Compare)
	return held
}

// CheckSuccessor reports why a director would not serve the VIPs that keepalived holds here.
func CheckSuccessor(successor *spec.Snapshot, managed spec.Desired, held []netip.Addr) error {
	for _, vip := range held {
		if err := checkInstance(successor, vip); err != nil {
			return err
		}
	}

	desired := successor.Desired()
	for _, service := range managed.VirtualServers {
		if service.Address.IsValid() && !slices.Contains(held, service.Address) {
			continue
		}
		if answer := serving.CanServe(successor, findService(desired, service)); answer.Verdict != spec.VerdictYes {
			return fmt.Errorf("it cannot serve %s: %s", service.Endpoint(), answer)
		}
	}
	return nil
}

func checkInstance(successor *spec.Snapshot, vip netip.Addr) error {
	for name, v := range successor.VRRPInstances {
		if !slices.Contains(v.Spec.VIPs(), vip) {
			continue
		}

		// Even an unclassified script counts: it may be what keeps the VIP off a database's replica.
		for script, tracker := range v.Spec.TrackScripts {
			status := spec.TrackerStatus{Result: successor.CheckScripts[script].Status.Result(), Inverse: tracker.Inverse}
			if status.IsAdverse() || status.Result == spec.TrackerPending {
				return fmt.Errorf("its check script %s is %s", script, status.Result)
			}
		}

		switch state := v.Status; {
		case !state.WouldTakeOver():
			return fmt.Errorf("its VRRP instance %s is not a ready backup (%s)", name, cmp.Or(state.Reason, state.Label()))
		case state.LocalService.Verdict == spec.VerdictNo:
			return fmt.Errorf("it cannot serve %s: %s", vip, state.LocalService.Detail)
		}
		return nil
	}
	return fmt.Errorf("it has no VRRP instance with %s", vip)
}
