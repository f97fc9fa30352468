package relay

import (
	"net/netip"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestReplyOnAnotherNetworkDoesNotHideTheLossOfTheAdvertsNetwork(t *testing.T) {
	t.Parallel()
	onPair(t, func(t *testing.T, d1, d2 *director) {
		other := netip.MustParsePrefix("10.0.0.100/24")
		for _, d := range []*director{d1, d2} {
			d.links.SetHardwareAddress("eth1", d.mac.String())
			d.instance.VirtualAddresses = append([]netip.Prefix{other}, d.instance.VirtualAddresses...)
			d.instance.AddressOptions = map[netip.Prefix]spec.AddressOptions{other: {Interface: "eth1"}}
			d.apply(t)
		}
		d1.setVersion(t, spec.VRRPv2)
		wantHolder(t, time.Minute, d1)

		d2.faults.Store(&faults{cut: "eth0"})
		if time.Sleep(4 * time.Second); d2.status().State != spec.InstanceActive {
			t.Error("no director serves the VIP on eth0")
		}
	})
}

func TestEachInterfaceOfThePartnerHasToReply(t *testing.T) {
	t.Parallel()
	on := func(iface, vip string) spec.ElectionState {
		return spec.ElectionState{VIPs: []spec.ElectionVIP{{Address: netip.MustParseAddr(vip), Interface: iface, MAC: "02:00:00:00:00:01"}}}
	}

	all := holdings{}
	all.add("web", on("eth0", "192.0.2.100"), on("eth0", "192.0.2.100"))
	all.add("mail", on("eth0", "192.0.2.101"), on("eth1", "192.0.2.101"))
	if len(all) != 2 {
		t.Errorf("%d checks for two interfaces", len(all))
	}
}

func TestBackupSurvivesOneDeniedRequest(t *testing.T) {
	t.Parallel()
	onPair(t, func(t *testing.T, d1, d2 *director) {
		d1.setVersion(t, spec.VRRPv2)
		wantHolder(t, time.Minute, d1)

		d2.faults.Store(&faults{apiErr: peers.ErrNoAccess})
		time.Sleep(time.Second)
		d2.faults.Store(&faults{})

		if time.Sleep(time.Minute); d2.status().BecameActive != 0 {
			t.Error("the backup took over from a working holder")
		}
	})
}

func TestVersion2OwnerInFaultReportsNoBlockedAdverts(t *testing.T) {
	t.Parallel()
	onPair(t, func(t *testing.T, d1, d2 *director) {
		d1.links.SetFailure("eth1", "no carrier")
		d1.instance.Priority = spec.OwnerPriority
		d1.instance.TrackInterfaces = map[string]spec.Track{"eth1": {}}
		d1.setVersion(t, spec.VRRPv2)
		d2.setVersion(t, spec.VRRPv2)

		time.Sleep(time.Minute)
		for d, want := range map[*director]spec.InstanceState{d1: spec.InstanceFault, d2: spec.InstanceActive} {
			if s := d.status(); s.State != want || s.AdvertsBlocked {
				t.Errorf("state %s, warnings %v", s.State, s.Warnings)
			}
		}
	})
}

// The holder has gone to fault while the backup's link was down. Its successor may be a router that is not a partner.
func TestReturningBackupAssumesNoVacancyThatMayBeFilled(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		away      time.Duration
		successor netip.Addr
		want      spec.InstanceState
	}{
		"short absence":   {time.Second, netip.Addr{}, spec.InstanceActive},
		"long absence":    {time.Minute, netip.Addr{}, spec.InstanceBackup},
		"known successor": {time.Second, netip.MustParseAddr("192.0.2.13"), spec.InstanceBackup},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onPair(t, func(t *testing.T, d1, d2 *director) {
				d2.faults.Store(&faults{apiErr: errBroken})
				d2.links.SetFailure("eth0", "no carrier")
				d1.setVersion(t, spec.VRRPv2)
				time.Sleep(c.away)
				d2.links.SetFailure("eth0", "")
				time.Sleep(500 * time.Millisecond)

				d2.engine.Relay(time.Now(), map[string]spec.ElectionState{"web": {
					State: spec.InstanceFault, Source: netip.MustParseAddr("192.0.2.11"), Interval: spec.Duration(time.Second),
					LastActive: c.successor,
				}})
				if time.Sleep(time.Second); d2.status().State != c.want {
					t.Errorf("the state is %s, want %s", d2.status().State, c.want)
				}
			})
		})
	}
}
