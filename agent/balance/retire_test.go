package balance

import (
	"net/netip"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// anycastAt is the plain service at an endpoint of an anycast address with a withdraw_delay of 5 seconds.
func anycastAt(endpoint string) spec.Desired {
	at := netip.MustParseAddrPort(endpoint)
	d := with(plain(weights{a: 1}), func(v *spec.VirtualServer) { v.Address, v.Port = at.Addr(), int(at.Port()) })
	address := spec.DefaultAnycastAddress()
	address.Addresses = []netip.Addr{at.Addr()}
	d.AnycastAddresses = map[string]spec.AnycastAddress{"web": address}
	return d
}

func tableOf(endpoints ...string) (lines []string) {
	for _, endpoint := range endpoints {
		lines = append(lines, "-A -t "+endpoint+" -s wrr", "-a -t "+endpoint+" -r 192.0.2.21:80 -g -w 1")
	}
	return lines
}

func (d *director) moveTo(desired spec.Desired) {
	d.t.Helper()
	d.SetDesired(desired, "web")
	if err := d.SyncServices(d.t.Context(), "web"); err != nil {
		d.t.Error(err)
	}
}

const formerEndpoint = "192.0.2.100:80"

func TestMovedAnycastService_KeepsItsFormerEndpointForTheWithdrawDelay(t *testing.T) {
	for _, policy := range []drift.Policy{drift.Repair, drift.Report} {
		for _, endpoint := range []string{"192.0.2.101:80", "192.0.2.100:81"} {
			t.Run(string(policy)+"/"+endpoint, func(t *testing.T) {
				onDirector(t, policy, func(t *testing.T, d *director) {
					d.moveTo(anycastAt(formerEndpoint))
					d.moveTo(anycastAt(endpoint))
					time.Sleep(4 * time.Second)
					d.sync()
					d.wants(tableOf(formerEndpoint, endpoint)...)
					if found := d.drift(); len(found) > 0 {
						t.Errorf("the former endpoint counts as drift: %q", found)
					}
					if status, _ := d.Overview(t.Context()); len(status.UnmanagedServices) > 0 {
						t.Errorf("the former endpoint counts as unmanaged: %q", status.UnmanagedServices)
					}
					time.Sleep(time.Second)
					d.wants(tableOf(endpoint)...)
				})
			})
		}
	}
}

func TestMovedAnycastService_CanMoveBack(t *testing.T) {
	onDirector(t, drift.Repair, func(_ *testing.T, d *director) {
		d.moveTo(anycastAt(formerEndpoint))
		d.moveTo(anycastAt("192.0.2.101:80"))
		time.Sleep(time.Second)
		d.moveTo(anycastAt(formerEndpoint))
		time.Sleep(5 * time.Second)
		d.wants(tableOf(formerEndpoint)...)
	})
}

func TestMovedService_LeavesItsFormerEndpointImmediatelyWithoutAnycast(t *testing.T) {
	onDirector(t, drift.Repair, func(_ *testing.T, d *director) {
		d.moveTo(plain(weights{a: 1}))
		d.moveTo(with(plain(weights{a: 1}), func(v *spec.VirtualServer) { v.Port = 81 }))
		d.wants(tableOf("192.0.2.100:81")...)
	})
}
